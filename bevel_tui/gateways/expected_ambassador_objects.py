"""Objects that the charts of both Ambassador editions render, in reduced form.

They have only the fields that Kubernetes and the routes need. Sources: emissary-crds-chart and emissary-ingress 4.1.0,
edge-stack 8.7.2 with its sub-chart emissary-ingress 8.7.2, and Bevel's ``setup/edge-stack/templates/aes-crds.yaml``.
Names, labels, ports and kinds are those of the charts.
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence

from bevel_tui.gateways.manifest_builders import (
    EDGE_STACK_KINDS,
    EMISSARY_KINDS,
    add_placement,
    aggregate_role,
    cluster_role,
    crd,
    ingress_class,
    load_balancer,
)
from bevel_tui.platforms.common.manifest_builders import (
    ambassador,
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


def emissary_crds(step: ReleaseStep) -> list[MutableObject]:
    """Return the 14 CRDs, without the conversion webhook that only v1 and v2 objects need."""
    return [crd(plural, kind) for plural, kind in EMISSARY_KINDS]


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
        *(crd(*names) for names in EDGE_STACK_KINDS),
        *(crd(*names) for names in EMISSARY_KINDS),
        {"apiVersion": "v1", "kind": "Namespace", "metadata": meta(APIEXT_NAMESPACE)},
        service_account(APIEXT, APIEXT_NAMESPACE),
        cluster_role(
            APIEXT, [rule(["apiextensions.k8s.io"], ["customresourcedefinitions"], "list", "watch", "update")]
        ),
        cluster_role_binding(APIEXT, role=APIEXT, account=APIEXT, namespace=APIEXT_NAMESPACE),
        role(APIEXT, APIEXT_NAMESPACE, [rule([""], ["secrets"], "create", "get", "update")]),
        role_binding(APIEXT, APIEXT_NAMESPACE, role=APIEXT, account=APIEXT),
        service(APIEXT, APIEXT_NAMESPACE, selector=labels, ports=[("https", 443)]),
        _set_replicas(deployment(APIEXT, APIEXT_NAMESPACE, template), 3),
    ]


def edge_stack(step: ReleaseStep) -> list[MutableObject]:
    """Return the objects of Edge Stack: those of Emissary, the licence Secret, Redis, authentication and rate limits."""
    name, namespace = step.release, str(step.namespace)
    values, licence = JsonView(step.values["emissary-ingress"]), from_secret(f"{name}-secrets", name)
    redis = f"{name}-redis"
    redis_labels = {"app.kubernetes.io/name": redis, "app.kubernetes.io/instance": name}
    tag = step.values["redis"]["image"]["tag"]
    return [
        *_build_gateway(step, values, "docker.io/datawire/aes:3.7.2", name, licence),
        cluster_role(
            f"{name}-aes",
            [rule([""], ["secrets"], "get", "list", "watch", "create", "update")],
            {GROUP_LABEL: name},
        ),
        {
            "apiVersion": "v1",
            "kind": "Secret",
            "metadata": meta(name, namespace),
            "type": "Opaque",
            # empty: the user adds the licence key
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


def _set_replicas(manifest: MutableObject, count: int) -> MutableObject:
    manifest["spec"]["replicas"] = count
    return manifest


def _build_gateway(
    step: ReleaseStep, values: JsonView, image: str, listeners: str, *volumes: MutableObject
) -> list[MutableObject]:
    """Return the objects that both editions have in common: the templates of emissary-ingress, with their `values`."""
    name, namespace = step.release, str(step.namespace)
    labels = {"app.kubernetes.io/name": name, "app.kubernetes.io/instance": name}
    selector = {**labels, "profile": "main"}
    template = add_placement(pod(selector, name, [_build_container(image, values)]), values)
    if volumes:
        template["spec"]["volumes"] = list(volumes)
    watched = ["namespaces", "services", "secrets", "configmaps", "endpoints"]
    ports = [(port["name"], port["port"], port["targetPort"]) for port in values["service"]["ports"]]
    return [
        service_account(name, namespace),
        aggregate_role(name, GROUP_LABEL),
        cluster_role_binding(name, role=name, account=name, namespace=namespace),
        cluster_role(
            f"{name}-crd",
            [rule(["apiextensions.k8s.io"], ["customresourcedefinitions"], "get", "list", "watch")],
            {GROUP_LABEL: name},
        ),
        cluster_role(
            f"{name}-watch",
            [
                rule([""], watched, "get", "list", "watch"),
                rule(["getambassador.io"], ["*"], "get", "list", "watch", "update", "patch", "create", "delete"),
                rule(["networking.k8s.io"], ["ingresses", "ingressclasses"], "get", "list", "watch"),
            ],
            {GROUP_LABEL: name},
        ),
        ingress_class("ambassador", "getambassador.io/ingress-controller"),
        load_balancer(
            name,
            namespace,
            labels={**labels, "app.kubernetes.io/component": "ambassador-service"},
            selector=selector,
            ports=ports,
            annotations=values["service"]["annotations"],
            source_ranges=values["service"].get("loadBalancerSourceRanges", ()),
        ),
        service(
            f"{name}-admin",
            namespace,
            selector=labels,
            ports=[("ambassador-admin", 8877), ("ambassador-snapshot", 8005)],
        ),
        _set_replicas(deployment(name, namespace, template), values["replicaCount"]),
        *_build_budgets(name, namespace, labels, values.part("podDisruptionBudget")),
        *_build_listeners(listeners, namespace),
        ambassador("Module", "ambassador", namespace, {"config": {"diagnostics": {"enabled": False}}}),
    ]


def _build_budgets(name: str, namespace: str, labels: Mapping[str, str], limits: JsonView) -> Sequence[MutableObject]:
    if not limits:
        return []
    spec = {"selector": {"matchLabels": dict(labels)}, **limits}
    return [{"apiVersion": "policy/v1", "kind": "PodDisruptionBudget", "metadata": meta(name, namespace), "spec": spec}]


def _build_listeners(name: str, namespace: str) -> Sequence[MutableObject]:
    listeners = []
    for protocol, port in (("HTTPS", 8443), ("HTTP", 8080)):
        spec = {
            "port": port,
            "protocol": protocol,
            "securityModel": "XFP",
            "hostBinding": {"namespace": {"from": "ALL"}},
        }
        listeners.append(ambassador("Listener", f"{name}-{protocol.lower()}-listener", namespace, spec))
    return listeners
