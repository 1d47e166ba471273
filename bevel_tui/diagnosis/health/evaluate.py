"""Build a network's `Health` from a snapshot by evaluating its services and then each organization's path to them."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from dataclasses import replace

from bevel_tui.diagnosis.health.failed_relays import add_relay_links, find_unreached
from bevel_tui.diagnosis.health.lost_clusters import name_lost_cluster
from bevel_tui.diagnosis.health.model import (
    DISABLING,
    VOTER_ROLES,
    Availability,
    BrokenLink,
    Health,
    Partners,
    describe_failures,
    rank_availability,
)
from bevel_tui.diagnosis.health.observations import list_observations
from bevel_tui.diagnosis.health.packet_loss import find_packet_losses, is_only_lossy
from bevel_tui.diagnosis.health.partitions import add_cuts, describe_split
from bevel_tui.diagnosis.health.paths import PathEvaluator, list_ledger_failures, list_other_ledgers
from bevel_tui.diagnosis.health.peer_counts import count_seen, list_connected_clusters, list_peer_reports
from bevel_tui.diagnosis.health.quorum_health import YES, ServiceEvaluator, describe_unqueried
from bevel_tui.diagnosis.relations.ledger_nodes import LedgerShape, NodeState, list_node_states, read_shape
from bevel_tui.diagnosis.relations.network_presence import is_run_active, is_stopped
from bevel_tui.platforms.common.quorums import NodeQuorum, Service
from bevel_tui.reachability.channel_health import evaluate_channels
from bevel_tui.reachability.trace.elimination import eliminate
from bevel_tui.records.snapshot import NetworkFacts, ProcessQueryResult, Snapshot
from bevel_tui.records.text.enumerations import join_names

#: check IDs
WORKS = "ledger-works"
TRANSACTION = "ledger-transaction"
#: the key in a check's facts that holds the name of its network
NETWORK_FACT = "network"
#: the key that holds the original status of a result that is shown as skipped, because it may be out of date
EARLIER_STATUS_FACT = "earlier-status"
#: the request steps that complete the submission of a transaction
_SUBMISSION_STEPS = frozenset({"ordering", "pool"})
#: the roles of nodes that exist to serve clients
_CLIENT_ROLES = frozenset({"peer", "member"})
#: the links that keep a node from serving any client
_UNUSABLE = frozenset({"pod", "program", "download"})


def evaluate_health(snapshot: Snapshot, network: NetworkFacts) -> Health:
    """Return the health of one network. The answer is "no" if any channel or contract is unusable for everyone."""
    key = ("health", network.name)
    if key not in snapshot.memo:
        snapshot.memo[key] = _evaluate_network(_select_network(snapshot, network), network)
    health: Health = snapshot.memo[key]
    return health


def evaluate_cluster_links(snapshot: Snapshot) -> dict[tuple[str, str], str]:
    """Return the known state of each (from, to) connection between clusters.

    A connection is "failed" if it is cut, and "ok" if the nodes in both clusters have a full peer count. That count
    may include outside peers, so "ok" is omitted if blocks are overdue, or if no request sent across got a response.
    """
    working: set[tuple[str, str]] = set()
    broken: set[tuple[str, str]] = set()
    unconfirmed: set[tuple[str, str]] = set()
    for network in snapshot.networks:
        health = evaluate_health(snapshot, network)
        shape = read_shape(network.document)
        if shape is None:
            continue
        broken |= health.cuts
        # an outside voter can take the place of a missing node in the peer counts
        for channel in health.channels.keys() - {voters.channel for voters in network.voters if voters.strangers}:
            reports = list_peer_reports(health.nodes, channel)
            if count_seen(reports) == len(reports):  # a higher count would include nodes in unknown clusters
                working.update(list_connected_clusters(shape, health.nodes, channel))
        unconfirmed.update(_list_unconfirmed_links(health))
    return dict.fromkeys(working - unconfirmed, "ok") | dict.fromkeys(broken, "failed")


def _list_unconfirmed_links(health: Health) -> set[tuple[str, str]]:
    """Return the (from, to) pairs of clusters in which nodes wait for blocks or responses, and none got through."""
    clusters = {state.node.organization: state.cluster for state in health.nodes}
    relays = [(state.cluster, one) for state in health.nodes for one in state.relayed if one.partner in clusters]
    tried = {(source, clusters[one.partner]) for source, one in relays}
    stuck = {broken.state.cluster for broken in health.broken_links if broken.link == "blocks"}
    tried.update((source, target) for source in stuck for target in clusters.values())
    return tried - {(source, clusters[one.partner]) for source, one in relays if one.state == "answers"}


def _select_network(snapshot: Snapshot, network: NetworkFacts) -> Snapshot:
    """Return the snapshot without the checks and responses of other networks.

    If several networks are watched, each check records which one it belongs to.
    """
    checks = [c for c in snapshot.checks if c.cluster in network.clusters or not network.clusters]
    own = tuple(check for check in checks if check.facts.get(NETWORK_FACT, network.name) == network.name)
    return replace(snapshot, checks=own, answers=tuple(one for one in snapshot.answers if one.network == network.name))


def _evaluate_network(snapshot: Snapshot, network: NetworkFacts) -> Health:
    shape = read_shape(network.document)
    states = tuple(list_node_states(snapshot, network))
    if shape is None or not states:
        return Health("unknown", "the snapshot has no information about the nodes")
    readings = (figures for state in states for figures in state.figures)
    channels = evaluate_channels(readings, shape.metrics.longest_pause if shape.metrics else 0.0)
    base = Health("yes", "", states, channels=channels, is_joined=shape.network.platform.joins_chain)
    if is_stopped(snapshot, network):
        return replace(base, answer="no", reason="the network is stopped (its data is retained)")
    is_changing = is_run_active(snapshot, network.name)
    if not is_changing and {state.state for state in states if state.node.managed} == {"absent"}:
        return replace(base, answer="no", reason="no nodes are installed")
    shape = replace(shape, services=tuple(_use_listed_voters(network, shape, service) for service in shape.services))
    health = _apply_checks(snapshot, network, shape, _evaluate_paths(snapshot, network, shape, base))
    works_for_all = health.answer == "yes" and not health.is_split and not health.blocked
    if is_changing and not works_for_all:
        reason = "a bevel-tui run is changing the network"
        return replace(base, answer="unknown", reason=reason, is_changing=True, quorums=health.quorums)
    return name_lost_cluster(snapshot, shape, _note_unqueried_nodes(health))


def _note_unqueried_nodes(health: Health) -> Health:
    """If the answer is unknown only because a running node has not been queried yet, give that as the reason."""
    is_open = health.answer == "unknown" and not (health.broken_links or health.cuts or health.stuck_pools)
    if is_open and any(state.unasked and not state.answers for state in health.nodes):
        return replace(health, reason="the nodes have not been queried yet", is_asking=True)
    return health


def _use_listed_voters(network: NetworkFacts, shape: LedgerShape, service: Service) -> Service:
    """Return a consensus service with its quorum based on the voters that the ledger itself lists.

    The ledger's list can differ from the preset, because administrators can change it manually, and some ledgers keep
    listing voters that have left.
    """
    listed = next((voters for voters in network.voters if voters.channel == service.channel), None)
    if service.kind != "consensus" or listed is None:
        return service
    nodes = tuple(node for node in shape.nodes if (node.organization, node.release) in listed.nodes)
    quorum = NodeQuorum(listed.needed - len(listed.strangers), nodes)
    return replace(service, quorum=quorum, unknown_voters=listed.strangers)


def _evaluate_paths(snapshot: Snapshot, network: NetworkFacts, shape: LedgerShape, health: Health) -> Health:
    health = replace(health, broken_links=tuple(PathEvaluator(snapshot, network, shape, health).find_broken_links()))
    observations = list(list_observations(snapshot, network, shape, health))
    health = replace(health, faults=tuple(eliminate(observations)))
    if health.shut_out_from:  # those checks say nothing about the ledger, and may hide another broken link
        health = replace(
            health, broken_links=tuple(PathEvaluator(snapshot, network, shape, health).find_broken_links())
        )
    health = replace(health, packet_losses=tuple(find_packet_losses(snapshot, network, health)))
    # Nodes of different ledgers reject each other even if the link works, and those on a joined chain don't need it.
    if not list_other_ledgers(snapshot) and not health.is_joined:
        health = add_cuts(snapshot, shape, health, observations)
    unreached = frozenset() if is_only_lossy(health) else find_unreached(observations)
    health = add_relay_links(_evaluate_services(snapshot, shape, health, unreached), unreached)
    return replace(health, tolerated=tuple(_list_tolerated_nodes(shape, health)))


def _list_tolerated_nodes(shape: LedgerShape, health: Health) -> Iterator[NodeState]:
    """Yield the failed nodes whose services all have a quorum without any of the failed nodes."""
    failed = [
        one.state for one in health.broken_links if one.link in {"pod", "program", *DISABLING} - {"ahead", "fork"}
    ]
    working = {state.node for state in health.nodes if state not in failed}
    unexplained = set(health.blocked) - _list_without_access(shape, health)
    for state in failed:
        services = [service for service in shape.services if state.node in service.quorum.list_nodes()]
        may_stop_voting = state.node.role in VOTER_ROLES and health.is_consensus_down and not health.cuts
        may_block_clients = (
            state.node.role == "validator" and state.node.organization in unexplained and not health.cuts
        )
        is_needed = state in health.failed_nodes or may_stop_voting or may_block_clients
        if not is_needed and all(service.quorum.is_met(working) for service in services):
            yield state


def _list_without_access(shape: LedgerShape, health: Health) -> set[str]:
    """Return the organizations whose nodes for clients are down, which blocks them whatever their validators do."""
    running = {state.node for state in health.nodes if state.state != "down"}
    organizations: set[str] = set()
    for service in shape.services:
        if service.kind == "access" and not service.quorum.is_met(running):
            organizations.update(node.organization for node in service.quorum.list_nodes())
    return organizations


def _evaluate_services(
    snapshot: Snapshot, shape: LedgerShape, health: Health, unreached: frozenset[Partners]
) -> Health:
    links = health.broken_links
    evaluator = ServiceEvaluator(snapshot, shape, health, unreached)
    services = [(service, evaluator.evaluate_service(service)) for service in evaluator.list_services()]
    entries = _list_entry_nodes(evaluator, shape)
    organizations = {name: _evaluate_organization(evaluator, services, own, links) for name, own in entries.items()}
    for name, own in entries.items():
        organizations[name] = min(organizations[name], _evaluate_ledger_checks(snapshot, own), key=rank_availability)
    quorums = () if health.is_joined else tuple(evaluator.count_quorum(*pair) for pair in services)
    health = replace(health, organizations=organizations, quorums=quorums)
    failures = [(service, verdict) for service, verdict in services if verdict.answer == "no"]
    if failures:
        return _add_stopped_services(health, failures, evaluator)
    if organizations and len(health.blocked) == len(organizations):
        return _report_all_blocked(health, has_failed_relay=bool(unreached))
    health = replace(health, stuck_pools=evaluator.stuck_pools)
    return _add_uncertainty(health, [verdict.reason for _, verdict in services if verdict.answer == "unknown"])


def _add_stopped_services(
    health: Health, failures: Sequence[tuple[Service, Availability]], evaluator: ServiceEvaluator
) -> Health:
    first_service, first_verdict = failures[0]
    failed_nodes = {state.node: state for _, verdict in failures for state in verdict.failed_nodes}
    is_unexplained = not failed_nodes and evaluator.has_connected_quorum(first_service)
    return replace(
        health,
        answer="no",
        reason=describe_split(health) if health.cuts else first_verdict.reason,
        stopped=tuple(service.name for service, _ in failures),
        failed_nodes=tuple(failed_nodes.values()),
        is_consensus_down=any(service.kind == "consensus" for service, _ in failures),
        unknown_voters=evaluator.list_needed_unknown_voters(first_service),
        has_connected_quorum=is_unexplained,
        has_grown_rounds=is_unexplained and evaluator.has_regained_quorum(first_service),
        stuck_pools=evaluator.list_unshared_pools() if is_unexplained else (),
    )


def _report_all_blocked(health: Health, *, has_failed_relay: bool) -> Health:
    """Return the health of a network whose services work but cannot be reached by any organization.

    `has_failed_relay` means that requests that a node forwarded to another organization got no response. This shows
    that the broken links also affect the nodes, not just this machine.
    """
    links = [broken for broken in health.broken_links if not broken.is_unconfirmed]
    if any(broken.link != "requests" for broken in links) and has_failed_relay:
        obstacle = next((broken.reason for broken in links if broken.host and not health.is_split), "")
        return replace(health, answer="no", reason=obstacle or _describe_fault(health))
    reason = health.organizations[health.blocked[0]].reason
    probes = [one.failure for one in health.faults if one.failure.source == "probe" and "address" in one.suspects]
    closed_clusters = {one.cluster for one in probes if one.origin != one.cluster}
    is_seen_by_pods = all(broken.state.cluster in closed_clusters for broken in links)
    if links and all(broken.may_be_local for broken in links) and not is_seen_by_pods:
        return replace(health, answer="unknown", reason=f"no node is reachable from this machine: {reason}")
    return replace(health, answer="no", reason=reason)


def _add_uncertainty(health: Health, uncertainties: Sequence[str]) -> Health:
    """Set the answer to "unknown" if there is not enough evidence that transactions succeed.

    This is the case if the state of a service is unknown (`uncertainties` holds the reasons), or if each organization
    is either blocked or in an unknown state.
    """
    verdicts = health.organizations.values()
    has_evidence = health.blocked or any(broken.is_unconfirmed for broken in health.broken_links)
    if has_evidence and all(verdict.answer != "yes" for verdict in verdicts):
        uncertainties = [*uncertainties, *(verdict.reason for verdict in verdicts if verdict.answer == "unknown")]
    if not uncertainties:
        return replace(health, reason=_describe_restriction(health))
    return replace(
        health, answer="unknown", reason="; ".join(filter(None, (uncertainties[0], _describe_fault(health))))
    )


def _list_entry_nodes(evaluator: ServiceEvaluator, shape: LedgerShape) -> dict[str, list[NodeState]]:
    """Return the nodes that each organization's clients connect to.

    On a chain without endorsers, voters also serve clients.
    """
    entries: dict[str, list[NodeState]] = {}
    has_endorsers = any(service.kind == "endorsement" for service in shape.services)
    for kind in ("access",) if has_endorsers or shape.metrics is None else ("access", "consensus"):
        served = set(entries)
        for service in (service for service in shape.services if service.kind == kind):
            for state in evaluator.list_states(service):
                if state.node.organization not in served:
                    entries.setdefault(state.node.organization, []).append(state)
    return entries


def _evaluate_organization(
    evaluator: ServiceEvaluator,
    services: Sequence[tuple[Service, Availability]],
    entries: Sequence[NodeState],
    links: Sequence[BrokenLink],
) -> Availability:
    """Return the worst availability along an organization's path. In a tie, the link closest to the ledger wins."""
    organization = entries[0].node.organization
    cluster = entries[0].cluster
    verdicts = []
    for service, verdict in services:
        if verdict.answer != "no":
            verdicts.append(evaluator.evaluate_sender(service, organization, cluster))
        verdicts.append(verdict)
    # clients do not fail over, so another node only counts if requests are succeeding there
    if not _has_successful_requests(entries, links):
        for broken in links:
            if broken.link == "requests" and broken.state.node.organization == organization:
                verdicts.append(Availability("unknown" if broken.is_unconfirmed else "no", broken.reason))
    return min(*verdicts, _evaluate_entry_nodes(entries, links), YES, key=rank_availability)


