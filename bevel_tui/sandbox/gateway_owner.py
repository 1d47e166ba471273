"""The work of a Gateway's owner in simulated clusters, so that a preset with `gateway-api` can be rehearsed."""

from __future__ import annotations

from bevel_tui.clusters.kube.client import KubeClient
from bevel_tui.network.model import Network
from bevel_tui.plan.build import build
from bevel_tui.plan.route_chart import list_needs
from bevel_tui.records.gateways.facts import GATEWAY_GROUP
from bevel_tui.records.gateways.listeners import list_missing_listeners
from bevel_tui.records.kubernetes.readiness import judge_readiness
from bevel_tui.records.objects import KubeObject, Object
from bevel_tui.records.steps import ReleaseStep
from bevel_tui.sandbox.workloads.watch_cache import build_object

_DEFINITION = ("apiextensions.k8s.io/v1", "CustomResourceDefinition")
#: as in Gateway API 1.3, so that a run must find the versions
_VERSIONS = {
    "Gateway": "v1",
    "HTTPRoute": "v1",
    "ReferenceGrant": "v1beta1",
    "TLSRoute": "v1alpha2",
    "TCPRoute": "v1alpha2",
}


async def create_gateways(network: Network, kubeconfig: str) -> None:
    """Create the Gateways that a network names, with its listeners. `kubeconfig` must be that of a sandbox."""
    for cluster in network.clusters:
        existing = cluster.existing_gateway
        if existing is None or existing.name is None:
            continue
        releases = [
            step for step in build(network).steps if isinstance(step, ReleaseStep) and step.cluster == cluster.name
        ]
        listeners = list_missing_listeners({}, [need for step in releases for need in list_needs(step)], None, {})
        spec = {"gatewayClassName": "sandbox", "listeners": listeners}
        async with await KubeClient.connect(cluster.context, kubeconfig) as client:
            await _define_kinds(client)
            await client.apply(build_object("Namespace", None, existing.namespace))
            await client.apply(build_object("Gateway", existing.namespace, existing.name, spec=spec))


async def _define_kinds(client: KubeClient) -> None:
    awaited = {KubeObject(await client.apply(_build_definition(*entry))).name for entry in _VERSIONS.items()}
    async for change, definition in client.watch(*_DEFINITION):
        if change != "SYNCED" and judge_readiness(_DEFINITION[1], definition).state == "ready":
            awaited.discard(KubeObject(definition).name)
        if not awaited:
            return


def _build_definition(kind: str, version: str) -> Object:
    plural = f"{kind.lower()}s"
    schema = {"openAPIV3Schema": {"type": "object", "x-kubernetes-preserve-unknown-fields": True}}
    served = {"name": version, "served": True, "storage": True, "schema": schema, "subresources": {"status": {}}}
    return {
        "apiVersion": _DEFINITION[0],
        "kind": _DEFINITION[1],
        "metadata": {"name": f"{plural}.{GATEWAY_GROUP}"},
        "spec": {
            "group": GATEWAY_GROUP,
            "scope": "Namespaced",
            "names": {"plural": plural, "kind": kind},
            "versions": [served],
        },
    }
