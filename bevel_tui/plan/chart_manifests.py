"""Objects that a planned release's chart renders, and behaviour of its pods.

Both come from the platform or gateway module that planned the release. Placeholder charts, the sandbox and `expects` use
this module, so that they always agree.
"""

from __future__ import annotations

from functools import cache
from types import MappingProxyType
from typing import TYPE_CHECKING

from bevel_tui.gateways import registry
from bevel_tui.plan import policy_chart, route_chart
from bevel_tui.platforms.common import container_changes
from bevel_tui.platforms.common.patches.routes import NO_CHART_ROUTES, is_chart_route
from bevel_tui.platforms.common.pod_policy import POD_POLICY, change_manifest
from bevel_tui.platforms.common.shared_charts import EXISTING_STORAGE_CLASS
from bevel_tui.platforms.common.vault_binding import EXISTING_BINDING
from bevel_tui.platforms.common.volumes import CLUSTER_CLASS, with_cluster_class
from bevel_tui.platforms.registry import PLATFORMS
from bevel_tui.records.objects import Object
from bevel_tui.records.pod_behaviour import ChartBehaviour
from bevel_tui.records.steps import ChartOrigin, ReleaseStep

if TYPE_CHECKING:
    from collections.abc import Iterator, Mapping

    from bevel_tui.gateways.registry import GatewayModule
    from bevel_tui.platforms.common.module_protocols import ReleasePlanner


def manifests(step: ReleaseStep) -> tuple[Object, ...]:
    """Return the objects that the chart of a release step renders.

    They are complete for charts of origin ``own``, otherwise in reduced form. Raises KeyError for a chart that no
    platform and no gateway of this version installs.
    """
    if step.chart == policy_chart.NAME:
        return policy_chart.manifests(step)
    if step.chart == route_chart.NAME:
        return route_chart.manifests(step)
    rendered = _find_module(step.chart, step.origin).manifests(step)
    if NO_CHART_ROUTES in step.patches:
        rendered = tuple(each for each in rendered if not is_chart_route(each["apiVersion"], each["kind"]))
    if container_changes.CONTAINER_CHANGES in step.patches:
        rendered = tuple(container_changes.change_manifest(manifest, step.values) for manifest in rendered)
    if POD_POLICY in step.patches:
        rendered = tuple(change_manifest(manifest, step.values) for manifest in rendered)
    if EXISTING_BINDING in step.patches:
        rendered = tuple(manifest for manifest in rendered if manifest["kind"] != "ClusterRoleBinding")
    if CLUSTER_CLASS in step.patches:
        rendered = tuple(with_cluster_class(manifest, step.values) for manifest in rendered)
    if EXISTING_STORAGE_CLASS in step.patches or CLUSTER_CLASS in step.patches:
        return tuple(manifest for manifest in rendered if manifest["kind"] != "StorageClass")
    return rendered


def _ledger_charts() -> Iterator[ReleasePlanner]:
    """Yield the platforms' charts, those of new networks first. A chart that extends a network may have the same name.

    Each platform is imported only when its turn comes.
    """
    yield from (record.planner() for record in PLATFORMS.values())
    yield from dict.fromkeys(module for record in PLATFORMS.values() for module in record.charts()[1:])


@cache
def _find_module(chart: str, origin: ChartOrigin) -> ReleasePlanner | GatewayModule:
    # any platform or gateway may have planned a chart of origin "own"
    if origin != "ledger":
        for gateway_module in (*(registry.gateway(name) for name in registry.MODULES), *registry.extras()):
            if chart in gateway_module.behaviours:
                return gateway_module
    if origin != "gateways":
        for module in _ledger_charts():
            if chart in module.behaviours:
                return module
    raise KeyError(chart)


@cache
def behaviours() -> Mapping[str, ChartBehaviour]:
    """Return the pod behaviour of every chart that this version can install, by bare chart name."""
    table = {**policy_chart.behaviours, **route_chart.behaviours}
    for module in _ledger_charts():
        table.update(module.behaviours)
    for name in registry.MODULES:
        table.update(registry.gateway(name).behaviours)
    for extra in registry.extras():
        table.update(extra.behaviours)
    return MappingProxyType(table)
