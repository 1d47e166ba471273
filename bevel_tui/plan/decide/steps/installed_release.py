"""Whether an installed release is as the preset wants it, and which corrections it lacks.

These are two questions. The first is asked without the corrections that the release lacks, so that a later version of
bevel-tui changes nothing for an unchanged preset.

A release with another digest than planned can still have to stay as it is, which the values in Helm's record show:

- A chart of bevel-tui is generated from its values. If these are equal, a later version generates it differently. That is
  a correction, which waits for its owner.
- A finished Job must not run again for a new label or mirror: it has cast a vote or committed a chaincode. A Job that has
  not finished may need exactly this change, because it cannot pull its image or finds no node.
"""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass
from functools import partial
from typing import Literal

from bevel_tui.plan.corrections import has_only_jobs, list_missing_corrections, take_back_corrections, takes_corrections
from bevel_tui.plan.decide.lost_keys import has_unfinished_jobs
from bevel_tui.plan.decide.proposal import Proposal
from bevel_tui.plan.decide.steps.release_digests import expected_digest, release_digest
from bevel_tui.plan.object_values import put_object_values
from bevel_tui.plan.running.release_records import list_chart_files, unpacked
from bevel_tui.plan.running.running import Running
from bevel_tui.plan.running.running_cluster import RunningCluster
from bevel_tui.plan.running.step_questions import (
    ChartFiles,
    ChartPin,
    GivenSecrets,
    PatchedDigest,
    PinnedChart,
    UncorrectedChart,
)
from bevel_tui.records.errors import BevelError
from bevel_tui.records.located_chart import LocatedChart
from bevel_tui.records.objects import JsonView
from bevel_tui.records.release_revision import Record
from bevel_tui.records.steps import ClusterFact, Correction, EarlierForm, ObjectValue, ReleaseStep

#: for a change of a patch or a script that no revision describes
REVISED_CHART = Correction("revised-chart", "This version of bevel-tui has other templates or scripts for the release.")
#: ``chart``: only the generated chart differs. ``policy``: only the pod policy of Jobs differs
Difference = Literal["chart", "policy", "other"]


@dataclass(frozen=True, slots=True)
class Comparison:
    """`digest` is the one that the release should have; None if it is not deployed, or if its files do not exist yet.

    `uncorrected` and its chart `located` are the planned release without the `corrections`. `defect` is the reason to
    upgrade an `EarlierForm`.
    """

    uncorrected: ReleaseStep
    located: LocatedChart
    digest: str | None = None
    defect: str = ""
    corrections: tuple[Correction, ...] = ()


def compare_release(
    proposal: Proposal, step: ReleaseStep, located: LocatedChart, files: Mapping[str, bytes] | None
) -> Comparison:
    """Compare the release's newest record with the plan. `files` are its followed files. Raises BevelError."""
    running = proposal.running
    records = proposal.running.revisions(step)
    record = next((record for record in reversed(records) if record.status == "deployed"), None)
    if record is None:
        return Comparison(step, located)
    corrections = list_missing_corrections(step, record.revisions)
    if record is not records[-1]:
        return Comparison(step, located, corrections=corrections)
    uncorrected = take_back_corrections(step, record.revisions)
    if uncorrected is not step:
        located = running.answer(UncorrectedChart(step.id, uncorrected))
    # it is never upgraded after its Job has run, regardless of the plan
    is_permanent = step.once and record.network == proposal.shared.owner(step, proposal.plan.network_name)
    if files is None:
        return Comparison(uncorrected, located, record.digest if is_permanent else None, corrections=corrections)
    deployed = _DeployedRelease(running, record, uncorrected, located, files)
    digest, defect = deployed.find_expected_digest(is_permanent=is_permanent)
    if digest == record.digest and not corrections and deployed.is_revised():
        corrections = (REVISED_CHART,)
    return Comparison(uncorrected, located, digest, defect, corrections)


