"""Test rendering: one release of every chart is rendered before any change, so that errors in charts are found early.

Only the first release of each chart is rendered, because each needs a Helm process. Placeholders are not rendered, because
they are generated from the same values. A release is skipped if its values are only known during the run (addresses of
gateways, output of Jobs).
"""

from __future__ import annotations

import asyncio
from collections.abc import Iterable

from bevel_tui.operations.deploy.run.step_tools import StepTools
from bevel_tui.operations.deploy.step_readers import render_step
from bevel_tui.plan.decide.decision import may_change, pair_releases
from bevel_tui.plan.decide.proposal import Proposal
from bevel_tui.records.steps import ReleaseStep
from bevel_tui.tasks import gather_all


async def render_each_chart(proposal: Proposal, tools: StepTools) -> dict[str, str | None]:
    """Render one release of each chart, and return the result of `render_releases`.

    Raises BevelError(CHART_RENDER) with Helm's message, and the errors of `ChartProvider.prepare`.
    """
    first: dict[str, ReleaseStep] = {}
    for step, decision in pair_releases(proposal.plan.steps, proposal.decisions):
        if decision.located is not None and not decision.located.is_placeholder and may_change(decision):
            first.setdefault(decision.located.digest, decision.form or step)
    return await render_releases(tools, first.values())


async def render_releases(tools: StepTools, steps: Iterable[ReleaseStep]) -> dict[str, str | None]:
    """Return the manifests of releases by their ids; None if their values are not known yet. Raises BevelError."""
    bound = asyncio.Semaphore(tools.options.helm_processes)

    async def render(step: ReleaseStep) -> tuple[str, str | None]:
        async with bound:
            return step.id, await render_step(tools, step, "install", {})

    return dict(await gather_all(render(step) for step in steps))
