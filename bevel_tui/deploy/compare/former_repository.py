"""Releases that earlier versions of bevel-tui installed from Bevel's Helm repository. They count as unchanged.

The digest of such a release covers a packaged chart, which has the time of its packaging in a lock file. That digest
cannot be computed again. Helm's record is compared instead: the values, the followed files, and the templates, which
show the patches. The record has no subcharts, so this comparison is only for records without the label `CHART`.
"""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import replace

from bevel_tui.clusters.interfaces import Located
from bevel_tui.clusters.observe import CachedCluster
from bevel_tui.clusters.release_revision import Record
from bevel_tui.deploy.compare.recorded_values import has_values, list_chart_files, read_release
from bevel_tui.deploy.run.run_context import RunContext
from bevel_tui.helm import bevel_release
from bevel_tui.helm.release_charts import ReleaseCharts
from bevel_tui.records.objects import get_metadata
from bevel_tui.records.steps import EarlierForm, ReleaseStep


async def find_installed_form(
    ctx: RunContext,
    cluster: CachedCluster,
    step: ReleaseStep,
    record: Record,
    located: Located,
    followed: Mapping[str, bytes],
) -> EarlierForm | None:
    """Return the form of `step` that is installed with the repository's chart, or None. Raises BevelError."""
    charts = ctx.tools.charts
    if record.has_chart_label or not isinstance(charts, ReleaseCharts):
        return None
    pin = bevel_release.load_release().charts.get(step.chart)
    if pin is None or pin.changed_templates is None or pin.digest != located.digest:
        return None
    release = await read_release(cluster, step, record)
    if release is None:
        return None
    chart, installed = release.get("chart") or {}, list_chart_files(release)
    if get_metadata(chart).get("version") != pin.version or not followed.items() <= installed.items():
        return None
    for form in (EarlierForm(step.values, step.patches), *step.earlier):
        if not has_values(release.get("config"), ctx.tools.secrets.fill(form.values)):
            continue
        planned = await charts.tree(replace(step, patches=form.patches))
        templates = {path for path in (*planned, *installed) if path.startswith("templates/")}
        if all(planned.get(path) == installed.get(path) for path in templates.difference(pin.changed_templates)):
            return form
    return None
