"""Observe the releases, objects and charts of a plan's steps, and let `decide.step_actions` say what each step does."""

from __future__ import annotations

import asyncio
from dataclasses import replace
from typing import Any, cast

from bevel_tui.clusters.gather import gather_all
from bevel_tui.clusters.helm import bevel_release
from bevel_tui.clusters.helm.generated_charts import PLACEHOLDER_ANNOTATION
from bevel_tui.clusters.helm.release_charts import ReleaseCharts
from bevel_tui.clusters.helm.release_records import unpacked
from bevel_tui.clusters.observe import Readers, begin_observation, evaluate
from bevel_tui.operations.deploy.decide.adopted_release_values import list_secret_texts
from bevel_tui.operations.deploy.decide.cluster_view import ClusterView
from bevel_tui.operations.deploy.decide.questions import (
    ChartFiles,
    ChartPin,
    GivenSecrets,
    ImportedSource,
    PatchedDigest,
    PinnedChart,
    UncorrectedChart,
    Unpacked,
    ZoneChange,
)
from bevel_tui.operations.deploy.decide.release_digests import LENGTH
from bevel_tui.operations.deploy.decide.step_actions import decide_steps, list_own_steps
from bevel_tui.operations.deploy.run.run_context import RunContext
from bevel_tui.plan.decide.decision import Decision
from bevel_tui.plan.running.running import Running, apply_to_each
from bevel_tui.reachability.dns.updates import UpdateError
from bevel_tui.records.events import Notice
from bevel_tui.records.located_chart import Located
from bevel_tui.records.objects import Object, get_metadata
from bevel_tui.records.problem import Problem
from bevel_tui.records.steps import ReleaseStep


async def compare_steps(ctx: RunContext, only: str | None = None) -> dict[str, Decision]:
    """Return the decisions for all managed steps that can change something, from a new observation. Raises BevelError.

    With `only`, only that step is decided again, and the other decisions are kept.
    """
    fresh = replace(begin_observation(ctx.network, ctx.clusters), answers={GivenSecrets(): ctx.tools.secrets})
    proposal = replace(ctx.proposal, plan=cast("Any", ctx.plan), running=fresh)
    steps = [step for step in list_own_steps(proposal) if only in (None, step.id)]
    known = {name: decision for name, decision in ctx.decisions.items() if only not in (None, name)}
    readers = _list_readers(ctx)
    charts = await _locate_charts(ctx, [step for step in steps if isinstance(step, ReleaseStep)], fresh, readers)
    decisions = await evaluate(
        lambda now: decide_steps(replace(proposal, running=now), steps, charts, known), fresh, ctx.clusters, readers
    )
    for decision in decisions.values():
        if decision.form is not None and decision.records:  # an adopted release keeps its passwords
            ctx.emit.hide(list_secret_texts(decision.form.values))
    return decisions


async def _locate_charts(
    ctx: RunContext, releases: list[ReleaseStep], running: Running, readers: Readers
) -> dict[str, Located]:
    """Find the chart of each release. Raises BevelError (CHART_MISSING and others).

    A simulated cluster gets Bevel's charts as soon as they are cached. A network that was installed there from placeholders
    keeps them, because no real cluster would ever see an upgrade from a placeholder to the real chart.
    """
    charts = ctx.tools.charts
    if isinstance(charts, ReleaseCharts):  # a program may have given the run other charts
        charts.report_to(lambda text: ctx.emit(Notice(text=text)))
        cached = [step for step in releases if charts.uses_cache(step)]
        if any(
            await evaluate(
                lambda now: apply_to_each(lambda step: _has_placeholder(now, step), cached),
                running,
                ctx.clusters,
                readers,
            )
        ):
            charts.keep_placeholders()
    return dict(zip((step.id for step in releases), await gather_all(map(charts.locate, releases)), strict=True))


def _has_placeholder(running: Running, step: ReleaseStep) -> bool:
    revisions = running.revisions(step)
    try:
        release = ClusterView(running, step.cluster).unpack(step, revisions[-1], unpacked) if revisions else {}
    except ValueError:
        return False
    return PLACEHOLDER_ANNOTATION in (get_metadata(release.get("chart") or {}).get("annotations") or {})


async def digest_patched_chart(ctx: RunContext, step: ReleaseStep) -> str:
    """Return the value of the label `PATCHED`. Raises BevelError."""
    charts = ctx.tools.charts
    if not isinstance(charts, ReleaseCharts):  # a program may have given the run other charts
        return "none"
    return (await charts.digest_patched(step)).removeprefix("sha256:")[:LENGTH]


async def unpack_record(question: Unpacked[Any]) -> Any:
    """Answer the question in another thread, so that the run's other tasks go on."""
    try:
        return await asyncio.to_thread(question.unpack, question.record)
    except ValueError as error:
        return error


def _list_readers(ctx: RunContext) -> Readers:
    charts = ctx.tools.charts

    async def read_pin(question: ChartPin) -> PinnedChart | None:
        pin = bevel_release.load_release().charts.get(question.chart) if isinstance(charts, ReleaseCharts) else None
        if pin is None or pin.changed_templates is None:
            return None
        return PinnedChart(pin.version, pin.digest, frozenset(pin.changed_templates))

    async def read_source(question: ImportedSource) -> Object | None:
        return ctx.handoffs.inbox.received.source(question.step)

    async def read_zone(question: ZoneChange) -> tuple[str, str] | Problem:
        step = question.step
        try:
            change = await ctx.tools.reach.foresee(ctx.access(step), step, question.addresses, question.other_networks)
        except UpdateError as error:
            return error.problem
        return change.outcome, change.words

    return {
        Unpacked: unpack_record,
        UncorrectedChart: lambda question: charts.locate(question.step),
        PatchedDigest: lambda question: digest_patched_chart(ctx, question.step),
        ChartPin: read_pin,
        ChartFiles: lambda question: cast("ReleaseCharts", charts).tree(
            replace(question.step, patches=question.patches)
        ),
        ImportedSource: read_source,
        ZoneChange: read_zone,
    }
