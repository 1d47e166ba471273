"""Releases that earlier versions of bevel-tui installed from Bevel's Helm repository. They count as unchanged.

The digest of such a release covers a packaged chart, which has the time of its packaging in a lock file. That digest
cannot be computed again. Helm's record is compared instead: the values, the followed files, and the templates, which
show the patches. The record has no subcharts, so this comparison is only for records without the label `CHART`.
"""

from __future__ import annotations

from collections.abc import Mapping

from bevel_tui.plan.decide.proposal import Proposal
from bevel_tui.plan.decide.steps.recorded_values import has_values, list_chart_files, read_release
from bevel_tui.plan.running.running_cluster import RunningCluster
from bevel_tui.plan.running.step_questions import (
    ChartFiles,
    ChartPin,
    GivenSecrets,
)
from bevel_tui.records.located_chart import LocatedChart
from bevel_tui.records.objects import get_metadata
from bevel_tui.records.release_revision import Record
from bevel_tui.records.steps import EarlierForm, ReleaseStep


def find_installed_form(
    proposal: Proposal,
    cluster: RunningCluster,
    step: ReleaseStep,
    record: Record,
    located: LocatedChart,
    followed: Mapping[str, bytes],
) -> EarlierForm | None:
    """Return the form of `step` that is installed with the repository's chart, or None. Raises BevelError."""
    pin = None if record.has_chart_label else proposal.running.answer(ChartPin(step.chart))
    if pin is None or pin.digest != located.digest:
        return None
    release = read_release(cluster, step, record)
    if release is None:
        return None
    chart, installed = release.get("chart") or {}, list_chart_files(release)
    if get_metadata(chart).get("version") != pin.version or not followed.items() <= installed.items():
        return None
    for form in (EarlierForm(step.values, step.patches), *step.earlier):
        if not has_values(release.get("config"), proposal.running.answer(GivenSecrets()).fill(form.values)):
            continue
        planned = proposal.running.answer(ChartFiles(step.id, tuple(form.patches), step))
        templates = {path for path in (*planned, *installed) if path.startswith("templates/")}
        if all(planned.get(path) == installed.get(path) for path in templates.difference(pin.changed_templates)):
            return form
    return None
