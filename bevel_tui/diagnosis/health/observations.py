"""Collect what a snapshot shows about a network's connections, from checks, probe pods, relayed queries, logs and sockets.

Observations are derived from the stored results, so old snapshots have them too.
"""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from dataclasses import replace

from bevel_tui.diagnosis.health.dialled_addresses import (
    find_dialled_address,
    find_expected_addresses,
    list_own_addresses,
)
from bevel_tui.diagnosis.health.dialled_links import list_dial_observations
from bevel_tui.diagnosis.health.model import Direction, Health
from bevel_tui.diagnosis.health.packet_loss import list_gateway_addresses
from bevel_tui.diagnosis.health.paths import list_client_endpoints
from bevel_tui.diagnosis.health.peer_counts import list_connected_clusters
from bevel_tui.diagnosis.indexes import group_pairs
from bevel_tui.diagnosis.lazy_regex import LazyRegex
from bevel_tui.diagnosis.logs.log_lines import find_age
from bevel_tui.diagnosis.messages.failed_connections import FAILED_DIAL, classify_connection_error
from bevel_tui.diagnosis.relations.ledger_nodes import LedgerShape, NodeState
from bevel_tui.reachability.trace.elimination import HERE, Observation, TransferSize
from bevel_tui.reachability.trace.failures import read_outcome
from bevel_tui.reachability.trace.hops import list_traced_suspects
from bevel_tui.records.checks import HOST_FACT, CheckResult, split_target
from bevel_tui.records.snapshot import ClusterSnapshot, NetworkFacts, ProcessQueryResult, Snapshot
from bevel_tui.records.trace import LOOKUP_FAILURES, UNCONNECTED, HopOutcome
from bevel_tui.text.name_syntax import is_ip

_CHECK_SIZES = {
    "tcp-connect": TransferSize.CONNECTION,
    "tls-handshake": TransferSize.HANDSHAKE,
    "protocol": TransferSize.RESPONSE,
}
#: the words of a probe pod's `HOST_FACT`, for DNS, TCP and TLS
_PROBE_OUTCOMES: tuple[dict[str, HopOutcome], ...] = (
    {"missing": "no-record", "timeout": "no-resolver"},
    {
        "ok": "ok",
        "refused": "refused",
        "timeout": "timeout",
        "unreachable": "unreachable",
        "closed": "closed",
        "answer": "answer",
    },
    {"ok": "ok", "timeout": "silent", "closed": "closed", "other": "certificate"},
)
_MAX_LOG_AGE_SECONDS = 60.0
#: [Go: net/net.go; Fabric: internal/pkg/comm/creds.go]
_FAILED_LOOKUP = LazyRegex(r"\blookup (?P<host>[\w.-]{1,253}) on \S{1,60}: [^\"]{1,200}")
_FAILED_HANDSHAKE = LazyRegex(
    r"Client TLS handshake failed .{1,600} remoteaddress=(?P<host>[\d.]{7,15}):(?P<port>\d{1,5})"
)


def list_observations(
    snapshot: Snapshot, network: NetworkFacts, shape: LedgerShape, health: Health
) -> Iterator[Observation]:
    """Yield the observations of one network. `health` must already contain the nodes and their broken links."""
    gateways: dict[str, str] = {}
    for name in network.clusters:
        gateways |= dict.fromkeys(list_gateway_addresses(snapshot, network, name), name)
    yield from _read_checks(snapshot, [(one.host, one.port) for one in network.endpoints])
    yield from _read_sockets(snapshot, gateways)
    yield from list_dial_observations(health.nodes)
    for state in health.nodes:
        for answer in list_conclusive_relays(snapshot, health, state):
            relay = replace(_read_relay(shape, health.nodes, state, answer), age=_find_age(snapshot, answer.asked))
            yield _compare_address(snapshot, network, relay)
        yield from _read_log(snapshot, network, state, gateways)
    for channel in () if health.is_joined else health.channels:
        connected = list_connected_clusters(shape, health.nodes, channel)
        yield from (Observation("peers", *direction, "ok", is_new=False) for direction in connected)
    for broken in health.broken_links:
        if broken.holds_up_peer:
            stall = Observation("counters", broken.state.cluster, broken.state.cluster, "silent", error=broken.error)
            yield replace(stall, organizations=(broken.state.node.organization,), narrowed_to=("program",))


def _compare_address(snapshot: Snapshot, network: NetworkFacts, relay: Observation) -> Observation:
    """Turn a failed connection into a wrong DNS answer if the node did not dial its partner's gateway."""
    address = find_dialled_address(relay.error)
    if not address:
        return relay
    expected = find_expected_addresses(snapshot, network, relay.cluster, relay.host)
    if address in expected:
        return replace(relay, address=address)
    if not expected or address in list_own_addresses(snapshot.cluster(relay.origin)):
        return relay
    return replace(relay, address=address, outcome="wrong-record")


def _find_age(snapshot: Snapshot, time: float | None) -> float:
    return 0.0 if time is None else max(snapshot.taken - time, 0.0)


