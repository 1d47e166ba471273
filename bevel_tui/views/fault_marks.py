"""The marks that a diagnosis puts on the drawing: red or yellow at each root cause, and dimmed for what suffers from it."""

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
from bevel_tui.views.network_state import judge_networks, list_unfinished


@dataclass(frozen=True, slots=True)
class FaultMarks:
    """The located root causes of a snapshot. Each method returns a state of the drawing, or "" for no mark."""

    causes: tuple[CauseLocation, ...]

    def mark_part(self, part: Part, cluster: str, organization: str = "") -> str:
        """The mark of a cluster, or of its gateway, its DNS name or one of its organizations."""
        place = (part, cluster, organization)
        return _choose_mark([one for one in self.causes if (one.part, one.cluster, one.organization) == place])

    def mark_node(self, node: LedgerNode) -> str:
        """The mark of a ledger node."""
        mark = _choose_mark([one for one in self.causes if node in one.nodes])
        return mark or (AFFECTED if any(node in one.affected for one in self.causes) else "")

    def mark_links(self) -> dict[Direction, str]:
        """The marks of the connections between clusters that are a cause themselves."""
        links = {link for one in self.causes for link in one.links}
        return {link: _choose_mark([one for one in self.causes if link in one.links]) for link in sorted(links)}

    def has_error(self, cluster: str) -> bool:
        """Whether a root cause in this cluster is an error."""
        return _choose_mark([one for one in self.causes if one.cluster == cluster]) == "failed"


def _choose_mark(causes: list[CauseLocation]) -> str:
    if any(cause.finding.severity == "error" for cause in causes):
        return "failed"
    return "warning" if causes else ""


def locate_faults(snapshot: Snapshot, diagnosis: Diagnosis) -> FaultMarks:
    """The marks for all networks of a snapshot. Releases that an unfinished deployment has yet to install are no fault."""
    return FaultMarks(tuple(_locate_causes(snapshot, diagnosis)))


def _locate_causes(snapshot: Snapshot, diagnosis: Diagnosis) -> Iterator[CauseLocation]:
    roots = [root for root in diagnosis.roots if root.severity != "info"]
    lacks_releases = any(root.code == "HELM-MISSING" for root in roots)
    unfinished = list_unfinished(judge_networks(snapshot, diagnosis)) if lacks_releases else []
    for network in snapshot.networks:
        for root in roots:
            is_expected = root.code == "HELM-MISSING" and network.name in unfinished
            findings = (root, *list_consequences(diagnosis, root))
            if not is_expected and any(belongs_to(network, finding) for finding in findings):
                yield locate_cause(snapshot, diagnosis, network, root)
