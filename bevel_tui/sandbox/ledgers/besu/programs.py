"""Simulates the containers of the Besu charts.

This covers the genesis Job (besu-genesis), node hooks and node startup (besu-node), and the Job that confirms a rule
change.
"""

from __future__ import annotations

import json
import re
import secrets
import tomllib
from typing import Any
from urllib.parse import urlsplit

from bevel_tui.platforms.besu.chain_rules import CONFIRMED_KEY
from bevel_tui.platforms.besu.founding import ADDRESS_VARIABLE
from bevel_tui.platforms.ethereum.expected.expected_objects import ADD_PEER_FUNCTION
from bevel_tui.platforms.ethereum.explorer import ledger_script
from bevel_tui.platforms.ethereum.patch_names import READ_KEY_FUNCTION
from bevel_tui.sandbox.ledgers.besu import membership, release_refusals
from bevel_tui.sandbox.ledgers.common import jobs
from bevel_tui.sandbox.ledgers.common.jobs import vault_token
from bevel_tui.sandbox.ledgers.common.log_formats import format_besu_line
from bevel_tui.sandbox.ledgers.ethereum import ledger_pod, programs
from bevel_tui.sandbox.ledgers.ethereum.chain import Ledger
from bevel_tui.sandbox.ledgers.ethereum.programs import NodeKey, new_key, read_number, read_password
from bevel_tui.sandbox.workloads.fake_containers import PodContext

_POLL_SECONDS = 2.0


async def genesis(context: PodContext) -> None:
    """Simulate generate-genesis, which creates the genesis file, the validator keys and the static node list.

    A secondary genesis release creates nothing.
    """
    await vault_token(context)
    if "--consensus " not in context.args:
        context.log("Secondary Genesis, config maps are created from local files.")
        context.log("Completed ...")
        return
    context.log("Primary Genesis, Creating config ...")
    consensus = programs.read_consensus(context, "qbft", "ibft", "ibft2", "clique")
    keys = [new_key() for _ in range(read_number(context, "validators", 4))]
    document = _make_genesis(context, consensus, keys)
    additions = re.search(r"--argjson additions '([^']*)'", context.args)
    if additions:
        _merge_objects(document, json.loads(additions[1]))
    context.log("Creating bootnodes configmap in k8s ...")
    await context.write("ConfigMap", "besu-bootnodes", {"bootnodes-json": "[]\n"})
    context.log("Creating genesis configmap in k8s ...")
    await context.write_missing("ConfigMap", "besu-genesis", {"genesis.json": json.dumps(document, indent=2)})
    context.log("Creating validator secrets in k8s ...")
    nodes = []
    for number, key in enumerate(keys, start=1):
        name = f"besu-node-validator-{number}"
        # The real genesis Job misspells this key as `accountAdddress`.
        await context.write("Secret", f"{name}-keys", _make_secret_data(context, key, "accountAdddress"))
        await context.write("ConfigMap", f"{name}-address", {"address": key.address})
        nodes.append(f"enode://{key.public}@{name}.{context.namespace}:30303?discport=0")
    await context.write_missing("ConfigMap", "besu-peers", {"static-nodes.json": json.dumps(nodes, indent=2)})
    context.log("Completed ...")


def _make_genesis(context: PodContext, consensus: str, keys: list[NodeKey]) -> dict[str, object]:
    bft = {
        "blockperiodseconds": read_number(context, "blockperiod", 10),
        "epochlength": read_number(context, "epochLength", 30000),
    }
    if consensus != "clique":
        bft["requesttimeoutseconds"] = read_number(context, "requestTimeout", 20)
    name = {"ibft": "ibft2"}.get(consensus, consensus)
    other_validators = [address for name, address in context.env.items() if name.startswith(ADDRESS_VARIABLE)]
    balance = "90000000000000000000000"
    accounts = [*(new_key().address for _ in keys), *re.findall(r"--arg address (0x[0-9a-fA-F]{40})", context.args)]
    return {
        **programs.build_genesis_header(context, name, [*(key.address for key in keys), *other_validators]),
        "alloc": {account.removeprefix("0x"): {"balance": balance} for account in accounts},
        "config": {
            "chainId": read_number(context, "chainID", 1337),
            "berlinBlock": 0,
            "londonBlock": 0,
            "zeroBaseFee": True,
            name: bft,
            "contractSizeLimit": 2147483647,
        },
    }


def _merge_objects(target: dict[str, Any], additions: dict[str, object]) -> None:
    """Merge `additions` into `target` recursively, like jq's ``*`` operator."""
    for key, addition in additions.items():
        if isinstance(addition, dict) and isinstance(target.get(key), dict):
            _merge_objects(target[key], addition)
        else:
            target[key] = addition


