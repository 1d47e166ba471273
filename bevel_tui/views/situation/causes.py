"""Locate a network's root findings, and tell those that explain its state from mere warnings."""

from __future__ import annotations

from collections.abc import Iterator
from typing import NamedTuple

from bevel_tui.diagnosis.causes.ledger_causes import belongs_to
from bevel_tui.diagnosis.first_cause import CauseLocation, locate_cause
from bevel_tui.diagnosis.health.broken_path import list_path_nodes
from bevel_tui.diagnosis.health.evaluate import evaluate_health
from bevel_tui.records.findings import Diagnosis, Finding
from bevel_tui.records.snapshot import NetworkFacts, Snapshot
from bevel_tui.text.display.state_labels import CAUSE, SUSPECT
from bevel_tui.views.findings.finding_groups import list_consequences
from bevel_tui.views.network_state import NetworkState


class MarkedCause(NamedTuple):
    """The place of a root finding, and its mark: `CAUSE`, `SUSPECT` or, if it explains nothing, ``warning``."""

    location: CauseLocation
    mark: str


def locate_roots(snapshot: Snapshot, diagnosis: Diagnosis, network: NetworkFacts) -> Iterator[CauseLocation]:
    """Yield the locations of the root findings that concern a network, directly or through a consequence."""
    for root in diagnosis.roots:
        findings = (root, *list_consequences(diagnosis, root))
        if root.severity != "info" and any(belongs_to(network, finding) for finding in findings):
            yield locate_cause(snapshot, diagnosis, network, root)


def is_expected(root: Finding, state: NetworkState) -> bool:
    """Return whether a finding only says that an unfinished deployment has yet to install a release."""
    return root.code == "HELM-MISSING" and state.name in ("waiting", "unfinished")


def mark_causes(
    snapshot: Snapshot, diagnosis: Diagnosis, network: NetworkFacts, state: NetworkState
) -> Iterator[MarkedCause]:
    """Yield the marks of a network's root findings. Without an error, warnings on a broken path are suspects."""
    has_error = any(root.severity == "error" for root in diagnosis.roots)
    for location in locate_roots(snapshot, diagnosis, network):
        root = location.finding
        if is_expected(root, state):
            continue
        if root.severity == "error":
            yield MarkedCause(location, CAUSE)
        elif state.name != "running" and not has_error:
            yield MarkedCause(location, _mark_warning(snapshot, diagnosis, network, root))
        else:
            yield MarkedCause(location, "warning")


def _mark_warning(snapshot: Snapshot, diagnosis: Diagnosis, network: NetworkFacts, root: Finding) -> str:
    """Return `CAUSE` if a warning's consequence keeps a node down, and `SUSPECT` if it only lies on a broken path."""
    path = list_path_nodes(evaluate_health(snapshot, network))
    mark = "warning"
    for finding in (root, *list_consequences(diagnosis, root)):
        nodes = locate_cause(snapshot, diagnosis, network, finding).nodes
        states = [one.state for one in path if one.node in nodes]
        if finding is not root and "down" in states:
            return CAUSE
        if finding.kind == "Ledger" or states:
            mark = SUSPECT
    return mark
