"""Tell whether a repair worked, by comparing the network's problems with those before the repair.

A successful request only shows that the cluster accepted the repair. A finding also disappears while its pod is being
replaced or its cluster is not responding, so its absence alone proves nothing either.
"""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass
from typing import Literal, NamedTuple

from bevel_tui.diagnosis.catalogue import list_codes
from bevel_tui.diagnosis.object_fields import age
from bevel_tui.diagnosis.refused_deployments import BLOCKED, LOST_KEY
from bevel_tui.diagnosis.relations.rollouts import STARTING
from bevel_tui.records.actions import Subject
from bevel_tui.records.findings import Diagnosis, Finding
from bevel_tui.records.snapshot import Snapshot
from bevel_tui.text.display.state_labels import Line, clean, glyph
from bevel_tui.text.display.text_width import Canvas
from bevel_tui.views.network_state import NetworkState

#: seconds until a repair's changes have reached the snapshots, and the nodes have been queried again
SETTLE_SECONDS = 15.0
#: seconds after which a remaining problem means that the repair did not work
RECOVERY_SECONDS = 120.0


@dataclass(frozen=True, slots=True)
class AppliedRepair:
    """A repair that the user confirmed.

    `targets` holds the IDs of the findings that it should fix, and `unrelated` those of the other findings at that
    time. `places` has the cluster and namespace of each target. `error` says why it could not be applied.
    """

    subject: str
    cluster: str
    namespace: str | None
    network: str
    applied_at: float = 0.0
    targets: frozenset[str] = frozenset()
    unrelated: frozenset[str] = frozenset()
    error: str = ""
    places: frozenset[tuple[str, str | None]] = frozenset()
    #: the revision that a rollback restores
    restores: int | None = None

    @property
    def name(self) -> str:
        """What sentences call it after "the"."""
        return f"repair of {self.subject}" if self.restores is None else f"rollback to revision {self.restores}"

    def may_explain(self, finding: Finding) -> bool:
        """Return whether a finding is a target, or may only be a stage of a target's recovery.

        A Service whose selector was restored has no endpoints for a while, for example. New drift is always a new fault.
        """
        command = finding.advice.command
        is_nearby = finding.kind == "Ledger" or (finding.cluster, finding.namespace) in self.places
        is_stage = is_nearby and finding.id not in self.unrelated and not (command and command.is_repair)
        return finding.id in self.targets or is_stage


class RepairOutcome(NamedTuple):
    """Whether a repair worked (``ok``), did not work (``failed``), or this is not known yet (``waiting``)."""

    state: Literal["ok", "failed", "waiting"]
    sentence: str


def find_targets(diagnosis: Diagnosis, subjects: Sequence[Subject]) -> frozenset[str]:
    """Return the IDs of the findings that a repair of these findings or objects should fix."""
    targets = set()
    for subject in subjects:
        if isinstance(subject, Finding):
            targets.add(subject.id)
            continue
        for finding in diagnosis.findings:
            is_nearby = (finding.cluster, finding.namespace) == (subject.cluster, subject.namespace)
            if is_nearby and subject.name in (finding.name, finding.facts.node):
                targets.add(finding.id)
    return frozenset(targets)


def evaluate_repair(
    repair: AppliedRepair,
    snapshot: Snapshot,
    diagnosis: Diagnosis,
    state: NetworkState | None,
    *,
    is_recovering: bool = False,
) -> RepairOutcome:
    """Return a repair's outcome so far. `state` is that of its network, or None if it belongs to no known network.

    While the network `is_recovering`, its remaining findings are not other problems.
    """
    if repair.error:
        return _describe_failure(repair, repair.error)
    unknown = RepairOutcome("waiting", f"Checking whether the {repair.name} worked.")
    elapsed = snapshot.taken - repair.applied_at
    cluster = snapshot.cluster(repair.cluster)
    if elapsed < SETTLE_SECONDS or cluster is None or cluster.access.state != "ok":
        return unknown
    remaining = _find_remaining_problem(repair, diagnosis)
    if remaining is not None:
        return _describe_failure(repair, remaining.cause) if elapsed >= RECOVERY_SECONDS else unknown
    pods = (pod for pod in cluster.of("Pod") if pod.namespace == repair.namespace and not pod.has_ended)
    unready_pods = (pod for pod in pods if pod.is_being_deleted or not pod.is_ready)
    if any(pod.is_being_deleted or age(cluster, pod.created_at) < elapsed + STARTING for pod in unready_pods):
        return unknown
    if state is None or state.name == "running":
        return RepairOutcome("ok", f"The {repair.name} worked.")
    has_other_problems = any(root.code not in list_codes("no-fault") for root in diagnosis.roots) and not is_recovering
    if repair.targets and has_other_problems and state.name in ("degraded", "down", "unfinished"):
        return RepairOutcome("ok", f"The {repair.name} worked, but other problems remain.")
    return unknown


def draw_outcome(outcome: RepairOutcome, canvas: Canvas) -> Line:
    """Draw a repair's outcome on one line."""
    style = {"ok": "green", "failed": "bold red", "waiting": ""}[outcome.state]
    return canvas.fit((f"{glyph(outcome.state)} {clean(outcome.sentence)}", style))


def _describe_failure(repair: AppliedRepair, reason: str) -> RepairOutcome:
    return RepairOutcome("failed", f"The {repair.name} did not work. {reason}")


def _find_remaining_problem(repair: AppliedRepair, diagnosis: Diagnosis) -> Finding | None:
    """Return a finding that the repair should have fixed, or an error that has appeared in its place."""
    for finding in diagnosis.findings:
        is_nearby = finding.cluster == repair.cluster and repair.namespace in (None, finding.namespace)
        # No repair deletes a key, and its loss can take a minute to be noticed.
        is_lost_key = finding.code in (LOST_KEY, BLOCKED)
        is_new_cause = finding.caused_by is None and not is_lost_key and finding.id not in repair.unrelated
        if finding.id in repair.targets or (is_nearby and is_new_cause and finding.severity == "error"):
            return finding
    return None
