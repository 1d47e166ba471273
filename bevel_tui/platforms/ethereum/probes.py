"""Requests for Ethereum nodes (Besu, GoQuorum): JSON-RPC, WebSocket, peers and new blocks.

`mesh` finds the missing peers of each node by comparing the answers of all clusters. Nodes report their ids and peers
with `admin_nodeInfo` and `admin_peers`, which open nodes answer through the gateway. `pod_checks` asks closed nodes.
"""

from __future__ import annotations

import asyncio
import base64
import contextlib
import json
import re
import secrets
import time
from collections.abc import Iterable, Sequence
from dataclasses import replace
from itertools import pairwise
from typing import NamedTuple

from bevel_tui.platforms.ethereum.signing import decode_validators
from bevel_tui.reachability.ledger_agreement import list_node_answers
from bevel_tui.reachability.ledger_facts import UNNAMED, write_chain_facts
from bevel_tui.reachability.ledger_judge import LATENESS
from bevel_tui.reachability.protocols.http import as_json, http, must_be_served, quote_response
from bevel_tui.reachability.protocols.streams import ProbeError, ProbeResult, Target
from bevel_tui.reachability.protocols.tls import Trust
from bevel_tui.records.checks import CheckResult

MESH = "ledger-mesh"
#: facts of `protocol` and `ledger-peers`: a node's own id, and those of its peers (`node_id`)
NODE = "node"
PEERS = "peers"
#: the most peers of a Besu node (besu-node, p2p.maxPeers); GoQuorum allows 50
MAX_PEERS = 25
PEERS_REQUEST = '{"jsonrpc":"2.0","id":1,"method":"admin_peers","params":[]}'


def mesh(results: Iterable[CheckResult], cluster: str) -> list[CheckResult]:
    """One warning for each node of a cluster without connections to others, or else one result for all of them. Empty
    if fewer than two nodes report their id, or if no node of this cluster reports its peers."""
    graph = _PeerGraph(list(results))
    own_nodes = [node for node in graph.nodes if node.cluster == cluster and graph.list_reported(node) is not None]
    others = len(graph.nodes) - 1
    if others < 1 or not own_nodes:
        return []
    problems = [problem for node in own_nodes if (problem := _report_missing_peers(node, graph))]
    if problems:
        return problems
    share = "all" if all(map(graph.is_connected_to_all, own_nodes)) else "most of the"
    summary = f"every node that reports its peers is connected to {share} {others} others"
    evidence = tuple(f"{node.target}: {len(graph.list_reported(node) or ())} peers" for node in own_nodes)
    target = f"the nodes of {cluster}"
    return [CheckResult(id=MESH, cluster=cluster, target=target, status="ok", summary=summary, evidence=evidence)]


class _PeerGraph:
    """The connections between the `nodes` that report their id."""

    def __init__(self, results: Sequence[CheckResult]) -> None:
        self.nodes = [answer for answer in list_node_answers(results) if NODE in answer.facts]
        self._reported = {
            (result.cluster, result.target): result.facts[PEERS].split()
            for result in results
            if (result.id, result.vantage) == ("ledger-peers", "here") and PEERS in result.facts
        }
        self._peers = {node.facts[NODE]: set(self.list_reported(node) or ()) for node in self.nodes}
        # The nodes are asked at different times, so only one side may have reported a new connection.
        for own_id, peer_ids in self._peers.items():
            for peer_id in peer_ids & self._peers.keys():
                self._peers[peer_id].add(own_id)

    def list_reported(self, node: CheckResult) -> list[str] | None:
        """None if the node does not tell its peers."""
        return self._reported.get((node.cluster, node.target))

    def is_connected_to_all(self, node: CheckResult) -> bool:
        return self._peers[node.facts[NODE]] >= self._peers.keys() - {node.facts[NODE]}

    def list_missed(self, node: CheckResult) -> list[CheckResult]:
        """The members of different organizations do not know each other's addresses. So a peer counts as missing only if none
        of the node's peers is connected to it, provided that the node is connected to most of the others, or to all such nodes."""
        if len(self.list_reported(node) or ()) >= MAX_PEERS:
            return []
        own_id = node.facts[NODE]
        hubs = self._find_hubs()
        near = self._peers[own_id]
        reached = {own_id, *near}
        if own_id in hubs or (len(hubs) > 1 and hubs <= near):
            reached.update(*(self._peers.get(peer_id, ()) for peer_id in near))
        return [other for other in self.nodes if other.facts[NODE] not in reached]

    def _find_hubs(self) -> set[str]:
        others = len(self.nodes) - 1
        return {key for key, near in self._peers.items() if is_majority(len(near & self._peers.keys()), others)}


