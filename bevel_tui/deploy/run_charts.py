"""The charts of a run: the progress of their download, and the choice between Bevel's charts and placeholders.

A simulated cluster gets Bevel's charts as soon as they are cached. A network that was installed there from placeholders
keeps them, because an upgrade from a placeholder to the real chart is nothing that a real cluster would ever see.
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence

from bevel_tui.clusters.gather import gather_all
from bevel_tui.clusters.interfaces import Located
from bevel_tui.clusters.observe import CachedCluster
from bevel_tui.deploy.run.run_context import RunContext
from bevel_tui.helm.generated_charts import PLACEHOLDER_ANNOTATION
from bevel_tui.helm.release_charts import ReleaseCharts
from bevel_tui.helm.release_records import unpacked
from bevel_tui.records.events import Notice
from bevel_tui.records.objects import get_metadata
from bevel_tui.records.steps import ObjectRef, ReleaseStep


async def locate_charts(
    ctx: RunContext, observed: Mapping[str, CachedCluster], releases: Sequence[ReleaseStep]
) -> Sequence[Located]:
    """Find the chart of each release. Raises BevelError (CHART_MISSING and others)."""
    charts = ctx.tools.charts
    if isinstance(charts, ReleaseCharts):  # a program may have given the run other charts
        charts.report_to(lambda text: ctx.emit(Notice(text=text)))
        for step in releases:
            if charts.uses_cache(step) and await _is_placeholder_installed(observed[step.cluster], step):
                charts.keep_placeholders()
    return await gather_all(charts.locate(step) for step in releases)


async def _is_placeholder_installed(cluster: CachedCluster, step: ReleaseStep) -> bool:
    records = await cluster.records(str(step.namespace), step.release)
    if not records:
        return False
    try:
        release = unpacked(await cluster.get(ObjectRef("v1", "Secret", records[-1].secret, step.namespace)) or {})
    except ValueError:
        return False
    return PLACEHOLDER_ANNOTATION in (get_metadata(release.get("chart") or {}).get("annotations") or {})


def report_placeholder_charts(ctx: RunContext) -> None:
    """Notify the user of placeholder charts, once in a run."""
    if ctx.progress.results:  # the gateways are installed, and the run prepares the rest
        return
    steps = [
        step
        for name, decision in ctx.decisions.items()
        if decision.located
        and decision.located.is_placeholder
        and isinstance(step := ctx.progress.steps[name], ReleaseStep)
    ]
    if not steps:
        return
    text = f"bevel-tui uses placeholder charts for: {', '.join(sorted({step.chart for step in steps}))}."
    if any(step.origin == "ledger" for step in steps):
        text += " New rehearsals use Bevel's charts after `bevel-tui doctor` has downloaded them."
    ctx.emit(Notice(text=text))
