"""Say what each cause costs the ledger, and whether repairing it alone is enough.

Both come from the judge's quorum counts. Counting can show that a repair restores a quorum, but not when the ledger
resumes, so the sentences promise only the quorum.
"""

from __future__ import annotations

from collections.abc import Sequence, Set
from dataclasses import replace

from bevel_tui.diagnosis.explanation.model import CauseList, ExplainedCause
from bevel_tui.diagnosis.health.model import Answer, Health, QuorumCount
from bevel_tui.platforms.common.quorums import LedgerNode, Service
from bevel_tui.text.display.state_labels import plural
from bevel_tui.text.enumerations import join_names


def add_effects(explanation: CauseList, health: Health) -> CauseList:
    """Return the explanation with the effect of each fault and of all of them, and with the outlook for repairs."""
    faults = explanation.faults
    node_sets = [_list_failing_nodes(fault, health) for fault in faults]
    judged = []
    for index, fault in enumerate(faults):
        others = node_sets[:index] + node_sets[index + 1 :]
        is_enough = _judge_repair(health, node_sets[index], others) if health.is_down else None
        if is_enough and any(one.role == "suspect" for one in faults):
            is_enough = "unknown"
        if is_enough == "yes" and _is_behind_other_fault(node_sets[index], faults[:index] + faults[index + 1 :]):
            is_enough = "unknown"
        judged.append(replace(fault, effect=_describe_effect(health, node_sets[index]), is_enough=is_enough))
    causes = (*judged, *explanation.causes[len(faults) :])
    outlook = _describe_outlook(judged, health)
    effect = _describe_shortage(health)
    summary = _summarize_outage(judged, health, effect)
    return replace(explanation, causes=causes, effect=effect, outlook=outlook, ledger_summary=summary)


def _is_behind_other_fault(nodes: Set[LedgerNode], others: Sequence[ExplainedCause]) -> bool:
    """Return whether repaired nodes would return in a cluster whose gateway, names or shared services are broken."""
    clusters = {node.cluster for node in nodes}
    locations = (location for other in others for location in other.locations)
    return any(one.cluster in clusters and one.part in ("gateway", "name", "cluster") for one in locations)


def _summarize_outage(faults: Sequence[ExplainedCause], health: Health, effect: str) -> str:
    places = dict.fromkeys(fault.place for fault in faults)
    if len(places) < 2 or not health.is_down:
        return ""
    return replace(health, reason=f"{effect or health.reason} (faults: {join_names(places, most=3)})").sentence


def _list_failing_nodes(cause: ExplainedCause, health: Health) -> set[LedgerNode]:
    """Return the nodes in or behind a cause's place that the judge has not found to work."""
    nodes: set[LedgerNode] = set()
    for location in cause.locations:
        nodes.update(location.nodes)
        neighbours = [state for state in health.nodes if state.cluster == location.cluster]
        if location.part in ("gateway", "name"):
            codes = ("unreachable", "cut-off")
            nodes.update(one.node for one in neighbours if health.verdict.find(one.node).code in codes)
        elif location.finding.code == "API-DOWN":
            nodes.update(one.node for one in neighbours)
    return {node for node in nodes if health.verdict.find(node).code not in ("working", "no-quorum")}


def _is_short(count: QuorumCount) -> bool:
    return count.answer == "no" and not count.service.quorum.is_met(count.possible)


def _judge_repair(health: Health, own: Set[LedgerNode], others: Sequence[Set[LedgerNode]]) -> Answer:
    """Return whether every quorum would hold if the `own` nodes worked, while those of the `others` stay broken."""
    broken = {node for nodes in others for node in nodes}
    stopped = [count for count in health.quorums if count.answer == "no"]
    for count in stopped:
        quorum = count.service.with_partners or count.service.quorum
        # A node that no other cause accounts for might return with this repair.
        if not quorum.is_met(set(quorum.list_nodes()) - (broken - own - count.possible)):
            return "no"
    if not stopped or not all(map(_is_short, stopped)) or health.is_obstructed:
        return "unknown"
    is_restored = all(count.service.quorum.is_met((count.working | own) - broken) for count in health.quorums)
    # Counting says nothing about a cause without nodes, such as a blocked link or a setting.
    return "yes" if is_restored and all(others) else "unknown"


def _name_member(service: Service) -> str:
    if service.kind == "endorsement":
        return "endorser"
    return next((node.role for node in service.quorum.list_nodes()), "voter")


def _describe_effect(health: Health, nodes: Set[LedgerNode]) -> str:
    losses: dict[str, int] = {}
    for count in health.quorums:
        quorum = count.service.quorum
        lost = quorum.count_met(count.possible | nodes) - quorum.count_met(count.possible)
        member = _name_member(count.service)
        losses[member] = max(lost, losses.get(member, 0))
    members = [plural(lost, member) for member, lost in losses.items() if lost]
    sentences = [f"This costs the ledger {join_names(members)}."] if members else []
    stranded = []
    for name in health.blocked:
        own_nodes = (state.node for state in health.nodes if state.node.organization == name)
        entries = {node for node in own_nodes if node.role in ("peer", "member")}
        if entries and entries <= nodes:
            stranded.append(name)
    if stranded:
        sentences.append(f"Clients of {join_names(stranded, most=3)} have no working node.")
    return " ".join(sentences)


def _describe_shortage(health: Health) -> str:
    count = next(filter(_is_short, health.quorums), None)
    if count is None or not health.is_down:
        return ""
    service = count.service
    left = service.quorum.count_met(count.possible)
    members = plural(len(service.quorum.parts), _name_member(service))
    subject = service.contract or service.channel or "the ledger"
    state = "connected" if health.is_split else "left"
    return f"{left} of {members} {'is' if left == 1 else 'are'} {state}, and {subject} needs {service.quorum.needed}"


def _describe_outlook(faults: Sequence[ExplainedCause], health: Health) -> str:
    if len(faults) < 2 or health.answer == "yes":
        return ""
    enough = [str(number) for number, fault in enumerate(faults, start=1) if fault.is_enough == "yes"]
    if len(enough) == len(faults):
        outlook = f"Repairing {'either' if len(faults) == 2 else 'any'} one restores the quorum."
    elif enough:
        outlook = f"Repairing cause {join_names(enough, 'or')} is enough to restore the quorum."
    elif all(fault.is_enough == "no" for fault in faults):
        outlook = "Repairing only one does not restore the quorum."
    else:
        return ""
    return f"{len(faults)} causes. {outlook}"