def _evaluate_ledger_checks(snapshot: Snapshot, entries: Sequence[NodeState]) -> Availability:
    """Return "unknown" if a check failed on each of an organization's nodes, which their metrics may show only later."""
    failures = [list_ledger_failures(snapshot, state) for state in entries]
    if not all(failures):
        return YES
    return Availability("unknown", f"a check of {entries[0].node} failed ({failures[0][0].summary})")


def _has_successful_requests(entries: Sequence[NodeState], links: Sequence[BrokenLink]) -> bool:
    """Return whether any node in `entries` has no broken link and is successfully submitting client transactions."""
    affected = {broken.state.node for broken in links}
    all_counts = [counts for state in entries if state.node not in affected for counts in state.requests]
    return any(counts.is_passing and counts.step in _SUBMISSION_STEPS for counts in all_counts)


def _evaluate_entry_nodes(entries: Sequence[NodeState], links: Sequence[BrokenLink]) -> Availability:
    """Evaluate whether an organization's clients have a working node that can reach the other organizations."""
    reasons = {broken.state.node: broken.reason for broken in links if not broken.is_unconfirmed}
    usable = [state for state in entries if state.node not in reasons]
    if not usable:
        is_down = all(state.state == "down" for state in entries)
        return Availability("no", describe_failures(entries) if is_down else reasons[entries[0].node])
    if not any(state.is_working for state in usable):
        return Availability("unknown", describe_unqueried(usable))
    return _evaluate_relays([answer for state in usable for answer in state.relayed])


