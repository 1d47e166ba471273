"""What a DNS step adds while its domain moves from one gateway to another.

The plan keeps the former gateway and its routes until the DNS steps have ended (`plan.route_chart`). So a step moves the
names only when the new gateway answers, and ends only when no resolver can have the former address any more.
"""

from __future__ import annotations

from bevel_tui.clusters.gateway_service import read_gateway_service
from bevel_tui.operations.deploy.dns.addresses import gateway_of
from bevel_tui.operations.deploy.run.run_context import RunContext
from bevel_tui.operations.deploy.run.task_scheduler import Result
from bevel_tui.platforms.registry import platform
from bevel_tui.records.kubernetes.readiness import balancer_addresses
from bevel_tui.records.steps import AddressStep, DnsStep, Endpoint, ReleaseStep

#: seconds between two trials of the new gateway
_AGAIN = 2.0
_STOPPED = Result("cancelled", "stopped; the former gateway still serves the network")


async def find_former_gateway(ctx: RunContext, step: DnsStep) -> AddressStep | None:
    """Return the gateway that served the step's domain before this run, if it is another one and exists. Raises ApiError."""
    if not platform(ctx.network.platform.type).has_own_routes(ctx.network.gateway.type):
        return None
    former_steps = {each.id: each for each in ctx.proposal.former_steps}
    names, former = former_steps.get(step.id), former_steps.get(step.address_step)
    if not isinstance(names, DnsStep) or names.domain != step.domain or not isinstance(former, AddressStep):
        return None
    if former.service == gateway_of(ctx.plan, step).service:
        return None
    return former if await read_gateway_service(ctx.access(step).client.get, former) else None


async def wait_for_new_gateway(ctx: RunContext, step: DnsStep, former: AddressStep) -> Result | None:
    """Return None when the running nodes answer through the new gateway, or else the result of a stop. Raises ApiError."""
    access, addresses = ctx.access(step), ctx.progress.gateway_addresses[step.address_step]
    endpoints = _list_served_endpoints(ctx, step.cluster)
    former_addresses = balancer_addresses(await read_gateway_service(access.client.get, former) or {})
    silent = await ctx.tools.reach.try_gateway(access, endpoints, former_addresses)
    # a node that is down says nothing about a gateway, but some node must prove the new one
    endpoints = [endpoint for endpoint in endpoints if endpoint.id not in silent] or endpoints
    reported = ""
    while failures := await ctx.tools.reach.try_gateway(access, endpoints, addresses):
        waiting = f"an answer through the new gateway, before the names move: {min(failures.values())}"
        if waiting != reported:
            reported = waiting
            ctx.report_wait(step, waiting)
        await ctx.cancel.pause(_AGAIN)
        if ctx.cancel.stopping.is_set():
            return _STOPPED
    text = f"The new gateway at {' '.join(addresses)} serves {len(endpoints)} endpoints, so {step.domain} can move."
    ctx.notify(step, text, code="gateway-answers")
    _exempt_from_rollback(ctx, step.needs)
    return None


def _list_served_endpoints(ctx: RunContext, cluster: str) -> list[Endpoint]:
    """The exposed endpoints of installed releases that the last deployment had too."""
    former = {each for node in ctx.proposal.former_steps if isinstance(node, ReleaseStep) for each in node.endpoints}
    endpoints: list[Endpoint] = []
    for node in ctx.plan.steps:
        if isinstance(node, ReleaseStep) and node.id in ctx.decisions and ctx.decisions[node.id].records:
            endpoints += node.endpoints
    return [
        endpoint for endpoint in endpoints if endpoint.cluster == cluster and endpoint.exposed and endpoint in former
    ]


def _exempt_from_rollback(ctx: RunContext, step_ids: tuple[str, ...]) -> None:
    """A rollback does not move the names back, so it must leave what they lead to."""
    for step_id in step_ids:
        ctx.progress.created.discard(step_id)
        _exempt_from_rollback(ctx, ctx.progress.steps[step_id].needs)


async def wait_for_caches(ctx: RunContext, step: DnsStep) -> Result:
    """Wait until the former records have expired in the resolvers of clients and of other members."""
    if ctx.access(step).simulation is None:
        ctx.report_wait(step, f"resolvers to forget the former gateway (dns.ttl: {ctx.network.dns.ttl} seconds)")
        await ctx.cancel.pause(ctx.network.dns.ttl)
    return _STOPPED if ctx.cancel.stopping.is_set() else Result("ok")
