"""Health checks for Besu and GoQuorum networks."""

from __future__ import annotations

import json
import time
from collections.abc import Awaitable, Callable, Iterable, Iterator, Mapping, Sequence
from contextlib import suppress
from dataclasses import replace
from functools import partial

from bevel_tui.platforms.common.checks import (
    Checks,
    HeadReader,
    LedgerRecovery,
    ReachedNode,
    RoundTimers,
    ValidatorRules,
)
from bevel_tui.platforms.common.organizations import founder
from bevel_tui.platforms.ethereum import admission_question, exposure, pod_checks, pod_transaction, private_transaction
from bevel_tui.platforms.ethereum.besu_settings import Besu
from bevel_tui.platforms.ethereum.consensus_limits import (
    REQUEST_TIMEOUT,
    can_vote_back,
    count_needed_votes,
    count_validators,
    find_pause,
    idle_period,
    longest_pause,
    quorum,
)
from bevel_tui.platforms.ethereum.names import NODE_CHARTS
from bevel_tui.platforms.ethereum.node_figures import QUESTIONS, describe_metrics
from bevel_tui.platforms.ethereum.probes import grows, json_rpc, mesh, peers, websocket
from bevel_tui.platforms.ethereum.quorum_settings import Quorum
from bevel_tui.platforms.ethereum.rpc_interfaces import ADMINISTRATION_PORT, CONTAINER, HTTP_PORT, PUBLIC_RPC, PUBLIC_WS
from bevel_tui.platforms.ethereum.settings import read_settings
from bevel_tui.platforms.ethereum.tessera.tessera_probe import tessera
from bevel_tui.platforms.ethereum.transaction import prove
from bevel_tui.platforms.ethereum.validator_votes import METHODS
from bevel_tui.platforms.names_and_ports import releases
from bevel_tui.reachability.ledger_agreement import compare_ledgers
from bevel_tui.reachability.ledger_comparison import compare_nodes, describe_blocks
from bevel_tui.reachability.ledger_facts import UNNAMED
from bevel_tui.reachability.ledger_probes import Ask, NodeInterface, NodeQueries, ProtocolProbe
from bevel_tui.reachability.probe_pod.pod_report import PodReport
from bevel_tui.reachability.probe_pod.service_checks import PodProbe, PodProbes, ResponseResult, unhealthy_component
from bevel_tui.reachability.protocols.http import http, quote_response, raise_for_gateway_error
from bevel_tui.reachability.protocols.json_rpc import RpcClient, parse_quantity
from bevel_tui.reachability.protocols.peer_ports import probe_rlpx
from bevel_tui.reachability.protocols.streams import ProbeError, ProbeResult, Target
from bevel_tui.reachability.protocols.tls import Trust
from bevel_tui.records.checks import CheckResult
from bevel_tui.records.network import Network, Organization
from bevel_tui.records.snapshot import LedgerMetrics
from bevel_tui.records.steps import Endpoint

RPC = "json-rpc"
#: the initial delay of the charts' liveness probes, in seconds [(besu|quorum)-node/templates/node-statefulset.yaml]
START = 180.0
#: A higher timestamp is in nanoseconds, which GoQuorum's Raft uses [quorum: raft/minter.go].
_LATEST_SECONDS = 10**12


async def _probe_node(
    ask: Callable[..., Awaitable[ProbeResult]], endpoint: Endpoint, target: Target, trust: Trust | None
) -> ProbeResult:
    if endpoint.token is not None and trust is None:  # we cannot read another operator's certificate and token
        return await _probe_token_required(endpoint, target, trust)
    return await ask(target, trust, over_tls=endpoint.over_tls)


async def _probe_token_required(endpoint: Endpoint, target: Target, trust: Trust | None) -> ProbeResult:
    phases: dict[str, float] = {}
    response = await http(target, trust, endpoint.over_tls, phases)
    raise_for_gateway_error(response, target, phases)
    if response.status != 401:
        message = f"the node does not require a token (HTTP {response.status})"
        raise ProbeError("answer", message, evidence=quote_response(response, target), phases=phases)
    return ProbeResult("the node requires a token", (*target.route, "HTTP 401"), phases)


async def _probe_public_route(endpoint: Endpoint, target: Target, trust: Trust | None) -> ProbeResult:
    """Probe a closing node's public route. Its facts are left out, because the token's route reports the same node."""
    return replace(await json_rpc(target, None, over_tls=False), facts={})


async def _probe_tessera(endpoint: Endpoint, target: Target, trust: Trust | None) -> ProbeResult:
    return await tessera(target, trust, over_tls=endpoint.over_tls)


