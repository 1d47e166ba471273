"""The second decision of a deployment: what each step does, and what follows from that.

It is separate from `decide` because it needs charts and passwords, which a refused deployment should not have to fetch.
The rules are pure. This module only answers their questions, and adds the answers to the same `Running`.
"""

from __future__ import annotations

import asyncio
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import replace
from functools import partial
from typing import Any, cast

from bevel_tui.clusters.gather import gather_all
from bevel_tui.clusters.helm import bevel_release
from bevel_tui.clusters.helm.generated_charts import PLACEHOLDER_ANNOTATION
from bevel_tui.clusters.helm.release_charts import ReleaseCharts
from bevel_tui.clusters.interfaces import ChartProvider
from bevel_tui.clusters.kube.client import ApiError
from bevel_tui.clusters.observe import Readers, apply_rule, begin_observation, evaluate
from bevel_tui.operations.deploy.probe.newest_blocks import read_newest_blocks
from bevel_tui.operations.deploy.run.run_context import RunContext
from bevel_tui.operations.deploy.run.step_tools import StepTools
from bevel_tui.plan.decide.decision import Decision
from bevel_tui.plan.decide.proposal import Proposal
from bevel_tui.plan.decide.steps.adopted_release_values import list_secret_texts
from bevel_tui.plan.decide.steps.foreign_releases import judge_replacements
from bevel_tui.plan.decide.steps.release_digests import LENGTH
from bevel_tui.plan.decide.steps.returning_nodes import plan_returns
from bevel_tui.plan.decide.steps.revocations import plan_revocations
from bevel_tui.plan.decide.steps.step_actions import decide_steps, list_own_steps
from bevel_tui.plan.decide.steps.step_effects import judge_step_effects
from bevel_tui.plan.running.questions import NewestBlocks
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
    UncorrectedChart,
    Unpacked,
    ZoneChange,
)
from bevel_tui.reachability.dns.updates import UpdateError
from bevel_tui.records.objects import Object, get_metadata
from bevel_tui.records.problem import Problem
from bevel_tui.records.steps import ReleaseStep, Step

#: the number of log lines that are searched for lost blocks
_LOG_LINES = 200


async def compare_steps(proposal: Proposal, tools: StepTools) -> Proposal:
    """Return the proposal with a decision for each step, and with the effects and refusals of these. Raises BevelError."""
    proposal = await _add_decisions(proposal, tools, list_own_steps(proposal))
    if any(refusal.is_about_state for refusal in proposal.refusals):
        return proposal
    rules = [plan_returns, judge_replacements]
    if proposal.command.plan is None:  # a plan of the caller has no past to compare with
        rules += [judge_step_effects, plan_revocations]
    for rule in rules:
        proposal = await apply_rule(rule, proposal, tools.clusters, _list_readers(tools))
    return proposal


async def compare_again(ctx: RunContext, only: str | None = None) -> None:
    """Decide all steps again, or `only` one, from a new observation during the execution. Raises BevelError."""
    known = {name: decision for name, decision in ctx.decisions.items() if only not in (None, name)}
    proposal = replace(ctx.proposal, running=begin_observation(ctx.network, ctx.clusters), decisions=known)
    steps = [step for step in list_own_steps(proposal) if only in (None, step.id)]
    decisions = (await _add_decisions(proposal, ctx.tools, steps)).decisions
    ctx.emit.hide(list_kept_secrets(decisions))
    if only is None:
        ctx.decisions = dict(decisions)
    elif only in decisions:
        ctx.decisions[only] = decisions[only]


def list_kept_secrets(decisions: Mapping[str, Decision]) -> Iterator[str]:
    """Yield the passwords that adopted releases keep. Events must not contain them."""
    for decision in decisions.values():
        if decision.form is not None and decision.records:
            yield from list_secret_texts(decision.form.values)


async def _add_decisions(proposal: Proposal, tools: StepTools, steps: Sequence[Step]) -> Proposal:
    running = replace(proposal.running, answers={**proposal.running.answers, GivenSecrets(): tools.secrets})
    releases = [step for step in steps if isinstance(step, ReleaseStep)]
    running = await _keep_placeholders(running, tools, releases)
    located = await gather_all(map(tools.charts.locate, releases))
    charts = {step.id: chart for step, chart in zip(releases, located, strict=True)}

    def add_decisions(observed: Proposal) -> Proposal:
        decisions = decide_steps(observed, steps, charts, proposal.decisions)
        # unpacked releases and charts are large, and a run keeps its proposal until its end
        answers = {q: a for q, a in observed.running.answers.items() if not isinstance(q, Unpacked | ChartFiles)}
        return replace(observed, running=replace(observed.running, answers=answers), decisions=decisions)

    return await apply_rule(add_decisions, replace(proposal, running=running), tools.clusters, _list_readers(tools))


async def _keep_placeholders(running: Running, tools: StepTools, releases: Sequence[ReleaseStep]) -> Running:
    """Let a network that was installed from placeholders keep them. Return `running` with what was read for this.

    A simulated cluster gets Bevel's charts as soon as they are cached. But no real cluster would ever see an upgrade from a
    placeholder to the real chart.
    """
    charts = tools.charts
    if not isinstance(charts, ReleaseCharts):  # a program may have given the run other charts
        return running
    cached = [step for step in releases if charts.uses_cache(step)]

    def find_placeholders(known: Running) -> tuple[bool, Running]:
        return any(apply_to_each(partial(_has_placeholder, known), cached)), known

    has_placeholders, running = await evaluate(find_placeholders, running, tools.clusters, _list_readers(tools))
    if has_placeholders:
        charts.keep_placeholders()
    return running


def _has_placeholder(running: Running, step: ReleaseStep) -> bool:
    revisions = running.revisions(step)
    try:
        release = RunningCluster(running, step.cluster).unpack(step, revisions[-1], unpacked) if revisions else {}
    except ValueError:
        return False
    return PLACEHOLDER_ANNOTATION in (get_metadata(release.get("chart") or {}).get("annotations") or {})


async def digest_patched_chart(charts: ChartProvider, step: ReleaseStep) -> str:
    """Return the value of the label `PATCHED`. Raises BevelError."""
    if not isinstance(charts, ReleaseCharts):
        return "none"
    return (await charts.digest_patched(step)).removeprefix("sha256:")[:LENGTH]


async def unpack_record(question: Unpacked[Any]) -> Any:
    """Answer the question in another thread, so that the run's other tasks go on."""
    try:
        return await asyncio.to_thread(question.unpack, question.record)
    except ValueError as error:
        return error


def _list_readers(tools: StepTools) -> Readers:
    charts = tools.charts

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
        NewestBlocks: partial(read_newest_blocks, tools.reach, tools.clusters),
        Unpacked: unpack_record,
        UncorrectedChart: lambda question: charts.locate(question.step),
        PatchedDigest: lambda question: digest_patched_chart(charts, question.step),
        ChartPin: read_pin,
        ChartFiles: lambda question: cast("ReleaseCharts", charts).tree(
            replace(question.step, patches=question.patches)
        ),
        ImportedSource: read_source,
        ZoneChange: read_zone,
    }
