"""Builders for objects that only gateway charts render: their Services, cluster roles and IngressClasses."""

from __future__ import annotations

from collections.abc import Mapping, Sequence

from bevel_tui.platforms.common.manifest_builders import RBAC, meta
from bevel_tui.records.objects import MutableObject, Object


def gateway_service(
    metadata: MutableObject, selector: Mapping[str, str], ports: Sequence[Object], values: Object
) -> MutableObject:
    """Return the Service that exposes a gateway, given the ``service`` section of the chart's values."""
    annotations = {"annotations": dict(values["annotations"])} if values["annotations"] else {}
    return {
        "apiVersion": "v1",
        "kind": "Service",
        "metadata": {**metadata, **annotations},
        "spec": {
            "type": values["type"],
            **{key: values[key] for key in ("externalTrafficPolicy", "loadBalancerSourceRanges") if values.get(key)},
            "selector": dict(selector),
            "ports": [{**port, "protocol": "TCP"} for port in ports],
        },
    }


def add_placement(template: MutableObject, values: Mapping[str, object]) -> MutableObject:
    """Copy ``nodeSelector`` and ``tolerations`` from chart values into a pod template, modifying it in place."""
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