# ---------------------------------------------------------------- peers and new blocks


def build_ethereum_node_checks(
    others: int, period: float | None = None, pause: float = 0.0, enough: int = 0
) -> NodeQueries:
    """Return the checks that a node has the expected peers and that its chain is growing.

    `others` is the number of other nodes in the network. An idle chain should create a block every `period` seconds,
    and after `pause` seconds at the latest. If `period` is None, the chain only creates blocks for transactions, so the
    growth check is skipped.
    """

    async def check_peers(endpoint: Endpoint, target: Target, trust: Trust | None) -> ProbeResult:
        return await peers(target, trust, over_tls=endpoint.over_tls, others=others, enough=enough)

    async def check_growth(endpoint: Endpoint, target: Target, trust: Trust | None) -> ProbeResult:
        each = period or 1.0
        return await grows(target, trust, over_tls=endpoint.over_tls, period=each, pause=max(pause, each))

    asks: dict[str, Ask] = {}
    if others:
        asks["ledger-peers"] = check_peers
    if period is not None:
        asks["ledger-grows"] = check_growth
    return NodeQueries(RPC, asks)


def _list_node_clusters(network: Network, *, ours: bool = False) -> list[str]:
    """Return the cluster of each node. With `ours`, only include the nodes of managed organizations."""
    organizations = [o for o in network.organizations if o.managed or not ours]
    return [o.cluster for o in organizations for r in releases(network, o) if r.chart in NODE_CHARTS]


def _has_several_clusters(network: Network) -> bool:
    """Return whether the nodes span several clusters, in which case no single cluster has the whole ledger."""
    return len(set(_list_node_clusters(network))) > 1


def _choose_node_checks(network: Network, together: bool, ours: bool) -> NodeQueries:
    """Return the checks to run on each node. GoQuorum with raft gets no growth check, as it creates no empty blocks."""
    platform = network.platform
    if platform.joins_chain:  # the Ledger line tells a syncing node from one without peers
        return NodeQueries(RPC)
    nodes = _list_node_clusters(network, ours=ours)
    if not nodes or not isinstance(platform, Besu | Quorum) or (_has_several_clusters(network) and not together):
        return NodeQueries(RPC)
    # a member in another organization only knows the founder's nodes and the validators
    enough = min(max(len(releases(network, network.organizations[0])) - 1, count_validators(network)), len(nodes) - 1)
    if platform.consensus == "raft":
        return build_ethereum_node_checks(len(nodes) - 1, enough=enough)
    return build_ethereum_node_checks(len(nodes) - 1, idle_period(platform), longest_pause(network), enough)


def _describe_ledger(results: Iterable[CheckResult]) -> Iterator[str]:
    results = list(results)
    yield from describe_blocks(results)
    if any(result.id == "ledger-grows" and result.status == "ok" for result in results):
        yield "new blocks are being created"


def _choose_timeout(network: Network) -> float:
    """Return how many seconds to wait for a transaction to reach the nodes."""
    pause = 0.0 if read_settings(network).consensus == "raft" else longest_pause(network)
    return max(30.0, 2 * pause)


async def _prove_transaction(network: Network, sender: NodeInterface, readers: Sequence[NodeInterface]) -> CheckResult:
    return await prove(sender, readers, _choose_timeout(network))


async def _prove_private_transaction(
    network: Network,
    nodes: Sequence[ReachedNode],
    reports: Sequence[PodReport],
    endpoints: Mapping[str, Sequence[Endpoint]],
) -> CheckResult | None:
    return await private_transaction.prove(network, nodes, reports, endpoints, _choose_timeout(network))


# ---------------------------------------------------------------- probes from inside a pod


def pod_probes(others: int) -> PodProbes:
    """Return the probes that a pod sends to nodes and transaction managers.

    `others` is the number of other nodes in the network.
    """
    return {
        RPC: PodProbe("eth", partial(_evaluate_block_number, others=others)),
        "tessera": PodProbe("upcheck", _evaluate_upcheck),
    }


def _evaluate_block_number(where: str, answer: str, others: int) -> ResponseResult:
    try:
        replies = {reply["id"]: reply["result"] for reply in json.loads(answer)}
        height, count = int(replies[1], 16), int(replies[2], 16)
    except (ValueError, TypeError, KeyError, RecursionError):
        summary = f"{where} did not return a valid Ethereum JSON-RPC response"
        return ResponseResult("failed", summary, "protocol-answer", (answer[:200],))
    evidence = (f"eth_blockNumber {height}, net_peerCount {count}",)
    if count == 0 and others > 0:
        return ResponseResult("failed", f"{where} has no peers", "ledger-no-peers", evidence)
    summary = f"{where} is at block {height} with {count} peer{'' if count == 1 else 's'}"
    return ResponseResult("ok", summary, None, evidence)


