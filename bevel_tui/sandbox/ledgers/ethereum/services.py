"""The answers of simulated Besu and GoQuorum nodes and their transaction managers."""

from __future__ import annotations

import json
from collections import Counter
from collections.abc import Mapping
from dataclasses import dataclass, field

from bevel_tui.records.objects import JsonView, Pod
from bevel_tui.sandbox.ledgers.ethereum.chain import Ledger, SimulatedNode, answer, build_error
from bevel_tui.sandbox.ledgers.ethereum.managers import known_keys, manager_in
from bevel_tui.sandbox.ledgers.ethereum.programs import build_request
from bevel_tui.sandbox.workloads.shared_state import Component, HttpAnswer, PlatformServices, World, answer_json

#: seconds for `eth_getLogs`, which reads every block of its range
_LOG_SEARCH = 5.0
_SEND = "eth_sendRawTransaction"
#: Besu's names for the errors of a transaction, by their message [RpcErrorType.java]
_ERROR_TYPES = {
    "Transaction pool not enabled": "TX_POOL_DISABLED",
    "Sender account not authorized to send transactions": "TX_SENDER_NOT_AUTHORIZED",
    "Nonce too low": "NONCE_TOO_LOW",
    "Wrong chainId": "WRONG_CHAIN_ID",
    "Upfront cost exceeds account balance": "TRANSACTION_UPFRONT_COST_EXCEEDS_BALANCE",
}
#: Besu disables its pool while it lacks more blocks [Synchronizer.DEFAULT_IN_SYNC_TOLERANCE]
_IN_SYNC_TOLERANCE = 5


@dataclass(slots=True)
class SentRequests:
    """The transactions that clients have sent, by the uid of the pod and the type of the error. A success has none."""

    counts: Counter[tuple[str, str]] = field(default_factory=Counter)


def _answer_rpc(world: World, component: Component, method: str, path: str, body: bytes) -> HttpAnswer:
    if method != "POST":
        # the chart's liveness probe requests GET /
        return HttpAnswer(200 if path in {"/", "/liveness", "/readiness"} else 405)
    try:
        request = json.loads(body)
    except ValueError:
        return answer_json(build_error(None, -32700, "Parse error"), 400)
    called = request.get("method") if isinstance(request, dict) else None
    if called == _SEND:
        return answer_json(_take_transaction(world, component, request))
    seconds = _LOG_SEARCH if called == "eth_getLogs" else 0.0
    return answer_json(answer(world.ledger(Ledger), component, request), seconds=seconds)


def _take_transaction(world: World, component: Component, request: Mapping[str, object]) -> Mapping[str, object]:
    ledger = world.ledger(Ledger)
    node = ledger.node(component.site, component.pod)
    refusal = _find_refusal(ledger, node) if node else ""
    if refusal:
        reply = build_error(request.get("id"), -32000, refusal)
    else:
        reply = answer(ledger, component, request)
    message = JsonView(reply).text("error", "message")
    error_type = _ERROR_TYPES.get(message, "INVALID_PARAMS") if message else ""
    world.ledger(SentRequests).counts[Pod(component.pod).uid, error_type] += 1
    return reply


def _find_refusal(ledger: Ledger, node: SimulatedNode) -> str:
    """Why a Besu node takes no transaction at all. The simulated allowlist of accounts is empty."""
    if b"permissions-accounts-config-file-enabled=true" in node.config:
        return "Sender account not authorized to send transactions"
    front = max(map(ledger.block_number, ledger.peers(node)), default=0)
    is_behind = front - ledger.block_number(node) > _IN_SYNC_TOLERANCE
    return "Transaction pool not enabled" if node.config and is_behind else ""


def _write_request_counts(world: World, component: Component) -> list[str]:
    uid = Pod(component.pod).uid
    counts = {error_type: count for (pod, error_type), count in world.ledger(SentRequests).counts.items() if pod == uid}
    lines = [f'besu_rpc_request_time_count{{methodName="{_SEND}"}} {sum(counts.values())}\n'] if counts else []
    for error_type in sorted(counts.keys() - {""}):
        labels = f'errorType="{error_type}",rpcMethod="{_SEND}"'
        lines.append(f"besu_rpc_errors_count_total{{{labels}}} {counts[error_type]}.0\n")
    return lines


def _answer_tessera(world: World, component: Component, method: str, path: str, body: bytes) -> HttpAnswer:
    return HttpAnswer(200, b"I'm up!") if path == "/upcheck" else answer_json({"simulated": True})


def _own_and_known_keys(world: World, component: Component) -> str | None:
    """The answer of a transaction manager to a probe pod."""
    manager = manager_in(world, component.site, component.pod)
    if manager is None:
        return None
    return f"own={manager.key},;known={','.join(sorted(known_keys(world, manager)))},"


def _height_and_peers(world: World, component: Component) -> str:
    calls = [build_request("eth_blockNumber"), build_request("net_peerCount", number=2)]
    return json.dumps(answer(world.ledger(Ledger), component, calls), separators=(",", ":"))


def _list_peers(world: World, component: Component) -> str | None:
    """The answer of a node's proxy to a probe pod."""
    ledger = world.ledger(Ledger)
    node = ledger.node(component.site, component.pod)
    if node is None:
        return None
    return f"own={node.key.public[:16]};peers={','.join(peer.key.public[:16] for peer in ledger.peers(node))}"


#: path of the metrics -> name of the metric -> the fact that it shows
_PAGES = {
    "/metrics": {
        "ethereum_blockchain_height": "height",
        "ethereum_peer_count": "peers",
        "besu_blockchain_chain_head_timestamp": "timestamp",
        "besu_blockchain_chain_head_transaction_count": "transactions",
    },
    "/debug/metrics/prometheus": {"chain_head_block": "height", "p2p_peers": "peers"},
}


def answer_metrics(world: World, component: Component, method: str, path: str, body: bytes) -> HttpAnswer:
    """The answer to an HTTP request at a node's port for metrics. Names and paths are those of the real programs."""
    facts = _read_facts(world, component)
    is_besu = any("besu" in str(container.get("image")) for container in component.pod["spec"]["containers"])
    names = _PAGES.get(path)
    if names is None or facts is None or is_besu != (path == "/metrics"):
        return HttpAnswer(404, b"404 page not found\n")
    lines = [f"# TYPE {name} gauge\n{name} {facts[fact]}\n" for name, fact in names.items()]
    if is_besu:
        lines += _write_request_counts(world, component)
    return HttpAnswer(200, "".join(lines).encode())


def _read_facts(world: World, component: Component) -> dict[str, int] | None:
    """The node's state as its JSON-RPC interface reports it. None while it has no chain."""
    newest_block = build_request("eth_getBlockByNumber", "latest", False)
    calls = [build_request("eth_blockNumber"), build_request("net_peerCount"), newest_block]
    height, peers, block = (reply.get("result") for reply in answer(world.ledger(Ledger), component, calls))
    if height is None or peers is None or block is None:
        return None
    return {
        "height": int(height, 16),
        "peers": int(peers, 16),
        "timestamp": int(block["timestamp"], 16),
        "transactions": len(block.get("transactions") or ()),
    }


SERVICES = PlatformServices(
    http={"json-rpc": _answer_rpc, "ws": _answer_rpc, "tessera": _answer_tessera, "ethereum-metrics": answer_metrics},
    pods={
        "eth": _height_and_peers,
        "upcheck": lambda world, component: "I'mup!",
        "managers": _own_and_known_keys,
        "peers": _list_peers,
    },
    follow=Ledger,
)
