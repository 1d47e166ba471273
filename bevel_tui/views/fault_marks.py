"""Highlight a diagnosis on the drawing, with root causes in red or yellow and the parts that they affect dimmed."""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import dataclass

from bevel_tui.diagnosis.causes.ledger_causes import belongs_to
from bevel_tui.diagnosis.first_cause import CauseLocation, Part, locate_cause
from bevel_tui.diagnosis.health.model import Direction
from bevel_tui.platforms.common.quorums import LedgerNode
from bevel_tui.records.findings import Diagnosis
from bevel_tui.records.snapshot import Snapshot
from bevel_tui.views.drawing import AFFECTED
from bevel_tui.views.finding_groups import list_consequences
from bevel_tui.views.network_state import evaluate_networks, list_unfinished


@dataclass(frozen=True, slots=True)
class FaultMarks:
    """The locations of a snapshot's root causes. The `mark_*` methods return drawing states, or "" for no mark."""

    causes: tuple[CauseLocation, ...]

    def mark_part(self, part: Part, cluster: str, organization: str = "") -> str:
        """Return the mark for a cluster, or for its gateway, its DNS name or one of its organizations."""
        place = (part, cluster, organization)
        return _choose_mark(
            [cause for cause in self.causes if (cause.part, cause.cluster, cause.organization) == place]
        )

    def mark_node(self, node: LedgerNode) -> str:
        """Return the mark for a ledger node."""
        mark = _choose_mark([cause for cause in self.causes if node in cause.nodes])
        return mark or (AFFECTED if any(node in cause.affected for cause in self.causes) else "")

    def mark_links(self) -> dict[Direction, str]:
        """Return the marks for the links between clusters that are root causes themselves."""
        links = {link for cause in self.causes for link in cause.links}
        return {link: _choose_mark([cause for cause in self.causes if link in cause.links]) for link in sorted(links)}

    def has_error(self, cluster: str) -> bool:
        """Return whether any root cause in the cluster is an error."""
        return _choose_mark([cause for cause in self.causes if cause.cluster == cluster]) == "failed"


def _choose_mark(causes: list[CauseLocation]) -> str:
    if any(cause.finding.severity == "error" for cause in causes):
        return "failed"
    return "warning" if causes else ""


def locate_faults(snapshot: Snapshot, diagnosis: Diagnosis) -> FaultMarks:
    """Return the marks for all networks in a snapshot, ignoring releases that an unfinished deployment has yet to
    install.
    """
    return FaultMarks(tuple(_locate_causes(snapshot, diagnosis)))


def _locate_causes(snapshot: Snapshot, diagnosis: Diagnosis) -> Iterator[CauseLocation]:
    roots = [root for root in diagnosis.roots if root.severity != "info"]
    has_missing_releases = any(root.code == "HELM-MISSING" for root in roots)
    unfinished = list_unfinished(evaluate_networks(snapshot, diagnosis)) if has_missing_releases else []
    for network in snapshot.networks:
        for root in roots:
            is_expected = root.code == "HELM-MISSING" and network.name in unfinished
            findings = (root, *list_consequences(diagnosis, root))
            if not is_expected and any(belongs_to(network, finding) for finding in findings):
                yield locate_cause(snapshot, diagnosis, network, root)
