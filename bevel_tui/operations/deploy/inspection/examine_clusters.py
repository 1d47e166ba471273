"""The cluster checks of `bevel-tui doctor`, which test whether permissions and policies would allow a deployment."""

from __future__ import annotations

from functools import partial

from bevel_tui.clusters.observe import apply_rule
from bevel_tui.clusters.options import RunOptions
from bevel_tui.network.model import Network
from bevel_tui.operations.deploy.plan_diff import compare_deployment
from bevel_tui.operations.deploy.run.step_tools import StepTools
from bevel_tui.plan.decide.proposal import Proposal
from bevel_tui.plan.decide.steps.permissions import check_deploy_permissions
from bevel_tui.records.errors import BevelError, Code
from bevel_tui.records.survey import Answer

_answer = partial(Answer, topic="clusters")


async def examine_clusters(network: Network, options: RunOptions) -> list[Answer]:
    """Check permissions, policies, quotas and volumes without changing anything. Never raises BevelError.

    An unreachable cluster is only a warning, because users may set up their machine before the clusters exist.
    """
    try:
        async with compare_deployment(network, options) as (proposal, tools):
            return await _examine_proposal(proposal, tools)
    except BevelError as error:
        summary = " ".join((error.message, *error.details))
        if error.code is Code.ACCESS_DENIED:
            return [_answer(subject="permissions", status="failed", summary=summary, remedy=error.remedy)]
        summary = f"not checked: {summary}"
        return [_answer(subject="admission", status="warning", summary=summary, remedy=error.remedy)]


async def _examine_proposal(proposal: Proposal, tools: StepTools) -> list[Answer]:
    answers = []
    error = (await apply_rule(check_deploy_permissions, proposal, tools.clusters)).rejection
    if error:
        summary = "; ".join(error.details) or error.message
        answers.append(_answer(subject="permissions", status="failed", summary=summary, remedy=error.remedy))
    for obstacle in proposal.obstacles:
        summary = f"{obstacle.cause} [{obstacle.code}]"
        status = "failed" if obstacle.is_certain else "warning"
        answers.append(_answer(subject=obstacle.cluster, status=status, summary=summary, remedy=obstacle.remedy))
    for name in await apply_rule(_list_clusters_without_nodes, proposal, tools.clusters):
        summary = "capacity, taints and CPU architecture not checked: no Kubernetes node is visible"
        answers.append(_answer(subject=f"{name} nodes", status="skipped", summary=summary))
    passing = [name for name in tools.clusters if all(obstacle.cluster != name for obstacle in proposal.obstacles)]
    return answers + [_answer(subject=name, status="ok", summary="passed all admission checks") for name in passing]


def _list_clusters_without_nodes(proposal: Proposal) -> list[str]:
    return [name for name in proposal.running.clusters if not proposal.running.list_if_allowed(name, "v1", "Node")]
