"""Wait until hostnames resolve inside a cluster before starting a release's pods (the ``resolved`` `StepNeed`).

A DNS record that resolves on this machine may not resolve in a cluster yet, because the cluster's resolvers have cached
a negative response or forward the domain to other servers. Besu and GoQuorum resolve their peers only once, at startup,
so they would never find them. One probe pod per cluster looks up all hostnames that the cluster's releases are waiting
for.
"""

from __future__ import annotations

import asyncio
from typing import TYPE_CHECKING

from bevel_tui.operations.deploy.run.run_context import RunContext
from bevel_tui.plan.decide.decision import pair_releases
from bevel_tui.records.commands import kubectl
from bevel_tui.records.errors import BevelError, Code
from bevel_tui.records.steps import DnsStep, ReleaseStep, Step
from bevel_tui.text.enumerations import join_names

if TYPE_CHECKING:
    from bevel_tui.reachability.probe_pod.cluster_paths import PodReport

#: How long, in seconds, a cluster's resolvers may cache a negative response.
TIMEOUT_SECONDS = 300.0
#: Seconds between queries.
AGAIN = 2.0


def has_address_names(ctx: RunContext, step: DnsStep) -> bool:
    """Return whether the domain's hostnames embed the gateway's address and the preset's DNS mode is not ``skip``."""
    cluster = ctx.network.cluster(step.cluster)
    return ctx.network.has_address_names(cluster) and (cluster.dns or ctx.network.dns.mode) != "skip"


def _is_optional(ctx: RunContext, step: Step | None) -> bool:
    """Return whether the run may continue if the step's hostnames do not resolve.

    Hostnames with an embedded address are never optional, because they resolve without any records.
    """
    return isinstance(step, DnsStep) and step.mode == "skip" and not has_address_names(ctx, step)


async def wait_for_names(ctx: RunContext, step: ReleaseStep) -> bool:
    """Wait until pods can resolve every hostname that `step` needs. Return False if the run is stopped.

    Return True immediately if a probe pod cannot be started. Raises BevelError(STEP_FAILED) after `TIMEOUT_SECONDS` seconds,
    or ApiError.
    """
    needed_names = {name for need in step.waits if need.until == "resolved" for name in need.names}
    optional = any(_is_optional(ctx, ctx.progress.steps.get(need.step)) for need in step.waits)
    if needed_names <= ctx.resolved_names[step.cluster]:
        return True  # no need to queue behind other releases' queries
    loop = asyncio.get_running_loop()
    deadline = loop.time() + (0.0 if optional else TIMEOUT_SECONDS)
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
    """Look up the hostnames as soon as they point to the gateway, while the releases are still waiting for other steps.

    If no pod can run the query yet, or some hostnames do not resolve, `wait_for_names` tries again later.
    """
    decided = pair_releases(_list_waiting_releases(ctx, cluster), ctx.decisions)
    step = next((step for step, decision in decided if decision.action != "none"), None)
    if step is None or not await ctx.evaluate(lambda now: now.running.namespace(cluster, step.namespace).manifest):
        return
    async with ctx.query_locks[cluster]:
        await _query_names(ctx, step)


async def _query_names(ctx: RunContext, step: ReleaseStep) -> PodReport:
    """Look up all hostnames that the cluster's releases need, from the step's namespace, and record which resolve."""
    names = {
        name for release in _list_waiting_releases(ctx, step.cluster) for need in release.waits for name in need.names
    }
    report = await ctx.tools.reach.resolve_inside(ctx.access(step), str(step.namespace), sorted(names))
    if report.probe_log is not None:
        ctx.resolved_names[report.cluster] |= {name for name, addresses in report.probe_log.names.items() if addresses}
    return report


async def _try_query(ctx: RunContext, step: ReleaseStep) -> bool:
    """Look up the hostnames. Return False if no pod can run the query."""
    if step.cluster in ctx.unqueried_clusters:
        return False
    report = await _query_names(ctx, step)
    if report.probe_log is None:
        ctx.unqueried_clusters.add(step.cluster)
        text = f"Could not check whether pods in cluster {step.cluster} can resolve their peers' hostnames: {report.skipped}."
        ctx.notify(step, text)
    return step.cluster not in ctx.unqueried_clusters


def _give_up(ctx: RunContext, step: ReleaseStep, missing: list[str], *, failed: bool) -> None:
    access = ctx.access(step)
    text = (
        f"Pods in cluster {step.cluster} cannot resolve {join_names(missing, most=1)}. "
        f"Release {step.release} looks up its peers only when it starts, so it would never find them."
    )
    words = f"run dns-test --rm -i --restart=Never --image={ctx.network.probe_image} -- getent hosts {missing[0]}"
    command = kubectl(step.namespace, words).for_context(access.context)
    remedy = (
        "Configure the cluster's DNS to resolve the domain, then run the same command again. To test name resolution, run: "
        f"{command.render()}"
    )
    if failed:
        raise BevelError(Code.STEP_FAILED, text, remedy=remedy)
    ctx.warn(step, f"{text} {remedy}")


def _list_waiting_releases(ctx: RunContext, cluster: str) -> list[ReleaseStep]:
    """Return the cluster's releases that wait for hostnames to resolve."""
    releases = (step for step in ctx.plan.steps if isinstance(step, ReleaseStep) and step.cluster == cluster)
    return [step for step in releases if any(need.until == "resolved" for need in step.waits)]