def _evaluate_relays(answers: Sequence[ProcessQueryResult]) -> Availability:
    """Evaluate whether at least one of an organization's nodes has reached each partner organization."""
    reached = {answer.partner for answer in answers if answer.state == "answers"}
    for one in answers:
        if one.partner not in reached:
            return Availability(
                "unknown", f"connectivity from {one.organization} to {one.partner} is unconfirmed ({one.detail})"
            )
    return YES


def _describe_restriction(health: Health) -> str:
    """Return the clause that follows "accepts transactions, but", or an empty string if nothing is wrong."""
    if health.blocked:
        return f"not from {join_names(health.blocked, most=3)}: {health.organizations[health.blocked[0]].reason}"
    fault = _describe_fault(health)
    unusable_roles = {broken.state.node.role for broken in health.broken_links if broken.link in _UNUSABLE}
    if fault and unusable_roles and unusable_roles <= _CLIENT_ROLES and not (health.is_split or health.packet_losses):
        return f"{fault}, so clients must use another node"
    if fault:
        return fault
    for name, verdict in health.organizations.items():
        is_ours = any(s.node.organization == name and s.node.managed and s.state != "absent" for s in health.nodes)
        if verdict.answer == "unknown" and is_ours:
            return f"possibly not from {name}: {verdict.reason}"
    if health.shut_out_from:
        return f"this machine cannot reach {join_names(health.shut_out_from, most=3)}"
    return next((broken.reason for broken in health.broken_links), "")


