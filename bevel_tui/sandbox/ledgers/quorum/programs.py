"""Simulates the containers of the GoQuorum charts: the genesis Job, node hooks and node startup.

The charts are quorum-genesis and quorum-node. Bugs in their hooks are reproduced too, so a plan that does not work
around them fails just as it would on a real cluster.
"""

from __future__ import annotations

import json
import re

from bevel_tui.platforms.ethereum.expected.expected_objects import ADD_PEER_FUNCTION, QUORUM_KEYS
from bevel_tui.platforms.ethereum.explorer import ledger_script
from bevel_tui.platforms.quorum.expected_objects import KEPT
from bevel_tui.sandbox.ledgers.common import jobs
from bevel_tui.sandbox.ledgers.common.jobs import vault_token
from bevel_tui.sandbox.ledgers.ethereum import ledger_pod, programs
from bevel_tui.sandbox.ledgers.ethereum.managers import Refused, get_node_manager
from bevel_tui.sandbox.ledgers.ethereum.programs import NodeKey, new_key, read_number, read_option, read_password
from bevel_tui.sandbox.workloads.fake_containers import PodContext


async def genesis(context: PodContext) -> None:
    """Simulate generate-genesis, which creates the genesis file and the validator keys.

    A secondary genesis release uses existing files, so nothing is generated for it.
    """
    await vault_token(context)
    if "quorum-genesis-tool" not in context.args:
        context.log("Secondary Genesis,  configmaps are created from local files.")
        context.log("Completed.")
        return
    first = f"quorum-node-validator-0-{context.namespace}-keys"
    if (
        KEPT in context.args
        and await context.read("ConfigMap", "quorum-genesis")
        and await context.read("Secret", first)
    ):
        context.log(KEPT)
        return
    consensus = programs.read_consensus(context, "qbft", "ibft", "raft", "clique")
    keys = [new_key() for _ in range(read_number(context, "validators", 4))]
    document = json.dumps(_make_genesis(context, consensus, keys), indent=2)
    if await context.read("ConfigMap", "quorum-genesis") is None:
        await context.write("ConfigMap", "quorum-genesis", {"genesis.json": document})
    else:
        await context.replace("quorum-genesis", {"genesis.json": document})
    match = re.search(r'secret_name="(quorum-node-validator-)\$\{i\}(-[^"]+)"', context.args)
    name_prefix, name_suffix = match.groups() if match else ("quorum-node-validator-", f"-{context.namespace}-keys")
    for number, key in enumerate(keys):
        files = pass_through_script(_make_node_files(context, key))
        await context.write_missing("Secret", f"{name_prefix}{number}{name_suffix}", files)
    context.log("Completed.")


def _make_genesis(context: PodContext, consensus: str, keys: list[NodeKey]) -> dict[str, object]:
    """Build a GoQuorum genesis in the format that quorum-genesis-tool produces."""
    epoch = read_number(context, "epochLength", 30000)
    period = read_number(context, "blockperiod", 10)
    empty = read_number(context, "emptyBlockPeriod", 60)
    engines: dict[str, dict[str, int]] = {
        "qbft": {
            "policy": 0,
            "epoch": epoch,
            "ceil2Nby3Block": 0,
            "testQBFTBlock": 0,
            "blockperiodseconds": period,
            "emptyblockperiodseconds": empty,
        },
        "ibft": {"policy": 0, "epoch": epoch, "ceil2Nby3Block": 0, "blockperiodseconds": period},
        "clique": {"policy": 0, "period": period, "epoch": epoch},
    }
    size = read_option(context, "maxCodeSize", "64")
    if not size.isdigit():  # Helm renders the chart's default as 2.147483647e+09.
        raise context.fail(f"Invalid values: Argument: maxCodeSize, Given: {size}")
    return {
        **programs.build_genesis_header(context, consensus, [key.address for key in keys]),
        "number": "0x0",
        "parentHash": f"0x{'0' * 64}",
        "config": {
            "chainId": read_number(context, "chainID", 1337),
            "istanbulBlock": 0,
            "isQuorum": True,
            "maxCodeSizeConfig": [{"block": 0, "size": int(size)}],
            **({consensus: engines[consensus]} if consensus in engines else {}),
        },
        "alloc": {f"0x{new_key().address}": {"balance": "1000000000000000000000000000"} for _ in keys},
    }


def _make_node_files(context: PodContext, key: NodeKey) -> dict[str, str]:
    """Return the files that quorum-genesis-tool writes for a node."""
    account = new_key()
    keystore = {"address": account.address, "crypto": {}, "id": account.public[:32], "version": 3}
    return {
        "address": key.address,
        "nodekey": key.private,
        "nodekey.pub": key.public,
        "accountPrivateKey": f"0x{account.private}",
        "accountPassword": read_password(context, "accountPassword"),
        "accountKeystore": json.dumps(keystore, separators=(",", ":")),
        "accountAddress": f"0x{account.address}",
    }


def pass_through_script(values: dict[str, str]) -> dict[str, str]:
    """Return the key values as the hook script receives them after word splitting.

    The values are printed on one line, with the keystore repeated before the last value, and then split on whitespace.
    """
    sent = [values.get(field, "") for field in QUORUM_KEYS]
    parts = " ".join([*sent[:6], "base64-of-the-keystore" if sent[5] else "", sent[6]]).split()
    received = [*parts[:7], " ".join(parts[7:])]
    received += [""] * (8 - len(received))
    return dict(zip(QUORUM_KEYS, [*received[:6], received[7]], strict=True))


# ---------------------------------------------------------------- nodes


