"""Decide whether an organization's clients can send transactions, by following their path from the ledger outwards."""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence

from bevel_tui.diagnosis.health.client_trials import list_trials, list_write_trials
from bevel_tui.diagnosis.health.judge.evidence import Evidence
from bevel_tui.diagnosis.health.judge.members import ServiceMembers, describe_unqueried
from bevel_tui.diagnosis.health.model import (
    YES,
    Availability,
    QuorumCount,
    describe_failures,
    join_reasons,
    rank_availability,
)
from bevel_tui.diagnosis.relations.ledger_nodes import NodeState
from bevel_tui.platforms.common.client_routes import choose_client_node
from bevel_tui.platforms.common.naming import is_server_of
from bevel_tui.platforms.common.quorums import Service
from bevel_tui.records.client_trials import UNEXPLAINED

#: the request steps that complete the submission of a transaction
_SUBMISSION_STEPS = frozenset({"ordering", "pool"})


def list_entry_nodes(evidence: Evidence) -> dict[str, list[NodeState]]:
    """Return the nodes that each organization's clients connect to.

    On a chain without endorsers, an organization that has no other nodes uses its voters.
    """
    states = {state.node: state for state in evidence.nodes if state.node not in evidence.never_joined}
    has_endorsers = any(service.kind == "endorsement" for service in evidence.services)
    entries: dict[str, list[NodeState]] = {}
    for kind in ("access",) if has_endorsers or evidence.metrics is None else ("access", "consensus"):
        served = set(entries)
        for service in (service for service in evidence.services if service.kind == kind):
            for node in dict.fromkeys(service.quorum.list_nodes()):
                if node in states and node.organization not in served:
                    entries.setdefault(node.organization, []).append(states[node])
    return entries


def choose_entry_node(entries: Sequence[NodeState]) -> NodeState:
    """Return the one of an organization's `entries` whose address `connect` gives to its applications."""
    by_release = {state.node.release: state for state in entries}
    return by_release[choose_client_node(by_release)]


def judge_clients(
    members: ServiceMembers,
    quorums: Sequence[QuorumCount],
    senders: Mapping[str, Mapping[str, Availability]],
    entries: Sequence[NodeState],
) -> Availability:
    """Return the worst availability on the path through an organization's `entries`.

    `senders` has each endorsement service's answers by organization. In a tie, the link that is closest to the
    ledger wins.
    """
    evidence = members.evidence
    verdicts: list[Availability] = []
    for count in quorums:
        if count.answer != "no" and count.service.kind == "endorsement":
            verdicts.append(senders[count.service.name].get(entries[0].node.organization, YES))
        elif count.answer != "no":
            verdicts.append(_judge_path_to_voters(members, count.service, entries[0]))
        verdicts.append(Availability(count.answer, count.reason, count.failed_nodes))
    used = _list_used_nodes(evidence, entries)
    verdicts += _list_obstacles(evidence, entries)
    verdicts += _list_failing_requests(evidence, used)
    verdicts.append(_judge_entry_nodes(evidence, used))
    verdicts += _list_unexplained_errors(used[0])
    verdicts += _list_failed_servers(evidence, quorums, used[0])
    return min(*verdicts, YES, key=rank_availability)


def _list_used_nodes(evidence: Evidence, entries: Sequence[NodeState]) -> Sequence[NodeState]:
    """Return the nodes that clients use. On the ledgers that we ask as a client, `connect` gives ours only one."""
    is_asked = evidence.metrics is not None or any(map(list_trials, evidence.nodes))
    return [choose_entry_node(entries)] if is_asked and entries[0].node.managed else entries


def _list_unexplained_errors(entry: NodeState) -> Iterator[Availability]:
    """Yield an "unknown" for each of our calls that a node has failed, unless it had only just started."""
    for trial in list_write_trials(entry):
        if trial.reason == UNEXPLAINED and entry.settled <= trial.asked:
            yield Availability("unknown", trial.detail)


def _list_failed_servers(
    evidence: Evidence, quorums: Sequence[QuorumCount], entry: NodeState
) -> Iterator[Availability]:
    """Yield a "no" for each contract whose servers in the clients' own organization are all down.

    A peer that has a contract lets its own organization endorse first, and gives up if that fails, although the others
    would satisfy the policy [hyperledger/fabric: internal/pkg/gateway/endorse.go].
    """
    bypassed = {link.contract for link in evidence.links if link.serves_clients and link.state.node == entry.node}
    own = [state for state in evidence.nodes if state.node.organization == entry.node.organization]
    for service in (count.service for count in quorums if count.service.contract not in {"", *bypassed}):
        servers = [state for state in own if is_server_of(state.node.release, service.contract)]
        is_in_use = any(node.role == "chaincode" for node in service.quorum.list_nodes())
        is_member = evidence.metrics is None or service.channel in evidence.metrics.list_channels(entry.node)
        if is_in_use and is_member and {state.state for state in servers} == {"down"}:
            yield Availability("no", describe_failures(servers), tuple(servers))


def _judge_path_to_voters(members: ServiceMembers, service: Service, entry: NodeState) -> Availability:
    # Clients only reach a channel's voters through their peers, so that is judged with the channel's contracts.
    if service.channel or not any(entry.cluster in cut for cut in members.evidence.cuts):
        return YES
    if service.quorum.is_met(members.list_reachable(members.list_possible(service), entry.cluster)):
        return YES
    return Availability("no", members.evidence.describe_cuts(entry.cluster))


def _list_obstacles(evidence: Evidence, entries: Sequence[NodeState]) -> Iterator[Availability]:
    node = entries[0].node
    channels = {"", *(evidence.metrics.list_channels(node) if evidence.metrics else ())}
    for obstacle in evidence.obstacles:
        if obstacle.organization in ("", node.organization) and obstacle.channel in channels:
            yield Availability("unknown" if obstacle.is_unconfirmed else "no", obstacle.reason)


def _list_failing_requests(evidence: Evidence, entries: Sequence[NodeState]) -> Iterator[Availability]:
    """Yield the failing requests at any of an organization's nodes, unless one of `entries` is submitting transactions."""
    affected = {link.state.node for link in evidence.links}
    requests = [counts for state in entries if state.node not in affected for counts in state.requests]
    if any(counts.is_passing and counts.step in _SUBMISSION_STEPS for counts in requests):
        return
    for link in evidence.links:
        if link.link == "requests" and link.state.node.organization == entries[0].node.organization:
            yield Availability("unknown" if link.is_unconfirmed else "no", link.reason)


def _judge_entry_nodes(evidence: Evidence, entries: Sequence[NodeState]) -> Availability:
    """Judge whether an organization's clients have a working node."""
    if all(state.state == "down" for state in entries):
        return Availability("no", describe_failures(entries))
    reasons = {state.node: describe_failures([state]) for state in entries if state.state == "down"}
    faults = [link for link in evidence.links if not (link.is_unconfirmed or link.serves_clients)]
    reasons |= {link.state.node: link.reason for link in faults}
    usable = [state for state in entries if state.node not in reasons]
    if not usable:
        return Availability("no", join_reasons(reasons[state.node] for state in entries))
    if not any(state.is_working for state in usable):
        return Availability("unknown", describe_unqueried(usable))
    waiting = {link.state.node: link.reason for link in evidence.links if link.link == "blocks"}
    if all(state.node in waiting for state in usable):
        return Availability("unknown", waiting[usable[0].node])
    return YES