def is_majority(count: int, others: int) -> bool:
    """Whether `count` peers are more than half of the `others`, or of the most peers that a node can have."""
    return 2 * count > min(others, MAX_PEERS)


def _report_missing_peers(node: CheckResult, graph: _PeerGraph) -> CheckResult | None:
    names = [f"{missed.target} ({missed.cluster})" for missed in graph.list_missed(node)]
    others = len(graph.nodes) - 1
    if not names:
        return None
    more = f" and {len(names) - 2} more" if len(names) > 3 else ""
    return CheckResult(
        id=MESH,
        cluster=node.cluster,
        target=node.target,
        status="warning",
        summary=f"no connection to {', '.join(names[: 2 if more else 3])}{more}",
        evidence=(f"peers: {others - len(names)} of {others} other nodes", *(f"missing: {name}" for name in names)),
        code="ledger-missing-peers",
        remedy="Check whether the p2p ports of the missing nodes can be reached (see the tcp-connect and cluster-path checks), "
        "and whether each side's static node list has the correct address for the other side. If everything is correct, the node "
        "started before the DNS records existed. In that case, delete its pod.",
        command=node.command or f"curl -s -H 'Content-Type: application/json' -d '{PEERS_REQUEST}' {node.target}",
    )


#: seconds that a node's clock may be ahead of this machine's
CLOCKS_DIFFER = 5.0
#: with this block period in seconds or a longer one, the newest block's age is sufficient, without waiting for
#: another block
SELDOM = 30.0
#: a chain that stopped with at most this number of blocks has never worked
YOUNG = 5
_JSON = {"Content-Type": "application/json"}
#: bytes of a client's request with a transaction. A limit or a link that drops large packets lets small reads pass
TRANSACTION_SIZE = 4096
#: the newest blocks whose hashes a node reports. It also reports older ones whose number is a multiple of one of the steps
_NEWEST = 8
_STEPS = (16, 64, 256)


class _RpcNode(NamedTuple):
    """The way to a node. Its requests raise ProbeError."""

    target: Target
    trust: Trust | None
    over_tls: bool

    async def request_number(self, method: str, phases: dict[str, float], size: int = 0) -> int:
        quantity = await call(*self, method, phases, size=size)
        try:
            return int(str(quantity), 16)
        except ValueError:
            raise ProbeError("answer", f"{method} returned {quantity!r}, which is not a number") from None

    async def request_optional(self, method: str, *params: object) -> object:
        """None if the request fails. A node without such an interface can be healthy."""
        with contextlib.suppress(ProbeError):
            return await call(*self, method, {}, params)
        return None


async def json_rpc(target: Target, trust: Trust | None, *, over_tls: bool) -> ProbeResult:
    """Request `eth_chainId`, `eth_blockNumber` in the size of a transaction, and the blocks that the node reports."""
    node = _RpcNode(target, trust, over_tls)
    phases: dict[str, float] = {}
    chain = await node.request_number("eth_chainId", phases)
    try:
        block = await node.request_number("eth_blockNumber", phases, TRANSACTION_SIZE)
    except ProbeError as error:
        error.words += f" (the request had {TRANSACTION_SIZE} bytes, like a transaction; a small one has passed)"
        raise
    facts = {"chain-id": str(chain), "block": str(block)}
    evidence = [*target.route, f"eth_chainId {chain}", f"eth_blockNumber {block}"]
    first = await node.request_optional("eth_getBlockByNumber", "0x0", False)
    if isinstance(first, dict) and first.get("hash"):
        facts["genesis"] = str(first["hash"])
        evidence.append(f"genesis block {first['hash']}")
    own_id = node_id(await node.request_optional("admin_nodeInfo"))
    if own_id:
        facts[NODE] = own_id
    with contextlib.suppress(ProbeError, ValueError, TypeError, KeyError):
        facts |= await _read_recent_blocks(node, block) if block else {}
    return ProbeResult(f"the node is responding: block {block} of chain {chain}", tuple(evidence), phases, facts=facts)


def list_recent_numbers(newest: int) -> list[int]:
    """The numbers of the blocks whose hashes a node reports, newest first.

    Nodes answer at different times, but two that are in step have one of these in common. Block 1 tells a second chain from a
    late node.
    """
    numbers = {newest - i for i in range(_NEWEST)} | {min(newest, 1)}
    numbers |= {newest - newest % step - back for step in _STEPS for back in (0, step)}
    return sorted((number for number in numbers if number > 0), reverse=True)