def _read_checks(snapshot: Snapshot, endpoints: Sequence[tuple[str, int]]) -> Iterator[Observation]:
    for check in snapshot.checks:
        age = _find_age(snapshot, check.checked_at)
        if check.id == "cluster-path":
            yield from (replace(one, age=age) for one in _read_probe(check, endpoints))
        elif check.id in _CHECK_SIZES and check.vantage == HERE:
            began = age + check.duration if check.checked_at else age
            for one in _read_check(check, _find_used_address(snapshot, check)):
                yield replace(one, age=age if one.outcome == "ok" else began)
        elif (outcome := read_outcome(check)) in LOOKUP_FAILURES:
            yield Observation("check", HERE, check.cluster, outcome, check.target, age=age, error=check.summary)


def _read_sockets(snapshot: Snapshot, gateways: Mapping[str, str]) -> Iterator[Observation]:
    """Yield the connections to gateways that the nodes' kernels keep trying to open."""
    for cluster in snapshot.clusters:
        for address, counts in cluster.measurements.connections.items():
            for port in counts.unanswered_ports if address in gateways else ():
                error = f"connection attempts to {address}:{port} get no response"
                yield Observation(
                    "sockets", cluster.cluster, gateways[address], "timeout", address=address, port=port, error=error
                )


def _find_used_address(snapshot: Snapshot, check: CheckResult) -> str:
    """Return the address that a check used.

    Older snapshots don't record it for a handshake or request. If one of the host's addresses was closed, that check
    used an open one.
    """
    host, port = split_target(check.target)
    if check.id == "tcp-connect":
        return host
    if check.address:
        return check.address
    connections = [one for one in snapshot.checks if (one.id, one.cluster) == ("tcp-connect", check.cluster)]
    statuses = {split_target(one.target)[0]: one.status for one in connections if split_target(one.target)[1] == port}
    if "failed" not in statuses.values():
        return ""
    return next((address for address, status in statuses.items() if status == "ok"), "")


def _read_check(check: CheckResult, address: str) -> Iterator[Observation]:
    outcome = read_outcome(check)
    if outcome == "ok" and check.status != "ok":
        return
    name, port = split_target(check.target)
    host = "" if check.id == "tcp-connect" else name
    observation = Observation("check", HERE, check.cluster, "ok", host, address, port or 0, _CHECK_SIZES[check.id])
    trace = check.trace
    if outcome == "ok" or (trace and any(one.outcome == "ok" for one in trace.get_hop("address").attempts)):
        yield observation
    if outcome != "ok":
        suspects = list_traced_suspects(trace) if trace else ()
        yield replace(observation, outcome=outcome, narrowed_to=suspects, error=check.summary, check=check)


def _read_probe(check: CheckResult, endpoints: Sequence[tuple[str, int]]) -> Iterator[Observation]:
    # With split-horizon DNS, the pod's success says nothing about the public address.
    address = "internal" if check.code == "path-other-address" else ""
    whole = Observation("probe", check.vantage, check.cluster, "ok", address=address)
    if check.status in ("ok", "warning"):
        yield whole
    if check.trace and check.trace.outcome in LOOKUP_FAILURES:
        yield replace(whole, outcome=check.trace.outcome, host=check.trace.host, error=check.summary)
        return
    for host, ports in group_pairs(endpoints).items():
        for stage, word in enumerate(check.facts.get(HOST_FACT + host, "").split()[:3]):
            outcome = _PROBE_OUTCOMES[stage].get(word)
            size = TransferSize.HANDSHAKE if stage == 2 or word == "closed" else TransferSize.CONNECTION
            error = "" if outcome == "ok" else check.summary
            if outcome:
                yield from (
                    replace(whole, outcome=outcome, host=host, port=port, size=size, error=error) for port in ports
                )


def list_conclusive_relays(snapshot: Snapshot, health: Health, sender: NodeState) -> Iterator[ProcessQueryResult]:
    """Yield the results of a node's relayed queries that are evidence about a connection.

    A failure is ignored if the target is down, or if either node has just started and the error can pass by itself.
    """
    obstructed = {broken.state.node.organization for broken in health.broken_links if broken.host}
    for answer in sender.relayed if sender.state == "ready" else ():
        targets = _list_targets(health.nodes, sender, answer)
        if answer.state == "unasked" or any(target.state == "down" for target in targets):
            continue
        outcome = "ok" if answer.state == "answers" else classify_connection_error(answer.detail)
        is_target_new = answer.partner not in obstructed and any(one.settled > snapshot.taken for one in targets)
        is_sender_new = sender.settled > snapshot.taken and outcome not in {*LOOKUP_FAILURES, "not-tls"}
        # For a new target, even a wrong certificate can pass: the gateway sends its own until it has loaded the route.
        if outcome == "ok" or not (is_target_new or (is_sender_new and outcome != "certificate")):
            yield answer


def _list_targets(states: Sequence[NodeState], sender: NodeState, answer: ProcessQueryResult) -> list[NodeState]:
    return [one for one in states if (one.node.organization, one.node.role) == (answer.partner, sender.node.role)]


