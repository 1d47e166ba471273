"""Sum up the judge's verdict as one answer for the whole ledger, with the clause that explains it."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from dataclasses import replace

from bevel_tui.diagnosis.health.client_trials import has_tested_no_client
from bevel_tui.diagnosis.health.judge.consensus import list_needed_outsiders
from bevel_tui.diagnosis.health.judge.evidence import Evidence
from bevel_tui.diagnosis.health.lagging_voters import find_leader
from bevel_tui.diagnosis.health.model import (
    DISABLING,
    VOTER_ROLES,
    Health,
    QuorumCount,
    describe_failures,
    join_reasons,
)
from bevel_tui.diagnosis.health.partitions import describe_split
from bevel_tui.diagnosis.health.shares import list_contributors, list_lapses
from bevel_tui.diagnosis.relations.ledger_nodes import NodeState
from bevel_tui.network.ledger.fatal_losses import list_critical_clusters
from bevel_tui.text.enumerations import join_names

#: the roles of nodes that exist to serve clients
_CLIENT_ROLES = frozenset({"peer", "member"})
#: the links that keep a node from serving any client
_UNUSABLE = frozenset({"pod", "program", "download"})
#: the links of a failed node that the ledger can do without. A fork is never harmless.
_TOLERABLE = frozenset({"pod", "program", *DISABLING} - {"ahead", "fork", "state"})


def summarize_verdict(health: Health, evidence: Evidence) -> Health:
    """Return `health` with the answer that follows from its verdict.

    The ledger is down if a service is, or if no organization can use it.
    """
    health = replace(health, organizations=dict(health.verdict.clients))
    stopped = [count for count in health.verdict.quorums if count.answer == "no" and not count.is_only_unreachable]
    if stopped:
        return _report_stopped_services(health, stopped)
    if health.organizations and len(health.blocked) == len(health.organizations):
        return _report_all_blocked(replace(health, stuck_pools=()), has_failed_relay=bool(evidence.unreached))
    doubts = [count.reason for count in health.verdict.quorums if count.answer == "unknown"]
    clients = health.organizations.values()
    has_suspicion = health.blocked or evidence.obstacles or any(link.is_unconfirmed for link in health.broken_links)
    if has_suspicion and all(client.answer != "yes" for client in clients):
        doubts += (client.reason for client in clients if client.answer == "unknown")
    if not doubts and has_tested_no_client(health.nodes):
        doubts.append("no request could be made as a client")
    if not doubts:
        return replace(health, reason=describe_restriction(health))
    doubt = doubts[0] + _describe_doubtful_channels(health.verdict.quorums)
    return replace(health, answer="unknown", reason="; ".join(filter(None, (doubt, _describe_fault(health)))))


def _describe_doubtful_channels(quorums: Sequence[QuorumCount]) -> str:
    """Return a parenthesis with the channels that are not known to work, or "" unless the others are."""
    doubtful = {count.service.channel for count in quorums if count.answer != "yes"}
    if not doubtful or "" in doubtful or all(count.service.channel in doubtful for count in quorums):
        return ""
    noun = "channel" if len(doubtful) == 1 else "channels"
    return f" (this affects only {noun} {join_names(sorted(doubtful), most=3)})"


def _report_stopped_services(health: Health, stopped: Sequence[QuorumCount]) -> Health:
    first = stopped[0]
    failed_nodes = {state.node: state for count in stopped for state in count.failed_nodes}
    running = [state.node for state in health.nodes if state.state != "down"]
    return replace(
        health,
        answer="no",
        reason=describe_split(health) if health.cuts else first.reason,
        stopped=tuple(count.service.name for count in stopped),
        failed_nodes=tuple(failed_nodes.values()),
        is_consensus_down=any(count.service.kind == "consensus" for count in stopped),
        unknown_voters=list_needed_outsiders(first.service, running, health.nodes),
        stuck_pools=(),
    )


def _report_all_blocked(health: Health, *, has_failed_relay: bool) -> Health:
    """Return the health of a network whose services work but cannot be used by any organization.

    `has_failed_relay` means that requests that a node forwarded to another organization got no response. This shows
    that the broken links also affect the nodes, not just this machine.
    """
    reason = join_reasons(health.organizations[name].reason for name in health.blocked)
    if health.is_obstructed:
        return replace(health, answer="no", reason=reason)
    links = [broken for broken in health.broken_links if not broken.is_unconfirmed]
    if any(broken.link != "requests" for broken in links) and has_failed_relay:
        obstacle = next((broken.reason for broken in links if broken.host and not health.is_split), "")
        return replace(health, answer="no", reason=obstacle or _describe_fault(health))
    probes = [one.failure for one in health.faults if one.failure.source == "probe" and "address" in one.suspects]
    closed_clusters = {one.cluster for one in probes if one.origin != one.cluster}
    is_seen_by_pods = all(broken.state.cluster in closed_clusters for broken in links)
    if links and all(broken.may_be_local for broken in links) and not is_seen_by_pods:
        untested = dict.fromkeys(
            health.blocked, "this machine cannot reach their address, and may be outside its network"
        )
        reason = f"no node is reachable from this machine: {reason}"
        return replace(health, answer="unknown", reason=reason, untested_clients=untested)
    return replace(health, answer="no", reason=reason)


def describe_restriction(health: Health) -> str:
    """Return the clause that follows "accepts transactions, but", or an empty string if nothing is wrong."""
    if health.blocked:
        return f"not from {join_names(health.blocked, most=3)}: {_describe_blocked(health)}"
    fault = _describe_fault(health)
    unusable_roles = {broken.state.node.role for broken in health.broken_links if broken.link in _UNUSABLE}
    if fault and unusable_roles and unusable_roles <= _CLIENT_ROLES and not (health.is_split or health.packet_losses):
        return f"{fault}, so clients must use another node"
    fault = fault or health.restriction or _describe_missing_votes(health)
    if fault:
        return fault
    doubts = {}
    for name, verdict in health.organizations.items():
        is_ours = any(s.node.organization == name and s.node.managed and s.state != "absent" for s in health.nodes)
        if verdict.answer == "unknown" and is_ours:
            doubts[name] = verdict.reason
    if doubts:
        return f"possibly not from {join_names(list(doubts), most=3)}: {join_reasons(doubts.values())}"
    if health.shut_out_from:
        return f"this machine cannot reach {join_names(health.shut_out_from, most=3)}"
    reasons = [broken.reason for broken in health.broken_links]
    reasons = reasons or [lapse.reason for lapse in list_lapses(health) if lapse.state.state == "ready"]
    return join_reasons(reasons)


def _describe_blocked(health: Health) -> str:
    """Say why each blocked organization cannot write, and which of the other organizations' nodes are down."""
    reasons = [health.organizations[name].reason for name in health.blocked]
    named = {state.node for name in health.blocked for state in health.organizations[name].failed_nodes}
    others = [state for state in health.nodes if state.node.organization not in health.blocked]
    down = [state for state in others if state.state == "down" and state.node not in named]
    return join_reasons([*reasons, describe_failures(down)])


