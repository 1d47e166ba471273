"""List a ledger's services as they are now, and sort their nodes by whether they count."""

from __future__ import annotations

from collections.abc import Collection, Container, Sequence
from dataclasses import replace

from bevel_tui.diagnosis.health.judge.evidence import Evidence
from bevel_tui.diagnosis.health.judge.nodes import judge_node
from bevel_tui.diagnosis.health.model import (
    Availability,
    NodeCode,
    Participation,
    describe_failures,
    find_participation,
    join_node_names,
    join_reasons,
)
from bevel_tui.diagnosis.relations.ledger_nodes import NodeState
from bevel_tui.network.ledger.ledger_quorum import make_outsider
from bevel_tui.platforms.common.quorums import LedgerNode, NodeQuorum, Service, count_majority

#: the codes of an "unknown" that only means a lack of evidence. With any other code, a fault is suspected.
_UNTESTED: frozenset[NodeCode] = frozenset({"not-installed", "unseen", "unasked", "starting", "no-leader"})


class ServiceMembers:
    """The services of one ledger, and each node's own findings, which do not depend on any quorum."""

    def __init__(self, evidence: Evidence) -> None:
        self.evidence = evidence
        services = (_use_listed_voters(evidence, service) for service in evidence.services)
        self.services = [_drop_never_joined(evidence, service) for service in services]
        self.states = {state.node: state for state in evidence.nodes}
        for service in self.services:
            for node in service.quorum.list_nodes():
                self.states.setdefault(node, NodeState(node, node.cluster, "unseen"))
        self.findings = {node: judge_node(evidence, state) for node, state in self.states.items()}

    def list_states(self, service: Service) -> list[NodeState]:
        """Return the states of the nodes in a service's quorum."""
        return [self.states[node] for node in dict.fromkeys(service.quorum.list_nodes())]

    def find(self, node: LedgerNode, service: Service) -> Participation:
        """Return whether a node takes part in a service."""
        return find_participation(self.findings[node], service.channel, service.contract)

    def list_possible(self, service: Service) -> set[LedgerNode]:
        """Return the nodes that take part in a service, or might."""
        return {node for node in service.quorum.list_nodes() if self.find(node, service).answer != "no"}

    def list_working(self, service: Service) -> set[LedgerNode]:
        """Return the nodes that are known to take part in a service."""
        return {node for node in service.quorum.list_nodes() if self.find(node, service).answer == "yes"}

    def list_suspected(self, service: Service) -> dict[LedgerNode, str]:
        """Return the nodes of a service that have an unconfirmed fault, each with the reason."""
        suspected = {}
        for node in service.quorum.list_nodes():
            finding = self.find(node, service)
            if finding.answer == "unknown" and finding.code not in _UNTESTED:
                suspected[node] = finding.reason
        return suspected

    def list_reachable(self, nodes: Collection[LedgerNode], cluster: str) -> set[LedgerNode]:
        """Return the `nodes` that a cluster's pods can connect to."""
        return {node for node in nodes if (cluster, self.states[node].cluster) not in self.evidence.cuts}

    def report_shortage(self, service: Service, consequence: str) -> Availability:
        """Return "no" for a service whose quorum cannot be met, with the nodes that are missing."""
        possible = self.list_possible(service)
        missing = [state for state in self.list_states(service) if state.node not in possible]
        down = [state for state in missing if state.state == "down"]
        faulty = [state for state in missing if state.state != "down"]
        faulty.sort(key=lambda state: not state.node.organization)
        # The quorum may tolerate the nodes that are down, and be lost only through those that are running.
        tolerates_down = service.quorum.is_met(possible | {state.node for state in faulty})
        if tolerates_down and not service.quorum.is_met(possible | {state.node for state in down}):
            down = []
        reasons = [describe_failures(down), *(self.find(state.node, service).reason for state in faulty)]
        cause = join_reasons(reasons) or "nodes that are still listed as voters were removed"
        failed_nodes = (state for state in (*down, *faulty) if state.node.organization)
        return Availability("no", f"{cause}, so {consequence}", tuple(failed_nodes))

    def report_unknown(self, service: Service, known: Container[LedgerNode], otherwise: str) -> Availability:
        """Return "unknown", naming the service's nodes that are not among the `known`, or else saying `otherwise`."""
        possible = self.list_possible(service)
        states = [state for state in self.list_states(service) if state.node in possible and state.node.organization]
        unknown = [state for state in states if state.node not in known or state.unasked]
        return Availability("unknown", _describe_unknown(unknown, service.channel) if unknown else otherwise)


def _use_listed_voters(evidence: Evidence, service: Service) -> Service:
    """Return a consensus service with the voters that the ledger itself lists.

    The list can differ from the preset, because administrators can change it manually, and some ledgers keep listing
    voters that have left.
    """
    listed = next((voters for voters in evidence.voters if voters.channel == service.channel), None)
    if service.kind != "consensus" or listed is None:
        return service
    planned = list(service.quorum.list_nodes())
    candidates = dict.fromkeys((*(state.node for state in evidence.nodes), *planned))
    voters = [node for node in candidates if (node.organization, node.release) in listed.nodes]
    role = planned[0].role if planned else "validator"
    voters += (make_outsider(name, service.channel, role) for name in listed.strangers)
    return replace(service, quorum=NodeQuorum(listed.needed, tuple(voters)))


def _drop_never_joined(evidence: Evidence, service: Service) -> Service:
    """Return an endorsement service without the organizations that have not been admitted to its channel yet."""
    if service.kind != "endorsement":
        return service
    quorum = service.quorum
    admitted = evidence.channel_members.get(service.channel, ())
    outside = frozenset(node for node in evidence.never_joined if node.organization not in admitted)
    parts = tuple(part for part in quorum.parts if not _has_only(part, outside))
    if not parts or len(parts) == len(quorum.parts):
        return service
    is_majority = quorum.needed == count_majority(len(quorum.parts))
    joined = NodeQuorum(count_majority(len(parts)) if is_majority else min(quorum.needed, len(parts)), parts)
    return replace(service, quorum=joined)


def _has_only(part: NodeQuorum | LedgerNode, nodes: frozenset[LedgerNode]) -> bool:
    members = set(NodeQuorum(1, (part,)).list_nodes())
    return bool(members) and members <= nodes


def _describe_unknown(states: Sequence[NodeState], channel: str) -> str:
    absent = [state for state in states if state.state == "absent"]
    if absent:
        unseen = [state for state in states if state.state == "unseen" and state.node.managed]
        return join_reasons([describe_absent(absent), describe_unqueried(unseen) if unseen else ""])
    if channel and all(state.has_answered for state in states):
        return f"{join_node_names(states)} reported no data for channel {channel}"
    return describe_unqueried(states)


def describe_absent(states: Sequence[NodeState]) -> str:
    """Return a clause about nodes that are not installed."""
    return f"{join_node_names(states)} {'is' if len(states) == 1 else 'are'} not installed"


def describe_unqueried(states: Sequence[NodeState]) -> str:
    """Return a clause about nodes that could not be queried, including the first reason."""
    clause = f"{join_node_names(states)} could not be queried"
    unasked = [answer for state in states for answer in state.answers if answer.state == "unasked"]
    if all(state.has_silent_kubelet for state in states):
        return f"{clause} (the kubelet is not reporting)"
    if unasked and unasked[0].is_unreachable:
        return f"{clause} (the API server cannot reach the kubelet)"
    return f"{clause} ({unasked[0].detail})" if unasked and unasked[0].detail else clause
