"""Trace the network paths that a stalled or failed release depends on, up to the nodes.

Some Jobs connect to other nodes through a gateway, and their logs rarely say more than "deadline exceeded". This module
runs the checks for the release's paths alone, from this machine and from a pod in the release's namespace.
"""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import replace
from itertools import chain

from bevel_tui.clusters.endpoint_addresses import find_gateway_step, locate_endpoints
from bevel_tui.diagnosis.rules.reachability import choose_finding_code
from bevel_tui.operations.deploy.probe.check_step import is_served_by
from bevel_tui.operations.deploy.run.run_context import RunContext
from bevel_tui.plan.step_queries import add_needed_ids, map_needs, select_releases
from bevel_tui.platforms.registry import platform
from bevel_tui.reachability.links.path_checks import evaluate_paths
from bevel_tui.reachability.links.path_targets import describe_gateways
from bevel_tui.records.checks import PATH_CHECK, CheckResult
from bevel_tui.records.commands import CHECK
from bevel_tui.records.findings import Finding
from bevel_tui.records.steps import CheckStep, Endpoint, ReleaseStep, Step
from bevel_tui.records.trace import UNCONNECTED
from bevel_tui.system.tasks import gather_all


def list_needed_endpoints(steps: Sequence[Step], step: ReleaseStep) -> list[Endpoint]:
    """Return the exposed endpoints of other releases that a release may connect to.

    These are the hosts in its values. If none of them is in another cluster, the endpoints of its dependencies there
    are added: it may get their addresses from a genesis, or use a local node that needs them for its quorum.
    """
    values = str(step.values)
    needed_ids = add_needed_ids(map_needs(steps), [step.id])
    named = []
    inherited = []
    for release in select_releases(steps):
        for endpoint in release.endpoints:
            if not endpoint.exposed or is_served_by(endpoint, step):
                continue
            if endpoint.host in values:
                named.append(endpoint)
            elif release.id in needed_ids and release.cluster != step.cluster:
                inherited.append(endpoint)
    names_other_cluster = any(endpoint.cluster != step.cluster for endpoint in named)
    return named if names_other_cluster else [*named, *inherited]


async def trace_endpoints(ctx: RunContext, step: ReleaseStep, endpoints: Sequence[Endpoint]) -> list[Finding]:
    """Return a finding for each cluster in which a release cannot reach one of `endpoints`. Raises ApiError."""
    checks = []
    for check in ctx.plan.steps:
        own_endpoints = tuple(one for one in endpoints if one.cluster == check.cluster)
        if isinstance(check, CheckStep) and own_endpoints:
            checks.append(replace(check, endpoints=own_endpoints))
    failures = await _test_paths(ctx, step, checks) if checks else []
    return [_make_finding(step, failure) for failure in failures]


async def _test_paths(ctx: RunContext, step: ReleaseStep, checks: Sequence[CheckStep]) -> list[CheckResult]:
    """Return one traced failure for each cluster that the release cannot reach. Raises ApiError."""
    checks = await gather_all(_locate_endpoints(ctx, check) for check in checks)
    local_results = await gather_all(_check_from_here(ctx, step, check) for check in checks)
    endpoints = {check.cluster: check.endpoints for check in checks}
    peer_protocol = platform(ctx.network.platform.type).checks().peer_protocol
    gateways = describe_gateways(endpoints, list(chain(*local_results)), peer_protocol)
    probes = [probe for gateway in gateways for probe in gateway.probes]
    paths = {}
    if probes and ctx.options.vantage != "here":
        report = await ctx.tools.reach.probe_inside(ctx.access(step), str(step.namespace), probes)
        paths = {result.cluster: result for result in evaluate_paths(report, gateways) if result.id == PATH_CHECK}
    failures = map(_choose_failure, map(paths.get, endpoints), local_results)
    return [failure for failure in failures if failure is not None]


async def _locate_endpoints(ctx: RunContext, check: CheckStep) -> CheckStep:
    if not check.managed:  # only their operator can look up the other addresses
        return replace(check, endpoints=tuple(one for one in check.endpoints if not (one.address or one.node_port)))
    return replace(check, endpoints=await locate_endpoints(check.endpoints, ctx.access(check).client, ctx.plan))


async def _check_from_here(ctx: RunContext, step: ReleaseStep, check: CheckStep) -> list[CheckResult]:
    reach = ctx.tools.reach
    if check.managed:
        gateway = find_gateway_step(ctx.plan, check.cluster)
        return [result async for result in reach.check(ctx.access(check), check, gateway, 0.0)]
    results = []
    async for result in reach.elsewhere(ctx.access(step), check):
        # Failures in another operator's cluster are normally warnings, but this release depends on that cluster.
        is_failure = result.status == "warning" and result.id in ("tcp-connect", "tls-handshake", "protocol")
        results.append(result.model_copy(update={"status": "failed"}) if is_failure else result)
    return results


def _choose_failure(from_pod: CheckResult | None, from_here: Sequence[CheckResult]) -> CheckResult | None:
    """Return the result that best locates the fault on the path to one cluster, or None if none is proven."""
    if from_pod is not None and from_pod.trace is not None:
        return from_pod
    has_pod_connected = from_pod is not None and from_pod.status != "failed" and from_pod.checked_at is not None
    for result in from_here:
        trace = result.trace
        # A firewall that only blocks this machine does not affect the release.
        if trace is not None and trace.stops_at and not (has_pod_connected and trace.outcome in UNCONNECTED):
            return result
    return from_pod if from_pod is not None and from_pod.code == "path-everywhere" else None


def _make_finding(step: ReleaseStep, failure: CheckResult) -> Finding:
    trace = failure.trace
    summary = (
        failure.summary if failure.vantage != "here" else f"the check of {failure.target} failed: {failure.summary}"
    )
    return Finding(
        code=choose_finding_code(failure) or "NET-CLOSED",
        cluster=step.cluster,
        kind="Path",
        name=f"{step.cluster} -> {failure.cluster}",
        cause=trace.cause if trace and trace.cause else f"{summary[0].upper()}{summary[1:].rstrip('.')}.",
        evidence=failure.evidence,
        remedy=f"Run `{CHECK.spell()}` for details.",
        trace=trace,
    ).with_advice(failure.advice)