def _describe_missing_votes(health: Health) -> str:
    """Describe the voters that keep missing their turn, and the clusters that the ledger cannot lose as a result."""
    count = health.verdict.find_consensus()
    if count is None:
        return ""
    findings = (health.verdict.find(node) for node in count.service.quorum.list_nodes())
    reasons = [finding.reason for finding in findings if finding.code == "missed-turns"]
    if not reasons:
        return ""
    clause = reasons[0] if len(reasons) == 1 else f"{len(reasons)} validators keep missing their turn"
    critical = list_critical_clusters(count.service, count.possible)
    if not critical or len({node.cluster for node in count.possible if node.organization}) == 1:
        return clause
    return f"{clause}, and losing cluster {join_names(critical, 'or', most=3)} would stop the ledger"


def describe_next_failure(health: Health) -> str:
    """Say what one more failure would stop, counting only the nodes that do their share. Otherwise return ""."""
    counts = [count for count in health.quorums if count.service.kind == "consensus"]
    at_limit = [count.service for count in counts if _has_no_spare_voter(health, count)]
    endorsers = _describe_last_endorsers(health)
    if not at_limit:
        return endorsers
    quorum = at_limit[0].quorum
    amount = "any" if quorum.needed == len(quorum.parts) else "one more"
    stopped = "the ledger" if len(at_limit) == len(counts) else join_names((one.name for one in at_limit), most=3)
    voters = f"losing {amount} {next(quorum.list_nodes()).role} would stop {stopped}"
    return f"{voters}, and {endorsers}" if endorsers else voters


