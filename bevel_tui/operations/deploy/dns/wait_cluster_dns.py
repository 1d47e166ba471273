"""Check that pods of a cluster resolve host names before a release's pods start (`StepNeed` ``resolved``).

A DNS record that this machine finds may still be unknown in a cluster: its resolvers cache the negative answer, or
forward the domain to other servers. Besu and GoQuorum resolve their peers only once, at the start, and would never find
them. One probe pod per cluster queries all names that the cluster's releases wait for.
"""

from __future__ import annotations

import asyncio
from typing import TYPE_CHECKING

from bevel_tui.operations.deploy.run.run_context import RunContext
from bevel_tui.plan.decide.decision import pair_releases
from bevel_tui.records.errors import BevelError, Code
from bevel_tui.records.steps import DnsStep, ReleaseStep, Step
from bevel_tui.records.text.enumerations import join_names
from bevel_tui.records.text.shell import kubectl

if TYPE_CHECKING:
    from bevel_tui.reachability.probe_pod.cluster_paths import PodReport

#: seconds for which a cluster's resolvers may cache a negative answer
PATIENCE = 300.0
#: seconds between two queries
AGAIN = 2.0


def has_address_names(ctx: RunContext, step: DnsStep) -> bool:
    """Whether the names of a domain contain the gateway's address, and the preset does not say that no run waits for names."""
    cluster = ctx.network.cluster(step.cluster)
    return ctx.network.has_address_names(cluster) and (cluster.dns or ctx.network.dns.mode) != "skip"


def _is_optional(ctx: RunContext, step: Step | None) -> bool:
    """Whether the run continues although names do not resolve. Those that contain an address resolve without records."""
    return isinstance(step, DnsStep) and step.mode == "skip" and not has_address_names(ctx, step)


async def wait_for_names(ctx: RunContext, step: ReleaseStep) -> bool:
    """Wait until pods resolve every name that `step` needs. Return False if the run stops.

    Returns True at once if no probe pod may run. Raises BevelError(STEP_FAILED) after `PATIENCE` seconds, and
    ApiError.
    """
    needed_names = {name for need in step.waits if need.until == "resolved" for name in need.names}
    optional = any(_is_optional(ctx, ctx.progress.steps.get(need.step)) for need in step.waits)
    if needed_names <= ctx.resolved_names[step.cluster]:
        return True  # without waiting for queries on behalf of other releases
    loop = asyncio.get_running_loop()
    deadline = loop.time() + (0.0 if optional else PATIENCE)
    async with ctx.query_locks[step.cluster]:
        while needed_names - ctx.resolved_names[step.cluster]:
            if not await _try_query(ctx, step):
                return True
            missing = sorted(needed_names - ctx.resolved_names[step.cluster])
            if not missing:
                return True
            if loop.time() + AGAIN > deadline:
                _give_up(ctx, step, missing, failed=not optional)
                return True
            ctx.report_wait(step, f"pods in cluster {step.cluster} to resolve {join_names(missing, most=1)}")
            if await ctx.cancel.pause(AGAIN):
                return False
    return True


async def query_early(ctx: RunContext, cluster: str) -> None:
    """Query the names as soon as they lead to the gateway, while the releases still wait for other steps.

    If no pod can run the query yet, or names are still unknown, `wait_for_names` queries them again.
    """
    decided = pair_releases(_waiting_releases(ctx, cluster), ctx.decisions)
    step = next((step for step, decision in decided if decision.action != "none"), None)
    if step is None or not await ctx.evaluate(lambda now: now.running.namespace(cluster, step.namespace).manifest):
        return
    async with ctx.query_locks[cluster]:
        await _query_names(ctx, step)


async def _query_names(ctx: RunContext, step: ReleaseStep) -> PodReport:
    """Query all names that releases of the cluster wait for, in the namespace of `step`, and note those that resolve."""
    names = {name for release in _waiting_releases(ctx, step.cluster) for need in release.waits for name in need.names}
    report = await ctx.tools.reach.resolve_inside(ctx.access(step), str(step.namespace), sorted(names))
    if report.probe_log is not None:
        ctx.resolved_names[report.cluster] |= {name for name, addresses in report.probe_log.names.items() if addresses}
    return report


async def _try_query(ctx: RunContext, step: ReleaseStep) -> bool:
    """Query the names, and return False if no pod can run the query."""
    if step.cluster not in ctx.unqueried_clusters and (report := await _query_names(ctx, step)).probe_log is None:
        ctx.unqueried_clusters.add(step.cluster)
        text = f"bevel-tui could not check whether pods in cluster {step.cluster} can resolve the names of their peers: {report.skipped}."
        ctx.notify(step, text)
    return step.cluster not in ctx.unqueried_clusters


def _give_up(ctx: RunContext, step: ReleaseStep, missing: list[str], *, failed: bool) -> None:
    access = ctx.access(step)
    text = (
        f"Pods in cluster {step.cluster} cannot resolve {join_names(missing, most=1)}. "
        f"Release {step.release} looks up its peers only when it starts, so it would never find them."
    )
    remedy = (
        "Configure the cluster's DNS to resolve the domain, then run the same command again. To test name resolution, run: "
        f"{kubectl(access.context, step.namespace)} run dns-test --rm -i --restart=Never "
        f"--image={ctx.network.probe_image} -- getent hosts {missing[0]}"
    )
    if failed:
        raise BevelError(Code.STEP_FAILED, text, remedy=remedy)
    ctx.warn(step, f"{text} {remedy}")


def _waiting_releases(ctx: RunContext, cluster: str) -> list[ReleaseStep]:
    """The releases of a cluster that wait for names."""
    releases = (step for step in ctx.plan.steps if isinstance(step, ReleaseStep) and step.cluster == cluster)
    return [step for step in releases if any(need.until == "resolved" for need in step.waits)]
