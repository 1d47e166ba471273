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

import base64
from collections.abc import Mapping
from dataclasses import dataclass
from typing import Literal

from bevel_tui.plan.corrections import has_only_jobs, list_missing_corrections, take_back_corrections, takes_corrections
from bevel_tui.plan.decide.lost_keys import has_unfinished_jobs
from bevel_tui.plan.decide.proposal import Proposal
from bevel_tui.plan.decide.steps.release_digests import expected_digest, release_digest
from bevel_tui.plan.object_values import put_object_values
from bevel_tui.plan.running.release_records import unpacked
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
    proposal: Proposal,
    cluster: RunningCluster,
    step: ReleaseStep,
    records: tuple[Record, ...],
    located: LocatedChart,
    files: Mapping[str, bytes] | None,
) -> Comparison:
    """Compare the release's newest record with the plan. `files` are its followed files. Raises BevelError."""
    installed = next((record for record in reversed(records) if record.status == "deployed"), None)
    if installed is None:
        return Comparison(step, located)
    corrections = list_missing_corrections(step, installed.revisions)
    if installed is not records[-1]:
        return Comparison(step, located, corrections=corrections)
    uncorrected = take_back_corrections(step, installed.revisions)
    if uncorrected is not step:
        located = proposal.running.answer(UncorrectedChart(step.id, uncorrected))
    if files is None:
        digest = installed.digest if _is_permanent(proposal, step, installed) else None
        return Comparison(uncorrected, located, digest, corrections=corrections)
    digest, defect = _find_expected_digest(proposal, cluster, uncorrected, installed, located, files)
    if digest == installed.digest and not corrections and _is_revised(proposal, uncorrected, installed, located, files):
        corrections = (REVISED_CHART,)
    return Comparison(uncorrected, located, digest, defect, corrections)


def _find_expected_digest(
    proposal: Proposal,
    cluster: RunningCluster,
    step: ReleaseStep,
    installed: Record,
    located: LocatedChart,
    files: Mapping[str, bytes],
) -> tuple[str, str]:
    digest, defect = expected_digest(step, located.digest, files, installed.digest)
    if installed.digest is None or installed.digest == digest:
        return digest, defect
    difference = _find_difference(proposal, cluster, step, installed, files)
    if difference == "policy" and has_unfinished_jobs(cluster.running, step, with_hooks=False):
        return digest, ""
    if difference != "other" or _is_permanent(proposal, step, installed):
        return installed.digest, ""
    if not defect and (form := _find_repository_form(proposal, cluster, step, installed, located, files)):
        return (digest, form.correction) if form.correction else (installed.digest, "")
    return digest, defect


def _is_permanent(proposal: Proposal, step: ReleaseStep, installed: Record) -> bool:
    """Whether a release is never upgraded after its Job has run, regardless of the plan."""
    return step.once and installed.network == proposal.shared.owner(step, proposal.plan.network_name)


def _is_revised(
    proposal: Proposal, step: ReleaseStep, installed: Record, located: LocatedChart, files: Mapping[str, bytes]
) -> bool:
    """Whether a release that the preset does not change would get another chart."""
    if not takes_corrections(step):
        return False
    if step.origin == "own":
        return release_digest(step, located.digest, files) != installed.digest
    return installed.patched_digest is not None and installed.patched_digest != proposal.running.answer(
        PatchedDigest(step.id, step)
    )


def _find_repository_form(
    proposal: Proposal,
    cluster: RunningCluster,
    step: ReleaseStep,
    record: Record,
    located: LocatedChart,
    followed: Mapping[str, bytes],
) -> EarlierForm | None:
    """Return the form of `step` that an earlier version installed from Bevel's Helm repository, or None. Raises BevelError.

    The digest of such a release covers a packaged chart, which has the time of its packaging in a lock file. That digest
    cannot be computed again. Helm's record is compared instead: the values, the followed files, and the templates, which
    show the patches. The record has no subcharts, so this comparison is only for records without the label `CHART`.
    """
    pin = None if record.has_chart_label else proposal.running.answer(ChartPin(step.chart))
    if pin is None or pin.digest != located.digest:
        return None
    release = _read_release(cluster, step, record)
    if release is None:
        return None
    installed = _list_chart_files(release)
    if release.text("chart", "metadata", "version") != pin.version or not followed.items() <= installed.items():
        return None
    for form in (EarlierForm(step.values, step.patches), *step.earlier):
        if _has_values(release.value("config"), proposal.running.answer(GivenSecrets()).fill(form.values)):
            planned = proposal.running.answer(ChartFiles(step.id, tuple(form.patches), step))
            if _select_templates(planned, pin) == _select_templates(installed, pin):
                return form
    return None


def _select_templates(files: Mapping[str, bytes], pin: PinnedChart) -> dict[str, bytes]:
    return {path: files[path] for path in files.keys() - pin.changed_templates if path.startswith("templates/")}


def _find_difference(
    proposal: Proposal, cluster: RunningCluster, step: ReleaseStep, installed: Record, followed: Mapping[str, bytes]
) -> Difference:
    """Return why a release has another digest than planned."""
    if step.origin != "own" and not has_only_jobs(step):
        return "other"
    release = _read_release(cluster, step, installed)
    if release is None or not followed.items() <= _list_chart_files(release).items():
        return "other"
    try:
        planned = proposal.running.answer(GivenSecrets()).fill(put_object_values(step.values, cluster.get))
    except BevelError:  # the step that creates the object has not run
        return "other"
    recorded = release.mapping("config")
    if _has_values(recorded, planned):
        return "chart" if step.origin == "own" else "other"
    is_policy = has_only_jobs(step) and _has_values(_without_policy(recorded), _without_policy(planned))
    return "policy" if is_policy else "other"


def _read_release(cluster: RunningCluster, step: ReleaseStep, record: Record) -> JsonView | None:
    """Return Helm's record with its values, which must not be shown. None if it is damaged."""
    try:
        return JsonView(cluster.unpack(step, record, unpacked))
    except ValueError:
        return None


def _list_chart_files(release: JsonView) -> dict[str, bytes]:
    """Return the templates and files in Helm's record by their paths. It has no subcharts."""
    entries = release.parts("chart", "templates") + release.parts("chart", "files")
    return {entry["name"]: base64.b64decode(entry.text("data")) for entry in entries}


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
