"""Look up the objects that a planned release's chart renders, and how its pods behave.

Both come from the platform or gateway module that planned the release. Placeholder charts, the sandbox and `expects`
all use this module, so they always agree.
"""

from __future__ import annotations

from functools import cache
from types import MappingProxyType
from typing import TYPE_CHECKING

from bevel_tui.charts.pod_behaviour import ChartBehaviour
from bevel_tui.gateways import registry
from bevel_tui.plan import policy_chart, route_chart
from bevel_tui.platforms.common import container_changes
from bevel_tui.platforms.common.patches.routes import NO_CHART_ROUTES, is_chart_route
from bevel_tui.platforms.common.pod_policy import POD_POLICY, change_manifest
from bevel_tui.platforms.common.shared_charts import EXISTING_STORAGE_CLASS
from bevel_tui.platforms.common.vault_binding import EXISTING_BINDING
from bevel_tui.platforms.common.volumes import CLUSTER_CLASS, with_cluster_class
from bevel_tui.platforms.registry import list_used_first
from bevel_tui.records.objects import Object
from bevel_tui.records.steps import ChartOrigin, ReleaseStep

if TYPE_CHECKING:
    from collections.abc import Iterator, Mapping

    from bevel_tui.gateways.registry import GatewayModule
    from bevel_tui.platforms.common.definition.planner import ReleasePlanner


def manifests(step: ReleaseStep) -> tuple[Object, ...]:
    """Return the objects that a release step's chart renders.

    The manifests are complete for charts of origin ``own``, and simplified for all other charts. Raise KeyError if no
    platform or gateway in this version installs the chart.
    """
    if step.chart == policy_chart.NAME:
        return policy_chart.manifests(step)
    if step.chart == route_chart.NAME:
        return route_chart.manifests(step)
    rendered = _find_module(step.chart, step.origin).manifests(step)
    return tuple(_apply_patches(step, manifest) for manifest in rendered if not _is_patched_away(step, manifest))


def _is_patched_away(step: ReleaseStep, manifest: Object) -> bool:
    if manifest["kind"] == "ClusterRoleBinding":
        return EXISTING_BINDING in step.patches
    if manifest["kind"] == "StorageClass":
        return EXISTING_STORAGE_CLASS in step.patches or CLUSTER_CLASS in step.patches
    return NO_CHART_ROUTES in step.patches and is_chart_route(manifest["apiVersion"], manifest["kind"])


def _apply_patches(step: ReleaseStep, manifest: Object) -> Object:
    if container_changes.CONTAINER_CHANGES in step.patches:
        manifest = container_changes.change_manifest(manifest, step.values)
    if POD_POLICY in step.patches:
        manifest = change_manifest(manifest, step.values)
    return with_cluster_class(manifest, step.values) if CLUSTER_CLASS in step.patches else manifest


def _ledger_charts() -> Iterator[ReleasePlanner]:
    """Yield the chart modules of all platforms, importing each platform lazily."""
    for record in list_used_first():
        yield from record.charts()


def _gateway_charts() -> Iterator[GatewayModule]:
    yield from map(registry.gateway, registry.MODULES)
    yield from registry.extras()


@cache
def _find_module(chart: str, origin: ChartOrigin) -> ReleasePlanner | GatewayModule:
    # any platform or gateway may have planned a chart of origin "own"
    if origin != "ledger":
        for gateway_module in _gateway_charts():
            if chart in gateway_module.behaviours:
                return gateway_module
    if origin != "gateways":
        for module in _ledger_charts():
            if chart in module.behaviours:
                return module
    raise KeyError(chart)


@cache
def find_behaviour(chart: str) -> ChartBehaviour | None:
    """Return the pod behaviour of one chart, or None if no platform or gateway describes it."""
    behaviour = policy_chart.behaviours.get(chart) or route_chart.behaviours.get(chart)
    if behaviour:
        return behaviour
    try:
        return _find_module(chart, "own").behaviours[chart]
    except KeyError:
        return None


@cache
def behaviours() -> Mapping[str, ChartBehaviour]:
    """Return the pod behaviour of every chart that this version can install, by bare chart name."""
    table = {**policy_chart.behaviours, **route_chart.behaviours}
    for module in _ledger_charts():
        table.update(module.behaviours)
    for gateway_module in _gateway_charts():
        table.update(gateway_module.behaviours)
    return MappingProxyType(table)