def _make_secret_data(context: PodContext, key: NodeKey, address_key: str) -> dict[str, str]:
    account = new_key()
    keystore = {"address": account.address, "id": secrets.token_hex(16), "version": 3, "crypto": {}}
    return {
        "nodekey": key.private,
        "nodekey.pub": key.public,
        "enode": key.public,
        "accountPrivate.key": f"0x{account.private}",
        "accountPassword": read_password(context, "accountPassword"),
        "accountKeystore": json.dumps(keystore),
        address_key: f"0x{account.address}",
    }


# ---------------------------------------------------------------- nodes


async def create_node_keys(context: PodContext) -> None:
    """Simulate the pre-install hook, which creates the node's keys if they are missing and adds it to besu-peers.

    The hook first deletes every entry that matches the release name as a regular expression, so ``validator-1`` also
    deletes ``validator-10``. It updates the ConfigMap without locking.
    """
    await vault_token(context)
    name = f"besu-node-{context.release}"
    context.log(f"{name} pre-install hook ...")
    context.log("Nodekey generation ...")
    key = new_key()
    context.log(f"Creating {name} secrets in k8s ...")
    if await context.read("ConfigMap", f"{name}-address") is None:
        context.log("Creating configmap for node address")
        await context.write("ConfigMap", f"{name}-address", {"address": key.address})
    secret_data = await context.read("Secret", f"{name}-keys")
    if secret_data is None:
        await context.write("Secret", f"{name}-keys", _make_secret_data(context, key, "accountAddress"))
        public = key.public
    else:
        public = secret_data.get("enode", b"").decode()
    if READ_KEY_FUNCTION in context.args:
        public = (await context.read_value("Secret", f"{name}-keys", "enode")).decode()
        if not public:
            raise context.fail(f"Secret {name}-keys cannot be read.")
    entry = f"enode://{public}@{programs.read_enode_address(context)}"
    if ADD_PEER_FUNCTION in context.args:
        await programs.register_static_peer(context, "besu-peers", f"{entry}?discport=0")
    else:
        await _update_peers(context, f"{entry}?discport=0")
    if "update_bootnodes_configmap /tmp" in context.args:
        await _update_bootnodes(context, entry)
    context.log("Pre-install hook completed")


async def _update_peers(context: PodContext, entry: str) -> None:
    configmap_data = await context.read("ConfigMap", "besu-peers")
    if configmap_data is None:
        await context.write("ConfigMap", "besu-peers", {"static-nodes.json": "[]\n"})
        configmap_data = {"static-nodes.json": b"[]"}
    context.log("updating besu-peers...")
    other_nodes = list_other_nodes(context, configmap_data.get("static-nodes.json", b""))
    await context.replace("besu-peers", {"static-nodes.json": json.dumps(sorted({*other_nodes, entry}), indent=2)})


async def _update_bootnodes(context: PodContext, entry: str) -> None:
    configmap_data = await context.read("ConfigMap", "besu-bootnodes")
    if configmap_data is None:
        await context.write("ConfigMap", "besu-bootnodes", {"bootnodes-json": "[]\n", "bootnodes-string": ""})
        configmap_data = {"bootnodes-json": b"[]"}
    context.log("updating besu-bootnodes...")
    nodes = sorted({*list_other_nodes(context, configmap_data.get("bootnodes-json", b"")), entry})
    await context.replace(
        "besu-bootnodes", {"bootnodes-json": json.dumps(nodes, indent=2), "bootnodes-string": ",".join(nodes)}
    )


def list_other_nodes(context: PodContext, raw: bytes) -> list[str]:
    """Return the entries of a JSON node list, except those that match the release name.

    The name is treated as a regular expression, as in jq's ``test``.
    """
    return [node for node in programs.parse_nodes(context, raw) if not re.search(context.release, node)]


async def clean_up_node(context: PodContext) -> None:
    """Simulate the pre-delete hook, which removes the node from the peer and bootnode lists.

    The node's keys are deleted only if the chart values request it.
    """
    name = f"besu-node-{context.release}"
    context.log(f"{name} Pre Delete hook ...")
    for configmap, key in (("besu-peers", "static-nodes.json"), ("besu-bootnodes", "bootnodes-json")):
        configmap_data = await context.read("ConfigMap", configmap)
        list_name = configmap.removeprefix("besu-")
        if configmap_data is None:
            context.log(f"No {list_name} found, nothing to do...")
            continue
        context.log(f"{configmap} found, deleting {name}...")
        nodes = list_other_nodes(context, configmap_data.get(key, b""))
        data = {key: json.dumps(nodes, indent=2)}
        if configmap == "besu-bootnodes":
            data["bootnodes-string"] = ",".join(nodes)
        await context.replace(configmap, data)
        if configmap == "besu-peers":
            context.log("Deleting node address configmap... ")
            await context.remove("ConfigMap", f"{name}-address")
    if re.search(r"deleteSecret\s+\S+-keys", context.args):
        await context.remove("Secret", f"{name}-keys")
    context.log("Completed")


