"""Judge a ledger: first each node by itself, then each quorum, and then each organization's clients."""

from __future__ import annotations

from collections.abc import Iterator, Sequence

from bevel_tui.diagnosis.health.judge.clients import judge_clients, list_entry_nodes
from bevel_tui.diagnosis.health.judge.consensus import ConsensusJudge
from bevel_tui.diagnosis.health.judge.endorsement import EndorsementJudge
from bevel_tui.diagnosis.health.judge.evidence import Evidence
from bevel_tui.diagnosis.health.judge.members import Members
from bevel_tui.diagnosis.health.model import Participation, QuorumCount, Verdict
from bevel_tui.diagnosis.relations.ledger_nodes import NodeState
from bevel_tui.platforms.common.quorums import Service


def judge_ledger(evidence: Evidence, previous: Verdict | None = None) -> Verdict:
    """Return whether each node is taking part, each quorum holds, and each organization can send transactions.

    The `previous` verdict shows how long an outage has lasted, and whether there has been a block since.
    """
    members = Members(evidence)
    quorums = []
    for service in members.services:
        if service.kind == "consensus":
            earlier = previous.find_consensus(service.channel) if previous else None
            quorums.append(ConsensusJudge(members, service, earlier).count_quorum())
        elif service.kind == "endorsement" and _is_installed(members, service):
            quorums.append(EndorsementJudge(members, service).count_quorum())
    nodes = {}
    for node, state in members.states.items():
        nodes[node] = (*_judge_place_in_quorums(members, quorums, state), *members.findings[node])
    clients = {name: judge_clients(members, quorums, own) for name, own in list_entry_nodes(evidence).items()}
    return Verdict(nodes, tuple(quorums), clients)


def _is_installed(members: Members, service: Service) -> bool:
    """Return False for a contract whose servers are not installed yet, because no transaction depends on it."""
    servers = {state.state for state in members.list_states(service) if state.node.role == "chaincode"}
    return "absent" not in servers or not servers <= {"absent", "unseen"}


def _judge_place_in_quorums(
    members: Members, quorums: Sequence[QuorumCount], state: NodeState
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


def _is_apart(members: Members, count: QuorumCount, state: NodeState) -> bool:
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
