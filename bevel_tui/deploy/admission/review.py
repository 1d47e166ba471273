"""The review of a run's changing releases by their clusters. A run that changes nothing sends no request for it."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import replace

from bevel_tui.clusters.connect_clusters import cluster_error
from bevel_tui.clusters.connected_cluster import Access
from bevel_tui.clusters.gather import gather_all
from bevel_tui.deploy.admission.first_run import check_first_run
from bevel_tui.deploy.admission.gateway import check_gateway
from bevel_tui.deploy.admission.obstacle import Obstacle
from bevel_tui.deploy.admission.planned_workloads import PlannedRelease, list_planned_releases
from bevel_tui.deploy.admission.quotas import check_quotas
from bevel_tui.deploy.admission.volumes import check_volumes
from bevel_tui.deploy.run.run_context import RunContext
from bevel_tui.kube.client import ApiError
from bevel_tui.plan.masked_json import MASK
from bevel_tui.records.errors import BevelError, Code
from bevel_tui.records.events import Notice
from bevel_tui.records.steps import ObjectRef, ReleaseStep


async def refuse_obstacles(ctx: RunContext, rendered: Mapping[str, str | None]) -> None:
    """Raise BevelError(NOT_ADMITTED) with all certain obstacles, and warn of the others. `rendered` as in `find_obstacles`."""
    obstacles = await find_obstacles(ctx, rendered)
    for obstacle in obstacles:
        if not obstacle.is_certain:
            ctx.emit(Notice(level="warning", cluster=obstacle.cluster, text=str(obstacle)))
    if certain := [obstacle for obstacle in obstacles if obstacle.is_certain]:
        raise BevelError(
            Code.NOT_ADMITTED,
            "The clusters would refuse a part of this deployment. Nothing was changed.",
            details=tuple(f"cluster {obstacle.cluster}: {obstacle.cause} [{obstacle.code}]" for obstacle in certain),
            remedy=" ".join(dict.fromkeys(obstacle.remedy for obstacle in certain)),
        )


async def find_obstacles(ctx: RunContext, rendered: Mapping[str, str | None] | None = None) -> list[Obstacle]:
    """Return what the clusters would refuse. `rendered` are manifests that Helm has rendered already. Raises BevelError."""
    releases = await list_planned_releases(ctx, rendered or {})
    by_cluster: dict[str, list[PlannedRelease]] = {}
    for release in releases:
        by_cluster.setdefault(release.step.cluster, []).append(release)
    results = await gather_all(_review_cluster(ctx, ctx.clusters[name], each) for name, each in by_cluster.items())
    results = [*results, *await gather_all(check_gateway(ctx, access) for access in ctx.clusters.values())]
    return [_mask_secrets(obstacle, ctx.tools.secrets.values()) for obstacles in results for obstacle in obstacles]


async def _review_cluster(ctx: RunContext, access: Access, releases: Sequence[PlannedRelease]) -> list[Obstacle]:
    steps: list[ReleaseStep] = [release.step for release in releases]
    try:
        obstacles = await check_volumes(access, steps, ctx.former_steps)
        if ctx.network.probe.admission:
            obstacles += await _review_namespaces(access, releases)
            return obstacles + await check_first_run(access, ctx.network, releases)
    except ApiError as error:
        raise cluster_error(access.client, error) from None
    # volumes that no class provisions may exist for the claims
    return [obstacle for obstacle in obstacles if obstacle.code != "PVC-NOSC"]


async def _review_namespaces(access: Access, releases: Sequence[PlannedRelease]) -> list[Obstacle]:
    from bevel_tui.deploy.admission.dry_run import TRIAL_NAMESPACE, DryRun  # it loads the knowledge of the diagnosis

    obstacles: list[Obstacle] = []
    missing = []
    for namespace in dict.fromkeys(str(release.step.namespace) for release in releases):
        if await access.client.get(ObjectRef("v1", "Namespace", namespace)) is None:
            missing.append(namespace)
            continue
        own_releases = [release for release in releases if release.step.namespace == namespace]
        dry_run = DryRun(access, namespace)
        await dry_run.try_releases(own_releases)
        obstacles += dry_run.list_obstacles()
        try:
            obstacles += await check_quotas(access, own_releases, dry_run.admitted)
        except ApiError as error:
            if error.status != 403:
                raise
    if missing:
        dry_run = DryRun(access, TRIAL_NAMESPACE)
        await dry_run.try_releases(release for release in releases if release.step.namespace in missing)
        obstacles += dry_run.list_obstacles(missing)
    return obstacles


def _mask_secrets(obstacle: Obstacle, secrets: Sequence[str]) -> Obstacle:
    """Policies quote the fields that they refuse."""
    cause = obstacle.cause
    for secret in filter(None, secrets):
        cause = cause.replace(secret, MASK)
    return replace(obstacle, cause=cause)
