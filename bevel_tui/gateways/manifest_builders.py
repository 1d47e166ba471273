"""Builders for objects that only gateway charts render: load balancers, cluster roles and IngressClasses."""

from __future__ import annotations

from collections.abc import Mapping, Sequence

from bevel_tui.platforms.common.manifest_builders import RBAC, meta
from bevel_tui.records.objects import MutableObject, Object


def load_balancer(
    metadata: MutableObject, selector: Mapping[str, str], ports: Sequence[tuple[str, int, int | str]], values: Object
) -> MutableObject:
    """Return a Service of type LoadBalancer. `ports` are (name, port, target), and `values` the chart's ``service``."""
    annotations = {"annotations": dict(values["annotations"])} if values["annotations"] else {}
    return {
        "apiVersion": "v1",
        "kind": "Service",
        "metadata": {**metadata, **annotations},
        "spec": {
            "type": "LoadBalancer",
            **{key: values[key] for key in ("externalTrafficPolicy", "loadBalancerSourceRanges") if values.get(key)},
            "selector": dict(selector),
            "ports": [
                {"name": key, "port": port, "targetPort": target, "protocol": "TCP"} for key, port, target in ports
            ],
        },
    }


def add_placement(template: MutableObject, values: Mapping[str, object]) -> MutableObject:
    """Add the ``nodeSelector`` and ``tolerations`` of chart values to a pod template, in place."""
    for key in ("nodeSelector", "tolerations"):
        if values.get(key):
            template["spec"][key] = values[key]
    return template


def cluster_role(name: str, rules: Sequence[MutableObject], labels: Mapping[str, str] | None = None) -> MutableObject:
    """Return a ClusterRole."""
    return {"apiVersion": RBAC, "kind": "ClusterRole", "metadata": meta(name, None, labels), "rules": list(rules)}


def ingress_class(name: str, controller: str) -> MutableObject:
    """Return an IngressClass that is not the default."""
    return {
        "apiVersion": "networking.k8s.io/v1",
        "kind": "IngressClass",
        "metadata": meta(name),
        "spec": {"controller": controller},
    }
