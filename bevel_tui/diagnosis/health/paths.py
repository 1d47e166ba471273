"""The path from a client to each node, and its broken link that is nearest to the ledger."""

from __future__ import annotations

from collections.abc import Iterator, Sequence

from bevel_tui.diagnosis.health.model import BrokenLink, Link, describe_failures, describe_unreached_pod
from bevel_tui.diagnosis.health.partitions import count_missing_blocks, is_catching_up, stays_behind
from bevel_tui.diagnosis.relations.ledger_nodes import LedgerShape, NodeState, read_host
from bevel_tui.records.checks import CheckResult
from bevel_tui.records.snapshot import NetworkFacts, PlannedEndpoint, Snapshot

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
        if state.state == "down" or state.silent_programs:
            yield BrokenLink("program" if state.silent_programs else "pod", state, describe_failures([state]))
        elif stays_behind(snapshot, shape, state, states):
            yield BrokenLink("blocks", state, _describe_lag(snapshot, state, states))
        elif is_catching_up(snapshot, shape, state, states):
            clause = f"{state.node} is downloading the chain, and lacks {count_missing_blocks(state, states)} blocks"
            yield BrokenLink("download", state, clause)
        elif failures and state.state != "absent":
            endpoints = list_client_endpoints(network, shape, state)
            tests = ((check, endpoint) for check in failures for endpoint in endpoints if _is_test_of(check, endpoint))
            if test := next(tests, None):
                check, endpoint = test
                yield _describe_failed_check(state, check, endpoint.host)


def _describe_failed_check(state: NodeState, check: CheckResult, host: str) -> BrokenLink:
    if check.code == "protocol-backend" and state.has_answered:
        # the gateway has answered, and so has the program
        return BrokenLink("Service", state, describe_unreached_pod(state), host, check)
    link = _LINKS[check.id]
    clause = f"the {link} of {state.node} fails"
    if link == "gateway":
        clause = f"{state.node} cannot be reached through its gateway"
    return BrokenLink(link, state, f"{clause} ({check.summary.rstrip('.')})", host, check)


def list_other_ledgers(snapshot: Snapshot) -> list[CheckResult]:
    """The checks that have found a node with another genesis block or chain id."""
    return [check for check in snapshot.checks if check.code in {"ledger-other-genesis", "ledger-other-chain"}]


def _describe_lag(snapshot: Snapshot, state: NodeState, states: Sequence[NodeState]) -> str:
    """The blocks of two ledgers cannot be compared, so a different ledger is the cause and the lag is not."""
    for check in list_other_ledgers(snapshot):
        if check.cluster == state.cluster:
            return f"{state.node} cannot follow the chain ({check.summary})"
    count = count_missing_blocks(state, states)
    return f"{state.node} stays {count} block{'s' * (count != 1)} behind"


def list_client_endpoints(network: NetworkFacts, shape: LedgerShape, state: NodeState) -> list[PlannedEndpoint]:
    """The endpoints of a node that carry transactions. Empty if its platform does not name them."""
    suffix = f"/{shape.metrics.client_endpoint}" if shape.metrics else None
    return [
        e
        for e in network.list_endpoints(state.node.organization, state.node.release)
        if suffix and e.id.endswith(suffix)
    ]


def _is_test_of(check: CheckResult, endpoint: PlannedEndpoint) -> bool:
    if check.cluster != endpoint.cluster:
        return False
    if check.id == "route-backend":
        return check.target == endpoint.service
    if check.id == "lb-address":
        return check.target == endpoint.gateway
    if check.id in {"port-on-service", "tcp-connect"}:
        return bool(endpoint.gateway) and check.target.endswith(f":{endpoint.port}")
    return read_host(check) == endpoint.host