def _evaluate_upcheck(where: str, answer: str) -> ResponseResult | None:
    return unhealthy_component(where, answer, [] if "up" in answer.lower() else [answer[:100]])


async def _read_head(target: Target, trust: Trust | None = None, *, over_tls: bool = False) -> list[LedgerMetrics]:
    client = RpcClient(target, trust, over_tls=over_tls, limit=16 << 20)
    block = await client.call("eth_getBlockByNumber", "latest", False)
    asked = time.time()
    try:
        timestamp = parse_quantity(block["timestamp"])
        age = asked - (timestamp / 1e9 if timestamp > _LATEST_SECONDS else timestamp)
        return [replace(UNNAMED, height=parse_quantity(block["number"]), asked=asked, block_age=age)]
    except (KeyError, TypeError, ValueError):
        raise ProbeError("answer", "eth_getBlockByNumber did not return the latest block") from None


async def _read_head_with_peers(
    target: Target, trust: Trust | None = None, *, over_tls: bool = False
) -> list[LedgerMetrics]:
    (head,) = await _read_head(target, trust, over_tls=over_tls)
    with suppress(ProbeError, TypeError, ValueError):
        count = await RpcClient(target, trust, over_tls=over_tls).call("net_peerCount")
        head = replace(head, peers=parse_quantity(count))
    return [head]


def _list_partners(network: Network, channel: str) -> list[str]:
    return [name for name, _, _ in network.platform.list_external_nodes()]


def _describe_round_timers(network: Network) -> RoundTimers:
    """Return the quorum and the timeout that apply while waiting for the validators to produce a block.

    The timeout includes one extra round, because a new validator may miss a round before it logs a block.
    """
    needed = quorum(count_validators(network), read_settings(network).consensus)
    return RoundTimers(needed, longest_pause(network) + REQUEST_TIMEOUT, "admit-validators")


def _find_vote_method(network: Network) -> str:
    return METHODS[network.platform.type, read_settings(network).consensus]


def _list_link_needs(
    network: Network, organization: Organization, endpoints: Sequence[Endpoint]
) -> Iterator[list[Endpoint]]:
    """A new node only knows the founder's nodes, and one of them is enough to get the ledger."""
    first = founder(network).name
    if organization.name != first and not network.platform.joins_chain:
        yield [one for one in endpoints if (one.organization, one.protocol) == (first, "tcp")]


CHECKS = Checks(
    find_question=admission_question.find_question,
    link_needs=_list_link_needs,
    peer_protocol="rlpx",
    start=START,
    head_reader=HeadReader(("validator", "member"), HTTP_PORT, _read_head, _read_head_with_peers),
    recovery=LedgerRecovery(RPC, _list_partners),
    round_timers=_describe_round_timers,
    validator_rules=ValidatorRules(
        count_needed_votes, find_pause, _find_vote_method, can_vote_back, CONTAINER, ADMINISTRATION_PORT
    ),
    probes={
        RPC: ProtocolProbe(partial(_probe_node, json_rpc)),
        "ws": ProtocolProbe(partial(_probe_node, websocket)),
        PUBLIC_RPC: ProtocolProbe(_probe_public_route),
        PUBLIC_WS: ProtocolProbe(partial(_probe_node, websocket)),
        "tcp": ProtocolProbe(probe_rlpx),
        "tessera": ProtocolProbe(_probe_tessera),
    },
    pod_probes=lambda network: pod_probes(0 if network.platform.joins_chain else len(_list_node_clusters(network)) - 1),
    nodes=_choose_node_checks,
    asked_again=lambda network: frozenset({RPC} if _has_several_clusters(network) else ()),
    compare=(compare_ledgers, compare_nodes, mesh),
    common=_describe_ledger,
    node_metrics=describe_metrics,
    questions=QUESTIONS,
    health=pod_checks,
    transaction=_prove_transaction,
    private_transaction=_prove_private_transaction,
    transaction_inside=lambda network, pods, failed: pod_transaction.prove(
        network, pods, _choose_timeout(network), failed
    ),
    transaction_probe=RPC,
    exposure_probes={RPC: exposure.probe_administration},
    find_exposures=exposure.find_exposures,
)