def _describe_fault(health: Health) -> str:
    """Describe the partition, or else the broken links closest to the ledger. Return "" if no fault is confirmed."""
    if health.is_split:
        return describe_split(health)
    down = [state for state in health.nodes if state.state == "down"]
    if down:
        return describe_failures(down)
    if health.packet_losses:
        return str(health.packet_losses[0])
    return next((broken.reason for broken in health.broken_links if not broken.is_unconfirmed), "")


def _apply_checks(snapshot: Snapshot, network: NetworkFacts, shape: LedgerShape, health: Health) -> Health:
    """Adjust the health to the results of the ledger checks.

    A test transaction is the strongest evidence. On platforms whose nodes cannot be queried, a failed ledger check
    turns "yes" into "unknown".
    """
    sent = {check.status: check for check in snapshot.checks if check.id == TRANSACTION}
    if health.answer == "no":
        return replace(health, reason=f"{health.reason}; the test transaction failed") if "failed" in sent else health
    if sent.keys() & {"ok", "failed"}:
        health = replace(health, is_joined=False)
    if "failed" in sent:
        return replace(health, answer="no", reason=f"the test transaction failed: {sent['failed'].summary}")
    if "ok" in sent:
        organizations = {name: one if one.answer == "no" else YES for name, one in health.organizations.items()}
        proved = replace(health, answer="yes", organizations=organizations)
        return replace(proved, reason=_describe_restriction(proved))
    has_failed = any((c.id, c.target, c.status) == (WORKS, network.name, "failed") for c in snapshot.checks)
    if shape.metrics is None and has_failed and health.answer == "yes":
        return replace(health, answer="unknown", reason="enough nodes are ready, but a ledger check failed")
    return health
