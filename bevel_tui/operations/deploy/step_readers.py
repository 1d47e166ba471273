"""The readers for `plan.running.step_questions`: what the decision of a step asks about charts, passwords, logs and zones."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import replace
from functools import partial
from typing import cast

from bevel_tui.clusters.helm import bevel_release
from bevel_tui.clusters.helm.generated_charts import PLACEHOLDER_ANNOTATION
from bevel_tui.clusters.helm.release_charts import ReleaseCharts
from bevel_tui.clusters.interfaces import ChartProvider
from bevel_tui.clusters.kube.client import ApiError
from bevel_tui.clusters.observe import evaluate
from bevel_tui.clusters.read_answers import Readers
from bevel_tui.clusters.read_revisions import unpack_record
from bevel_tui.operations.deploy.run.step_tools import StepTools
from bevel_tui.plan.decide.steps.release_digests import LENGTH
from bevel_tui.plan.decide.steps.step_actions import PlannedCharts
from bevel_tui.plan.running.release_records import unpacked
from bevel_tui.plan.running.running import Running, apply_to_each
from bevel_tui.plan.running.running_cluster import RunningCluster
from bevel_tui.plan.running.step_questions import (
    ChartFiles,
    ChartPin,
    GivenSecrets,
    ImportedSource,
    LastLogLines,
    PatchedDigest,
    PinnedChart,
    SecretValues,
    UncorrectedChart,
    UnpackedRecord,
    ZoneChange,
)
from bevel_tui.reachability.dns.updates import UpdateError
from bevel_tui.records.located_chart import LocatedChart
from bevel_tui.records.objects import JsonView, Object
from bevel_tui.records.problem import Problem
from bevel_tui.records.steps import ReleaseStep
from bevel_tui.tasks import gather_all

#: the number of log lines that are searched for lost blocks
_LOG_LINES = 200


async def _locate_charts(tools: StepTools, question: PlannedCharts) -> dict[str, LocatedChart]:
    await _keep_placeholders(question.proposal.running, tools, question.releases)
    located = await gather_all(map(tools.charts.locate, question.releases))
    return {step.id: chart for step, chart in zip(question.releases, located, strict=True)}


async def _keep_placeholders(running: Running, tools: StepTools, releases: Sequence[ReleaseStep]) -> None:
    """Let a network that was installed from placeholders keep them.

    A simulated cluster gets Bevel's charts as soon as they are cached. But no real cluster would ever see an upgrade from a
    placeholder to the real chart.
    """
    charts = tools.charts
    if not isinstance(charts, ReleaseCharts):  # a program may have given the run other charts
        return
    cached = [step for step in releases if charts.uses_cache(step)]

    def has_placeholders(known: Running) -> bool:
        return any(apply_to_each(partial(_has_placeholder, known), cached))

    if await evaluate(has_placeholders, running, tools.clusters, {UnpackedRecord: unpack_record}):
        charts.keep_placeholders()


def _has_placeholder(running: Running, step: ReleaseStep) -> bool:
    revisions = running.revisions(step)
    try:
        release = RunningCluster(running, step.cluster).unpack(step, revisions[-1], unpacked) if revisions else {}
    except ValueError:
        return False
    return PLACEHOLDER_ANNOTATION in JsonView(release).mapping("chart", "metadata", "annotations")


async def digest_patched_chart(charts: ChartProvider, step: ReleaseStep) -> str:
    """Return the value of the label `PATCHED`. Raises BevelError."""
    if not isinstance(charts, ReleaseCharts):
        return "none"
    return (await charts.digest_patched(step)).removeprefix("sha256:")[:LENGTH]


def list_step_readers(tools: StepTools) -> Readers:
    """Return the readers that need the tools of a deployment."""
    charts = tools.charts

    async def read_secrets(question: GivenSecrets) -> SecretValues:
        return tools.secrets

    async def read_pin(question: ChartPin) -> PinnedChart | None:
        pin = bevel_release.load_release().charts.get(question.chart) if isinstance(charts, ReleaseCharts) else None
        if pin is None or pin.changed_templates is None:
            return None
        return PinnedChart(pin.version, pin.digest, frozenset(pin.changed_templates))

    async def read_source(question: ImportedSource) -> Object | None:
        return tools.inbox.received.source(question.step)

    async def read_zone(question: ZoneChange) -> tuple[str, str] | Problem:
        step, access = question.step, tools.clusters[question.step.cluster]
        try:
            change = await tools.reach.foresee(access, step, question.addresses, question.other_networks)
        except UpdateError as error:
            return error.problem
        return change.outcome, change.words

    async def read_log(question: LastLogLines) -> tuple[str, ...]:
        client, lines = tools.clusters[question.cluster].client, list[str]()
        for previous in (False, True):
            try:
                lines += await client.logs(
                    question.namespace, question.pod, question.container, previous=previous, tail=_LOG_LINES
                )
            except ApiError as error:
                if error.status == 0:
                    raise
        return tuple(lines)

    return {
        LastLogLines: read_log,
        PlannedCharts: partial(_locate_charts, tools),
        GivenSecrets: read_secrets,
        UnpackedRecord: unpack_record,
        UncorrectedChart: lambda question: charts.locate(question.step),
        PatchedDigest: lambda question: digest_patched_chart(charts, question.step),
        ChartPin: read_pin,
        ChartFiles: lambda question: cast("ReleaseCharts", charts).tree(
            replace(question.step, patches=question.patches)
        ),
        ImportedSource: read_source,
        ZoneChange: read_zone,
    }
