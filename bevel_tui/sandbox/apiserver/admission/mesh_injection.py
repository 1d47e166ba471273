"""Injects the Istio or Linkerd proxy into pods if their namespace enables injection.

This imitates the versions of both meshes that do not use native sidecars.
"""

from __future__ import annotations

from bevel_tui.records.objects import KubeObject, MutableObject, Pod
from bevel_tui.sandbox.apiserver.store import Store

#: container name -> the namespace label or annotation that enables injection, the pod's opt-out, and the image
PROXIES = {
    "istio-proxy": ("istio-injection", ("sidecar.istio.io/inject", "false"), "docker.io/istio/proxyv2:1.23.6"),
    "linkerd-proxy": ("linkerd.io/inject", ("linkerd.io/inject", "disabled"), "cr.l5d.io/linkerd/proxy:stable-2.14.10"),
}


def inject_proxies(store: Store, pod: MutableObject) -> None:
    """Add a proxy container for each service mesh that the pod belongs to."""
    namespace = KubeObject(store.get("namespaces", None, pod["metadata"]["namespace"]))
    namespace_metadata, pod_metadata = ({**owner.labels, **owner.annotations} for owner in (namespace, Pod(pod)))
    for name, (enabling_key, opt_out, image) in PROXIES.items():
        if namespace_metadata.get(enabling_key) == "enabled" and opt_out not in pod_metadata.items():
            security = {"allowPrivilegeEscalation": False, "capabilities": {"drop": ["ALL"]}, "runAsNonRoot": True}
            pod["spec"]["containers"].append(
                {"name": name, "image": image, "resources": {}, "securityContext": security}
            )
