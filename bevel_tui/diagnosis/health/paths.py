"""The path from a client to each node, and its broken link that is nearest to the ledger."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from itertools import product

from bevel_tui.diagnosis.health.model import BrokenLink, Link, describe_failures, describe_unreached_pod
from bevel_tui.diagnosis.health.requests import find_request_link
from bevel_tui.diagnosis.relations.ledger_nodes import LedgerShape, NodeState
from bevel_tui.platforms.common.block_lag import find_lag
from bevel_tui.platforms.common.node_metrics import NodeMetrics
from bevel_tui.records.checks import CheckResult, split_target
from bevel_tui.records.snapshot import NetworkFacts, PlannedEndpoint, Snapshot
from bevel_tui.records.text.enumerations import join_names

#: the link that each check tests, the nearest to the ledger first. A request can fail anywhere behind the load balancer
_LINKS: dict[str, Link] = {
    "route-backend": "Service",
    "route-object": "route",
    "tls-handshake": "gateway",
    "protocol": "gateway",
    "lb-address": "load balancer",
    "port-on-service": "load balancer",
    "tcp-connect": "load balancer",
    "dns-address": "name",
    "dns-resolves": "name",
}
#: links that may only be broken for this machine, for example outside a private network
LOCAL_LINKS = frozenset[Link]({"name", "load balancer"})


def find_broken_links(
    snapshot: Snapshot, network: NetworkFacts, shape: LedgerShape, states: Sequence[NodeState]
) -> Iterator[BrokenLink]:
    """At most one link for each node."""
    failures = [c for c in snapshot.checks if c.status == "failed" and c.vantage == "here" and c.id in _LINKS]
    failures.sort(key=lambda check: list(_LINKS).index(check.id))
    for state in states:
        if state.silent_programs:
            yield BrokenLink("program", state, describe_failures([state]))
        elif state.state == "down":
            yield BrokenLink("pod", state, describe_failures([state]))
        elif shape.metrics is not None and state.state != "absent":
            patience = shape.metrics.choose_patience(shape.network.probe.timeout)
            if link := (
                _find_missing_channels(snapshot, network, shape.metrics, state, states)
                or _find_missing_vote(snapshot, state)
                or _find_lag(snapshot, shape.metrics, state, states)
                or _find_failed_check(state, list_client_endpoints(network, shape, state), failures)
                or find_request_link(snapshot, state, states, patience)
            ):
                yield link


def _find_missing_channels(
    snapshot: Snapshot, network: NetworkFacts, metrics: NodeMetrics, state: NodeState, states: Sequence[NodeState]
) -> BrokenLink | None:
    if state.node.role not in metrics.roles or state.settled > snapshot.taken or not _has_metrics(state, states):
        return None
    missing = tuple(name for name in metrics.list_channels(state.node) if not state.find_figures(name))
    if not missing or _has_open_steps(snapshot, network):
        return None
    return BrokenLink("channel", state, f"{state.node} is not in channel {join_names(missing, most=3)}", missing)


def _has_metrics(state: NodeState, states: Sequence[NodeState]) -> bool:
    """Nodes of bevel-tui 0.1 have no metrics. Earlier snapshots do not say that, so there the other nodes must have some."""
    for answer in state.answers:
        if (answer.program, answer.state) == (state.node.role, "answers"):
            return any(other.figures for other in states) if answer.has_metrics is None else answer.has_metrics
    return False


def _has_open_steps(snapshot: Snapshot, network: NetworkFacts) -> bool:
    """Whether Helm has not installed all releases yet, so that a join may still come."""
    installed = {(one.cluster, r.namespace, r.name) for one in snapshot.clusters for r in one.releases}
    planned = {(s.cluster, s.namespace, s.release) for s in network.steps if s.release and s.organization and s.managed}
    seen = {cluster for cluster, _, _ in planned & installed}
    return any(cluster in seen for cluster, _, _ in planned - installed)


def _find_missing_vote(snapshot: Snapshot, state: NodeState) -> BrokenLink | None:
    followed = tuple(figures.channel for figures in state.figures if figures.has_leader is None)
    if state.node.role != "orderer" or not followed or state.settled > snapshot.taken:
        return None
    return BrokenLink("vote", state, f"{state.node} does not vote in channel {join_names(followed, most=3)}", followed)


def _find_lag(
    snapshot: Snapshot, metrics: NodeMetrics, state: NodeState, states: Sequence[NodeState]
) -> BrokenLink | None:
    all_figures = [figures for other in states for figures in other.figures]
    for figures in state.figures:
        lag = find_lag(figures, all_figures, metrics.longest_pause)
        if lag is None:
            continue
        if lag.is_stuck and state.settled <= figures.asked:
            return BrokenLink("blocks", state, _describe_standstill(snapshot, state, lag.blocks))
        if figures.peers and metrics.tolerated_lag is not None and lag.blocks > metrics.tolerated_lag:
            reason = f"{state.node} is downloading the chain, and lacks {lag.blocks} blocks"
            return BrokenLink("download", state, reason)
    return None


def _describe_standstill(snapshot: Snapshot, state: NodeState, missing_blocks: int) -> str:
    for check in list_other_ledgers(snapshot):
        if check.cluster == state.cluster:  # the blocks of two ledgers cannot be compared
            return f"{state.node} cannot follow the chain ({check.summary})"
    return f"{state.node} stays {missing_blocks} {'block' if missing_blocks == 1 else 'blocks'} behind"


def _find_failed_check(
    state: NodeState, endpoints: Sequence[PlannedEndpoint], failures: Sequence[CheckResult]
) -> BrokenLink | None:
    for check, endpoint in product(failures, endpoints):
        if _is_test_of(check, endpoint):
            return _describe_failed_check(state, check, endpoint.host)
    return None


def _describe_failed_check(state: NodeState, check: CheckResult, host: str) -> BrokenLink:
    if check.code == "protocol-backend" and state.has_answered:
        # the gateway has answered, and so has the program
        return BrokenLink("Service", state, describe_unreached_pod(state), host=host, check=check)
    link = _LINKS[check.id]
    clause = f"the {link} of {state.node} fails"
    if link == "gateway":
        clause = f"{state.node} cannot be reached through its gateway"
    return BrokenLink(link, state, f"{clause} ({check.summary.rstrip('.')})", host=host, check=check)


def list_other_ledgers(snapshot: Snapshot) -> list[CheckResult]:
    """The checks that have found a node with another genesis block or chain id."""
    return [check for check in snapshot.checks if check.code in {"ledger-other-genesis", "ledger-other-chain"}]


def list_client_endpoints(network: NetworkFacts, shape: LedgerShape, state: NodeState) -> list[PlannedEndpoint]:
    """The endpoints of a node that carry transactions. Empty if its platform does not name them."""
    if shape.metrics is None:
        return []
    endpoints = network.list_endpoints(state.node.organization, state.node.release)
    return [endpoint for endpoint in endpoints if endpoint.id.endswith(f"/{shape.metrics.client_endpoint}")]


def _is_test_of(check: CheckResult, endpoint: PlannedEndpoint) -> bool:
    if check.cluster != endpoint.cluster:
        return False
    if check.id == "route-backend":
        return check.target == endpoint.service
    if check.id == "lb-address":
        return check.target == endpoint.gateway
    if check.id in {"port-on-service", "tcp-connect"}:
        return bool(endpoint.gateway) and check.target.endswith(f":{endpoint.port}")
    return split_target(check.target)[0] == endpoint.host