async def create_node_keys(context: PodContext) -> None:
    """Simulate the pre-install hook, which creates the node's keys if they are missing and adds it to quorum-peers.

    The unpatched hook loses the keys that it creates, because it reads them from a path in a variable that is never
    set.
    """
    await vault_token(context)
    name = context.search(r'secret_name="([^"]+)"', "no Secret's name in the script")[1]
    secret_data = await context.read("Secret", name)
    if secret_data is None:
        context.log(f"Secret {name} does not exist. Creating secret.")
        values = _make_node_files(context, new_key())
        if "$current_validator_dir" in context.args:
            for field in QUORUM_KEYS:
                context.log(f"cat: /{field}: No such file or directory")
            values = {}
        received = pass_through_script(values)
        await context.write("Secret", name, received)
        public = received["nodekey.pub"]
    else:
        context.log(f"Secret {name} exists. Extract modekey.pub key")
        public = secret_data.get("nodekey.pub", b"").decode()
    entry = f"enode://{public}@{programs.read_enode_address(context)}?discport=0"
    if ADD_PEER_FUNCTION in context.args:
        await programs.register_static_peer(context, "quorum-peers", entry)
    else:
        await _add_peer(context, entry)
    context.log("COMPLETED PRE-HOOK")


async def _add_peer(context: PodContext, entry: str) -> None:
    """Append an entry to quorum-peers unless it is already there. The ConfigMap is updated without locking."""
    configmap_data = await context.read("ConfigMap", "quorum-peers")
    if configmap_data is None:
        context.log(f"ConfigMap quorum-peers does not exist in namespace {context.namespace}. Creating one.")
        await context.write("ConfigMap", "quorum-peers", {"static-nodes.json": json.dumps([entry], indent=2)})
        return
    context.log("Content of the ConfigMap has been saved to static-nodes.json")
    nodes = _parse_peers(context, configmap_data)
    if entry not in nodes:
        await context.replace("quorum-peers", {"static-nodes.json": json.dumps([*nodes, entry], indent=2)})


def _parse_peers(context: PodContext, configmap_data: dict[str, bytes]) -> list[str]:
    return programs.parse_nodes(context, configmap_data.get("static-nodes.json", b""))


async def clean_up_node(context: PodContext) -> None:
    """Simulate the pre-delete hook.

    The hook looks for the keys under their pre-1.3.0 name and does not find them, so it deletes neither the keys nor
    the node's peer entry.
    """
    context.log(f"quorum-node-{context.release} Pre Delete hook ...")
    match = re.search(r'kubectl get secret "([^"]+)"', context.args)
    name = match.group(1) if match else f"quorum-node-{context.release}-keys"
    keys = await context.read("Secret", name)
    configmap_data = await context.read("ConfigMap", "quorum-peers")
    public = (keys or {}).get("nodekey.pub", b"").decode()
    if keys is not None and not public:
        raise context.fail("Error: Retrieved nodekey.pub is empty.")
    if configmap_data is not None:
        own_entry = f"enode://{public}@{programs.read_enode_address(context)}?discport=0" if keys is not None else ""
        nodes = [node for node in _parse_peers(context, configmap_data) if node != own_entry]
        await context.replace("quorum-peers", {"static-nodes.json": json.dumps(nodes, indent=2)})
        context.log("ConfigMap updated successfully.")
    if keys is not None:
        await context.remove("Secret", name)


def refusal(command: str, genesis: str) -> str | None:
    """Return GoQuorum's error message for an invalid command or genesis, or None if geth would start.

    [GoQuorum, params/config.go]
    """
    network = re.search(r"--networkid (\S+)", command)
    if network and not network[1].isdigit():
        return f'Incorrect Usage. invalid value "{network[1]}" for flag -networkid: parse error'
    try:
        config = json.loads(genesis).get("config") or {}
    except ValueError as error:
        return f"Fatal: invalid genesis file: {error}"
    sizes = [entry.get("size", 0) for entry in config.get("maxCodeSizeConfig") or ()]
    if any(not 24 <= size <= 128 for size in sizes):
        return "Fatal: Failed to write genesis block: Genesis max code size must be between 24 and 128"
    return None


async def start_node(context: PodContext) -> None:
    """Simulate geth, which reads the genesis, connects to the transaction manager and optionally unlocks an account.

    Startup fails if there is no account to unlock, or if the manager is not responding and the script does not wait for
    it.
    """
    genesis = next((path for path in context.files if path.endswith("/genesis.json")), "")
    problem = refusal(context.args, context.text(genesis)) if genesis else None
    if problem is not None:
        raise context.fail(problem)
    while "--ptm.url" in context.args:
        try:
            get_node_manager(context.world, context.site, context.pod)
            break
        except Refused as error:
            if "/upcheck" not in context.args:
                message = f"Fatal: Error initialising Private Transaction Manager: {error}"
                raise context.fail(message) from None
            await context.world.clock.sleep(2.0)
    keystore = context.text("/nodeSecrets/accountKeystore")
    if "--unlock " in context.args and not re.search(r'"address": *"[0-9a-fA-F]{40}"', keystore):
        raise context.fail('Fatal: Could not list accounts: invalid account address or index "--allow-insecure-unlock"')


#: Simulated containers, keyed by the names used in the charts' pod tables.
CONTAINERS = {
    **programs.CONTAINERS,
    f"role {ledger_script.ROLE}": ledger_pod.print_ledger,
    "quorum-genesis-cleanup": jobs.delete_named_objects,
    "quorum-genesis": genesis,
    "quorum-node-keys": create_node_keys,
    "quorum-node-cleanup": clean_up_node,
    "quorum-node": start_node,
}
