"""Read what a node says about its own version and rules, in terms that can be compared between nodes.

Besu's minimum gas price is not among the facts, because no port of a node has the MINER API.
"""

from __future__ import annotations

import json
from collections.abc import Iterator, Mapping

from bevel_tui.platforms.ethereum.activity.wallet_calls import is_syncing
from bevel_tui.reachability.protocols.json_rpc import RpcCall, RpcReply, parse_number

#: Every node serves these on its own port.
FACT_CALLS: tuple[RpcCall, ...] = (
    ("web3_clientVersion", []),
    ("net_version", []),
    ("net_listening", []),
    ("eth_getBlockByNumber", ["0x0", False]),
)
#: The node of a closed organization only serves this on its administration port.
RULES_CALL: RpcCall = ("admin_nodeInfo", [])
_MAX_DEPTH = 4


def read_node_facts(replies: Mapping[str, RpcReply]) -> dict[str, str]:
    """Return the facts that could be read, given the replies by method: a wallet's, `FACT_CALLS` and `RULES_CALL`."""
    results = {method: reply.result for method, reply in replies.items()}
    values = {
        "version": _read_version(results.get("web3_clientVersion")),
        "chain ID": parse_number(results.get("eth_chainId")),
        "network ID": results.get("net_version"),
        "genesis hash": _read_field(results.get("eth_getBlockByNumber"), "hash"),
        "syncing": is_syncing(replies),
        "listening": results.get("net_listening"),
    }
    protocols = _read_field(results.get(RULES_CALL[0]), "protocols")
    for protocol in ("istanbul", "eth"):
        rules = _read_field(_read_field(protocols, protocol), "config")
        if isinstance(rules, dict):
            values.update(_flatten_fields("rules", rules))
    facts = {}
    for name, value in values.items():
        if value is not None:
            facts[name] = value if isinstance(value, str) else json.dumps(value, sort_keys=True)
    return facts


def _read_version(client: object) -> str | None:
    """Return the version in ``besu/NAME/v25.1.0/linux-x86_64/java``, because names and architectures may differ."""
    parts = client.split("/") if isinstance(client, str) else []
    return next((part for part in reversed(parts) if part[:1] == "v" and part[1:2].isdigit()), None)


def _read_field(document: object, name: str) -> object:
    return document.get(name) if isinstance(document, dict) else None


def _flatten_fields(path: str, value: object) -> Iterator[tuple[str, object]]:
    if not isinstance(value, dict) or path.count(".") >= _MAX_DEPTH:
        yield path, value
        return
    for name, inner in value.items():
        yield from _flatten_fields(f"{path}.{name}", inner)