def _read_relay(
    shape: LedgerShape, states: Sequence[NodeState], sender: NodeState, answer: ProcessQueryResult
) -> Observation:
    targets = _list_targets(states, sender, answer)
    endpoints = [endpoint for target in targets for endpoint in list_client_endpoints(shape, target)]
    endpoint = max(endpoints, key=lambda one: one.host in answer.detail, default=None)
    outcome = "ok" if answer.state == "answers" else classify_connection_error(answer.detail)
    return Observation(
        "relay",
        sender.cluster,
        targets[0].cluster if targets else "",
        outcome,
        host=endpoint.host if endpoint else "",
        port=endpoint.port if endpoint else 0,
        size=TransferSize.CONNECTION if outcome in UNCONNECTED else TransferSize.HANDSHAKE,
        is_new=outcome in UNCONNECTED or "handshake failed" in answer.detail,
        organizations=(answer.organization, answer.partner),
        error=answer.detail,
    )


def list_recent_lines(cluster: ClusterSnapshot, namespace: str | None, pod: str) -> Iterator[tuple[str, float]]:
    """Yield a pod's recent log lines, newest first, with their ages in seconds."""
    for key, lines in cluster.logs.items():
        for line in reversed(lines) if key.startswith(f"{namespace}/{pod}/") else ():
            age = find_age(line, cluster.now)
            if age is not None and age <= _MAX_LOG_AGE_SECONDS:
                yield line, age


def _read_log(
    snapshot: Snapshot, network: NetworkFacts, state: NodeState, gateways: Mapping[str, str]
) -> Iterator[Observation]:
    """Yield the failed connections to the network's public names and addresses in a node's recent log."""
    cluster = snapshot.cluster(state.cluster)
    for line, age in list_recent_lines(cluster, state.node.namespace, state.pod) if cluster else ():
        lookup = _FAILED_LOOKUP.search(line)
        dial = FAILED_DIAL.search(line)
        match = lookup or dial or _FAILED_HANDSHAKE.search(line)
        if match is None:
            continue
        name = match["host"]
        port = 0 if lookup else int(match["port"])
        outcome = classify_connection_error(f"dial tcp {match[0]}" if dial else match[0])
        size = TransferSize.CONNECTION if outcome in UNCONNECTED else TransferSize.HANDSHAKE
        logged = Observation("log", state.cluster, "", outcome, port=port, size=size, age=age, error=match[0])
        if name in gateways:
            yield replace(logged, cluster=gateways[name], address=name)
        elif dial and is_ip(name):
            yield from _find_wrong_records(snapshot, network, line, replace(logged, error=f"dial tcp {match[0]}"))
        else:
            targets = {one.cluster for one in network.endpoints if one.host == name and port in (0, one.port)}
            yield from (replace(logged, cluster=target, host=name) for target in targets)


def find_hanging_links(snapshot: Snapshot, network: NetworkFacts, health: Health) -> frozenset[Direction]:
    """Return the directions in which connections open but then hang, as they do on a link that drops large packets.

    A probe pod tests that directly. Without one, it takes nodes that are apart, handshakes that keep timing out, and open
    connections that retransmit. A cluster whose own connections hang too has a busy machine or a stalled gateway.
    """
    if any(fault.is_between_clusters and fault.failure.outcome in UNCONNECTED for fault in health.faults):
        return frozenset()
    hanging = {cut for cut in health.cuts if _has_lost_handshakes(snapshot, network, cut)}
    for check in snapshot.checks:
        if check.id == "cluster-path" and check.trace and check.trace.outcome == "silent":
            hanging.add((check.vantage, check.cluster))
    faulty = {source for source, target in hanging if source == target}
    faulty.update(broken.state.cluster for broken in health.broken_links if broken.host)
    return frozenset(direction for direction in hanging if faulty.isdisjoint(direction))


def _has_lost_handshakes(snapshot: Snapshot, network: NetworkFacts, direction: Direction) -> bool:
    source, target = direction
    cluster = snapshot.cluster(source)
    if cluster is None:
        return False
    retransmitting = {address for address, counts in cluster.measurements.connections.items() if counts.retransmitting}
    addresses = retransmitting & list_gateway_addresses(snapshot, network, target)
    warnings = (one.value for reading in cluster.readings.values() for one in reading.traits if one.source == "log")
    handshakes = filter(None, map(_FAILED_HANDSHAKE.search, warnings))
    return any(one["host"] in addresses and classify_connection_error(one[0]) == "silent" for one in handshakes)


def _find_wrong_records(
    snapshot: Snapshot, network: NetworkFacts, line: str, logged: Observation
) -> Iterator[Observation]:
    """Yield a wrong DNS answer if a log line names one of the network's hosts, but another address was dialled."""
    for endpoint in network.endpoints:
        if f"{endpoint.host}:{logged.port}" in line:
            compared = _compare_address(
                snapshot, network, replace(logged, cluster=endpoint.cluster, host=endpoint.host)
            )
            if compared.outcome == "wrong-record":
                yield compared
