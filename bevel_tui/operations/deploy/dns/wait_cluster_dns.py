"""Check that pods of a cluster resolve host names before a release's pods start (`StepNeed` ``resolved``).

A DNS record that this machine finds may still be unknown in a cluster: its resolvers cache the negative answer, or
forward the domain to other servers. Besu and GoQuorum resolve their peers only once, at the start, and would never find
them. One probe pod per cluster queries all names that the cluster's releases wait for.
"""

from __future__ import annotations

import asyncio
from typing import TYPE_CHECKING

from bevel_tui.operations.deploy.run.run_context import RunContext
from bevel_tui.records.errors import BevelError, Code
from bevel_tui.records.events import Notice, StepWaiting
from bevel_tui.records.steps import DnsStep, ReleaseStep
from bevel_tui.records.text.shell import kubectl

if TYPE_CHECKING:
    from bevel_tui.reachability.probe_pod.cluster_paths import PodReport

#: seconds for which a cluster's resolvers may cache a negative answer
PATIENCE = 300.0
#: seconds between two queries
AGAIN = 2.0


def is_optional(ctx: RunContext, step: DnsStep) -> bool:
    """Whether the run continues although names of a domain do not resolve.

    Names that contain the address of their gateway need no records, so they resolve although nobody creates any.
    """
    cluster = ctx.network.cluster(step.cluster)
    has_address_names = ctx.network.has_address_names(cluster) and (cluster.dns or ctx.network.dns.mode) != "skip"
    return step.mode == "skip" and not has_address_names


async def wait_for_names(ctx: RunContext, step: ReleaseStep) -> bool:
    """Wait until pods resolve every name that `step` needs. Return False if the run stops.

    Returns True at once if no probe pod may run. Raises BevelError(STEP_FAILED) after `PATIENCE` seconds, and
    ApiError.
    """
    needed_names = {name for need in step.waits if need.until == "resolved" for name in need.names}
    optional = any(
        isinstance(s := ctx.progress.steps.get(need.step), DnsStep) and is_optional(ctx, s) for need in step.waits
    )
    if needed_names <= ctx.resolved_names[step.cluster]:
        return True  # without waiting for queries on behalf of other releases
    loop = asyncio.get_running_loop()
    deadline = loop.time() + (0.0 if optional else PATIENCE)
    async with ctx.query_locks[step.cluster]:
        while missing := sorted(needed_names - ctx.resolved_names[step.cluster]):
            if step.cluster in ctx.unqueried_clusters:
                return True
            if not await _query_names(ctx, step) or not (
                missing := sorted(needed_names - ctx.resolved_names[step.cluster])
            ):
                return True
            if loop.time() + AGAIN > deadline:
                _give_up(ctx, step, missing, failed=not optional)
                return True
            waiting = f"pods in cluster {step.cluster} to resolve {missing[0]}" + _and_more(missing)
            ctx.emit(StepWaiting(step=step.id, cluster=step.cluster, waiting_for=(waiting,)))
            if await ctx.cancel.pause(AGAIN):
                return False
    return True


async def query_early(ctx: RunContext, cluster: str) -> None:
    """Query the names as soon as they lead to the gateway, while the releases still wait for other steps.

    If no pod can run the query yet, or names are still unknown, `wait_for_names` queries them again.
    """
    changing = (
        s for s in _waiting_releases(ctx, cluster) if s.id in ctx.decisions and ctx.decisions[s.id].action != "none"
    )
    step = next(changing, None)
    if step is None or not await ctx.evaluate(lambda now: now.running.namespace(cluster, step.namespace).manifest):
        return
    async with ctx.query_locks[cluster]:
        _record_resolved(ctx, await _run_query(ctx, step))


async def _run_query(ctx: RunContext, step: ReleaseStep) -> PodReport:
    """Query all names that releases of the cluster wait for, in the namespace of `step`."""
    names = {name for release in _waiting_releases(ctx, step.cluster) for need in release.waits for name in need.names}
    return await ctx.tools.reach.resolve_inside(ctx.access(step), str(step.namespace), sorted(names))


def _record_resolved(ctx: RunContext, report: PodReport) -> None:
    if report.probe_log is not None:
        ctx.resolved_names[report.cluster] |= {name for name, addresses in report.probe_log.names.items() if addresses}


async def _query_names(ctx: RunContext, step: ReleaseStep) -> bool:
    """Query the names, and return False if no pod can run the query."""
    report = await _run_query(ctx, step)
    _record_resolved(ctx, report)
    if report.probe_log is None:
        ctx.unqueried_clusters.add(step.cluster)
        text = f"bevel-tui could not check whether pods in cluster {step.cluster} can resolve the names of their peers: {report.skipped}."
        ctx.emit(Notice(cluster=step.cluster, step=step.id, text=text))
    return report.probe_log is not None


def _give_up(ctx: RunContext, step: ReleaseStep, missing: list[str], *, failed: bool) -> None:
    access = ctx.access(step)
    text = (
        f"Pods in cluster {step.cluster} cannot resolve {missing[0]}{_and_more(missing)}. "
        f"Release {step.release} looks up its peers only when it starts, so it would never find them."
    )
    remedy = (
        "Configure the cluster's DNS to resolve the domain, then run the same command again. To test name resolution, run: "
        f"{kubectl(access.context, step.namespace)} run dns-test --rm -i --restart=Never "
        f"--image={ctx.network.probe_image} -- getent hosts {missing[0]}"
    )
    if failed:
        raise BevelError(Code.STEP_FAILED, text, remedy=remedy)
    ctx.emit(Notice(level="warning", cluster=step.cluster, step=step.id, text=f"{text} {remedy}"))


def _waiting_releases(ctx: RunContext, cluster: str) -> list[ReleaseStep]:
    """The releases of a cluster that wait for names."""
    releases = (step for step in ctx.plan.steps if isinstance(step, ReleaseStep) and step.cluster == cluster)
    return [step for step in releases if any(need.until == "resolved" for need in step.waits)]


def _and_more(missing: list[str]) -> str:
    return f" and {len(missing) - 1} more" if len(missing) > 1 else ""
