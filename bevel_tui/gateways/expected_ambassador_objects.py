"""Simplified versions of the objects that the charts of both Ambassador editions render.

They include only the fields that Kubernetes and the routes need, but names, labels, ports and kinds match the charts.
Sources: emissary-crds-chart and emissary-ingress 4.1.0, edge-stack 8.7.2 with its sub-chart emissary-ingress 8.7.2, and
Bevel's ``setup/edge-stack/templates/aes-crds.yaml``.
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence

from bevel_tui.gateways.manifest_builders import add_placement, cluster_role, gateway_service, ingress_class
from bevel_tui.platforms.common.manifest_builders import (
    RBAC,
    ambassador,
    build_listener,
    cluster_role_binding,
    container,
    deployment,
    from_secret,
    meta,
    pod,
    role,
    role_binding,
    rule,
    service,
    service_account,
)
from bevel_tui.records.objects import JsonView, MutableObject
from bevel_tui.records.steps import ReleaseStep

APIEXT = "emissary-apiext"
APIEXT_NAMESPACE = "emissary-system"
GROUP_LABEL = "rbac.getambassador.io/role-group"

#: the CRDs that both editions install [emissary-crds-chart/templates]
_EMISSARY_KINDS = (
    "AuthService",
    "ConsulResolver",
    "DevPortal",
    "Host",
    "KubernetesEndpointResolver",
    "KubernetesServiceResolver",
    "Listener",
    "LogService",
    "Mapping",
    "Module",
    "RateLimitService",
    "TCPMapping",
    "TLSContext",
    "TracingService",
)
#: the CRDs that only Edge Stack installs, in two API groups [setup/edge-stack/templates/aes-crds.yaml]
_EDGE_STACK_KINDS = ("FilterPolicy", "Filter", "RateLimit")
_FIREWALL_KINDS = ("WebApplicationFirewallPolicy", "WebApplicationFirewall")
#: kinds whose CRD has a status subresource [emissary-crds-chart/templates]
_WITH_STATUS = frozenset({"Host", "Mapping"})


def emissary_crds(step: ReleaseStep) -> list[MutableObject]:
    """Return the 14 CRDs, without the conversion webhook that only v1 and v2 objects need."""
    return [_build_crd(kind) for kind in _EMISSARY_KINDS]


def build_emissary(step: ReleaseStep) -> list[MutableObject]:
    """Return the objects of Emissary-ingress: Deployment, load balancer, listeners, IngressClass, RBAC."""
    return _build_gateway(step, JsonView(step.values), "ghcr.io/emissary-ingress/emissary:4.1.0", "emissary-ingress")


def edge_stack_crds(step: ReleaseStep) -> list[MutableObject]:
    """Return the 19 CRDs and their conversion webhook, which has its own namespace."""
    labels = {"app.kubernetes.io/name": APIEXT, "app.kubernetes.io/instance": APIEXT}
    image = "docker.io/datawire/aes:3.7.2"
    ports = {"http": 8080, "https": 8443}
    template = pod(labels, APIEXT, [{**container(APIEXT, image, ports=ports), "args": [APIEXT]}])
    return [
        *map(_build_crd, (*_EDGE_STACK_KINDS, *_FIREWALL_KINDS, *_EMISSARY_KINDS)),
        {"apiVersion": "v1", "kind": "Namespace", "metadata": meta(APIEXT_NAMESPACE)},
        service_account(APIEXT, APIEXT_NAMESPACE),
        cluster_role(
            APIEXT, [rule(["apiextensions.k8s.io"], ["customresourcedefinitions"], "list", "watch", "update")]
        ),
        cluster_role_binding(APIEXT, role=APIEXT, account=APIEXT, namespace=APIEXT_NAMESPACE),
        role(APIEXT, APIEXT_NAMESPACE, [rule([""], ["secrets"], "create", "get", "update")]),
        role_binding(APIEXT, APIEXT_NAMESPACE, role=APIEXT, account=APIEXT),
        service(APIEXT, APIEXT_NAMESPACE, selector=labels, ports=[("https", 443)]),
        deployment(APIEXT, APIEXT_NAMESPACE, template, replicas=3),
    ]


def edge_stack(step: ReleaseStep) -> list[MutableObject]:
    """Return Edge Stack's objects: Emissary's, plus the licence Secret, Redis, authentication and rate limiting."""
    name = step.release
    namespace = str(step.namespace)
    values = JsonView(step.values["emissary-ingress"])
    licence = from_secret(f"{name}-secrets", name)
    redis = f"{name}-redis"
    redis_labels = {"app.kubernetes.io/name": redis, "app.kubernetes.io/instance": name}
    tag = step.values["redis"]["image"]["tag"]
    return [
        *_build_gateway(step, values, "docker.io/datawire/aes:3.7.2", name, licence),
        _build_role_part(name, "aes", rule([""], ["secrets"], "get", "list", "watch", "create", "update")),
        {
            "apiVersion": "v1",
            "kind": "Secret",
            "metadata": meta(name, namespace),
            "type": "Opaque",
            # left empty for the user to fill in
            "data": {"license-key": ""},
        },
        service(redis, namespace, selector=redis_labels, ports=[("redis", 6379)]),
        deployment(redis, namespace, pod(redis_labels, "default", [container("redis", f"redis:{tag}")])),
        ambassador(
            "AuthService",
            f"{name}-auth",
            namespace,
            {"auth_service": "127.0.0.1:8500", "proto": "grpc", "protocol_version": "v3"},
        ),
        ambassador(
            "RateLimitService", f"{name}-ratelimit", namespace, {"service": "127.0.0.1:8500", "protocol_version": "v3"}
        ),
    ]


# ---------------------------------------------------------------- shared


def _build_container(image: str, values: JsonView) -> MutableObject:
    ports = {port["name"]: port["targetPort"] for port in values["service"]["ports"]}
    gateway = container("emissary-ingress", image, ports={**ports, "admin": 8877})
    request = {"path": "/ambassador/v0/check_ready", "port": "admin"}
    gateway["readinessProbe"] = {"httpGet": request, **values["readinessProbe"]}
    if "lifecycle" in values:
        gateway["lifecycle"] = values["lifecycle"]
    return gateway


def _build_crd(kind: str) -> MutableObject:
    """Return a CRD that accepts any `spec` and `status`, instead of the real schema with its hundreds of lines."""
    singular = kind.lower()
    plural = f"{singular[:-1]}ies" if singular.endswith("y") else f"{singular}s"
    group = "gateway.getambassador.io" if kind in _FIREWALL_KINDS else "getambassador.io"
    anything = {"type": "object", "x-kubernetes-preserve-unknown-fields": True}
    schema = {"type": "object", "properties": {"spec": dict(anything), "status": dict(anything)}}
    version: MutableObject = {
        "name": "v1alpha1" if kind in _FIREWALL_KINDS else "v3alpha1",
        "served": True,
        "storage": True,
        "schema": {"openAPIV3Schema": schema},
        **({"subresources": {"status": {}}} if kind in _WITH_STATUS else {}),
    }
    names = {
        "plural": plural,
        "singular": singular,
        "kind": kind,
        "listKind": f"{kind}List",
        "categories": ["ambassador-crds"],
    }
    return {
        "apiVersion": "apiextensions.k8s.io/v1",
        "kind": "CustomResourceDefinition",
        "metadata": meta(f"{plural}.{group}", None, {"app.kubernetes.io/part-of": "emissary-ingress"}),
        "spec": {"group": group, "scope": "Namespaced", "names": names, "versions": [version]},
    }


def _build_role_part(role_name: str, part: str, *rules: MutableObject) -> MutableObject:
    """Return a ClusterRole whose rules are aggregated into the ClusterRole `role_name`."""
    return cluster_role(f"{role_name}-{part}", rules, {GROUP_LABEL: role_name})


def _build_gateway(
    step: ReleaseStep, values: JsonView, image: str, listeners: str, *volumes: MutableObject
) -> list[MutableObject]:
    """Return the objects that both editions share, which are the emissary-ingress templates rendered with `values`."""
    name = step.release
    namespace = str(step.namespace)
    labels = {"app.kubernetes.io/name": name, "app.kubernetes.io/instance": name}
    selector = {**labels, "profile": "main"}
    template = add_placement(pod(selector, name, [_build_container(image, values)]), values)
    if volumes:
        template["spec"]["volumes"] = list(volumes)
    aggregation = {"clusterRoleSelectors": [{"matchLabels": {GROUP_LABEL: name}}]}
    balancer = meta(name, namespace, {**labels, "app.kubernetes.io/component": "ambassador-service"})
    admin_ports = [("ambassador-admin", 8877), ("ambassador-snapshot", 8005)]
    reads = ("get", "list", "watch")
    return [
        service_account(name, namespace),
        {
            "apiVersion": RBAC,
            "kind": "ClusterRole",
            "metadata": meta(name),
            "aggregationRule": aggregation,
            "rules": [],
        },
        cluster_role_binding(name, role=name, account=name, namespace=namespace),
        _build_role_part(name, "crd", rule(["apiextensions.k8s.io"], ["customresourcedefinitions"], *reads)),
        _build_role_part(
            name,
            "watch",
            rule([""], ["namespaces", "services", "secrets", "configmaps", "endpoints"], *reads),
            rule(["getambassador.io"], ["*"], *reads, "update", "patch", "create", "delete"),
            rule(["networking.k8s.io"], ["ingresses", "ingressclasses"], *reads),
        ),
        ingress_class("ambassador", "getambassador.io/ingress-controller"),
        gateway_service(balancer, selector, values["service"]["ports"], values["service"]),
        service(f"{name}-admin", namespace, selector=labels, ports=admin_ports),
        deployment(name, namespace, template, values["replicaCount"]),
        *_build_budgets(name, namespace, labels, values.part("podDisruptionBudget")),
        build_listener(f"{listeners}-https-listener", namespace, 8443, "HTTPS", "ALL"),
        build_listener(f"{listeners}-http-listener", namespace, 8080, "HTTP", "ALL"),
        ambassador("Module", "ambassador", namespace, {"config": {"diagnostics": {"enabled": False}}}),
    ]


def _build_budgets(name: str, namespace: str, labels: Mapping[str, str], limits: JsonView) -> Sequence[MutableObject]:
    if not limits:
        return []
    spec = {"selector": {"matchLabels": dict(labels)}, **limits}
    return [{"apiVersion": "policy/v1", "kind": "PodDisruptionBudget", "metadata": meta(name, namespace), "spec": spec}]