#: Integer options in config.toml, mapped to the type that Besu's error message shows for an invalid value.
_INTEGER_OPTIONS = {
    "tx-pool-layer-max-capacity": "a long",
    "p2p-port": "an int",
    "rpc-http-port": "an int",
    "rpc-ws-port": "an int",
    "max-peers": "an int",
}


def refusal(config: str, genesis: str) -> str | None:
    """Return Besu's error message for an invalid configuration, or None if Besu would start.

    [besu, TomlConfigFileDefaultProvider]
    """
    try:
        options = tomllib.loads(config)
    except tomllib.TOMLDecodeError as error:
        return f"Invalid TOML configuration: {error}"
    if "tx-pool-max-size" in options and str(options.get("tx-pool", "layered")).lower() == "layered":
        return "Could not use legacy transaction pool options with layered implementation"  # [TransactionPoolOptions]
    for name, type_name in _INTEGER_OPTIONS.items():
        if not isinstance(options.get(name, 0), int):
            written = re.search(rf"^{name}\s*=\s*(\S+)", config, re.MULTILINE)
            return f"Invalid value for option '--{name}': '{written and written[1]}' is not {type_name}"
    try:
        json.loads(genesis)
    except ValueError:
        return "Invalid genesis file"
    return None


async def start_node(context: PodContext) -> None:
    """Simulate the startup of the besu container, which fails if its configuration is invalid."""
    problem = refusal(context.text("/etc/besu/config.toml"), context.text("/etc/genesis/genesis.json"))
    problem = problem or release_refusals.find_refusal(context)
    if problem is not None:
        raise context.fail(f"{problem}\n\nTo display full help:\nbesu [COMMAND] --help")
    context.log(format_besu_line("main", "Besu", "Starting Besu"))
    context.log(format_besu_line("vert.x-eventloop-thread-1", "JsonRpcHttpService", "JSON-RPC service started"))
    context.log(format_besu_line("main", "Runner", "Ethereum main loop is up."))


async def confirm_rules(context: PodContext) -> None:
    """Simulate confirm_rules.sh, which confirms a rule change before its deadline and waits for it to take effect.

    The sandbox skips the wait as soon as the Secret that confirms the change exists for all nodes.
    """
    ledger = context.world.ledger(Ledger)
    secret = context.env["SECRET"]
    if await context.read("Secret", secret, quiet=True) is None:
        if ledger.rule_clock.has_passed(int(context.env["CONFIRM_BY"])):
            raise context.fail("Error: the nodes have restarted too late for this change of the rules.")
        await context.write("Secret", secret, {CONFIRMED_KEY: "yes"})
    await context.log_and_flush("Waiting for the first block with the new rules.")
    for url in context.env["URLS"].split():
        while not _uses_new_rules(context, ledger, urlsplit(url).netloc):
            await context.world.clock.sleep(_POLL_SECONDS)
    await context.log_and_flush("The blocks follow the new rules.")


def _uses_new_rules(context: PodContext, ledger: Ledger, address: str) -> bool:
    component = context.find_component(address)
    node = None if component is None else ledger.node(component.site, component.pod)
    if node is None:
        return False
    change_time = int(context.env["CHANGE_TIME"])
    secret = context.env["SECRET"]
    others = [other for other in ledger.nodes() if other.chain == node.chain and secret in str(other.pod["spec"])]
    if all(other.site.view.get("Secret", other.pod["metadata"]["namespace"], secret) for other in others):
        ledger.skip_to(change_time)
    return ledger.rule_clock.has_passed(change_time) and ledger.is_receiving_blocks(node)


#: Simulated containers, keyed by the names used in the charts' pod tables.
CONTAINERS = {
    **programs.CONTAINERS,
    f"role {ledger_script.ROLE}": ledger_pod.print_ledger,
    "besu-node": start_node,
    "besu-announce": membership.announce,
    "besu-admit": membership.admit,
    "besu-connect": membership.connect_partners,
    "besu-confirm": confirm_rules,
    "besu-genesis": genesis,
    "besu-node-keys": create_node_keys,
    "besu-node-cleanup": clean_up_node,
    "besu-genesis-cleanup": jobs.delete_named_objects,
}
