"""Judge a ledger: first each node by itself, then each quorum, and then each organization's clients."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from dataclasses import replace

from bevel_tui.diagnosis.health.judge.clients import judge_clients, list_entry_nodes
from bevel_tui.diagnosis.health.judge.consensus import ConsensusJudge
from bevel_tui.diagnosis.health.judge.endorsement import EndorsementJudge
from bevel_tui.diagnosis.health.judge.evidence import Evidence
from bevel_tui.diagnosis.health.judge.members import ServiceMembers
from bevel_tui.diagnosis.health.model import Participation, QuorumCount, Verdict
from bevel_tui.diagnosis.relations.ledger_nodes import NodeState
from bevel_tui.platforms.common.quorums import Service


def judge_ledger(evidence: Evidence, previous: Verdict | None = None) -> Verdict:
    """Return whether each node is taking part, each quorum holds, and each organization can send transactions.

    The `previous` verdict shows how long an outage has lasted, and whether there has been a block since.
    """
    members = ServiceMembers(evidence)
    quorums = []
    senders = {}
    for service in members.services:
        if service.kind == "consensus":
            earlier = previous.find_consensus(service.channel) if previous else None
            quorums.append(ConsensusJudge(members, service, earlier).count_quorum())
        elif service.kind == "endorsement" and _is_installed(members, service):
            judge = EndorsementJudge(members, service)
            quorums.append(judge.count_quorum())
            senders[service.name] = judge.senders
    nodes = {}
    for node, state in members.states.items():
        nodes[node] = (*_judge_place_in_quorums(members, quorums, state), *members.findings[node])
    clients = {}
    for name, entries in list_entry_nodes(evidence).items():
        clients[name] = judge_clients(members, _select_used(evidence, quorums, entries[0]), senders, entries)
    if clients and all(client.answer == "no" for client in clients.values()):
        quorums = [_discount_unreachable(evidence, count) for count in quorums]
    return Verdict(nodes, tuple(quorums), clients)


def _select_used(evidence: Evidence, quorums: Sequence[QuorumCount], entry: NodeState) -> list[QuorumCount]:
    """Return the quorums that the clients of a node depend on, which leaves out the channels that it is not in."""
    channels = evidence.metrics.list_channels(entry.node) if evidence.metrics else ()
    return [count for count in quorums if not channels or count.service.channel in channels]


def _discount_unreachable(evidence: Evidence, count: QuorumCount) -> QuorumCount:
    """Return a count without the endorsers that no new connection reaches.

    Such a node may endorse over its open connections, so this only applies if no organization gets through.
    """
    links = [link for link in evidence.links if link.host and not (link.is_unconfirmed or link.may_be_local)]
    unreachable = count.possible.intersection(link.state.node for link in links)
    if count.service.kind != "endorsement" or not unreachable:
        return count
    count = replace(count, working=count.working - unreachable, possible=count.possible - unreachable)
    if count.answer == "no" or (count.service.with_partners or count.service.quorum).is_met(count.possible):
        return count
    reason = next(link.reason for link in links if link.state.node in unreachable)
    return replace(count, answer="no", reason=reason, is_only_unreachable=True)


def _is_installed(members: ServiceMembers, service: Service) -> bool:
    """Return False for a contract whose servers are not installed yet, because no transaction depends on it."""
    servers = {state.state for state in members.list_states(service) if state.node.role == "chaincode"}
    return "absent" not in servers or not servers <= {"absent", "unseen"}


def _judge_place_in_quorums(
    members: ServiceMembers, quorums: Sequence[QuorumCount], state: NodeState
) -> Iterator[Participation]:
    """Yield the findings about a node that works by itself, but is apart from the quorum or has no quorum to join."""
    evidence = members.evidence
    for count in quorums:
        service = count.service
        if service.kind != "consensus" or state.find_figures(service.channel) is None:
            continue
        if members.find(state.node, service).answer == "no":
            continue
        channels = (service.channel,) if service.channel else ()
        if count.answer == "no" and state.node in service.quorum.list_nodes():
            yield Participation("yes", "no-quorum", count.reason, channels)
        elif count.answer != "no" and _is_apart(members, count, state):
            yield Participation("no", "cut-off", f"{state.node} is cut off: {evidence.describe_cuts()}", channels)


def _is_apart(members: ServiceMembers, count: QuorumCount, state: NodeState) -> bool:
    """Return whether a node's cluster has no connection, in either direction, to enough of the counted voters."""
    figures = state.find_figures(count.service.channel)
    if figures is not None and figures.has_leader:  # Raft's own heartbeats outweigh other connections that fail
        return False
    cuts = members.evidence.cuts
    connected = set()
    for voter in count.possible:
        cluster = members.states[voter].cluster
        if (state.cluster, cluster) not in cuts or (cluster, state.cluster) not in cuts:
            connected.add(voter)
    return connected != count.possible and not count.service.quorum.is_met(connected)
