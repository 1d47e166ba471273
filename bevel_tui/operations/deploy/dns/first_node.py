"""Get a node for a cluster that has none, such as a new GKE Autopilot cluster, while its gateway waits for an address.

GKE creates no load balancer without nodes, and autoscalers add no node for a DaemonSet such as HAProxy Ingress. Any
other pending pod makes them add one, so an idle Job runs until the address exists.
"""

from __future__ import annotations

import asyncio

from bevel_tui.clusters.kube.client import ApiError
from bevel_tui.operations.deploy.dns import gateway_step
from bevel_tui.operations.deploy.run.run_context import RunContext
from bevel_tui.operations.deploy.run.task_scheduler import Result
from bevel_tui.plan.pod_settings import apply_to_job
from bevel_tui.reachability.probe_pod.job import ROLE
from bevel_tui.records.labels import network_labels
from bevel_tui.records.network import Network
from bevel_tui.records.objects import Object
from bevel_tui.records.restricted_job import restricted_job
from bevel_tui.records.steps import AddressStep
from bevel_tui.tasks import run_tasks

NO_NODES = "cluster-without-nodes"
_ROLE = "first-node"
#: a gateway that has its address by then costs no further request
_DELAY_SECONDS = 3.0
#: the Job ends by itself if this process is killed
_IDLE_SECONDS = 600


async def wait_for_address(ctx: RunContext, step: AddressStep) -> Result:
    """Perform the address step, and meanwhile request a node if the cluster has none. Raises ApiError."""
    async with run_tasks(_request_node(ctx, step)):
        return await gateway_step.perform(ctx, step)


async def _request_node(ctx: RunContext, step: AddressStep) -> None:
    """Keep a pod in a cluster without nodes until cancelled."""
    if not step.needs:  # the namespace of an existing gateway is not ours
        return
    await asyncio.sleep(_DELAY_SECONDS)
    access = ctx.access(step)
    try:
        if await access.client.list("v1", "Node"):
            return
    except ApiError:  # a deployment does not need the right to list nodes
        return
    from bevel_tui.clusters import jobs

    situation = f"Cluster {step.cluster} has no nodes, so its gateway may not get an address."
    job = _build_idle_job(ctx.proposal.network, step, jobs.name_job(_ROLE))
    try:
        async with jobs.start_job(access, job):
            ctx.warn(
                step,
                f"{situation} A temporary pod asks its autoscaler for one. Without an autoscaler, add a node.",
                code=NO_NODES,
            )
            await asyncio.Future()
    except jobs.JobFailed as failure:
        ctx.warn(
            step, f"{situation} Add a node, because the request for one failed: {failure.problem.cause}.", code=NO_NODES
        )


def _build_idle_job(network: Network, step: AddressStep, name: str) -> Object:
    job = restricted_job(
        name,
        str(step.service.namespace),
        {**network_labels(network.name), ROLE: _ROLE},
        container="idle",
        image=network.probe_image,
        script=f"sleep {_IDLE_SECONDS}",
        arguments=(),
        environment={},
        memory="32Mi",
        deadline=_IDLE_SECONDS,
    )
    return apply_to_job(network, step.cluster, job)
