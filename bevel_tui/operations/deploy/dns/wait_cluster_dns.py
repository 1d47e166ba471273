"""Wait until hostnames resolve inside a cluster before starting a release's pods (the ``resolved`` `StepNeed`).

A DNS record that resolves on this machine may not resolve in a cluster yet, because the cluster's resolvers have cached
a negative response or forward the domain to other servers. Besu and GoQuorum resolve their peers only once, at startup,
so they would never find them. One probe pod per cluster looks up all hostnames that the cluster's releases are waiting
for. The link test's pod usually has the answers already.
"""

from __future__ import annotations

import asyncio
from typing import TYPE_CHECKING

from bevel_tui.operations.deploy.run.run_context import RunContext
from bevel_tui.reachability.probe_pod.script import HostProbe
from bevel_tui.records.commands import kubectl
from bevel_tui.records.errors import BevelError, Code
from bevel_tui.records.remedy import advise
from bevel_tui.records.steps import DnsStep, ReleaseStep, Step
from bevel_tui.text.enumerations import join_names

if TYPE_CHECKING:
    from bevel_tui.reachability.probe_pod.pod_report import PodReport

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


async def _query_names(ctx: RunContext, step: ReleaseStep) -> PodReport:
    """Look up all hostnames that the cluster's releases need, from the step's namespace, and record which resolve."""
    names = list_awaited_names(ctx, step.cluster)
    report = await ctx.tools.reach.probe_inside(
        ctx.access(step), str(step.namespace), list(map(HostProbe, sorted(names)))
    )
    record_names(ctx, report)
    return report


def record_names(ctx: RunContext, report: PodReport) -> None:
    """Record the hostnames that a probe pod has resolved, so that no release waits for them."""
    if report.probe_log is not None:
        ctx.resolved_names[report.cluster] |= {name for name, addresses in report.probe_log.names.items() if addresses}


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
    remedy = advise(
        "Configure the cluster's DNS to resolve the domain, then run the same command again. To test name resolution, run: ",
        command,
    )
    if failed:
        raise BevelError(Code.STEP_FAILED, text, remedy=remedy)
    ctx.warn(step, f"{text} {remedy.spell()}")


def list_awaited_names(ctx: RunContext, cluster: str) -> set[str]:
    """Return the hostnames that the cluster's releases wait for."""
    releases = (step for step in ctx.plan.steps if isinstance(step, ReleaseStep) and step.cluster == cluster)
    return {name for release in releases for need in release.waits for name in need.names}