async def _read_recent_blocks(node: _RpcNode, newest: int) -> dict[str, str]:
    """Request several blocks at once, for the facts that `ledger_comparison` compares."""
    # after a slow request, the age of block `newest` would look like a standstill
    tags = enumerate([*map(hex, list_recent_numbers(newest)), "latest"])
    requests = [
        {"jsonrpc": "2.0", "id": i, "method": "eth_getBlockByNumber", "params": [tag, False]} for i, tag in tags
    ]
    response = await http(*node, {}, method="POST", headers=_JSON, body=json.dumps(requests).encode())
    current_time = time.time()
    answers = json.loads(response.body)
    if not isinstance(answers, list):  # a single error instead of a list
        return {}
    blocks = {int(answer["result"]["number"], 16): answer["result"] for answer in answers if answer.get("result")}
    times = sorted(int(block["timestamp"], 16) for number, block in blocks.items() if number > newest - _NEWEST)
    age = current_time - max(times)
    hashes = {number: block["hash"][2:18] for number, block in blocks.items()}
    interval = max((late - early for early, late in pairwise(times)), default=0)
    # a chain that keeps its pace needs neither this request nor its libraries
    is_unlisted = age > interval + LATENESS and await _is_unlisted(node, blocks[max(blocks)].get("extraData", ""))
    reading = replace(UNNAMED, hashes=hashes, block_age=age, longest_interval=interval, is_unlisted=is_unlisted)
    return write_chain_facts(reading)


async def _is_unlisted(node: _RpcNode, extra_data: str) -> bool:
    """Whether a header of QBFT or IBFT 2.0 lacks the key with which a Besu node runs. False if either does not tell."""
    from eth_hash.auto import keccak

    try:
        validators = decode_validators(bytes.fromhex(extra_data.removeprefix("0x")), is_istanbul=False)
    except (ValueError, IndexError):
        return False
    if not validators:
        return False
    key = re.match(r"enode://([0-9a-fA-F]{128})@", str(await node.request_optional("net_enode")))
    return key is not None and keccak(bytes.fromhex(key[1]))[-20:] not in validators


async def peers(target: Target, trust: Trust | None, *, over_tls: bool, others: int, enough: int = 0) -> ProbeResult:
    """Request `net_peerCount`, the number of the node's peers. `others` is the number of other nodes in the network.

    With `enough`, that many peers cause no warning, even if they are not most of the others.
    """
    node = _RpcNode(target, trust, over_tls)
    phases: dict[str, float] = {}
    count = await node.request_number("net_peerCount", phases)
    evidence = (*target.route, f"net_peerCount {count}", f"other nodes in the network: {others}")
    facts = {"peer-count": str(count)}
    peer_entries = await node.request_optional("admin_peers")
    if isinstance(peer_entries, list):
        facts[PEERS] = " ".join(sorted(filter(None, map(node_id, peer_entries))))
    if count == 0 and others:
        raise ProbeError("no-peers", "the node has no peers", evidence=evidence, phases=phases)
    if count < (enough or others) and not is_majority(count, others):
        summary = f"the node has {count} of {others} peers"
        return ProbeResult(summary, evidence, phases, warning=True, code="ledger-few-peers", facts=facts)
    return ProbeResult(f"the node has {count} peer{'' if count == 1 else 's'}", evidence, phases, facts=facts)


def node_id(answer: object) -> str | None:
    """The first 16 digits of the public key in an answer to `admin_nodeInfo` or in an entry of `admin_peers`.

    They are in the enode (a node of Besu or geth, peers of geth), or the entry's id is the key itself (peers of
    Besu).
    """
    if not isinstance(answer, dict):
        return None
    match = re.match(r"enode://([0-9a-fA-F]{16})", str(answer.get("enode") or ""))
    if match is None:
        match = re.fullmatch(r"(?:0x)?([0-9a-fA-F]{16})[0-9a-fA-F]{112}", str(answer.get("id") or ""))
    return None if match is None else match.group(1).lower()


