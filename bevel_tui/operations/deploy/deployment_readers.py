"""The readers that fetch the data for a deployment's queries.

Helm, charts and passwords are loaded only when `decide` first needs a chart.
"""

from __future__ import annotations

from collections.abc import Awaitable, Callable
from functools import partial

from bevel_tui.clusters.connected_cluster import ConnectedCluster
from bevel_tui.clusters.exchange.inbox import Inbox
from bevel_tui.clusters.options import RunOptions
from bevel_tui.clusters.read_answers import Readers
from bevel_tui.operations.deploy.admission.review import find_obstacles
from bevel_tui.operations.deploy.install.render_check import render_each_chart
from bevel_tui.operations.deploy.readers.plan_readers import list_readers
from bevel_tui.operations.deploy.readers.step_readers import list_step_readers
from bevel_tui.operations.deploy.run.backend_interface import BackendFactories
from bevel_tui.operations.deploy.run.step_tools import StepTools
from bevel_tui.plan.decide.decision import list_unsettled
from bevel_tui.plan.decide.proposal import Proposal
from bevel_tui.plan.decide.steps.admission import AdmissionTrial
from bevel_tui.plan.decide.steps.step_actions import PlannedCharts
from bevel_tui.plan.observed.questions import ImportedBundles
from bevel_tui.records.problem import Problem


def list_deployment_readers(
    clusters: dict[str, ConnectedCluster],
    options: RunOptions,
    backends: BackendFactories,
    inbox: Inbox,
    open_tools: Callable[[Proposal], Awaitable[StepTools]],
) -> Readers:
    """Return the readers for one observation. `open_tools` is called at most once, when the proposal has a plan."""
    readers = dict(list_readers(clusters, options, backends))

    async def open_and_locate(question: PlannedCharts) -> object:
        tools = await open_tools(question.proposal.conclude())
        readers.update({**list_step_readers(tools), AdmissionTrial: partial(_try_admission, tools)})
        return await readers[PlannedCharts](question)

    readers[PlannedCharts] = open_and_locate
    readers[ImportedBundles] = lambda _question: inbox.summarize()
    return readers


async def _try_admission(tools: StepTools, question: AdmissionTrial) -> list[Problem]:
    """Run the admission checks. If the run will execute, render every chart first to catch errors before any change."""
    proposal = question.proposal
    if not list_unsettled(proposal.decisions):
        return []
    rendered = await render_each_chart(proposal, tools) if proposal.command.scope == "execution" else {}
    return await find_obstacles(proposal, tools, rendered)
