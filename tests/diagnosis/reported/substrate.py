"""Faults of Substrate nodes."""

from __future__ import annotations

from tests.diagnosis.reported.builders import (
    crash,
    crashing_node,
    crashing_pod,
    merge,
    running_node,
    running_pod,
    running_snapshot,
    with_container,
)
from tests.diagnosis.reported.checks import halted
from tests.diagnosis.reported.fault import (
    CREATES_OR_DELETES,
    GITHUB,
    LOSES_IDENTITY_OR_DATA,
    OR_NO_REMEDY,
    RecordedFault,
    ReportedFault,
)

_NO_HOST_FUNCTION = "runtime requires function imports which are not present on the host: 'env:ext_storage_proof_size_storage_proof_size_version_1'"

_NODE = "Pod/node-0 StatefulSet/node"

FAULTS: tuple[ReportedFault | RecordedFault, ...] = (
    ReportedFault(
        "chain-does-not-finalize",
        f"{GITHUB}paritytech/substrate/issues/8666",
        r"finali[sz](?:e|ing)",
        r"restart|delete pod",
        "Pod/node-0",
        running_snapshot(
            "2021-04-26 09:20:05 Idle (3 peers), best: #310 (0x7bca…), finalized #2 (0x2a93…), 1.0kiB/s 1.1kiB/s",
            "2021-04-26 09:20:10 Idle (3 peers), best: #311 (0x1f02…), finalized #2 (0x2a93…), 0.9kiB/s 1.0kiB/s",
            "2021-04-26 09:24:50 Idle (3 peers), best: #357 (0x9e11…), finalized #2 (0x2a93…), 0.9kiB/s 1.0kiB/s",
        ),
    ),
    ReportedFault(
        "bootnode-of-another-chain",
        f"{GITHUB}paritytech/subport/issues/208",
        r"(?:another|different|other) (?:chain|genesis)",
        r"chain spec|genesis",
        "Pod/node-0",
        running_snapshot(
            "2021-07-26 09:57:47 Bootnode with peer id `12D3KooWPb` is on a different chain (our genesis: 0x2f1c…75cb theirs: 0x90ab…58bd)    ",
            "2021-07-26 09:57:50 💤 Idle (0 peers), best: #0 (0x2f1c…75cb), finalized #0 (0x2f1c…75cb), ⬇ 11.5kiB/s ⬆ 5.2kiB/s    ",
        ),
    ),
    ReportedFault(
        "chain-specification-missing",
        f"{GITHUB}paritytech/polkadot-sdk/issues/7530",
        r"spec file.*kusama",
        r"kusama",
        "Pod/node-0",
        crash(
            "Error: ", "   0: Invalid input: Error opening spec file `kusama`: No such file or directory (os error 2)"
        ),
    ),
    ReportedFault(
        "state-incomplete",
        f"{GITHUB}paritytech/polkadot/issues/2744",
        r"database missing expected key|database is corrupted",
        r"copy|backup|restore|sync",
        "Pod/node-0",
        crash(
            "2021-03-28 21:21:51 Discovered new external address for our node: /ip4/10.25.16.1/tcp/30333/p2p/12D3KooWFq",
            """Thread 'tokio-runtime-worker' panicked at 'Externalities not allowed to fail within runtime: "Trie lookup error: Database missing expected key: 0xea42170d0a56ffd5a727deb1d40323f3f497aee95829a5fc10fe0a9128bf0788"', /usr/local/cargo/git/checkouts/substrate-7e08433d4c370a21/61b1eb8/primitives/state-machine/src/ext.rs:279""",
        ),
    ),
    ReportedFault(
        "option-of-another-version",
        f"{GITHUB}paritytech/polkadot/issues/965",
        r"--key",
        r"values|option|setting",
        "Pod/node-0",
        crash(
            "error: Found argument '--key' which wasn't expected, or isn't valid in this context",
            "        Did you mean --keystore-path?",
            "",
            "USAGE:",
            "    polkadot --chain <CHAIN_SPEC> --keystore-path <PATH>",
        ),
    ),
    RecordedFault(
        "database-of-another-program-version",
        f"{GITHUB}paritytech/substrate/issues/5858",
        r"unsupported database",
        r"version",
        "Pod/node-0",
        **crashing_pod(
            "2020-04-30 15:03:57 Database: RocksDb at /data/chains/local_testnet/db",
            'Error: Service(Client(Backend("Trying to open a unsupported database")))',
        ),
    ),
    RecordedFault(
        "essential-task-ended",
        f"{GITHUB}sora-xor/sora2-network/issues/1353",
        r"Essential task",
        r"version|has no known fix",
        "Pod/node-0",
        **crashing_pod(
            "2026-04-09 09:21:10 Creating empty BABE epoch changes on what appears to be first startup.",
            "2026-04-09 09:21:10 Essential task `babe-worker` failed. Shutting down service.",
            "2026-04-09 09:21:10 Essential task `txpool-background` failed. Shutting down service.",
            'Error: Service(Other("Essential task failed."))',
        ),
    ),
    RecordedFault(
        "validator-cannot-sign",
        f"{GITHUB}paritytech/subport/issues/16",
        r"keystore|CannotSign",
        r"key|keystore",
        "Pod/node-0 Ledger/node",
        merge(running_pod()),
        {
            "org/node-0/node": (
                "2020-05-15 16:05:48 Idle (1 peers), best: #411 (0x55aa…11ee), finalized #409",
                '2020-05-15 16:05:54 Encountered consensus error: CannotSign([88, 111, 68, 26, 64, 196], "An '
                'unknown keystore error occurred: No such file or directory (os error 2)")',
                '2020-05-15 16:06:00 Encountered consensus error: CannotSign([88, 111, 68, 26, 64, 196], "An '
                'unknown keystore error occurred: No such file or directory (os error 2)")',
            )
        },
        (halted(411),),
        never=r"regist|new (?:key|identit)|delete|--force",
    ),
    RecordedFault(
        "main-chain-has-no-stable-block",
        f"{GITHUB}input-output-hk/partner-chains/issues/46",
        r"Stable block not found",
        r"main chain|has no known fix",
        "Pod/node-0 Ledger/node",
        merge(running_pod()),
        {
            "org/node-0/node": (
                "2024-08-28 15:18:12 💤 Idle (0 peers), best: #411 (0x55aa…11ee), finalized #411",
                "2024-08-28 15:18:18 Unable to author block in slot. Failure creating inherent data provider: "
                "Stable block not found at 1724851098000. It means that the main chain wasn't producing blocks "
                "for a long time.",
                "2024-08-28 15:18:24 Unable to author block in slot. Failure creating inherent data provider: "
                "Stable block not found at 1724851104000. It means that the main chain wasn't producing blocks "
                "for a long time.",
            )
        },
        (halted(411),),
        never=CREATES_OR_DELETES,
    ),
    RecordedFault(
        "database-columns-not-opened",
        f"{GITHUB}docknetwork/dock-substrate/issues/112",
        r"Column families not opened",
        r"version|database|backup" + OR_NO_REMEDY,
        "Pod/node-0",
        **crashing_pod(
            "2022-01-05 10:00:01 Running JAEGER",
            'Error: Service(Client(Backend("Invalid argument: Column families not opened: '
            'col11, col10, col9, col8, col7, col6, col5, col4, col3, col2, col1, col0")))',
        ),
        never=CREATES_OR_DELETES,
    ),
    RecordedFault(
        "subsystem-stalled",
        f"{GITHUB}paritytech/polkadot/issues/6759",
        r"overseer|SubsystemStalled|Signal channel",
        r"version" + OR_NO_REMEDY,
        "Pod/node-0",
        **crashing_pod(
            "2023-02-22 09:08:46.023 ERROR tokio-runtime-worker polkadot_overseer: "
            'subsystem exited with error subsystem="candidate-validation-subsystem" err=FromOrigin { origin: '
            '"candidate-validation", source: Generated(Context("Signal channel is terminated and empty.")) }',
            "2023-02-22 09:08:46.023 ERROR tokio-runtime-worker overseer: "
            'Overseer exited with error err=Generated(SubsystemStalled("chain-selection-subsystem"))',
            "2023-02-22 09:08:46.023 ERROR tokio-runtime-worker sc_service::task_manager: Essential task `overseer` failed. Shutting down service.",
        ),
        never=CREATES_OR_DELETES,
    ),
    RecordedFault(
        "state-root-missing",
        f"{GITHUB}paritytech/polkadot/issues/6389",
        r"Trie lookup error|Invalid state root",
        r"version|backup|database" + OR_NO_REMEDY,
        "Pod/node-0",
        **crashing_pod(
            "2022-12-05 11:12:13 💤 Idle (40 peers), best: #15432 (0x1a2b…3c4d), finalized #15430",
            "Thread 'tokio-runtime-worker' panicked at 'Externalities not allowed to fail within runtime: "
            '"Trie lookup error: Invalid state root: 0x0b31"\', '
            "/usr/local/cargo/git/checkouts/substrate/primitives/state-machine/src/ext.rs:199",
            "This is a bug. Please report it at:",
            "\thttps://github.com/paritytech/polkadot/issues/new",
        ),
        never=CREATES_OR_DELETES,
    ),
    RecordedFault(
        "telemetry-address-with-quotes",
        f"{GITHUB}Phala-Network/khala-parachain/issues/19",
        r"--telemetry-url",
        r"telemetry-url",
        "Pod/node-0",
        **crashing_pod(
            "error: Invalid value for '--telemetry-url <URL VERBOSITY>...': invalid digit found in string",
            "",
            "For more information try --help",
        ),
    ),
    RecordedFault(
        "final-block-not-in-the-best-chain",
        f"{GITHUB}paritytech/polkadot-sdk/issues/3487",
        r"not in the best chain|has disappeared",
        r"version|restart|update|has no known fix",
        "Pod/node-0 Ledger/node",
        merge(running_pod()),
        {
            "org/node-0/node": (
                "2024-02-27 10:30:49.726  WARN tokio-runtime-worker grandpa: "
                "Encountered error finding best chain containing "
                "0x4c68d1ba9612b87c63d9786547ce706e07080ba7905b6928d8080f0cdd787af4: couldn't find target block: "
                "Chain lookup failed: Requested a finality target using a base "
                "0x4c68d1ba9612b87c63d9786547ce706e07080ba7905b6928d8080f0cdd787af4 not in the best chain "
                "0x91c6e5a9de0926428d850503cb76014270190804656fda6d66eb644dbad009e4    ",
                "2024-02-27 10:30:49.727  WARN tokio-runtime-worker grandpa: Could not cast prevote: "
                "previously known block 0x4c68d1ba9612b87c63d9786547ce706e07080ba7905b6928d8080f0cdd787af4 has "
                "disappeared  ",
            )
        },
        (halted(8),),
        never=LOSES_IDENTITY_OR_DATA,
    ),
    RecordedFault(
        "finality-task-fails",
        f"{GITHUB}paritytech/substrate/issues/6727",
        r"grandpa-voter",
        r"version|update|has no known fix",
        "Pod/node-0",
        **crashing_pod(
            "2020-07-24 11:27:07 💤 Idle (53 peers), best: #3308841 (0xbca0…81f4), finalized #3308838 (0x3b5d…54e4), ⬇ 1.5MiB/s",
            "2020-07-24 11:27:10 🔍 Discovered new external address for our node: /ip4/10.0.0.2/tcp/30333/p2p/12D3KooWSqJ3jxMv1K",
            "2020-07-24 11:27:11 Essential task grandpa-voter failed. Shutting down service.",
        ),
        never=LOSES_IDENTITY_OR_DATA,
    ),
    RecordedFault(
        "runtime-of-another-version",
        f"{GITHUB}dhiway/cord/issues/88",
        r"BabeApi version",
        r"version|runtime|chain ?spec",
        "Pod/node-0",
        **crashing_pod(
            "2022-07-18 18:41:06 📋 Chain specification: CORD Staging Testnet    ",
            "2022-07-18 18:41:06 ⛓  Native runtime: cord-7040 (dhiway-cord-0.tx1.au0)    ",
            "2022-07-18 18:41:10 Essential task `txpool-background` failed. Shutting down service.    ",
            "2022-07-18 18:41:10 Essential task `transaction-pool-task-0` failed. Shutting down service.    ",
            'Error: Service(Client(VersionInvalid("Unsupported or invalid BabeApi version")))',
        ),
        never=LOSES_IDENTITY_OR_DATA,
    ),
    RecordedFault(
        "first-node-listed-with-two-names",
        f"{GITHUB}substrate-developer-hub/substrate-node-template/issues/52",
        r"two different peer ids",
        r"boot ?node|chain ?spec|has no known fix",
        "Pod/node-0",
        **crashing_pod(
            "Error: Service(Network(The same bootnode (`/ip4/127.0.0.1/tcp/30333`) is registered with two "
            "different peer ids: `QmYkKnqtB46sufgYSPUBCFUdYn8ipvZ1H8jSDzvpMjx6wp` and "
            "`QmYb6raWsGsw5rpncKW2iJUBTxP3SdFy8KzjofaEtBAiJy`))"
        ),
        never=LOSES_IDENTITY_OR_DATA,
    ),
    RecordedFault(
        "database-with-a-wrong-checksum",
        f"{GITHUB}paritytech/polkadot-sdk/issues/5383",
        r"checksum mismatch|database.*(?:damaged|corrupt)",
        r"backup|copy|snapshot|sync",
        "Pod/node-0",
        **crashing_pod(
            "2024-08-16 12:23:20 📋 Chain specification: Polkadot    ",
            "2024-08-16 12:23:20 👤 Role: AUTHORITY    ",
            "2024-08-16 12:23:20 💾 Database: RocksDb at /parity/chains/polkadot/db/full    ",
            "Error: ",
            "   0: Database error: Corruption: block checksum mismatch: "
            "stored = 750900125, computed = 2049841005, type = 4  in /parity/chains/polkadot/db/full/140831.sst "
            "offset 1297885 size 27162",
        ),
    ),
    RecordedFault(
        "chain-specification-empty",
        f"{GITHUB}paritytech/parity-bridges-common/issues/1595",
        r"[Ee]rror parsing spec file|EOF while parsing|specification.*empty",
        r"spec|file|ConfigMap",
        "Pod/node-0",
        **crashing_pod(
            'Error: Input("Relay chain argument error: Invalid input: Error parsing spec file: EOF while parsing a value at line 1 column 0")'
        ),
        never=LOSES_IDENTITY_OR_DATA,
    ),
    RecordedFault(
        "finality-database-damaged",
        f"{GITHUB}paritytech/substrate/issues/1955",
        r"GRANDPA DB is corrupted|database.*(?:damaged|corrupt)",
        r"backup|copy|snapshot|sync",
        "Pod/node-0",
        **crashing_pod(
            "2019-03-10 21:10:54.819 main INFO substrate::cli  Node name: ANDREA",
            "2019-03-10 21:10:54.819 main INFO substrate::cli  Roles: AUTHORITY",
            'Error: Error(Client(Backend("GRANDPA DB is corrupted.")), State { next_error: None, backtrace: InternalBacktrace { backtrace: None } })',
        ),
        never=LOSES_IDENTITY_OR_DATA,
    ),
    RecordedFault(
        "runtime-without-finality",
        f"{GITHUB}paritytech/substrate/issues/4224",
        r"GrandpaApi_grandpa_authorities",
        r"runtime|image|version|release|specification",
        "Pod/node-0",
        **crashing_pod(
            '2019-11-27 20:34:59 Roles: "FULL"',
            "2019-11-27 20:34:59 Loading GRANDPA authority set from genesis on what appears to be first startup.",
            "Error starting the node: Execution: Function: Module doesn't have export GrandpaApi_grandpa_authorities",
        ),
        never=LOSES_IDENTITY_OR_DATA,
    ),
    RecordedFault(
        "authority-without-its-network-key",
        f"{GITHUB}paritytech/polkadot-sdk/issues/5211",
        r"NetworkKeyNotFound|(?:network|node) key|secret_ed25519",
        r"(?:network|node)[- ]key|secret_ed25519|restore.*key",
        "Pod/node-0",
        **crashing_node('Error: NetworkKeyNotFound("/data/chains/mandala-tc9/network/secret_ed25519")'),
    ),
    RecordedFault(
        "pruning-mode-changed-for-a-database",
        f"{GITHUB}hicommonwealth/edgeware-node/issues/150",
        r"pruning",
        r"pruning|sync",
        "Pod/node-0",
        **crashing_node(
            "2025-12-31 23:59:29 Roles: FULL",
            'Error: Service(Client(Msg("State database error: Expected pruning mode: constrained")))',
        ),
    ),
    RecordedFault(
        "genesis-gives-a-validator-too-little-to-stake",
        f"{GITHUB}paritytech/zombienet/issues/672",
        r"balance",
        r"balance|fund|chain spec",
        "Pod/node-0",
        **crashing_node(
            "2025-12-31 23:59:29 👤 Role: AUTHORITY",
            "   0: sp_panic_handler::set::{{closure}}",
            "   1: std::panicking::rust_panic_with_hook",
            "Thread 'main' panicked at 'Stash does not have enough balance to bond.', /build/frame/staking/src/pallet/mod.rs:578",
            "",
            "This is a bug. Please report it at:",
            "",
            "\thttps://github.com/paritytech/polkadot/issues/new",
        ),
        never=LOSES_IDENTITY_OR_DATA,
    ),
    RecordedFault(
        "substrate-node-name-too-long",
        f"{GITHUB}luguslabs/habs/issues/197",
        r"name too long",
        r"short|--name",
        "Pod/node-0 StatefulSet/node",
        **crashing_node(
            "Starting the validator",
            "Error: Input(\"Invalid node name \\'archipel-kusama-mep-node-1-passive\\'. Reason: Node name too long. If unsure, use none.\")",
        ),
    ),
    RecordedFault(
        "runtime-needs-a-function-that-the-node-lacks",
        f"{GITHUB}OpenZeppelin/polkadot-runtime-templates/pull/225",
        r"function imports|host function|not present on the host",
        r"host function|(?:newer|upgrade|update|matching).*(?:image|node|binary|version)|(?:image|binary|version).*(?:fits|matches|supports)",
        "Pod/node-0 StatefulSet/node",
        **crashing_node(
            f'Error: Service(Client(VersionInvalid("Other error happened while constructing the runtime: {_NO_HOST_FUNCTION}")))',
            f'2025-12-31 23:59:23 [Parachain] Cannot create a runtime error=Other("{_NO_HOST_FUNCTION}")',
        ),
    ),
    RecordedFault(
        "validator-may-not-make-its-sandbox",
        f"{GITHUB}paritytech/polkadot-sdk/issues/2728",
        r"Secure Validator Mode|unshare",
        r"seccomp|securityContext|security context|user namespace|landlock|insecure-validator",
        _NODE,
        **crashing_node(
            " - Cannot unshare user namespace and change root, which are Linux-specific kernel security "
            "features: not available: unshare user and mount namespaces: Operation not permitted (os error 1)",
            "You can ignore this error with the `--insecure-validator-i-know-what-i-do` command line argument if "
            "you understand and accept the risks of running insecurely. "
            "With this flag, security features are enabled on a best-effort basis, but not mandatory.",
            "2025-12-31 23:59:20 🥩 BEEFY gadget waiting for BEEFY pallet to become available...",
            '2025-12-31 23:59:20 subsystem exited with error subsystem="candidate-validation" err=FromOrigin { '
            'origin: "candidate-validation", source: Context("could not enable Secure Validator Mode; check '
            'logs") }',
            "2025-12-31 23:59:20 Essential task `overseer` failed. Shutting down service.",
        ),
    ),
    RecordedFault(
        "runtime-upgrade-changes-the-block-time",
        f"{GITHUB}darwinia-network/darwinia/issues/256",
        r"match slot|slot duration|block time",
        r"slot duration|block ?time|(?:earlier|previous|former|old) runtime",
        "Pod/node-0 StatefulSet/node",
        **running_node(
            *(
                line
                for second in (42, 48, 54)
                for line in (
                    f"2025-12-31 23:59:{second} Verification failed from peer: Checking inherents failed: timestamp set in block doesn't match slot in seal",
                    f"2025-12-31 23:59:{second + 2} Idle (3 peers), best: #4210 (0x4279…d04e), finalized #4208 (0x2b4c…1b82)",
                )
            )
        ),
        checks=(halted(4210),),
    ),
    RecordedFault(
        "authority-is-given-no-valid-seed-phrase",
        f"{GITHUB}3Dpass/3DP/issues/22",
        r"seed|mnemonic",
        r"seed|mnemonic|phrase",
        _NODE,
        **with_container(
            crashing_node(
                'Error: Input("Invalid seed: InvalidFormat")',
                "2025-12-31 23:59:29 Proof Of Scan Consensus Node (PoScan and Grandpa)    ",
                "2025-12-31 23:59:29 ✌️  version 3.0.0-unknown-x86_64-linux-gnu    ",
                "2025-12-31 23:59:29 ❤️  by Substrate DevHub <https://github.com/substrate-developer-hub>, 2019-2022    ",
                "2025-12-31 23:59:29 📋 Chain specification: org testnet    ",
                "2025-12-31 23:59:29 🏷 Node name: node-0    ",
                "2025-12-31 23:59:29 👤 Role: AUTHORITY    ",
                "2025-12-31 23:59:29 💾 Database: RocksDb at /var/chain/chains/org/db    ",
                "2025-12-31 23:59:29 ⛓  Native runtime: poscan-runtime-1 (poscan-runtime-1.tx1.au1)    ",
                "2025-12-31 23:59:29 🏷 Local node identity is: 12D3KooWJhwrfhG89ME27p6UrCtp4LmHi8heDrZGVga73JYj2CPc    ",
                "2025-12-31 23:59:29 📦 Highest known block at #0    ",
                "2025-12-31 23:59:29 〽️ Prometheus server started at 127.0.0.1:9615    ",
                "2025-12-31 23:59:29 Listening for new connections on 0.0.0.0:9944.    ",
                'Error: Service(Other("Invalid author address"))',
            ),
            "registry.example.com/substrate-node:3.0.0",
            env=[
                {"name": name, "valueFrom": {"secretKeyRef": {"name": "node-keys", "key": name.lower()}}}
                for name in ("MEMO_SEED", "ADDRESS")
            ],
        ),
    ),
)