async def grows(target: Target, trust: Trust | None, *, over_tls: bool, period: float, pause: float) -> ProbeResult:
    """Check that the chain creates blocks: every `period` seconds while it is idle, and at the latest after `pause`
    seconds.

    The check repeats `eth_blockNumber` until the number increases. If blocks are too rare to wait for one, a newest
    block that is younger than `pause` is sufficient. For a chain with more than `YOUNG` blocks, one that is younger
    than `period` is sufficient.
    """
    node = _RpcNode(target, trust, over_tls)
    phases: dict[str, float] = {}
    first = await node.request_number("eth_blockNumber", phases)
    age = await _request_block_age(node)
    times = f"block period of an idle chain: {period:g} s, or up to {pause:g} s if validators are down"
    if age is not None and _is_recent_enough(first, age, period, pause):
        summary = f"blocks are being created: the latest block ({first}) is {max(age, 0.0):.0f} s old"
        return ProbeResult(summary, (*target.route, f"eth_blockNumber {first}", times), phases)
    patience = max(min(2 * period, SELDOM), _find_remaining_pause(first, age, pause)) + 1
    started = time.perf_counter()
    block = first
    while block <= first and (waited := time.perf_counter() - started) < patience:
        await asyncio.sleep(min(max(period / 10, 0.1), 1.0, patience - waited))
        block = await node.request_number("eth_blockNumber", {})
    took = time.perf_counter() - started
    evidence = (*target.route, f"eth_blockNumber {first}, after {took:.1f} s {block}", times)
    if block <= first:
        summary = f"no new block within {took:.0f} s: the latest block is still {first}"
        raise ProbeError("halted", summary, evidence=evidence, phases=phases)
    return ProbeResult(f"blocks are being created: {first}, then {block}", evidence, phases)


def _is_recent_enough(block: int, age: float, period: float, pause: float) -> bool:
    if block == 0 or not -CLOCKS_DIFFER <= age <= pause:
        return False
    return period >= SELDOM or (block > YOUNG and age <= period)


def _find_remaining_pause(block: int, age: float | None, pause: float) -> float:
    """The seconds within which the next block is due. The time of the genesis says nothing."""
    if age is None:
        return pause
    return pause - age if block > 0 and age >= -CLOCKS_DIFFER else 0.0


async def _request_block_age(node: _RpcNode) -> float | None:
    """The newest block's age in seconds, by this machine's clock. None if the node does not report it."""
    newest = await node.request_optional("eth_getBlockByNumber", "latest", False)
    with contextlib.suppress(ValueError):
        if isinstance(newest, dict) and "timestamp" in newest:
            return time.time() - int(str(newest["timestamp"]), 16)
    return None


async def websocket(target: Target, trust: Trust | None, *, over_tls: bool) -> ProbeResult:
    """Request the upgrade to WebSocket (RFC 6455). Only status 101 is required."""
    phases: dict[str, float] = {}
    key = base64.b64encode(secrets.token_bytes(16)).decode()
    headers = {
        "Connection": "Upgrade",
        "Upgrade": "websocket",
        "Sec-WebSocket-Version": "13",
        "Sec-WebSocket-Key": key,
    }
    response = await http(target, trust, over_tls, phases, headers=headers)
    if response.status != 101:
        must_be_served(response, target, phases)
        message = f"the WebSocket upgrade failed: HTTP {response.status} {response.reason}"
        raise ProbeError("answer", message, evidence=quote_response(response, target), phases=phases)
    return ProbeResult("the node accepts WebSocket connections", (*target.route, "HTTP 101"), phases)


async def call(
    target: Target,
    trust: Trust | None,
    over_tls: bool,
    method: str,
    phases: dict[str, float],
    params: Sequence[object] = (),
    size: int = 0,
) -> object:
    """The result of a JSON-RPC method. Blanks fill the request up to `size` bytes. Raises ProbeError with the node's message."""
    body = json.dumps({"jsonrpc": "2.0", "id": 1, "method": method, "params": list(params)}).encode().rjust(size)
    response = await http(target, trust, over_tls, phases, method="POST", headers=_JSON, body=body)
    must_be_served(response, target, phases)
    parsed = as_json(response)
    if "result" in parsed and response.status not in (401, 403):
        return parsed["result"]
    error = parsed.get("error")
    problem = str(error.get("message")) if isinstance(error, dict) else f"HTTP {response.status}, no JSON-RPC result"
    message = {
        401: "the node requires a valid token (HTTP 401)",
        403: f"the node rejects the host name {target.host} (HTTP 403)",
    }.get(response.status, f"{method}: {problem}")
    evidence = quote_response(response, target)
    raise ProbeError("answer", message, evidence=evidence, phases=phases, is_host_rejected=response.status == 403)
