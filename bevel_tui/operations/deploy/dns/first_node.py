"""Trigger a scale-up in a cluster with no nodes, such as a new GKE Autopilot cluster, so the gateway gets an address.

GKE does not create a load balancer without nodes, and autoscalers do not add a node for a DaemonSet such as HAProxy
Ingress. Any other pending pod does trigger a scale-up, so an idle Job is kept running until the address is assigned.
Another one keeps an autoscaler from removing the gateway's last node while a run waits for a link to that gateway.
"""

from __future__ import annotations

import asyncio
from contextlib import suppress

from bevel_tui.clusters.kube.client import ApiError
from bevel_tui.kubernetes_objects.restricted_job import restricted_job
from bevel_tui.operations.deploy.dns import gateway_step
from bevel_tui.operations.deploy.run.run_context import RunContext
from bevel_tui.operations.deploy.run.task_scheduler import Result
from bevel_tui.plan.pod_settings import apply_to_job
from bevel_tui.reachability.probe_pod.job import ROLE
from bevel_tui.records.labels import network_labels
from bevel_tui.records.network import Network
from bevel_tui.records.objects import Object
from bevel_tui.records.steps import AddressStep
from bevel_tui.tasks import run_tasks

NO_NODES = "cluster-without-nodes"
_ROLE = "first-node"
#: If the gateway gets its address within this time, no extra request is sent.
_DELAY_SECONDS = 3.0
#: Makes the Job finish on its own if this process is killed.
_IDLE_SECONDS = 600
#: Leaves time for the pod to start.
_DEADLINE_SECONDS = 2 * _IDLE_SECONDS


async def wait_for_address(ctx: RunContext, step: AddressStep) -> Result:
    """Run the address step, requesting a node in the meantime if the cluster has none. Raises ApiError."""
    async with run_tasks(_request_node(ctx, step)):
        return await gateway_step.perform(ctx, step)


async def _request_node(ctx: RunContext, step: AddressStep) -> None:
    """If the cluster has no nodes, keep an idle Job in it until this task is cancelled."""
    if not step.needs:  # an existing gateway's namespace belongs to someone else
        return
    await asyncio.sleep(_DELAY_SECONDS)
    access = ctx.access(step)
    try:
        if await access.client.list("v1", "Node"):
            return
    except ApiError:  # deploying does not require permission to list nodes
        return
    from bevel_tui.clusters import jobs

    situation = f"Cluster {step.cluster} has no Kubernetes nodes, so its gateway may not get an address."
    job = _build_idle_job(ctx.proposal.network, step, jobs.name_job(_ROLE))
    try:
        async with jobs.start_job(access, job):
            ctx.warn(
                step,
                f"{situation} Started a temporary pod to trigger a scale-up. If there is no autoscaler, add a node.",
                code=NO_NODES,
            )
            await asyncio.Future()
    except jobs.JobFailed as failure:
        ctx.warn(
            step,
            f"{situation} Could not trigger the autoscaler: {failure.problem.cause}. Add a node manually.",
            code=NO_NODES,
        )


async def keep_node(ctx: RunContext, step: AddressStep) -> None:
    """Keep an idle Job in the gateway's cluster until this task is cancelled, if the cluster allows one."""
    if not step.needs or ctx.network.gateway.type != "haproxy":  # other gateways are Deployments, which keep their node
        return
    from bevel_tui.clusters import jobs

    with suppress(jobs.JobFailed):
        while True:
            job = _build_idle_job(ctx.proposal.network, step, jobs.name_job(_ROLE))
            await jobs.run_job(ctx.access(step), job, _DEADLINE_SECONDS)
            await asyncio.sleep(_DELAY_SECONDS)  # an image without `sleep` must not cause a flood of Jobs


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
        deadline=_DEADLINE_SECONDS,
    )
    return apply_to_job(network, step.cluster, job)
