"""Faults of Besu, GoQuorum, Geth and their transaction managers."""

from __future__ import annotations

from typing import Any

from tests.diagnosis.reported.builders import (
    behind_annotated_gateway,
    behind_gateway,
    crash,
    crashing_node,
    crashing_pod,
    crashing_with_code,
    event,
    failing_job,
    failing_script,
    make_metadata,
    merge,
    pod_with_warning,
    running_node,
    running_pod,
    running_snapshot,
    with_container,
)
from tests.diagnosis.reported.checks import NO_MANAGER, NO_PEERS, failed_check, failed_probe, halted
from tests.diagnosis.reported.fault import (
    CREATES_OR_DELETES,
    DELETES_OR_REGISTERS,
    GITHUB,
    LOSES_IDENTITY_OR_DATA,
    OR_NO_REMEDY,
    REAL_CONTROL_PLANE,
    REGISTERS_OR_LOSES_DATA,
    RecordedFault,
    ReportedFault,
)

_INVALID_BLOCK = (
    "2026-12-24 09:14:0{0}.001+00:00 | EthScheduler-Workers-0 | WARN  | DownloadHeaderSequenceTask | Invalid block detected "
    "(BREACH_OF_PROTOCOL). Disconnecting from sync target"
)
_NO_BASE_FEE = '{"timestamp":"2021-11-22T20:59:%s","container":"f92fb662a9ac","level":"INFO","thread":"pool-9-thread-1","class":"%s","message":"%s","throwable":""}'
_QBFT = "2025-12-31 23:57:22.329+0000 | BftProcessorExecutor-QBFT-0 | INFO  | "


def _scaled_to_zero(name: str, image: str) -> dict[str, list[dict[str, Any]]]:
    """A program that somebody scaled to zero, and its Service."""
    labels = {"app": name}
    return {
        "Deployment": [
            {
                "metadata": make_metadata(name, labels=labels),
                "spec": {
                    "replicas": 0,
                    "selector": {"matchLabels": labels},
                    "template": {
                        "metadata": {"labels": labels},
                        "spec": {"containers": [{"name": name, "image": image}]},
                    },
                },
                "status": {},
            }
        ],
        "Service": [
            {
                "metadata": make_metadata(name),
                "spec": {"type": "ClusterIP", "selector": labels, "ports": [{"port": 8888}]},
            }
        ],
    }


_WEB3_TRACE = (
    "    at Object.ErrorResponse (/app/node_modules/web3-core-helpers/lib/errors.js:28:19)",
    "    at /app/node_modules/web3-core-requestmanager/lib/index.js:300:36",
)
_NODE = "Pod/node-0 StatefulSet/node"
_NODE_LOG = "org/node-0/node"
_QUORUM = f"{GITHUB}Consensys-Incorporated/quorum/issues/"
_TESSERA = f"{GITHUB}Consensys-Incorporated/tessera/issues/"
_NEWER = r"upgrade|newer|later (?:version|release)"
_WRONG_ROOT = (
    "World State Root does not match expected value, header "
    "0xf9029a6ce0a53e912643642e3458967dd2e38edd60d77e312156d8b1c432a433 calculated "
    "0xf26bfa5c260e327582633c0c77d8dbe900a4877ab57e067ec814acd81d4b98ba"
)

_BESU = [
    "--data-path=/data",
    "--genesis-file=/etc/besu/genesis.json",
    "--rpc-http-enabled",
    "--rpc-http-host=0.0.0.0",
    "--host-whitelist=*",
]


def _besu_with_job(version: str, args: list[str], script: str, *lines: str, image: str) -> dict[str, Any]:
    """A ready Besu node, and Job setup, which fails."""
    besu = with_container({"objects": behind_gateway()}, f"hyperledger/besu:{version}", args=args)["objects"]
    job = failing_script(image, script, *lines)["objects"]
    (one,) = job["Pod"]
    one["metadata"] = make_metadata(
        "setup-x7k2p",
        labels={"job-name": "setup"},
        ownerReferences=[{"kind": "Job", "name": "setup", "controller": True}],
    )
    one["spec"]["containers"][0]["name"] = one["status"]["containerStatuses"][0]["name"] = "setup"
    one["status"]["containerStatuses"][0]["state"]["waiting"]["message"] = (
        "back-off 5m0s restarting failed container=setup"
    )
    blocks = tuple(
        f"2025-12-31 23:59:{second}.014+00:00 | pool-8-thread-1 | INFO  | IbftRound | Importing block to chain. "
        f"round=ConsensusRoundIdentifier{{Sequence={number}, Round=0}}, hash=0x{digest}"
        for second, number, digest in (
            (50, 161, "5d1c0e8b7a44f3e29c6b01d7a8f2935be04c7d6a1f83b92e57c40a6d9e1b3f28"),
            (55, 162, "a93e47b1c05d28f6e7b4093a1c8d5f72604be9d31a7c58f20e6b4d9173c0a5e4"),
        )
    )
    return {
        "objects": merge(besu, {"Pod": [one], "Job": [{**job["Job"][0], "metadata": make_metadata("setup")}]}),
        "logs": {"org/setup-x7k2p/setup": lines, "org/node-0/node": blocks},
    }


