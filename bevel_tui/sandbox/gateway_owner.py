"""Sets up Gateways in simulated clusters as their owner would, so that a preset with `gateway-api` can be rehearsed."""

from __future__ import annotations

from bevel_tui.clusters.kube.client import KubeClient
from bevel_tui.kubernetes_objects.readiness import evaluate_readiness
from bevel_tui.network.model import Network
from bevel_tui.plan.build import build
from bevel_tui.plan.route_chart import list_needs
from bevel_tui.records.gateways.facts import GATEWAY_GROUP
from bevel_tui.records.gateways.listeners import list_missing_listeners
from bevel_tui.records.objects import KubeObject, Object
from bevel_tui.records.steps import ReleaseStep
from bevel_tui.sandbox.workloads.watch_cache import build_object

_DEFINITION = ("apiextensions.k8s.io/v1", "CustomResourceDefinition")
#: the versions in Gateway API 1.3, so that a run has to discover them
_VERSIONS = {
    "Gateway": "v1",
    "HTTPRoute": "v1",
    "ReferenceGrant": "v1beta1",
    "TLSRoute": "v1alpha2",
    "TCPRoute": "v1alpha2",
}


async def create_gateways(network: Network, kubeconfig: str) -> None:
    """Create the Gateways that a network refers to, with the listeners it needs.

    `kubeconfig` must belong to a sandbox.
    """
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
            await _install_crds(client)
            await client.apply(build_object("Namespace", None, existing.namespace))
            await client.apply(build_object("Gateway", existing.namespace, existing.name, spec=spec))


async def _install_crds(client: KubeClient) -> None:
    pending_names = {KubeObject(await client.apply(_build_definition(*entry))).name for entry in _VERSIONS.items()}
    async for change, definition in client.watch(*_DEFINITION):
        if change != "SYNCED" and evaluate_readiness(_DEFINITION[1], definition).state == "ready":
            pending_names.discard(KubeObject(definition).name)
        if not pending_names:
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
