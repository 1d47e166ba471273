"""Build the `CauseList` of a diagnosis."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import replace

from bevel_tui.diagnosis.catalogue import list_codes, list_faults
from bevel_tui.diagnosis.explanation.effects import add_effects
from bevel_tui.diagnosis.explanation.groups import group_by_cause, list_consequences
from bevel_tui.diagnosis.explanation.locations import add_node_names, locate_cause, locate_roots
from bevel_tui.diagnosis.explanation.model import CauseList, CauseLocation, CauseRole, ExplainedCause
from bevel_tui.diagnosis.health.broken_path import list_path_nodes
from bevel_tui.diagnosis.health.evaluate import evaluate_health
from bevel_tui.diagnosis.health.ledger_line import list_ledger_lines
from bevel_tui.diagnosis.rules.outages import PARTITION
from bevel_tui.records.findings import Diagnosis, Finding
from bevel_tui.records.snapshot import NetworkFacts, Snapshot


def explain_diagnosis(snapshot: Snapshot, diagnosis: Diagnosis, *, is_unfinished: bool = False) -> CauseList:
    """Return the causes of a diagnosis. The outlook for repairs needs a snapshot of a single network.

    `is_unfinished` means that the last deployment has not finished, so missing releases are no fault.
    """
    diagnosis = add_node_names(diagnosis, snapshot)
    locations: dict[str, CauseLocation] = {}
    by_network = {network.name: list(locate_roots(snapshot, diagnosis, network)) for network in snapshot.networks}
    for located in by_network.values():
        for location in located:
            if location.nodes or location.finding.id not in locations:
                locations[location.finding.id] = location
    causes = []
    for roots in group_by_cause(diagnosis.roots):
        own_locations = tuple(locations[root.id] for root in roots if root.id in locations)
        is_expected = is_unfinished and roots[0].code == "HELM-MISSING"
        role = "waiting" if is_expected else _choose_role(snapshot, diagnosis, roots)
        causes.append(ExplainedCause(tuple(roots), role, own_locations))
    causes.sort(key=lambda cause: not cause.is_fault)
    explanation = CauseList(diagnosis, tuple(causes))
    if len(snapshot.networks) != 1:
        return _add_effects_by_network(snapshot, explanation, by_network)
    return add_effects(explanation, evaluate_health(snapshot, snapshot.networks[0]))


def _add_effects_by_network(
    snapshot: Snapshot, explanation: CauseList, by_network: Mapping[str, Sequence[CauseLocation]]
) -> CauseList:
    """Give each cause its effects on all networks. A repair is only enough if it is for each one that is down."""
    causes = {cause.finding.id: cause for cause in explanation.causes}
    for network in snapshot.networks:
        faults = []
        for fault in explanation.faults:
            if locations := tuple(one for one in by_network[network.name] if one.finding in fault.roots):
                faults.append(replace(fault, locations=locations))
        own = add_effects(replace(explanation, causes=tuple(faults)), evaluate_health(snapshot, network))
        for fault in own.causes:
            cause = causes[fault.finding.id]
            if fault.effect:
                cause = replace(cause, effect=f"{cause.effect} Network {network.name}: {fault.effect}".lstrip())
            if fault.is_enough == "no" or cause.is_enough in (None, "yes"):
                cause = replace(cause, is_enough=fault.is_enough or cause.is_enough)
            causes[fault.finding.id] = cause
    return replace(explanation, causes=tuple(causes.values()))


def _choose_role(snapshot: Snapshot, diagnosis: Diagnosis, roots: Sequence[Finding]) -> CauseRole:
    """Return a group's role. A warning only explains an unhealthy ledger if no error does."""
    root = roots[0]
    if root.code == PARTITION and root.cluster in snapshot.external:  # a firewall on the way would look the same
        return "suspect"
    if root.severity == "error":
        return "cause" if list_faults([root]) else "warning"
    if root.code in list_codes("idle-node"):
        return "suspect"
    if root.severity == "info" or list_faults(diagnosis.roots):
        return root.severity
    for network, line in zip(snapshot.networks, list_ledger_lines(snapshot), strict=True):
        role = "warning" if line.status == "ok" else _rate_warning(snapshot, diagnosis, network, root)
        if role != "warning":
            return role
    return "warning"


def _rate_warning(snapshot: Snapshot, diagnosis: Diagnosis, network: NetworkFacts, root: Finding) -> CauseRole:
    """Return "cause" if a warning's consequence keeps a node down, and "suspect" if it only lies on a broken path."""
    path = list_path_nodes(evaluate_health(snapshot, network))
    role: CauseRole = "warning"
    for finding in (root, *list_consequences(diagnosis, root)):
        nodes = locate_cause(snapshot, diagnosis, network, finding).nodes
        states = [one.state for one in path if one.node in nodes]
        if finding is not root and "down" in states:
            return "cause"
        if finding.kind == "Ledger" or states:
            role = "suspect"
    return role