FAULTS: tuple[ReportedFault | RecordedFault, ...] = (
    ReportedFault(
        "database-locked-by-another-pod",
        f"{GITHUB}besu-eth/besu/issues/2710",
        r"lock|another process",
        r"other pod|old pod|file locks",
        "Pod/node-0",
        crash(
            "2021-09-02 10:00:00.120+00:00 | main | INFO  | DatabaseMetadata | Lookup database metadata file in data directory: /data/besu",
            "org.rocksdb.RocksDBException: While lock file: /opt/besu/data/database/LOCK: No locks available",
        ),
    ),
    ReportedFault(
        "volume-belongs-to-another-user",
        f"{GITHUB}besu-eth/besu/issues/4292",
        r"(?:may not|not allowed|permission|access).*(?:volume|/var/lib/besu|file)",
        r"owner|fsGroup|chown",
        "Pod/node-0",
        crash(
            "Failed to retrieve the RocksDB database meta version: /var/lib/besu/DATABASE_METADATA.json "
            "(Permission denied) could not be found. You may not have the appropriate permission to access the "
            "item."
        ),
    ),
    ReportedFault(
        "geth-may-not-write",
        f"{GITHUB}hemilabs/op-geth/pull/7",
        r"(?:may not|not allowed|permission|access).*(?:volume|/data|file)",
        r"owner|fsGroup|chown",
        "Pod/node-0",
        crash(
            "INFO [06-06|10:00:00.000] Maximum peer count ETH=50 LES=0 total=50",
            "Fatal: Failed to create the protocol stack: mkdir /data/geth/geth-5: permission denied",
        ),
    ),
    ReportedFault(
        "port-taken-by-another-process",
        f"{GITHUB}besu-eth/besu/issues/1064",
        r"port.*30303|30303.*(?:port|in use)",
        r"port",
        "Pod/node-0",
        crash(
            "2020-06-10 12:36:41.583+02:00 | nioEventLoopGroup-2-1 | ERROR | RlpxAgent | Failed to start P2P RLPx agent.",
            "java.util.concurrent.CompletionException: java.lang.IllegalStateException: Unable start listening on 0.0.0.0:30303. Check for port conflicts.",
            "\tat java.util.concurrent.CompletableFuture.encodeThrowable(CompletableFuture.java:331) ~[?:?]",
        ),
    ),
    ReportedFault(
        "ended-well-with-a-full-disk",
        f"{GITHUB}besu-eth/besu/pull/1552",
        r"full|space",
        r"enlarge|expand|free",
        "Pod/node-0",
        crash(
            "2020-11-05 10:00:00.000+00:00 | EthScheduler-Workers-3 | ERROR | RocksDBTransaction | While "
            "appending to file: /data/besu/database/168996.sst: No space left on device",
            code=0,
        ),
    ),
    ReportedFault(
        "address-of-a-peer-does-not-resolve",
        f"{GITHUB}Consensys-Incorporated/quorum-kubernetes/issues/200",
        r"(?:resolve|no such host).*quorum-node-validator-2|quorum-node-validator-2.*(?:resolve|no such host)",
        r"restart|record|name",
        "Pod/node-0",
        running_snapshot(
            "WARN [07-06|14:31:23.554] Found deprecated node list file /data/quorum/geth/static-nodes.json, please use the TOML config file instead.",
            "ERROR[07-06|14:31:23.557] Node URL "
            "enode://4417debded745dad5a9acfb7c27a8724ace@quorum-node-validator-2.quorum.svc.cluster.local:30303?discport=0: "
            "lookup quorum-node-validator-2.quorum.svc.cluster.local on 10.100.0.10:53: no such host",
            "INFO [07-06|14:31:33.601] Looking for peers                        peercount=0 tried=0 static=0",
        ),
    ),
    ReportedFault(
        "configuration-of-another-version",
        f"{GITHUB}MaximilianMeister/kuberneteth/issues/5",
        r"gethconfig\.toml.*line 54",
        r"correct|log",
        "Pod/node-0",
        crash(
            "+ /usr/local/bin/geth --mine --netrestrict 172.16.0.0/12 --verbosity 3 --config /etc/geth/miner/gethconfig.toml",
            'Fatal: /etc/geth/miner/gethconfig.toml, line 54: (p2p.Config.BootstrapNodesV5) invalid URL scheme, want "enode"',
        ),
    ),
    ReportedFault(
        "bootnode-name-does-not-resolve",
        f"{GITHUB}besu-eth/besu/issues/2569",
        r"(?:enode|bootnode|peer).*(?:resolve|address)",
        r"Xdns-update-enabled|resolve|record|Service",
        "Pod/node-0",
        crash(
            "2023-12-13 12:08:50.949+10:00 | main | ERROR | Besu | Failed to start Besu",
            "Invalid enode URL syntax 'enode://f59c@validator-2.org:30303'. "
            "Enode URL should have the following format "
            "'enode://<node_id>@<ip>:<listening_port>[?discport=<discovery_port>]'. Invalid ip address.",
        ),
    ),
    ReportedFault(
        "clock-behind-the-others",
        f"{GITHUB}besu-eth/besu/issues/2546",
        r"clock|time",
        r"NTP|chrony|clock",
        "Pod/node-0 Node/worker-1",
        running_snapshot(
            "2022-06-10 06:49:12.787+00:00 | EthScheduler-Services-9 (validateHeadersJoin) | INFO  | "
            "TimestampBoundedByFutureParameter | Invalid block header: "
            "timestamp 1654843775 is greater than the timestamp margin 1654843753",
            "2022-06-10 06:49:12.788+00:00 | EthScheduler-Services-9 (validateHeadersJoin) | WARN  | "
            "PipelineChainDownloader | Invalid block detected. Disconnecting from sync target.",
        ),
    ),
    ReportedFault(
        "java-heap-too-small",
        f"{GITHUB}besu-eth/besu/issues/6896",
        r"heap|memory",
        r"Xmx|memory",
        "Pod/node-0",
        running_snapshot(
            "2024-04-09 10:11:12.131+00:00 | vert.x-worker-thread-3 | ERROR | JsonRpcExecutorHandler | Error thrown during execution",
            "java.lang.OutOfMemoryError: Java heap space",
            'Exception: java.lang.OutOfMemoryError thrown from the UncaughtExceptionHandler in thread "EthScheduler-Timer-0"',
        ),
    ),
    ReportedFault(
        "program-older-than-its-data",
        f"{GITHUB}besu-eth/besu/issues/7003",
        r"(?:older|lower|newer).*version|version.*(?:older|lower|newer)",
        r"24\.4|newer version|version that",
        "Pod/node-0",
        crash(
            "2024-04-29 12:50:06.272+00:00 | main | ERROR | Besu | Besu version 24.3.0 is lower than version "
            "24.4 that last started. Remove --version-compatibility-protection option to allow Besu to start at  "
            "the lower version (warning - this may have unrecoverable effects on the database)."
        ),
        never=r"delete (?:pvc|pv|the claim|its claim|namespace)|--force|compatibility-protection",
    ),
    ReportedFault(
        "account-password-wrong",
        f"{GITHUB}Consensys-Incorporated/quorum/issues/594",
        r"(?:password|passphrase)",
        r"password|passphrase",
        "Pod/node-0",
        crash(
            "INFO [12-13|12:36:29] HTTP endpoint opened: http://0.0.0.0:22000",
            "Fatal: Failed to unlock account 0 (could not decrypt key with given passphrase)",
        ),
    ),
    ReportedFault(
        "database-metadata-of-another-version",
        f"{GITHUB}besu-eth/besu/issues/7003",
        r"DATABASE_METADATA\.json",
        r"version",
        "Pod/node-0",
        crash(
            "2024-04-29 12:53:06.272+00:00 | main | ERROR | Besu | Failed to start Besu",
            "picocli.CommandLine$ExecutionException: Invalid metadata file /data/besu/DATABASE_METADATA.json",
        ),
    ),
    ReportedFault(
        "socket-on-a-shared-folder",
        f"{GITHUB}Consensys/quorum-examples/issues/215",
        r"tm\.ipc",
        r"volume|folder|path|file system|mount",
        "Pod/node-0",
        crash(
            "2020-01-13 10:00:00.000 [main] ERROR c.q.t.jaxrs.unixsocket.UnixSocketConnector - cannot bind /data/quorum/tm.ipc exists=false writable=false",
            "java.io.IOException: Operation not permitted",
        ),
    ),
    RecordedFault(
        "genesis-lacks-a-milestone",
        REAL_CONTROL_PLANE,
        r"Invalid block",
        r"genesis|version",
        "Pod/node-0 Ledger/node",
        merge(running_pod()),
        {
            "org/node-0/node": (
                "2026-12-24 09:14:00.000+00:00 | main | INFO  | Runner | Ethereum main loop is up.",
                *(_INVALID_BLOCK.format(second) for second in range(1, 6)),
            )
        },
        (failed_check("ledger-peers", "ledger-no-peers", "the node has no peers"),),
    ),
    RecordedFault(
        "database-of-an-older-format",
        REAL_CONTROL_PLANE,
        r"write format 1 is smaller",
        r"version",
        "Pod/node-0",
        **crashing_pod(
            "2026-12-24 06:35:21 [main] ERROR pool.HikariPool - Exception during pool initialization.",
            "org.h2.jdbc.JdbcSQLNonTransientConnectionException: General error",
            "\tat org.h2.message.DbException.get(DbException.java:212)",
            "Caused by: org.h2.mvstore.MVStoreException: The write format 1 is smaller than the supported format 2 [2.0.202/5]",
            "\tat org.h2.mvstore.MVStore.getUnsupportedWriteFormatException(MVStore.java:1059)",
            "\t... 12 more",
        ),
        never=DELETES_OR_REGISTERS,
    ),
    RecordedFault(
        "raft-node-not-in-the-list",
        f"{GITHUB}Consensys-Incorporated/quorum/issues/696",
        r"static-nodes\.json|peers list",
        r"static-nodes|peers list|addPeer|raftjoinexisting",
        "Pod/node-0",
        **crashing_pod(
            "WARN [04-29|10:00:00] Found deprecated node list file",
            "Fatal: Raft-based consensus requires either (1) an initial peers list (in static-nodes.json) "
            "including this enode hash (fe613c994b049274d5494f412b225ab42878ab3319215ee93fea712f9a7519ec), or "
            "(2) the flag --raftjoinexisting RAFT_ID, where RAFT_ID has been issued by an existing cluster "
            "member calling `raft.addPeer(ENODE_ID)` with an enode ID containing this node's enode hash.",
        ),
        never=CREATES_OR_DELETES,
    ),
    RecordedFault(
        "consensus-not-in-the-genesis",
        f"{GITHUB}Consensys-Incorporated/quorum/issues/1735",
        r"Consensus not specified",
        r"genesis|consensus",
        "Pod/node-0",
        **crashing_pod(
            "INFO [10-30|11:52:37.057] Starting peer-to-peer node               instance=Geth/v1.10.3-stable(quorum-v24.4.1)/linux-amd64/go1.21.3",
            "Fatal: Consensus not specified. Exiting!!",
        ),
    ),
    RecordedFault(
        "list-of-permitted-nodes-missing",
        f"{GITHUB}Consensys-Incorporated/quorum/issues/225",
        r"permissioned-nodes\.json",
        r"permissioned-nodes|file|mount",
        "Pod/node-0 Ledger/node",
        merge(running_pod()),
        {
            "org/node-0/node": (
                "INFO [11-14|16:50:30] Starting P2P networking",
                "ERROR[11-14|16:50:33] Read Error for permissioned-nodes.json file. "
                "This is because 'permissioned' flag is specified but no permissioned-nodes.json file is "
                'present. err="stat permissioned-nodes.json: no such file or directory"',
                "INFO [11-14|16:50:40] Looking for peers",
                "ERROR[11-14|16:50:43] Read Error for permissioned-nodes.json file. "
                "This is because 'permissioned' flag is specified but no permissioned-nodes.json file is "
                'present. err="stat permissioned-nodes.json: no such file or directory"',
            )
        },
        (failed_check("ledger-peers", "ledger-no-peers", "the node has no peers"),),
    ),
    RecordedFault(
        "genesis-without-validators",
        f"{GITHUB}besu-eth/besu/issues/2744",
        r"no signers",
        r"genesis|extraData",
        "Pod/node-0 Ledger/node",
        merge(running_pod()),
        {
            "org/node-0/node": (
                "2021-09-09 10:00:00.000+00:00 | main | INFO  | Runner | Ethereum main loop is up.",
                "2021-09-09 10:00:00.100+00:00 | main | WARN  | QbftBesuControllerBuilder | Genesis block contains no signers - chain will not progress.",
            )
        },
        (failed_check("ledger-grows", "ledger-halted", "no new block within 21 s: the newest is still 0"),),
    ),
    RecordedFault(
        "extra-data-of-another-format",
        f"{GITHUB}Consensys-Incorporated/qubernetes/issues/1",
        r"extra data format",
        r"genesis|extraData",
        "Pod/node-0 Ledger/node",
        merge(running_pod()),
        {
            "org/node-0/node": tuple(
                f'ERROR[09-04|10:00:{second:02}.000] Failed to prepare header for mining       err="invalid extra data format"'
                for second in range(0, 50, 5)
            )
        },
        (failed_check("ledger-grows", "ledger-halted", "no new block within 21 s: the newest is still 0"),),
    ),
    RecordedFault(
        "validator-not-in-the-genesis",
        f"{GITHUB}Consensys-Incorporated/quorum/issues/779",
        r"unauthorized",
        r"validator|genesis",
        "Pod/node-0 Ledger/node",
        merge(running_pod()),
        {
            "org/node-0/node": (
                "WARN [07-17|22:08:40] Block sealing failed                     err=unauthorized",
                'ERROR[07-17|22:08:43] Failed to decode message from payload    address=0x80A13E1aa941569081c696525e38B6a65d1c8603 err="unauthorized address"',
                "WARN [07-17|22:08:45] Block sealing failed                     err=unauthorized",
            )
        },
        (failed_check("ledger-grows", "ledger-halted", "no new block within 21 s: the newest is still 0"),),
        never=r"role or account|new key",
    ),
    RecordedFault(
        "key-locked-with-another-password",
        f"{GITHUB}Consensys-Incorporated/tessera/issues/539",
        r"sealed payload|keyManager|decrypt",
        r"password",
        "Pod/node-0",
        **crashing_pod(
            "00:57:36.157 [main] INFO  c.q.t.config.keys.KeyEncryptorImpl - Decrypting private key",
            "00:57:45.357 [main] WARN  com.quorum.tessera.nacl.jnacl.Jnacl - Could not open sealed payload using "
            "shared key SharedKey[LmnMMhX6xVj5L3UMkPFN8qskGoD1N5jH5CnOFwjjaIs=]",
            "00:57:45.359 [main] WARN  o.s.c.s.ClassPathXmlApplicationContext - Exception encountered during "
            "context initialization - cancelling refresh attempt: "
            "org.springframework.beans.factory.BeanCreationException: "
            "Error creating bean with name 'payloadPublisher' defined in class path resource "
            "[tessera-core-spring.xml]: Cannot resolve reference to bean 'partyInfoService' while setting "
            "constructor argument",
        ),
        never=CREATES_OR_DELETES,
    ),
    RecordedFault(
        "list-lacks-the-raft-port",
        f"{GITHUB}ethereum/go-ethereum/issues/21933",
        r"raftport",
        r"static-nodes",
        "Pod/node-0",
        **crashing_pod(
            "WARN [12-01|16:53:20.072] Found deprecated node list file node0/static-nodes.json, please use the TOML config file instead.",
            "Fatal: raftport querystring parameter not specified in static-node enode ID: "
            "enode://9ecd977f68669b06@0.0.0.0:30001?discport=0. please check your static-nodes.json file.",
        ),
    ),
    RecordedFault(
        "list-lacks-the-node-itself",
        f"{GITHUB}Consensys-Incorporated/quorum/issues/561",
        r"failed to find local enode ID",
        r"static-nodes|list of peers|peers?",
        "Pod/node-0",
        **crashing_pod(
            "INFO [10-28|10:00:00] Starting peer-to-peer node",
            "Fatal: failed to find local enode ID (ac6b1096ca56b9f6) amongst peer IDs: [0ba6b9f606a43a95]",
        ),
        never=CREATES_OR_DELETES,
    ),
    RecordedFault(
        "genesis-of-another-release",
        f"{GITHUB}Consensys-Incorporated/quorum-kubernetes/issues/196",
        r"besu-genesis",
        r"genesis|release",
        "Pod/node-0",
        merge(
            pod_with_warning(
                "FailedMount", 'MountVolume.SetUp failed for volume "genesis" : configmap "besu-genesis" not found'
            ),
            {"ConfigMap": []},
        ),
    ),
    RecordedFault(
        "generated-key-cannot-be-stored",
        f"{GITHUB}ethpandaops/ethereum-package/issues/477",
        r"Cannot store generated private key|not have permission to write to .*/key",
        r"volume|writ|fsGroup|securityContext",
        "Pod/node-0",
        **crashing_pod(
            "2024-02-08 10:05:16.102+00:00 | main | INFO  | Besu | Starting Besu",
            "2024-02-08 10:05:16.311+00:00 | main | ERROR | Besu | Failed to start Besu",
            "picocli.CommandLine$ExecutionException: Cannot store generated private key.",
            "\tat org.hyperledger.besu.cli.BesuCommand.run(BesuCommand.java:1023)",
            "Caused by: java.nio.file.AccessDeniedException: /data/besu/execution-data/key",
            "\tat java.base/sun.nio.fs.UnixException.translateToIOException(UnixException.java:90)",
        ),
        never=r"regist|delete|--force",
    ),
    RecordedFault(
        "empty-password",
        f"{GITHUB}hyperledger-bevel/bevel/issues/1071",
        r"empty password",
        r"password",
        "Pod/node-0",
        **crashing_pod(
            "2020/09/14 12:33:01 [INFO] Created default configuration file at /etc/hyperledger/fabric-ca-server/fabric-ca-server-config.yaml",
            "Error: Failed to create default configuration file: An empty password in the '-b user:pass' option is not permitted",
            "Usage:",
            "  fabric-ca-server start [flags]",
        ),
    ),
    RecordedFault(
        "genesis-not-readable",
        f"{GITHUB}Consensys-Incorporated/quorum-kubernetes/issues/80",
        r"genesis file",
        r"genesis",
        "Pod/node-0",
        **crashing_pod(
            "ANTLR Tool version 4.5.3 used for code generation does not match the current runtime version 4.8",
            "ANTLR Runtime version 4.5.3 used for parser compilation does not match the current runtime version 4.8",
            "Fatal: Failed to read genesis file: open /etc/genesis/genesis.json: no such file or directory",
        ),
        never=CREATES_OR_DELETES,
    ),
    RecordedFault(
        "world-state-missing",
        f"{GITHUB}hyperledger/besu/issues/7946",
        r"world state",
        r"sync|world state|has no known fix",
        "Pod/node-0 Ledger/node",
        merge(running_pod()),
        {
            "org/node-0/node": (
                "2024-11-27 09:14:01.200+00:00 | BftProcessorExecutor-QBFT-0 | INFO  | QbftRound | Creating "
                "proposed block. round=ConsensusRoundIdentifier{Sequence=412, Round=0}",
                "2024-11-27 09:14:01.204+00:00 | BftProcessorExecutor-QBFT-0 | ERROR | BftProcessor | State "
                "machine threw exception while processing event {NewChainHead{New Chain Head Header=Block 411}}",
                "java.lang.IllegalArgumentException: Unable to create block because world state is not available",
                "\tat org.hyperledger.besu.ethereum.blockcreation.AbstractBlockCreator.createBlock(AbstractBlockCreator.java:210)",
            )
        },
        (halted(411),),
        never=CREATES_OR_DELETES,
    ),
    RecordedFault(
        "single-validator-looks-for-peers",
        f"{GITHUB}hyperledger/besu/issues/6457",
        r"sync target|0 peers|no peers",
        r"peer|sync" + OR_NO_REMEDY,
        "Pod/node-0 Ledger/node",
        merge(running_pod()),
        {
            "org/node-0/node": tuple(
                f"2024-01-24 16:52:{second}.424+00:00 | EthScheduler-Timer-0 | INFO  | FullSyncTargetManager | "
                "Unable to find sync target. Currently checking 0 peers for usefulness"
                for second in (11, 16, 21, 26, 31)
            )
        },
        (halted(411),),
        never=CREATES_OR_DELETES,
    ),
    RecordedFault(
        "private-state-missing",
        f"{GITHUB}Consensys-Incorporated/quorum/issues/1287",
        r"private state missing|nil pointer",
        r"version|backup|private" + OR_NO_REMEDY,
        "Pod/node-0",
        **crashing_pod(
            'INFO [01-13|10:08:51.915] Initialising Quorum consensus protocol   name=istanbul versions="[100 99 64]" network=1000 dbversion=8',
            "WARN [01-13|10:08:51.918] DefaultPrivateStateRepository is nil when calling DefaultState",
            'WARN [01-13|10:08:51.918] Head private state missing, resetting chain number=30216 hash="caaab9…a70075"',
            "panic: runtime error: invalid memory address or nil pointer dereference",
            "[signal SIGSEGV: segmentation violation code=0x1 addr=0x0 pc=0xc6ecd4]",
            "goroutine 1 [running]:",
        ),
        never=CREATES_OR_DELETES,
    ),
    RecordedFault(
        "head-block-missing",
        f"{GITHUB}ethereum/go-ethereum/issues/14432",
        r"missing block number for head header hash",
        r"backup|database|data" + OR_NO_REMEDY,
        "Pod/node-0",
        **crashing_pod(
            "INFO [02-27|08:16:10] Starting peer-to-peer node               instance=Geth/v1.8.1-stable-1e67410e/linux-amd64/go1.9.4",
            "INFO [02-27|08:16:10] Persisted trie from memory database      nodes=355 size=65.27kB time=1.283468ms",
            "Fatal: Error starting protocol stack: missing block number for head header hash",
        ),
        never=r"regist|new (?:key|identit)|delete|--force|genesis",
    ),
    RecordedFault(
        "option-of-an-older-release",
        f"{GITHUB}stereum-dev/ethereum-node/issues/873",
        r"Xmerge-support",
        r"option",
        "Pod/node-0",
        **crashing_pod(
            "Unknown option: '--Xmerge-support=true'",
            "Possible solutions: --Xdns-enabled, --Xdns-update-enabled",
            "",
            "To display full help:",
            "besu [COMMAND] --help",
        ),
    ),
    RecordedFault(
        "settings-file-malformed",
        f"{GITHUB}Consensys-Incorporated/quorum-kubernetes/issues/188",
        r"Invalid TOML|line 38",
        r"setting|values|config",
        "Pod/node-0",
        **crashing_pod(
            "Invalid TOML configuration: org.apache.tuweni.toml.TomlParseError: "
            "Unexpected '/', expected ', \", ''', \"\"\", a number, a boolean, a date/time, an array, or a table "
            "(line 38, column 42)",
            "",
            "To display full help:",
            "besu [COMMAND] --help",
            "2023-02-14 14:42:34.695+00:00 | main | INFO  | Besu | Using jemalloc",
        ),
    ),
    RecordedFault(
        "validators-with-other-keys",
        f"{GITHUB}Consensys-Incorporated/quorum-kubernetes/issues/207",
        r"rlp: end of list|Signed Payload",
        r"key|genesis|version" + OR_NO_REMEDY,
        "Pod/node-0 Ledger/node",
        merge(running_pod()),
        {
            "org/node-0/node": (
                'ERROR[10-03|05:12:01.100] QBFT: Error List() Signed Payload         err="rlp: end of list"',
                'ERROR[10-03|05:12:11.102] QBFT: Error List() Signed Payload         err="rlp: end of list"',
                "INFO [10-03|05:12:11.103] QBFT: changing to round change            current.round=412 target.round=413",
            )
        },
        (halted(411),),
        never=CREATES_OR_DELETES,
    ),
    RecordedFault(
        "genesis-file-not-readable",
        f"{GITHUB}besu-eth/besu/issues/2316",
        r"Unable to read genesis file",
        r"genesis",
        "Pod/node-0",
        **crashing_pod(
            "Unable to read genesis file for GoQuorum options", "", "To display full help:", "besu [COMMAND] --help"
        ),
        never=DELETES_OR_REGISTERS,
    ),
    RecordedFault(
        "peers-not-on-the-allowlist",
        f"{GITHUB}Consensys-Incorporated/quorum-kubernetes/issues/58",
        r"not permitted to maintain",
        r"allowlist|permissions",
        "Pod/node-0 Ledger/node",
        merge(running_pod()),
        {
            "org/node-0/node": (
                "2020-05-22 10:00:01.000+00:00 | nioEventLoopGroup-3-1 | WARN  | NodePermissioningController | "
                "Disconnecting from peer that is not permitted to maintain ongoing connection: "
                "org.hyperledger.besu.ethereum.p2p.rlpx.connections.RlpxConnection$RemotelyInitiatedRlpxConnection@63300ba4",
                "2020-05-22 10:00:31.000+00:00 | nioEventLoopGroup-3-1 | WARN  | NodePermissioningController | "
                "Disconnecting from peer that is not permitted to maintain ongoing connection: "
                "org.hyperledger.besu.ethereum.p2p.rlpx.connections.RlpxConnection$RemotelyInitiatedRlpxConnection@73300bb5",
            )
        },
        (halted(12, "the chain stands at block"),),
        never=CREATES_OR_DELETES,
    ),
    RecordedFault(
        "part-of-the-state-missing",
        f"{GITHUB}Consensys-Incorporated/quorum/issues/1587",
        r"missing trie node|BAD BLOCK",
        r"backup|restore|sync|data",
        "Pod/node-0 Ledger/node",
        merge(running_pod()),
        {
            "org/node-0/node": (
                "WARN [08-19|04:02:28.010] Skip duplicated bad block                number=654 hash=90e389..2cbc30",
                "ERROR[08-19|04:02:28.017]",
                "########## BAD BLOCK #########",
                "Chain config: {ChainID: 221337 IsQuorum: true}",
                "",
                "Number: 654",
                "Error: missing trie node 00f80973ba25c01f5ead672ee998280533441107cec0c69e5da84beed8f2da6a (path )",
                "##############################",
            )
        },
        (halted(653, "the chain stands at block"),),
        never=CREATES_OR_DELETES,
    ),
    RecordedFault(
        "peers-dropped-while-synchronizing",
        f"{GITHUB}ethereum/go-ethereum/issues/29685",
        r"no peers available|Synchronisation failed",
        r"peer|sync" + OR_NO_REMEDY,
        "Pod/node-0 Ledger/node",
        merge(running_pod()),
        {
            "org/node-0/node": (
                'WARN [04-30|10:00:01.000] Synchronisation failed, dropping peer    peer=4d4260fa err="retrieved '
                'hash chain is invalid: no peers available or all tried for download"',
                'WARN [04-30|10:00:21.000] Synchronisation failed, dropping peer    peer=93cb2da7 err="retrieved '
                'hash chain is invalid: no peers available or all tried for download"',
            )
        },
        (halted(653, "the chain stands at block"),),
        never=CREATES_OR_DELETES,
    ),
    RecordedFault(
        "state-differs-from-the-block",
        f"{GITHUB}kowala-tech/kcoin/issues/607",
        r"invalid merkle root|BAD BLOCK",
        r"version|genesis|peers",
        "Pod/node-0 Ledger/node",
        merge(running_pod()),
        {
            "org/node-0/node": (
                "ERROR[08-01|12:33:26.436]",
                "########## BAD BLOCK #########",
                "Chain config: {ChainID: 2 Engine: tendermint}",
                "",
                "Number: 37",
                "Error: invalid merkle root (remote: f215e95170692dc8 local: aac644bae073378c)",
                "##############################",
            )
        },
        (halted(653, "the chain stands at block"),),
        never=CREATES_OR_DELETES,
    ),
    RecordedFault(
        "peer-dropped-as-itself",
        f"{GITHUB}Consensys-Incorporated/quorum/issues/683",
        r"peer is unknown or unhealthy",
        r"peer" + OR_NO_REMEDY,
        "Pod/node-0 Ledger/node",
        merge(running_pod(), {"Event": [event("Pulled", "Container image is already present", "Pod/node-0")]}),
        {
            "org/node-0/node": (
                'WARN [04-17|07:54:20.508] Synchronisation failed, retrying         err="peer is unknown or unhealthy"',
                'WARN [04-17|07:54:30.508] Synchronisation failed, retrying         err="peer is unknown or unhealthy"',
            )
        },
        (halted(653, "the chain stands at block"),),
        never=CREATES_OR_DELETES,
    ),
    RecordedFault(
        "database-file-not-readable-from-the-disk",
        f"{GITHUB}besu-eth/besu/issues/4663",
        r"Input/output error",
        r"disk",
        "Pod/node-0",
        **crashing_pod(
            "2022-11-12 10:00:00.000+00:00 | main | ERROR | Runner | Startup failed",
            "java.util.concurrent.CompletionException: "
            "org.hyperledger.besu.plugin.services.exception.StorageException: org.rocksdb.RocksDBException: "
            "While pread offset 20119552 len 32738: /ethclient/besu/database/131812.sst: Input/output error",
            "\tat java.base/java.util.concurrent.CompletableFuture.encodeThrowable(CompletableFuture.java:315)",
            "\tat java.base/java.util.concurrent.CompletableFuture.completeThrowable(CompletableFuture.java:320)",
        ),
        never=REGISTERS_OR_LOSES_DATA,
    ),
    RecordedFault(
        "storage-format-of-another-database",
        f"{GITHUB}besu-eth/besu/issues/3743",
        r"nativeHandle_",
        r"data-storage-format|storage format|has no known fix",
        "Pod/node-0",
        **crashing_pod(
            '{"timestamp":"2022-04-20T08:50:34,880","level":"INFO","thread":"main","class":"ProtocolScheduleBuilder","message":"Protocol '
            'schedule created with milestones: [Frontier: 0, Homestead: 1150000]","throwable":""}',
            'Cannot read field "nativeHandle_" because "<parameter1>" is null',
            "",
            "To display full help:",
            "besu [COMMAND] --help",
        ),
        never=REGISTERS_OR_LOSES_DATA,
    ),
    RecordedFault(
        "data-folder-not-writable",
        f"{GITHUB}besu-eth/besu/issues/3526",
        r"Failed to retrieve the RocksDB database meta version",
        r"fsGroup|owner|permission|writ|has no known fix",
        "Pod/node-0",
        **crashing_pod(
            "2022-03-04 15:56:10.602-08:00 | main | INFO  | Besu | Security Module: localfile",
            "2022-03-04 15:56:10.609-08:00 | main | INFO  | RocksDBKeyValueStorageFactory | No existing database "
            "detected at /not_allowed_to_write_here. Using version 1",
            "Failed to retrieve the RocksDB database meta version",
            "",
            "To display full help:",
            "besu [COMMAND] --help",
        ),
        never=REGISTERS_OR_LOSES_DATA,
    ),
    RecordedFault(
        "socket-on-a-volume-without-sockets",
        f"{GITHUB}ethereum/go-ethereum/issues/26147",
        r"geth\.ipc: bind: operation not supported",
        r"another volume|other (?:volume|folder)|emptyDir|ipcpath",
        "Pod/node-0",
        **crashing_pod(
            "INFO [11-09|10:00:00.000] Starting peer-to-peer node               instance=Geth/v1.10.3-stable(quorum-v22.7.0)/linux-amd64/go1.15.6",
            "Fatal: Error starting protocol stack: listen unix /data/geth.ipc: bind: operation not supported",
        ),
        never=REGISTERS_OR_LOSES_DATA,
    ),
    RecordedFault(
        "database-without-its-meta-file",
        f"{GITHUB}ethereum/mist/issues/2740",
        r"corrupted or incomplete meta file|database is corrupted",
        r"backup|fetch|sync",
        "Pod/node-0",
        **crashing_pod(
            "INFO [07-10|10:00:00] Allocated cache and file handles         database=/data/geth/chaindata cache=128 handles=1024",
            "Fatal: Error starting protocol stack: leveldb/storage: corrupted or incomplete meta file",
        ),
        never=REGISTERS_OR_LOSES_DATA,
    ),
    RecordedFault(
        "permissioning-contract-does-not-answer",
        f"{GITHUB}besu-eth/besu/issues/4393",
        r"[Ff]ailed node permissioning smart contract call",
        r"permission|has no known fix",
        "Pod/node-0",
        merge(running_pod()),
        {
            "org/node-0/node": (
                "2022-09-14 09:55:50.101+02:00 | main | INFO  | Runner | Ethereum main loop is up.",
                "2022-09-14 09:55:56.796+02:00 | vert.x-eventloop-thread-3 | ERROR | ContextImpl | Unhandled exception",
                "java.lang.IllegalStateException: Failed node permissioning smart contract call",
                "\tat org.hyperledger.besu.ethereum.permissioning.NodeSmartContractPermissioningController.isPermitted(NodeSmartContractPermissioningController.java:106)",
            )
        },
        (halted(411, "the chain stands at block"),),
        never=REGISTERS_OR_LOSES_DATA,
    ),
    RecordedFault(
        "block-sealed-by-unknown-validators",
        f"{GITHUB}besu-eth/besu/issues/10680",
        r"[Nn]ot all committers are in the locally maintained validator list",
        r"genesis|validator",
        "Pod/node-0",
        merge(running_pod()),
        {
            "org/node-0/node": (
                "2026-06-18 11:02:31.112+00:00 | EthScheduler-Workers-1 | INFO  | BftCommitSealsValidationRule | "
                "Invalid block header: Not all committers are in the locally maintained validator list. "
                "validators=[0x1f3a, 0x7b2c] committers=[0x1f3a, 0x99ad] (14 times)",
            )
        },
        (halted(411, "the chain stands at block"),),
        never=REGISTERS_OR_LOSES_DATA,
    ),
    RecordedFault(
        "tessera-cannot-validate-its-configuration",
        f"{GITHUB}Consensys-Incorporated/quorum/issues/665",
        r"HV000028",
        r"config|has no known fix",
        "Pod/node-0",
        **crashing_pod(
            "2019-03-18 10:01:20.402 [main] INFO  com.quorum.tessera.Launcher - Tessera version 0.8",
            "HV000028: Unexpected exception during isValid call.",
        ),
        never=REGISTERS_OR_LOSES_DATA,
    ),
    RecordedFault(
        "validators-stuck-on-an-old-proposal",
        f"{GITHUB}besu-eth/besu/issues/3785",
        r"Latest Prepared Metadata blockhash does not align",
        r"restart|version|validators|has no known fix",
        "Pod/node-0",
        merge(running_pod()),
        {
            "org/node-0/node": (
                "2022-04-20 10:27:06.284+00:00 | BftProcessorExecutor-QBFT-0 | INFO  | ProposalValidator | "
                "Invalid Proposal Payload: Latest Prepared Metadata blockhash does not align with proposed block "
                "(4 times)",
            )
        },
        (halted(653),),
        never=REGISTERS_OR_LOSES_DATA,
    ),
    RecordedFault(
        "database-too-busy-at-the-start",
        f"{GITHUB}besu-eth/besu/issues/6590",
        r"Transaction could not check for conflicts",
        r"start|again|retr|has no known fix",
        "Pod/node-0",
        **crashing_pod(
            "2024-02-17 19:15:52.828+00:00 | main | ERROR | Besu | Failed to start Besu",
            "org.hyperledger.besu.plugin.services.exception.StorageException: org.rocksdb.RocksDBException: "
            "Transaction could not check for conflicts for operation at SequenceNumber 40312 as the MemTable "
            "only contains changes newer than SequenceNumber 40315.  Increasing the value of the "
            "max_write_buffer_size_to_maintain option could reduce the frequency of this error.",
        ),
        never=REGISTERS_OR_LOSES_DATA,
    ),
    RecordedFault(
        "transaction-manager-without-a-driver",
        f"{GITHUB}Consensys-Incorporated/tessera/issues/507",
        r"Cannot create JDBC driver",
        r"driver",
        "Pod/node-0",
        **crashing_pod(
            "2018-11-10 05:31:12.220 [main] INFO  com.quorum.tessera.Launcher - Starting",
            "Exception [EclipseLink-4002] (Eclipse Persistence Services - 2.7.3): org.eclipse.persistence.exceptions.DatabaseException",
            "Internal Exception: org.apache.commons.dbcp.SQLNestedException: "
            "Cannot create JDBC driver of class '' for connect URL 'jdbc:mysql://mysql.example.com:3306/quorum'",
        ),
        never=REGISTERS_OR_LOSES_DATA,
    ),
    RecordedFault(
        "account-without-its-key-file",
        f"{GITHUB}SecretBlockChain/go-secret/issues/3",
        r"no key for given address or file",
        r"key",
        "Pod/node-0",
        **crashing_pod(
            "INFO [06-28|03:40:11.120] Maximum peer count                       ETH=50 LES=0 total=50",
            "Fatal: Failed to unlock account 0x823485Fc297a11315C0A7610ffFe45913EcE77Cc (no key for given address or file)",
        ),
        never=LOSES_IDENTITY_OR_DATA,
    ),
    RecordedFault(
        "account-unlocked-over-http",
        f"{GITHUB}Consensys-Incorporated/quorum/issues/1035",
        r"account unlock with HTTP access is forbidden",
        r"unlock|sign|keystore",
        "Pod/node-0",
        **crashing_pod("Deploying public-contract.js", "Error: account unlock with HTTP access is forbidden"),
        never=r"--force|role",
    ),
    RecordedFault(
        "peer-address-with-a-broken-key",
        f"{GITHUB}besu-eth/besu/issues/4601",
        r"Invalid point coordinates",
        r"enode|public key",
        "Pod/node-0",
        **crashing_pod(
            "2022-10-28 08:12:01.101+00:00 | main | ERROR | Besu | Failed to start Besu",
            "java.lang.IllegalArgumentException: Invalid point coordinates",
            "\tat org.bouncycastle.math.ec.ECCurve.validatePoint(Unknown Source)",
        ),
        never=LOSES_IDENTITY_OR_DATA,
    ),
    RecordedFault(
        "ledger-of-the-client-not-reachable",
        f"{GITHUB}threshold-network/keep-core/issues/1081",
        r"eth-tx\.test\.keep\.example:8545",
        r"eth-tx\.test\.keep\.example",
        "Pod/node-0",
        **crashing_pod("Error: Connection refused or URL couldn't be resolved: http://eth-tx.test.keep.example:8545"),
        never=LOSES_IDENTITY_OR_DATA,
    ),
    RecordedFault(
        "node-with-an-error-under-load",
        f"{GITHUB}Consensys-Incorporated/quorum/issues/676",
        r"concurrent map writes",
        r"version",
        "Pod/node-0",
        **crashing_pod(
            "INFO [04-04|10:01:11.101] Imported new chain segment               blocks=1 txs=212 mgas=4.451",
            "fatal error: concurrent map writes",
            "",
            "goroutine 4171 [running]:",
        ),
        never=LOSES_IDENTITY_OR_DATA,
    ),
    RecordedFault(
        "database-busy-while-a-block-is-stored",
        f"{GITHUB}besu-eth/besu/issues/6053",
        r"RocksDBException: Busy|failed persisting block",
        r"version|disk|restart|has no known fix",
        "Pod/node-0",
        merge(running_pod()),
        {
            "org/node-0/node": (
                "2023-10-12 00:13:21.013+00:00 | BftProcessorExecutor-QBFT-0 | ERROR | AbstractBlockProcessor | failed persisting block",
                "org.hyperledger.besu.plugin.services.exception.StorageException: org.rocksdb.RocksDBException: Busy",
            )
        },
        (halted(653),),
        never=LOSES_IDENTITY_OR_DATA,
    ),
    RecordedFault(
        "option-removed-from-the-node",
        f"{GITHUB}nodeset-org/hyperdrive/issues/225",
        r"--fast-sync-min-peers",
        r"--fast-sync-min-peers",
        "Pod/node-0",
        **crashing_pod(
            "Unknown option: '--fast-sync-min-peers=5'",
            "Possible solutions: --sync-min-peers",
            "",
            "To display full help:",
            "besu [COMMAND] --help",
        ),
        never=LOSES_IDENTITY_OR_DATA,
    ),
    RecordedFault(
        "address-of-a-peer-with-a-prefix",
        f"{GITHUB}Consensys-Incorporated/quorum-kubernetes/issues/101",
        r"0x.{0,20}prefix|Invalid enode URL",
        r"0x|static-nodes|enode",
        "Pod/node-0",
        **crashing_pod(
            "2022-01-06 10:02:11.311+00:00 | main | INFO  | Besu | Static Nodes file = /config/static/static-nodes.json",
            "2022-01-06 10:02:11.406+00:00 | main | INFO  | StaticNodesParser | Parsing "
            "(/config/static/static-nodes.json) has failed due incorrectly formatted enode element.",
            "Invalid enode URL syntax 'enode://0x5c8a13ad67b1d4d2e2a0f4d7a6c1@10.0.3.11:30303'. "
            "Enode URL should have the following format "
            "'enode://<node_id>@<ip>:<listening_port>[?discport=<discovery_port>]'. Invalid node ID: "
            "node ID must have exactly 128 hexadecimal characters and should not include any '0x' hex prefix.",
            "",
            "To display full help:",
            "besu [COMMAND] --help",
        ),
        never=LOSES_IDENTITY_OR_DATA,
    ),
    RecordedFault(
        "new-validator-does-not-vote",
        f"{GITHUB}besu-eth/besu/issues/8425",
        r"0xed0e183c|validators?\b|round",
        r"validator|0xed0e183c",
        "Pod/node-0 Ledger/node",
        merge(running_pod()),
        {
            "org/node-0/node": (
                "2025-03-14 12:00:00.021+00:00 | BftProcessorExecutor-QBFT-0 | INFO  | QbftBesuControllerBuilder "
                "| Produced empty block #7 / 0 tx / 0 pending / 0 (0.0%) gas / "
                "(0xd9041133b8e7452f1b5f96290b6b632e8cd28f62b2090b979064b4ce2a185795)",
                "2025-03-14 12:00:02.001+00:00 | BftProcessorExecutor-QBFT-0 | INFO  | QbftBlockHeightManager | "
                "Validator list change. Previous chain height 7: [0xfc17fcb517bcf04ddf56da7ecda57ebcdfc47212]. "
                "Current chain height 8: [0xed0e183c7611650a35ad1f2320f80960802fd044, "
                "0xfc17fcb517bcf04ddf56da7ecda57ebcdfc47212].",
                "2025-03-14 12:03:17.003+00:00 | BftProcessorExecutor-QBFT-0 | INFO  | RoundTimer | Moved to round 2 which will expire in 260 seconds",
            )
        },
        (halted(8),),
        never=LOSES_IDENTITY_OR_DATA,
    ),
    RecordedFault(
        "image-of-another-client",
        f"{GITHUB}Consensys-Incorporated/quorum/issues/918",
        r"-raft\b",
        r"image|version|--?raft",
        "Pod/node-0",
        **crashing_pod(
            "Incorrect Usage. flag provided but not defined: -raft",
            "",
            "NAME:",
            "   geth - the go-ethereum command line interface",
            "",
            "   Copyright 2013-2019 The go-ethereum Authors",
            "",
            "USAGE:",
            "   geth [options] command [command options] [arguments...]",
        ),
        never=LOSES_IDENTITY_OR_DATA,
    ),
    RecordedFault(
        "transaction-manager-not-there",
        f"{GITHUB}Consensys-Incorporated/quorum/issues/262",
        r"tm1\.ipc",
        r"transaction manager|tessera|constellation|tm1\.ipc|PRIVATE_CONFIG",
        "Pod/node-0",
        **crashing_pod(
            "INFO [01-24|10:11:12] Starting peer-to-peer node               instance=Geth/v1.7.2-stable/linux-amd64/go1.7.3",
            "panic: MustNew error: Get http+unix://c/upcheck: dial unix qdata/tm1.ipc: connect: no such file or directory",
            "",
            "goroutine 1 [running]:",
            "panic(0xe9db80, 0xc4201e1430)",
            "\t/usr/local/go/src/runtime/panic.go:500 +0x1a1",
            "github.com/ethereum/go-ethereum/private/constellation.MustNew(0xc42000e00f, 0x8, 0xc42000e00f)",
            "\t/home/vagrant/quorum/build/_workspace/src/github.com/ethereum/go-ethereum/private/constellation/constellation.go:63 +0x114",
        ),
        never=LOSES_IDENTITY_OR_DATA,
    ),
    RecordedFault(
        "node-finds-nobody-to-follow",
        f"{GITHUB}Consensys-Incorporated/quorum-kubernetes/issues/239",
        r"[Uu]nable to find sync target",
        r"peers?|static|bootnode",
        "Pod/node-0",
        merge(running_pod()),
        {
            "org/node-0/node": (
                "2024-08-15 22:35:09.636+00:00 | EthScheduler-Timer-0 | INFO  | FullSyncTargetManager | Unable "
                "to find sync target. Currently checking 0 peers for usefulness (31 times)",
            )
        },
        (halted(653),),
        never=LOSES_IDENTITY_OR_DATA,
    ),
    RecordedFault(
        "data-folder-missing",
        f"{GITHUB}ethpandaops/optimism-package/pull/58",
        r"VERSION_METADATA\.json|/data/besu/execution-data",
        r"volume|mount|folder|director|path|has no known fix",
        "Pod/node-0",
        **crashing_pod(
            "2024-08-09 11:26:07.291+00:00 | main | ERROR | Besu | Failed to start Besu",
            "  java.io.FileNotFoundException: /data/besu/execution-data/VERSION_METADATA.json (No such file or directory)",
            "        at java.base/java.io.FileOutputStream.open0(Native Method)",
            "        at java.base/java.io.FileOutputStream.open(FileOutputStream.java:289)",
            "        at com.fasterxml.jackson.databind.ObjectMapper.writeValue(ObjectMapper.java:3980)",
            "        at org.hyperledger.besu.ethereum.core.VersionMetadata.writeToDirectory(VersionMetadata.java:71)",
            "        at org.hyperledger.besu.cli.BesuCommand.run(BesuCommand.java:1173)",
        ),
        never=LOSES_IDENTITY_OR_DATA,
    ),
    RecordedFault(
        "node-cannot-find-its-public-address",
        f"{GITHUB}besu-eth/besu/issues/6724",
        r"[Nn]at ?[Mm]anager|NatInitialization",
        r"role|right|permission|services|nat-method|has no known fix",
        "Pod/node-0 Ledger/node",
        merge(running_pod()),
        {
            "org/node-0/node": (
                "2024-03-14 10:27:26.178+00:00 | main | INFO | KubernetesNatManager | Starting kubernetes NAT manager.",
                "2024-03-14 10:27:28.688+00:00 | main | WARN | NatService | Nat manager failed to configure "
                "itself automatically due to the following reason : "
                "org.hyperledger.besu.nat.core.exception.NatInitializationException: . "
                "NONE mode will be used as a fallback (set --Xnat-method-fallback-enabled=false to disable)",
            )
        },
        (NO_PEERS,),
        never=LOSES_IDENTITY_OR_DATA,
    ),
    RecordedFault(
        "certificate-of-a-manager-without-names",
        f"{GITHUB}Consensys-Incorporated/tessera/issues/1318",
        r"subject alternative names|no (?:host )?name",
        r"certificate|alternative|SAN|name|has no known fix",
        "Pod/node-0 Ledger/node",
        merge(running_pod()),
        {
            "org/node-0/node": (
                "2021-07-20 09:12:01.112 [main] INFO  c.q.t.t.TesseraScheduledExecutor - Started PartyInfoPoller",
                "2021-07-20 09:12:06.311 [pool-4-thread-1] WARN  c.q.t.p2p.partyinfo.PartyInfoBroadcaster - "
                "Failed to connect to node https://172.31.6.147:9001/, due to "
                "javax.net.ssl.SSLHandshakeException: No subject alternative names(SAN) present",
            )
        },
        (NO_MANAGER,),
        never=LOSES_IDENTITY_OR_DATA,
    ),
    RecordedFault(
        "java-without-a-module",
        f"{GITHUB}Consensys-Incorporated/quorum/issues/999",
        r"javax/xml/bind",
        r"Java|JDK|JRE|version|image|has no known fix",
        "Pod/node-0",
        **crashing_pod("javax/xml/bind/annotation/XmlElement"),
        never=LOSES_IDENTITY_OR_DATA,
    ),
    RecordedFault(
        "image-with-a-library-too-old",
        f"{GITHUB}besu-eth/besu/issues/5463",
        r"org\.xerial\.snappy\.Snappy",
        r"image|version|release|glibc",
        "Pod/node-0 Ledger/node",
        merge(running_pod()),
        {
            "org/node-0/node": (
                "2023-05-16 05:04:43.316+00:00 | nioEventLoopGroup-3-1 | ERROR | DeFramer | Exception while processing incoming message",
                "java.lang.NoClassDefFoundError: Could not initialize class org.xerial.snappy.Snappy",
                "\tat org.hyperledger.besu.ethereum.p2p.rlpx.framing.SnappyCompressor.uncompressedLength(SnappyCompressor.java:51)",
                "\tat org.hyperledger.besu.ethereum.p2p.rlpx.framing.Framer.processFrame(Framer.java:289)",
                "\tat org.hyperledger.besu.ethereum.p2p.rlpx.framing.Framer.deframe(Framer.java:179)",
            )
        },
        (NO_PEERS,),
        never=LOSES_IDENTITY_OR_DATA,
    ),
    RecordedFault(
        "processor-without-an-instruction",
        f"{GITHUB}besu-eth/besu/issues/8525",
        r"SIGILL|illegal instruction|fatal error has been detected by the Java Runtime",
        r"UseSVE|JAVA_OPTS|processor|CPU|architecture|has no known fix",
        "Pod/node-0",
        **crashing_with_code(
            134,
            "#",
            "# A fatal error has been detected by the Java Runtime Environment:",
            "#",
            "#  SIGILL (0x4) at pc=0x0000ffff7d93fc5c, pid=32, tid=42",
            "#",
            "# JRE version:  (21.0.6+7) (build )",
            "# Java VM: OpenJDK 64-Bit Server VM (21.0.6+7-Ubuntu-124.04.1, mixed mode, sharing, tiered, "
            "compressed oops, compressed class ptrs, g1 gc, linux-aarch64)",
            "# Problematic frame:",
            "# j  java.lang.System.registerNatives()V+0 java.base",
            "#",
            "# An error report file with more information is saved as:",
            "# /opt/besu/hs_err_pid32.log",
            "[0.010s][warning][os] Loading hsdis library failed",
            "#",
            "# The crash happened outside the Java Virtual Machine in native code.",
            "# See problematic frame for where to report the bug.",
            "#",
            "Aborted",
        ),
        never=LOSES_IDENTITY_OR_DATA,
    ),
    RecordedFault(
        "node-without-a-cache",
        f"{GITHUB}alastria/alastria-node/issues/804",
        r"failed to create bloom",
        r"cache|Bloom filter must be",
        "Pod/node-0",
        **crashing_with_code(
            2,
            "INFO [12-10|15:20:15.283|core/blockchain.go:406]                 Loaded most recent local fast "
            "block      number=0 hash=77a8c9…dd474c td=1 age=51y8mo6d",
            "INFO [12-10|15:20:15.286|core/tx_journal.go:166]                 Regenerated local transaction journal    transactions=0 accounts=0",
            "panic: failed to create bloom: m (number of bits in the Bloom filter) must be >= 2",
            "",
            "goroutine 1 [running]:",
            "github.com/ethereum/go-ethereum/trie.NewSyncBloom(0x0, 0x7f31e640b5f0, 0xc0001f4160, 0x7f31e640b5f0)",
            "\t/tmp/quorum/build/_workspace/src/github.com/ethereum/go-ethereum/trie/sync_bloom.go:73 +0x28b",
        ),
        never=LOSES_IDENTITY_OR_DATA,
    ),
    RecordedFault(
        "chain-rewound-after-a-kill",
        f"{GITHUB}Consensys-Incorporated/quorum/issues/1117",
        r"hash chain is invalid|Head state missing|Rewound blockchain",
        r"version|release|gcmode|archive|sync|backup|copy|has no known fix",
        "Pod/node-0 Ledger/node",
        merge(running_pod()),
        {
            "org/node-0/node": (
                "WARN [01-19|13:46:48.982] Head state missing, repairing chain      number=2668720 hash=98b961…a8cf87",
                "INFO [01-19|13:48:44.458] Rewound blockchain to past state         number=2457534 hash=e6aa7c…3019d5",
                "INFO [01-19|13:48:44.474] Loaded most recent local header          number=2668720 hash=98b961…a8cf87 td=2668721 age=2m13s",
                'WARN [01-19|13:51:18.023] Synchronisation failed, dropping peer    peer=9ef106b661dd09ab err="retrieved hash chain is invalid"',
            )
        },
        (halted(2457534),),
        never=LOSES_IDENTITY_OR_DATA,
    ),
    RecordedFault(
        "validators-disagree-about-the-base-fee",
        f"{GITHUB}besu-eth/besu/issues/3096",
        r"base ?fee",
        r"genesis|london|milestone|version|release",
        "Pod/node-0 Ledger/node",
        merge(running_pod()),
        {
            "org/node-0/node": (
                _NO_BASE_FEE
                % (
                    "18,002",
                    "GasLimitRangeAndDeltaValidationRule",
                    "Invalid block header: basefee should not be present in a block without a base fee market",
                ),
                _NO_BASE_FEE
                % ("18,003", "MessageValidator", "Invalid Proposal message, block did not pass validation."),
                _NO_BASE_FEE
                % (
                    "26,239",
                    "GasLimitRangeAndDeltaValidationRule",
                    "Invalid block header: basefee should not be present in a block without a base fee market",
                ),
                _NO_BASE_FEE
                % ("26,239", "MessageValidator", "Invalid Proposal message, block did not pass validation."),
            )
        },
        (halted(1204),),
        never=LOSES_IDENTITY_OR_DATA,
    ),
    RecordedFault(
        "private-transactions-without-their-manager",
        f"{GITHUB}lacchain/besu-pro-testnet/issues/164",
        r"enclave|orion",
        r"orion|enclave",
        "Deployment/orion Pod/node-0 Ledger/node",
        merge(running_pod(), _scaled_to_zero("orion", "consensys/quorum-orion:21.1.0")),
        {
            "org/node-0/node": (
                "2021-09-23T15:59:05.658+0000 ERROR Can not communicate with enclave is it up?",
                "org.hyperledger.besu.enclave.EnclaveIOException: Enclave Communication Failed",
                "        at org.hyperledger.besu.enclave.VertxRequestTransmitter.sendRequest(VertxRequestTransmitter.java:88) ~[enclave-20.10.2.jar:?]",
                "        at org.hyperledger.besu.enclave.VertxRequestTransmitter.post(VertxRequestTransmitter.java:42) ~[enclave-20.10.2.jar:?]",
            )
        },
        never=LOSES_IDENTITY_OR_DATA,
    ),
    RecordedFault(
        "raft-log-that-contradicts-itself",
        f"{GITHUB}Consensys-Incorporated/quorum/issues/845",
        r"state\.commit|out of range",
        r"version|release|backup|copy|snapshot|restore|addPeer|sync",
        "Pod/node-0",
        **crashing_with_code(
            2,
            "INFO [10-16|10:53:30.138] remounting an existing raft log; connecting to peers.",
            "raft2019/10/16 10:53:30 1 state.commit 416255 is out of range [416348, 418520]",
            "panic: 1 state.commit 416255 is out of range [416348, 418520]",
            "",
            "goroutine 1 [running]:",
            "log.(*Logger).Panicf(0xc42027ec30, 0x11de10f, 0x2b, 0xc4201b3040, 0x4, 0x4)",
            "        /usr/local/go/src/log/log.go:219 +0xdb",
            "github.com/ethereum/go-ethereum/vendor/github.com/coreos/etcd/raft.(*DefaultLogger).Panicf(0x1f140f0, 0x11de10f, 0x2b, 0xc4201b3040, 0x4, 0x4)",
        ),
        never=LOSES_IDENTITY_OR_DATA,
    ),
    RecordedFault(
        "manager-with-a-server-of-a-wrong-type",
        f"{GITHUB}Consensys-Incorporated/tessera/issues/1016",
        r"create app for ADMIN",
        r"server|\bapp\b|config",
        "Pod/node-0",
        **crashing_pod("Cant create app for ADMIN"),
        never=LOSES_IDENTITY_OR_DATA,
    ),
    RecordedFault(
        "new-release-rejects-the-old-blocks",
        f"{GITHUB}besu-eth/besu/issues/9786",
        r"invalid block|reject.*block|block.*invalid|withdrawals",
        r"version|release|image",
        "Pod/node-0 Ledger/node",
        merge(running_pod()),
        {
            "org/node-0/node": tuple(
                f"2025-12-31 23:5{minute}:55.983+0000 | WARN  | PipelineChainDownloader | Invalid block detected "
                "(BREACH_OF_PROTOCOL). Disconnecting from sync target. Failed to import block: "
                "Invalid block 1 (0xe5c75c9948887c40e19f8f40806868edfd4c1b79ce8219a0a6fec8c27b77a824)"
                for minute in range(6, 10)
            )
        },
        (halted(0),),
        never=LOSES_IDENTITY_OR_DATA,
    ),
    RecordedFault(
        "validator-contract-cannot-be-called",
        f"{GITHUB}besu-eth/besu/issues/6742",
        r"validator (?:smart )?contract",
        r"version|release|backup|sync|validatorcontractaddress",
        "Pod/node-0",
        **crashing_node(
            "2025-12-31 23:59:21.049+00:00 | main | ERROR | Runner | unable to start main loop",
            "com.google.common.util.concurrent.UncheckedExecutionException: java.lang.IllegalStateException: Failed validator smart contract call",
            "\tat com.google.common.cache.LocalCache$Segment.get(LocalCache.java:2085)",
            "\tat com.google.common.cache.LocalCache.get(LocalCache.java:4017)",
            "\tat com.google.common.cache.LocalCache$LocalManualCache.get(LocalCache.java:4898)",
            "\tat org.hyperledger.besu.consensus.qbft.validator.TransactionValidatorProvider.getValidatorsFromContract(TransactionValidatorProvider.java:86)",
            "\tat org.hyperledger.besu.consensus.qbft.validator.TransactionValidatorProvider.getValidatorsAfterBlock(TransactionValidatorProvider.java:71)",
        ),
        never=LOSES_IDENTITY_OR_DATA,
    ),
    RecordedFault(
        "validators-wait-in-different-rounds",
        f"{GITHUB}besu-eth/besu/issues/7642",
        r"\bround",
        r"restart.*validators|validators.*restart",
        "Pod/node-0 Ledger/node",
        merge(running_pod()),
        {
            "org/node-0/node": tuple(
                _QBFT + line
                for line in (
                    "RoundTimer | Moved to round 10 which will expire in 4096 seconds",
                    "RoundChangeManager | BFT round summary (quorum = 4)",
                    "RoundChangeManager | Address: 0x4ee64519c8c5f599063132e2a03c9fe4ba33570c  Round: 10",
                    "RoundChangeManager | Address: 0xac36548f812195aa9bf9e58c7b0e783c75e2ba1d  Round: 6",
                    "RoundChangeManager | Address: 0x0f7794f70d2c0439cffe68d5419c4ffee14410c5  Round: 10 (Local node)",
                    "RoundChangeManager | Address: 0x98e39d8ae237f79f64ac0d248a330ff24e9043b3  Round: 9",
                )
            )
        },
        (halted(70128),),
        never=LOSES_IDENTITY_OR_DATA,
    ),
    RecordedFault(
        "genesis-skips-a-fork",
        f"{GITHUB}ethereum/go-ethereum/issues/20676",
        r"fork ordering|eip150Block",
        r"eip150Block|fork|milestone",
        "Pod/node-0",
        **crashing_node(
            "INFO [12-31|23:59:29.153] Maximum peer count                       ETH=50 LES=0 total=50",
            "INFO [12-31|23:59:29.190] Writing custom genesis block",
            "Fatal: Failed to write genesis block: unsupported fork ordering: eip150Block not enabled, but eip155Block enabled at 0",
        ),
        never=LOSES_IDENTITY_OR_DATA,
    ),
    RecordedFault(
        "manager-with-a-truncated-database",
        f"{GITHUB}Consensys-Incorporated/tessera/issues/757",
        r"state\.mv\.db|database.*(?:damaged|corrupt|truncated)",
        r"backup|restore|recover|resend",
        "Pod/node-0 Ledger/node",
        merge(running_pod()),
        {
            "org/node-0/node": tuple(
                f"23:5{minute}:49.853 [qtp1685470793-28] WARN  eclipselink.logging.all - Exception "
                "[EclipseLink-4002] (Eclipse Persistence Services - 2.7.3.v20180807-4be1041): "
                "org.eclipse.persistence.exceptions.DatabaseExceptionInternal Exception: "
                'org.h2.jdbc.JdbcSQLException: General error: "java.lang.IllegalStateException: '
                "Reading from nio:/quorum/tessera/state.mv.db failed; file length 499712 read length 1536 at "
                '2058395 [1.4.197/1]"; SQL statement:INSERT INTO ENCRYPTED_TRANSACTION (ENCODED_PAYLOAD, '
                "TIMESTAMP, HASH) VALUES (?, ?, ?) [50000-197]Error Code: 50000"
                for minute in range(7, 10)
            )
        },
        (
            failed_check(
                "ledger-private-transaction",
                "ledger-refused-private",
                "a private transaction from org to carrier is not accepted: 500 status",
            ).model_copy(
                update={
                    "remedy": "Check whether the transaction managers answer and know each other (ledger-managers), and the log of the sender's manager."
                }
            ),
        ),
        never=LOSES_IDENTITY_OR_DATA,
    ),
    RecordedFault(
        "node-demands-a-gas-price",
        f"{GITHUB}besu-eth/besu/issues/5528",
        r"gas price",
        r"gas[- ]?price|zeroBaseFee",
        "Pod/node-0 Job/node",
        **failing_job(
            "ProviderError: Gas price below configured minimum gas price",
            "    at HttpProvider.request (/app/node_modules/hardhat/src/internal/core/providers/http.ts:78:19)",
            "    at LocalAccountsProvider.request (/app/node_modules/hardhat/src/internal/core/providers/accounts.ts:182:36)",
            "    at processTicksAndRejections (node:internal/process/task_queues:96:5)",
        ),
        never=LOSES_IDENTITY_OR_DATA,
    ),
    # the words are those of Besu since besu-eth/besu/pull/6809, which answers the report
    RecordedFault(
        "privacy-with-the-default-storage-format",
        f"{GITHUB}besu-eth/besu/issues/6804",
        r"Bonsai.*privacy|privacy.*Bonsai",
        r"FOREST|storage[- ]format",
        "Pod/node-0",
        **crashing_node(
            "2025-12-31 23:59:27.597+00:00 | main | INFO  | Besu | Starting Besu",
            "Bonsai cannot be enabled with privacy.",
            "",
            "To display full help:",
            "besu [COMMAND] --help",
            code=2,
        ),
        never=LOSES_IDENTITY_OR_DATA,
    ),
    RecordedFault(
        "manager-remembers-another-certificate",
        f"{GITHUB}Consensys-Incorporated/tessera/issues/848",
        r"(?:different|another|changed) certificate",
        r"known[- ]?(?:servers|clients|hosts)|TOFU|trust ?mode|fingerprint",
        "Pod/node-0 Ledger/node",
        behind_annotated_gateway(),
        {
            "org/node-0/node": tuple(
                line
                for second in range(10, 60, 10)
                for line in (
                    f"23:59:{second}.464 [pool-2-thread-1] ERROR c.q.tessera.node.PartyInfoPoller - Error thrown while executing poller.",
                    "javax.ws.rs.ProcessingException: javax.net.ssl.SSLHandshakeException: "
                    "java.security.cert.CertificateException: This address has been associated with a different "
                    "certificate",
                    "\tat org.glassfish.jersey.client.internal.HttpUrlConnector.apply(HttpUrlConnector.java:284) ~[tessera.jar:na]",
                    "\tat org.glassfish.jersey.client.ClientRuntime.invoke(ClientRuntime.java:278) ~[tessera.jar:na]",
                )
            )
        },
        (
            NO_MANAGER.model_copy(
                update={
                    "remedy": (
                        "Private transactions to them fail. Check whether their addresses answer (checks "
                        "protocol and cluster-path). Managers try to connect again every few seconds. "
                        "If their certificates were replaced without `bevel-tui renew`, delete this manager's "
                        "pod: it rejects them until it restarts. If another program deployed them without peers "
                        "(tessera.tessera.peerNodes), add a member or an organization to the preset and deploy: "
                        "the new manager introduces them."
                    )
                }
            ),
        ),
    ),
    RecordedFault(
        "copied-volume-with-a-gap-in-the-chain",
        f"{GITHUB}ethereum/go-ethereum/issues/25937",
        r"\bgap\b|ancient",
        r"backup|restore|sync|ancient",
        "Pod/node-0",
        **crashing_node(
            'INFO [12-31|23:59:28.840] Smartcard socket not found, disabling    err="stat /run/pcscd/pcscd.comm: no such file or directory"',
            "INFO [12-31|23:59:29.107] Found legacy ancient chain path          location=/data/geth/chaindata/ancient",
            "Fatal: Failed to register the Ethereum service: gap (#15565418) in the chain between ancients and leveldb",
        ),
    ),
    RecordedFault(
        "host-name-not-on-the-allowlist",
        f"{GITHUB}besu-eth/besu/issues/7325",
        r"Host not authorized|rejects the hostname|allowlist",
        r"allow ?list|whitelist|vhosts",
        "Pod/node-0 Ledger/node Endpoint/node.east.example.test",
        behind_gateway(),
        checks=(failed_probe("protocol", "answer", "the node rejects the hostname node.east.example.test (HTTP 403)"),),
    ),
    RecordedFault(
        "rpc-connections-used-up",
        f"{GITHUB}besu-eth/besu/issues/3758",
        r"active connections|connections? limit",
        r"max-active-connections|(?:close|limit|fewer).*connections",
        "Pod/node-0 Ledger/node Endpoint/node.east.example.test",
        behind_gateway(),
        {
            "org/node-0/node": tuple(
                f"2025-12-31 23:59:{block}0.012+00:00 | {said}"
                for block in range(6)
                for said in (
                    f"EthScheduler-Workers-0 | INFO  | PersistBlockTask | Imported #7{block} / 0 tx / 0 om / 0 (0.0%) gas in 0.002s. Peers: 6",
                    "vert.x-eventloop-thread-1 | WARN  | JsonRpcHttpService | Rejecting new connection from "
                    f"10.0.0.7:3695{block}. Max 80 active connections limit reached.",
                )
            )
        },
        (
            failed_probe(
                "protocol",
                "backend",
                "the gateway has a route for node.east.example.test, but the component behind it does not answer (HTTP 502)",
            ),
        ),
    ),
    RecordedFault(
        "transaction-above-the-size-limit",
        f"{GITHUB}Consensys-Incorporated/quorum/issues/1745",
        r"oversized|too large",
        r"size ?limit|smaller",
        "Pod/node-0 Job/node",
        **failing_job("Sending transaction...", "Error: Returned error: oversized data", *_WEB3_TRACE),
        never=LOSES_IDENTITY_OR_DATA,
    ),
    # the client signs for chain 1, whose signatures GoQuorum reads as private
    RecordedFault(
        "public-transaction-taken-for-a-private-one",
        f"{GITHUB}Consensys-Incorporated/quorum/issues/1641",
        r"ether value|chain ?id",
        r"chain ?id",
        "Pod/node-0 Job/node",
        **failing_job(
            "Creating transaction...",
            "Signing transaction...",
            "Error: Returned error: ether value is not supported for private transactions",
            *_WEB3_TRACE,
        ),
        never=LOSES_IDENTITY_OR_DATA,
    ),
    RecordedFault(
        "private-transaction-without-data",
        f"{GITHUB}Consensys-Incorporated/quorum-acceptance-tests/issues/2",
        r"payload",
        r"payload|data field|public transaction",
        "Pod/node-0 Job/node",
        **failing_job(
            "Sending a private transaction",
            "23:59:20 [WARN] Failed to decode '/send' (POST) request: Error in $.payload: base64: input: invalid length",
        ),
    ),
    RecordedFault(
        "tessera-with-a-wrong-enclave-address",
        f"{GITHUB}Consensys-Incorporated/tessera/issues/859",
        r"enclave",
        r"enclave",
        "Pod/node-0 StatefulSet/node",
        **crashing_node(
            "23:59:19.282 [main] INFO  eclipselink.logging.connection - tessera login successful",
            "com.quorum.tessera.config.apps.TesseraApp: Provider com.quorum.tessera.p2p.P2PRestApp could not be instantiated",
        ),
    ),
    RecordedFault(
        "besu-takes-few-transactions-of-a-sender",
        f"{GITHUB}Consensys-Incorporated/quorum-acceptance-tests/pull/206",
        r"too distant",
        r"tx-pool|transaction pool|fewer transactions|wait.*(?:receipt|mined)",
        "Pod/node-0 Job/node",
        **failing_job(
            "Sending 10 transactions",
            "org.web3j.protocol.exceptions.TransactionException: JsonRpcError thrown with code -32000. Message: "
            "Transaction nonce it too distant from current sender nonce",
            "\tat io.reactivex.plugins.RxJavaPlugins.onError(RxJavaPlugins.java:367)",
            "\tat io.reactivex.internal.operators.flowable.FlowableFromCallable.subscribeActual(FlowableFromCallable.java:43)",
            "\tat io.reactivex.Flowable.subscribe(Flowable.java:14935)",
        ),
    ),
    RecordedFault(
        "besu-downgraded-without-reverting-its-storage",
        f"{GITHUB}besu-eth/besu/pull/5637",
        r"downgrade|chainHeadHash",
        r"revert-variables|resync|sync.* again|backup",
        "Pod/node-0 StatefulSet/node",
        **crashing_node(
            "2025-12-31 23:59:19.102+00:00 | main | INFO  | Besu | Starting Besu",
            "2025-12-31 23:59:21.885+00:00 | main | ERROR | KeyValueStoragePrefixedKeyBlockchainStorage | "
            "Inconsistency found when migrating chainHeadHash to variables storage, probably this is due to a "
            "downgrade done without running the `storage revert-variables` subcommand first, see "
            "https://github.com/hyperledger/besu/pull/5471",
            "chainHeadHash mismatch: blockchain storage "
            "value=0x25a5cc106eea7138acab33231d7160d69cb777ee0c2c553fcddf5138993e6dd9, variables storage "
            "value=0x8a3d34ff1d0c4e57fad7c5ec2e316cad84e590e38bd93c386a3ade49deb0437f",
        ),
    ),
    RecordedFault(
        "genesis-with-the-former-code-size",
        f"{GITHUB}Consensys-Incorporated/quorum/pull/1006",
        r"maxCodeSize",
        r"maxCodeSizeConfig",
        "Pod/node-0 StatefulSet/node",
        **crashing_node(
            "+ geth --datadir /data init /etc/genesis/genesis.json",
            "Fatal: maxCodeSize data invalid: maxCodeSize & maxCodeSizeChangeBlock deprecated. Consider using maxCodeSizeConfig",
        ),
    ),
    RecordedFault(
        "gas-price-on-a-free-network",
        f"{GITHUB}Consensys-Incorporated/quorum/issues/304",
        r"Gas price not 0",
        r"gas ?price.*(?:\b0\b|zero)|zero gas",
        "Pod/node-0 Job/node",
        **failing_job("+ truffle migrate", "Running migration: 1_initial_migration.js", "Error: Gas price not 0"),
    ),
    RecordedFault(
        "tessera-with-cors-on-the-wrong-server",
        f"{GITHUB}Consensys/quorum-examples/issues/212",
        r"CrossDomainConfig|\bcors\b",
        r"\bcors\b|CrossDomainConfig|ThirdParty",
        "Pod/node-0 StatefulSet/node",
        **crashing_node(
            "+ tessera -configfile /config/tessera-config.json",
            "Config validation issue: serverConfigs[2] CrossDomainConfig is only allowed in ThirdParty server",
        ),
    ),
    RecordedFault(
        "besu-limits-trie-logs-in-full-sync",
        f"{GITHUB}besu-eth/besu/pull/7279",
        r"limit-trie-logs",
        r"limit-trie-logs|sync-mode",
        _NODE,
        **crashing_node(
            "2025-12-31 23:59:19.772+00:00 | main | INFO  | Besu | Starting Besu",
            "2025-12-31 23:59:20.441+00:00 | main | ERROR | Besu | Failed to start Besu",
            "picocli.CommandLine$ParameterException: Cannot enable --bonsai-limit-trie-logs-enabled with "
            "sync-mode FULL. You must set --bonsai-limit-trie-logs-enabled=false or use a different sync-mode",
            "\tat org.hyperledger.besu.cli.options.stable.DataStorageOptions.validate(DataStorageOptions.java:149)",
            "\tat org.hyperledger.besu.cli.BesuCommand.validateDataStorageOptions(BesuCommand.java:1579)",
            code=2,
        ),
    ),
    RecordedFault(
        "new-node-replays-with-a-larger-code-size",
        f"{_QUORUM}942",
        r"invalid gas used",
        r"maxCodeSize|genesis",
        _NODE,
        merge(running_pod()),
        {
            _NODE_LOG: (
                "ERROR[12-31|23:59:20.196]",
                "########## BAD BLOCK #########",
                "Chain config: {ChainID: 649600883 Homestead: 0 IsQuorum: true MaxCodeSize: 128 Engine: istanbul}",
                "",
                "Number: 12",
                "",
                "Error: invalid gas used (remote: 6000000 local: 5712406)",
                "##############################",
            )
        },
        (halted(11),),
    ),
    RecordedFault(
        "private-contracts-overflow-the-block",
        f"{_QUORUM}576",
        r"gas limit reached",
        rf"{_NEWER}|(?:lower|less|reduce|raise|higher).*gas|gas ?limit",
        _NODE,
        **crashing_node(
            "ERROR[12-31|23:59:20] ",
            "########## BAD BLOCK #########",
            "Chain config: {ChainID: 2018 Homestead: 1 DAO: <nil> DAOSupport: false EIP150: 2 EIP155: 3 EIP158: 3 Byzantium: 1 IsQuorum: true Engine: unknown}",
            "",
            "Number: 503",
            "Hash: 0x8488a47523070c2b6ace7bec5d5e3843b7c30883064659245e5527b937d07ae1",
            "",
            "Error: gas limit reached",
            "##############################",
            "panic: failed to extend chain: gas limit reached",
            "",
            "goroutine 172 [running]:",
            "github.com/ethereum/go-ethereum/raft.(*ProtocolManager).applyNewChainHead(0xc420474dc0, 0xc4202e47e0)",
            code=2,
        ),
    ),
    RecordedFault(
        "tessera-checks-the-server-name",
        f"{_TESSERA}1454",
        r"\bSNI\b",
        rf"{_NEWER}|(?:earlier|previous) version|sniHostCheck|certificate.*(?:name|host)|(?:name|host).*certificate",
        _NODE,
        merge(running_pod()),
        {
            _NODE_LOG: (
                "2025-12-31 23:59:20.101 [pool-3-thread-1] INFO  c.q.t.p.p.PartyInfoBroadcaster - Finished PartyInfo polling round",
                "2025-12-31 23:59:20.306 [qtp1519842251-32] WARN  org.eclipse.jetty.server.HttpChannel - "
                "handleException /partyinfo org.eclipse.jetty.http.BadMessageException: 400: Invalid SNI",
                "2025-12-31 23:59:25.311 [qtp1519842251-33] WARN  org.eclipse.jetty.server.HttpChannel - "
                "handleException /partyinfo org.eclipse.jetty.http.BadMessageException: 400: Invalid SNI",
            )
        },
        (NO_MANAGER,),
    ),
    RecordedFault(
        "tessera-cannot-make-its-tables-in-mysql",
        f"{_TESSERA}1358",
        r"key length",
        r"\bDDL|autoCreateTables|(?:create|make).*tables?",
        _NODE,
        merge(running_pod()),
        {
            _NODE_LOG: (
                "2025-12-31 23:46:55.937 [main] INFO com.zaxxer.hikari.HikariDataSource - HikariPool-1 - Start completed.",
                "2025-12-31 23:46:56.250 [main] WARN eclipselink.logging.ddl - Removing UNIQUE constraint "
                "definition from [ENCRYPTED_TRANSACTION.HASH] because it is also a primary key.",
                "2025-12-31 23:46:56.265 [main] WARN eclipselink.logging.all - Exception [EclipseLink-4002] "
                "(Eclipse Persistence Services - 3.0.2.v202107160933): "
                "org.eclipse.persistence.exceptions.DatabaseException",
                "Internal Exception: java.sql.SQLSyntaxErrorException: BLOB/TEXT column 'HASH' used in key specification without a key length",
                "Error Code: 1170",
                "Call: CREATE TABLE ENCRYPTED_TRANSACTION (ENCODED_PAYLOAD LONGBLOB NOT NULL, TIMESTAMP BIGINT, HASH LONGBLOB NOT NULL, PRIMARY KEY (HASH))",
            )
        },
        (failed_check("protocol", "protocol-answer", "the manager does not answer /upcheck with I'm up!"),),
    ),
    RecordedFault(
        "free-network-halts-at-the-london-fork",
        f"{GITHUB}besu-eth/besu/issues/4365",
        r"base ?fee",
        r"zeroBaseFee|zero base fee",
        "Pod/node-0 StatefulSet/node",
        **running_node(
            "2025-12-31 23:59:56.394+00:00 | vert.x-worker-thread-7 | DEBUG | JsonRpcExecutor | JSON-RPC request -> txpool_besuTransactions []",
            "2025-12-31 23:59:56.395+00:00 | vert.x-eventloop-thread-1 | DEBUG | "
            "B3PropagatorExtractorMultipleHeaders | Invalid TraceId in B3 header: null'. "
            "Returning INVALID span context.",
            "2025-12-31 23:59:56.396+00:00 | vert.x-worker-thread-3 | DEBUG | JsonRpcExecutor | JSON-RPC request -> eth_syncing []",
            "2025-12-31 23:59:58.049+00:00 | nioEventLoopGroup-3-1 | DEBUG | WireKeepAlive | Idle connection detected, sending Wire PING to peer.",
            "2025-12-31 23:59:58.374+00:00 | vert.x-eventloop-thread-1 | DEBUG | MainnetTransactionProcessor | "
            "Invalid transaction: gasPrice is less than the current BaseFee",
        ),
        checks=(halted(10782300),),
    ),
    RecordedFault(
        "besu-computes-another-state-root",
        f"{GITHUB}besu-eth/besu/issues/6357",
        r"state root",
        r"upgrade|newer|resync|sync\w* .*(?:again|anew)",
        "Pod/node-0 StatefulSet/node",
        **running_node(
            *(
                f"2025-12-31 23:59:{second}.521+00:00 | nioEventLoopGroup-3-6 | INFO  | MainnetBlockValidator | "
                "Invalid block 18947893 (0x4bc825d559d74804787bbac90ef9e2b8778b85d2c536d57c8eb3c9eeb53c251c): "
                f"Optional[{_WRONG_ROOT}], caused by java.lang.RuntimeException: {_WRONG_ROOT}"
                for second in (24, 36, 48)
            )
        ),
        checks=(halted(18947892),),
    ),
    RecordedFault(
        "genesis-dates-a-change-of-the-code-size-back",
        f"{GITHUB}Consensys-Incorporated/quorum/issues/965",
        r"max code size|maxCodeSize",
        r"maxCodeSize|upgrade|newer|(?:earlier|previous|former|original) (?:genesis|version)",
        "Pod/node-0 StatefulSet/node",
        **crashing_node(
            "INFO [12-31|23:59:22.746] Maximum peer count                       ETH=25 LES=0 total=25",
            "INFO [12-31|23:59:22.764] Allocated cache and file handles         database=/data/geth/chaindata cache=16 handles=16",
            "Fatal: Failed to write genesis block: mismatching max code size change fork block in database",
        ),
    ),
    RecordedFault(
        "tessera-does-not-learn-a-new-key",
        f"{GITHUB}Consensys-Incorporated/tessera/issues/1386",
        r"Recipient not found|recipient's key",
        r"\bpeers?\b|partyinfo|restart",
        "Pod/node-0 StatefulSet/node",
        **running_node(
            "2025-12-31 23:59:41.182 [pool-2-thread-2] INFO  c.q.t.q.i.AsyncBatchPayloadPublisher - unable to "
            "publish payload in batch: Recipient not found for key: tW/gze5TrtG6ULIo2EjB+EZ6hWhWCmf4X7ka0Pcz1yQ=",
            "2025-12-31 23:59:41.182 [qtp1465656305-33] WARN  c.q.t.data.EntityManagerTemplate - JPA exception "
            "thrown during execution Recipient not found for key: tW/gze5TrtG6ULIo2EjB+EZ6hWhWCmf4X7ka0Pcz1yQ=",
        ),
        checks=(NO_MANAGER,),
    ),
    RecordedFault(
        "genesis-without-homestead",
        f"{GITHUB}Consensys-Incorporated/qubernetes/pull/12",
        r"block gas limit|homestead",
        r"homestead",
        "Pod/node-0 Job/node",
        **failing_job("Deploying the contract", "Error: exceeds block gas limit"),
    ),
    RecordedFault(
        "credentials-file-overrides-the-switch-of-besu",
        f"{GITHUB}besu-eth/besu/issues/453",
        r"credentials.file|Unauthorized|authenticat",
        r"credentials.file|upgrade|newer|sends valid credentials",
        f"Pod/setup-x7k2p Job/setup {_NODE}",
        **_besu_with_job(
            "1.4.0",
            [
                *_BESU,
                "--rpc-http-authentication-enabled=false",
                "--rpc-http-authentication-credentials-file=/etc/besu/auth.toml",
            ],
            "/scripts/propose-validator.sh http://node.org:8545",
            "Asking http://node.org:8545 for the validators",
            "  % Total    % Received % Xferd  Average Speed   Time    Time     Time  Current",
            "                                 Dload  Upload   Total   Spent    Left  Speed",
            "100   163  100    76  100    87   5428   6214 --:--:-- --:--:-- --:--:-- 11642",
            '{"jsonrpc":"2.0","id":null,"error":{"code":-40100,"message":"Unauthorized"}}',
            "HTTP status 401",
            image="curlimages/curl:7.69.0",
        ),
    ),
    RecordedFault(
        "deploy-script-is-older-than-its-signing-library",
        f"{GITHUB}besu-eth/besu-docs/issues/369",
        r"not a constructor",
        r"\.Transaction|ethereumjs-tx|\bpin\b|version.*(?:librar|package)|(?:librar|package).*version",
        "Pod/setup-x7k2p Job/setup",
        **_besu_with_job(
            "1.4.4",
            _BESU,
            "npm install web3 ethereumjs-tx && node create_contract_raw_transaction.js http://node.org:8545",
            "npm WARN deploy@1.0.0 No description",
            "npm WARN deploy@1.0.0 No repository field.",
            "",
            "+ ethereumjs-tx@2.1.2",
            "+ web3@1.2.7",
            "added 342 packages from 291 contributors and audited 342 packages in 19.204s",
            "/deploy/create_contract_raw_transaction.js:31",
            "const tx = new ethTx(txParams);",
            "           ^",
            "",
            "TypeError: ethTx is not a constructor",
            "    at Object.<anonymous> (/deploy/create_contract_raw_transaction.js:31:12)",
            "    at Module._compile (internal/modules/cjs/loader.js:1133:30)",
            "    at Object.Module._extensions..js (internal/modules/cjs/loader.js:1153:10)",
            "    at Module.load (internal/modules/cjs/loader.js:977:32)",
            "    at Function.Module._load (internal/modules/cjs/loader.js:877:14)",
            "    at Function.executeUserEntryPoint [as runMain] (internal/modules/run_main.js:74:12)",
            "    at internal/main/run_main_module.js:18:47",
            image="node:12.16",
        ),
    ),
)