@dataclass(frozen=True, slots=True)
class _DeployedRelease:
    """Helm's newest record of a release, beside its planned step, chart and followed files."""

    running: Running
    record: Record
    step: ReleaseStep
    located: LocatedChart
    followed: Mapping[str, bytes]

    def find_expected_digest(self, *, is_permanent: bool) -> tuple[str, str]:
        installed = self.record.digest
        digest, defect = expected_digest(self.step, self.located.digest, self.followed, installed)
        if installed is None or installed == digest:
            return digest, defect
        difference = self._find_difference()
        if difference == "policy" and has_unfinished_jobs(self.running, self.step, with_hooks=False):
            return digest, ""
        if difference != "other" or is_permanent:
            return installed, ""
        if not defect and (form := self._find_repository_form()):
            return (digest, form.correction) if form.correction else (installed, "")
        return digest, defect

    def is_revised(self) -> bool:
        """Whether a release that the preset does not change would get another chart."""
        step = self.step
        patched = self.record.patched_digest
        if not takes_corrections(step):
            return False
        if step.origin == "own":
            return release_digest(step, self.located.digest, self.followed) != self.record.digest
        return patched is not None and patched != self.running.answer(PatchedDigest(step.id, step))

    def _find_repository_form(self) -> EarlierForm | None:
        """Return the form that an earlier version installed from Bevel's Helm repository, or None. Raises BevelError.

        The digest of such a release covers a packaged chart, which has the time of its packaging in a lock file. That digest
        cannot be computed again. Helm's record is compared instead: the values, the followed files, and the templates, which
        show the patches. The record has no subcharts, so this comparison is only for records without the label `CHART`.
        """
        running = self.running
        step = self.step
        pin = None if self.record.has_chart_label else running.answer(ChartPin(step.chart))
        if pin is None or pin.digest != self.located.digest:
            return None
        release = self._read_release()
        if release is None or release.text("chart", "metadata", "version") != pin.version:
            return None
        for form in (EarlierForm(step.values, step.patches), *step.earlier):
            if _has_values(release.value("config"), running.answer(GivenSecrets()).fill(form.values)):
                planned = running.answer(ChartFiles(step.id, tuple(form.patches), step))
                if _select_templates(planned, pin) == _select_templates(list_chart_files(release), pin):
                    return form
        return None

    def _find_difference(self) -> Difference:
        """Return why the release has another digest than planned."""
        running = self.running
        step = self.step
        release = self._read_release() if step.origin == "own" or has_only_jobs(step) else None
        if release is None:
            return "other"
        try:
            secrets = running.answer(GivenSecrets())
            planned = secrets.fill(put_object_values(step.values, partial(running.get, step.cluster)))
        except BevelError:  # the step that creates the object has not run
            return "other"
        recorded = release.mapping("config")
        if _has_values(recorded, planned):
            return "chart" if step.origin == "own" else "other"
        is_policy = has_only_jobs(step) and _has_values(_without_policy(recorded), _without_policy(planned))
        return "policy" if is_policy else "other"

    def _read_release(self) -> JsonView | None:
        """Return Helm's record with its values, which must not be shown. None if it is damaged, or has other followed files."""
        try:
            release = JsonView(RunningCluster(self.running, self.step.cluster).unpack(self.step, self.record, unpacked))
        except ValueError:
            return None
        return release if self.followed.items() <= list_chart_files(release).items() else None


def _select_templates(files: Mapping[str, bytes], pin: PinnedChart) -> dict[str, bytes]:
    return {path: files[path] for path in files.keys() - pin.changed_templates if path.startswith("templates/")}


def _has_values(installed: object, planned: object) -> bool:
    """Whether two trees of values are equal. As in the digest, values that only the cluster knows do not count."""
    if isinstance(planned, ClusterFact | ObjectValue):
        return True
    if isinstance(planned, Mapping) and isinstance(installed, Mapping | None):
        installed = installed or {}
        return all(_has_values(installed.get(key), planned.get(key)) for key in {*installed, *planned})
    if isinstance(planned, list | tuple) and isinstance(installed, list):
        return len(planned) == len(installed) and all(map(_has_values, installed, planned))
    return bool(installed == planned)


def _without_policy(values: Mapping[str, object]) -> dict[str, object]:
    return {**values, "global": {**JsonView(values).part("global"), "podPolicy": None}}
