"""The proxies that Istio and Linkerd add to the pods of a marked namespace, in versions without native sidecars."""

from __future__ import annotations

from bevel_tui.records.objects import KubeObject, MutableObject, Pod
from bevel_tui.sandbox.apiserver.store import Store

#: by the name of the container: the mark of a namespace, that of a pod which leaves the mesh, and the image
PROXIES = {
    "istio-proxy": ("istio-injection", ("sidecar.istio.io/inject", "false"), "docker.io/istio/proxyv2:1.23.6"),
    "linkerd-proxy": ("linkerd.io/inject", ("linkerd.io/inject", "disabled"), "cr.l5d.io/linkerd/proxy:stable-2.14.10"),
}


def inject_proxies(store: Store, pod: MutableObject) -> None:
    """Add the proxy of each mesh that the pod is in."""
    namespace = KubeObject(store.get("namespaces", None, pod["metadata"]["namespace"]))
    namespace_marks, pod_marks = ({**owner.labels, **owner.annotations} for owner in (namespace, Pod(pod)))
    for name, (switch, exemption, image) in PROXIES.items():
        if namespace_marks.get(switch) == "enabled" and exemption not in pod_marks.items():
            security = {"allowPrivilegeEscalation": False, "capabilities": {"drop": ["ALL"]}, "runAsNonRoot": True}
            pod["spec"]["containers"].append(
                {"name": name, "image": image, "resources": {}, "securityContext": security}
            )
