"""Builders for objects that only gateway charts render: load balancers, DaemonSets, cluster roles, CRDs."""

from __future__ import annotations

from collections.abc import Mapping, Sequence

from bevel_tui.platforms.common.manifest_builders import RBAC, meta
from bevel_tui.records.objects import MutableObject

#: plural and kind of the CRDs that both editions install [emissary-crds-chart/templates]
EMISSARY_KINDS = (
    ("authservices", "AuthService"),
    ("consulresolvers", "ConsulResolver"),
    ("devportals", "DevPortal"),
    ("hosts", "Host"),
    ("kubernetesendpointresolvers", "KubernetesEndpointResolver"),
    ("kubernetesserviceresolvers", "KubernetesServiceResolver"),
    ("listeners", "Listener"),
    ("logservices", "LogService"),
    ("mappings", "Mapping"),
    ("modules", "Module"),
    ("ratelimitservices", "RateLimitService"),
    ("tcpmappings", "TCPMapping"),
    ("tlscontexts", "TLSContext"),
    ("tracingservices", "TracingService"),
)
#: plural, kind and group of the CRDs that only Edge Stack installs [setup/edge-stack/templates/aes-crds.yaml]
EDGE_STACK_KINDS = (
    ("filterpolicies", "FilterPolicy", "getambassador.io"),
    ("filters", "Filter", "getambassador.io"),
    ("ratelimits", "RateLimit", "getambassador.io"),
    ("webapplicationfirewallpolicies", "WebApplicationFirewallPolicy", "gateway.getambassador.io"),
    ("webapplicationfirewalls", "WebApplicationFirewall", "gateway.getambassador.io"),
)
#: version of each API group
VERSIONS = {"getambassador.io": "v3alpha1", "gateway.getambassador.io": "v1alpha1"}
#: kinds whose CRD has a status subresource [emissary-crds-chart/templates]
WITH_STATUS = frozenset({"Host", "Mapping"})


def load_balancer(
    name: str,
    namespace: str,
    *,
    labels: Mapping[str, str],
    selector: Mapping[str, str],
    ports: Sequence[tuple[str, int, int | str]],
    annotations: Mapping[str, str],
    source_ranges: Sequence[str] = (),
    traffic_policy: str | None = None,
) -> MutableObject:
    """Return a Service of type LoadBalancer. `ports` are (name, port, target)."""
    metadata = meta(name, namespace, labels)
    if annotations:
        metadata["annotations"] = dict(annotations)
    return {
        "apiVersion": "v1",
        "kind": "Service",
        "metadata": metadata,
        "spec": {
            "type": "LoadBalancer",
            **({"externalTrafficPolicy": traffic_policy} if traffic_policy else {}),
            **({"loadBalancerSourceRanges": list(source_ranges)} if source_ranges else {}),
            "selector": dict(selector),
            "ports": [
                {"name": key, "port": port, "targetPort": target, "protocol": "TCP"} for key, port, target in ports
            ],
        },
    }


def daemon_set(name: str, namespace: str, template: MutableObject) -> MutableObject:
    """Return a DaemonSet whose selector has all labels of its pods."""
    selected = template["metadata"]["labels"]
    return {
        "apiVersion": "apps/v1",
        "kind": "DaemonSet",
        "metadata": meta(name, namespace, selected),
        "spec": {"selector": {"matchLabels": dict(selected)}, "template": template},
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


def aggregate_role(name: str, label: str) -> MutableObject:
    """Return a ClusterRole to which the API server adds the rules of all roles that have `label` with the value `name`."""
    return {
        "apiVersion": RBAC,
        "kind": "ClusterRole",
        "metadata": meta(name),
        "aggregationRule": {"clusterRoleSelectors": [{"matchLabels": {label: name}}]},
        "rules": [],
    }


def ingress_class(name: str, controller: str) -> MutableObject:
    """Return an IngressClass that is not the default."""
    return {
        "apiVersion": "networking.k8s.io/v1",
        "kind": "IngressClass",
        "metadata": meta(name),
        "spec": {"controller": controller},
    }


def crd(plural: str, kind: str, group: str = "getambassador.io") -> MutableObject:
    """Return a CRD that accepts any `spec` and `status`. The schema of the real CRD has hundreds of lines."""
    anything = {"type": "object", "x-kubernetes-preserve-unknown-fields": True}
    return {
        "apiVersion": "apiextensions.k8s.io/v1",
        "kind": "CustomResourceDefinition",
        "metadata": meta(f"{plural}.{group}", None, {"app.kubernetes.io/part-of": "emissary-ingress"}),
        "spec": {
            "group": group,
            "scope": "Namespaced",
            "names": {
                "plural": plural,
                "singular": kind.lower(),
                "kind": kind,
                "listKind": f"{kind}List",
                "categories": ["ambassador-crds"],
            },
            "versions": [
                {
                    "name": VERSIONS[group],
                    "served": True,
                    "storage": True,
                    "schema": {
                        "openAPIV3Schema": {
                            "type": "object",
                            "properties": {"spec": dict(anything), "status": dict(anything)},
                        }
                    },
                    **({"subresources": {"status": {}}} if kind in WITH_STATUS else {}),
                }
            ],
        },
    }