def _has_no_spare_voter(health: Health, count: QuorumCount) -> bool:
    """Return whether a working consensus needs all its remaining voters. With a single voter, that is obvious."""
    quorum = count.service.quorum
    remaining = quorum.count_met(list_contributors(health, count))
    channel = health.channels.get(count.service.channel)
    leader = find_leader(channel) if channel else None
    if leader and leader.active_voters and leader.voters == len(quorum.parts):
        remaining = min(remaining, leader.active_voters)  # on an idle channel, nothing shows which one is inactive
    return count.answer == "yes" and len(quorum.parts) > 1 and remaining <= quorum.needed


def _describe_last_endorsers(health: Health) -> str:
    """Name the peers that a contract depends on only because other endorsers have stopped."""
    counts = [count for count in health.quorums if count.service.kind == "endorsement"]
    # Without a chaincode in the preset, the channel's default policy stands for those that others deploy.
    counts = [count for count in counts if count.service.contract] or counts
    for count in counts if health.answer == "yes" else ():
        quorum = count.service.quorum
        planned = set(quorum.list_nodes())
        remaining = list_contributors(health, count)
        if remaining == planned or not quorum.is_met(remaining):
            continue
        spare = [node for node in remaining if node.role == "peer" and quorum.is_met(planned - {node})]
        needed = sorted(str(node) for node in spare if not quorum.is_met(remaining - {node}))
        if needed:
            return f"losing {join_names(needed, 'or', most=3)} would stop {count.service.name}"
    return ""


def _describe_fault(health: Health) -> str:
    """Describe the partition, or else the broken links closest to the ledger. Return "" if no fault is confirmed."""
    if health.is_split:
        return describe_split(health)
    down = [state for state in health.nodes if state.state == "down"]
    if health.packet_losses and not down:
        return str(health.packet_losses[0])
    links = [broken for broken in health.broken_links if not broken.is_unconfirmed and broken.state.state != "down"]
    return join_reasons([describe_failures(down), *(broken.reason for broken in links)])


def list_tolerated_nodes(health: Health, evidence: Evidence) -> Iterator[NodeState]:
    """Yield the failed nodes whose services all have a quorum without any of the failed nodes."""
    failed = [link.state for link in health.broken_links if link.link in _TOLERABLE]
    remaining = health.verdict.nodes.keys() - {state.node for state in failed}
    access = [service for service in evidence.services if service.kind == "access"]
    services = [*(count.service for count in health.verdict.quorums), *access]
    # An organization whose nodes for clients are down is blocked whatever its validators do.
    unexplained = set(health.blocked)
    running = {state.node for state in health.nodes if state.state != "down"}
    for service in access:
        if not service.quorum.is_met(running):
            unexplained -= {node.organization for node in service.quorum.list_nodes()}
    for state in failed:
        node = state.node
        may_stop_voting = node.role in VOTER_ROLES and health.is_consensus_down
        may_block_clients = node.role == "validator" and node.organization in unexplained
        is_needed = state in health.failed_nodes or ((may_stop_voting or may_block_clients) and not health.cuts)
        quorums = [service.quorum for service in services if node in service.quorum.list_nodes()]
        if not is_needed and all(quorum.is_met(remaining) for quorum in quorums):
            yield state
