"""Rules for the objects on the path from a gateway to a pod: SVC-NOEP, SVC-SELECTOR, GW-*, ING-* and DNS-NOEXT.

GW-RIVALS and DNS-OWNER cover two controllers of the same kind that are configured to manage the same routes or records.
"""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from itertools import combinations
from math import inf

from bevel_tui.diagnosis.finding import ClusterItem, Pending, cluster_rule, locate, may_be_created, snapshot_rule
from bevel_tui.diagnosis.object_fields import (
    age,
    events_about,
    find_selected,
    find_service_pods,
    has_address,
    has_available_pod,
    identify_object,
    is_missing,
    list_objects,
    read_scope_settings,
    selects,
    split_key,
)
from bevel_tui.diagnosis.relations.awaited_controllers import AwaitedProgram, find_program, list_actors, list_filters
from bevel_tui.diagnosis.relations.network_presence import list_observed_steps
from bevel_tui.diagnosis.relations.rollouts import is_rolling_out
from bevel_tui.diagnosis.rules.cluster_rules import count_ready_addresses
from bevel_tui.diagnosis.rules.dependencies import list_backend_services, parse_key
from bevel_tui.records.commands import kubectl
from bevel_tui.records.findings import Facts, FindingDraft, end_sentence
from bevel_tui.records.gateways.external_dns_annotations import announced, has_common_domain
from bevel_tui.records.gateways.facts import GATEWAY_API_ROUTES
from bevel_tui.records.gateways.routes import Route, advise_listener, describe_refusal, read_ingress_class, read_routes
from bevel_tui.records.objects import KubeObject, KubeService, Workload
from bevel_tui.records.snapshot import ClusterSnapshot, Snapshot

#: how long a Service may go without endpoints, and a route without a backend
_ENDPOINT_GRACE_SECONDS = 180.0
_ROUTE_GRACE_SECONDS = 60.0
#: how long a Service's selector may go without matching any pod or workload
_SELECTOR_GRACE_SECONDS = 60.0
_GATEWAYS = {
    "edge-stack",
    "emissary-ingress",
    "haproxy-ingress",
    "kubernetes-ingress",
    "istiod",
    "istio-ingressgateway",
}


@cluster_rule
def report_missing_endpoints(snapshot: ClusterSnapshot, pending: Pending) -> Iterator[FindingDraft]:
    """Report SVC-NOEP and SVC-SELECTOR for Services that have had no ready endpoints for longer than a normal startup."""
    if not snapshot.knows("EndpointSlice") or not snapshot.knows("Pod"):
        return
    for service in snapshot.of("Service"):
        namespace = service.namespace or ""
        if (
            not service.selector
            or namespace == "kube-system"
            or age(snapshot, service.created_at) < _SELECTOR_GRACE_SECONDS
        ):
            continue
        has_endpoint = count_ready_addresses(snapshot, namespace, service.name)
        if not has_endpoint and not is_rolling_out(snapshot, namespace, service.name):
            yield from _report_unserved_service(snapshot, service)


def _report_unserved_service(snapshot: ClusterSnapshot, service: KubeService) -> Iterator[FindingDraft]:
    pods = find_service_pods(snapshot, service)
    changes = (service.created_at, *(pod.condition("Ready").changed_at for pod in pods))
    labels = ", ".join(f"{key}={value}" for key, value in sorted(service.selector.items()))
    if not pods and not _selects_workload(snapshot, service.namespace, service.selector):
        yield locate(snapshot, "Service", service).report(
            "SVC-SELECTOR",
            f"Service {service.name} does not select any pods ({labels}).",
            "Install the release that creates its pods, or correct the labels.",
            command=kubectl(service.namespace, "get pods --show-labels"),
        )
    elif min(age(snapshot, time) for time in changes) >= _ENDPOINT_GRACE_SECONDS:
        yield locate(snapshot, "Service", service).report(
            "SVC-NOEP",
            f"Service {service.name} has no ready endpoint.",
            "Check its pods.",
            command=kubectl(service.namespace, f"get endpointslices -l kubernetes.io/service-name={service.name}"),
            evidence=[f"pod {pod.name} is {pod.phase}, not ready" for pod in pods[:3]] or (f"no pod has {labels}",),
            blames=[identify_object("Pod", pod) for pod in pods],
        )


def _selects_workload(snapshot: ClusterSnapshot, service_namespace: str | None, selector: Mapping[str, str]) -> bool:
    for kind in ("StatefulSet", "Deployment", "DaemonSet", "ReplicaSet"):
        if find_selected(snapshot, kind, service_namespace, selector):
            return True
        for obj in snapshot.of(kind):
            if obj.namespace == service_namespace and selects(obj.match_labels, selector):
                return True
    return not all(snapshot.knows(kind) for kind in ("StatefulSet", "Deployment"))


@cluster_rule
def report_dead_gateways(snapshot: ClusterSnapshot, pending: Pending) -> Iterator[FindingDraft]:
    """Report GW-DOWN for gateways that have no available pods."""
    for kind, workload in list_objects(snapshot, ("Deployment", "DaemonSet")):
        is_gateway = not _GATEWAYS.isdisjoint((workload.name, workload.labels.get("app.kubernetes.io/name")))
        if (
            is_gateway
            and _is_down(workload)
            and _measure_time_since_change(snapshot, workload) >= _ENDPOINT_GRACE_SECONDS
        ):
            cause = f"The gateway {workload.name} has no available pod."
            advice = "Check the pods' events for the cause:"
            command = kubectl(workload.namespace, "describe pods")
            if workload.status.value("desiredNumberScheduled") == 0:
                cause = f"The gateway {workload.name} has no pod, because no Kubernetes node can run it."
                advice = (
                    "Add a node that matches its node selector and tolerations, unless an autoscaler is adding one:"
                )
                command = kubectl(None, "get nodes --show-labels")
            yield locate(snapshot, kind, workload).report(
                "GW-DOWN",
                cause,
                f"The cluster accepts no incoming connections until a gateway pod is ready. {advice}",
                command=command,
                evidence=(workload.condition("Available").message,),
            )


def _is_down(workload: KubeObject) -> bool:
    status = workload.status  # a DaemonSet reports pod counts, whereas a Deployment has a condition
    has_no_available_pods = "desiredNumberScheduled" in status and not status.flag("numberAvailable")
    return (has_no_available_pods or workload.condition("Available").is_false) and not has_available_pod(workload)


def _measure_time_since_change(snapshot: ClusterSnapshot, workload: KubeObject) -> float:
    return age(snapshot, workload.condition("Available").changed_at or workload.created_at)


#: for each controller role: the finding code for an object that it is not serving, and a phrase for what it does
_CONTROLLER_ROLES = {"ingress": ("GW-DOWN", "serves"), "records": ("DNS-EXTERNAL", "creates the DNS records for")}


@cluster_rule
def report_stopped_controllers(snapshot: ClusterSnapshot, pending: Pending) -> Iterator[FindingDraft]:
    """Report GW-DOWN or DNS-EXTERNAL if a controller outside the network's namespaces has no ready pods.

    This applies to the controllers that serve the network's routes or DNS records, once they have been down for longer
    than a normal startup.
    """
    for actor in list_actors(snapshot):
        program = find_program(snapshot, actor.waiting[0], actor.role) if actor.role in _CONTROLLER_ROLES else None
        if program is None or program.is_ready or not program.workloads:
            continue
        kind, namespace, name = split_key(program.workloads[0])
        workload = snapshot.find(kind, namespace, name)
        if workload and _measure_time_since_change(snapshot, workload) >= _ENDPOINT_GRACE_SECONDS:
            code, serves = _CONTROLLER_ROLES[actor.role]
            waiting = parse_key(snapshot.cluster, actor.waiting[0])
            yield waiting.report(
                code,
                f"{kind} {namespace}/{name}, which {serves} {waiting.kind} {waiting.name}, has no ready pod.",
                "Check its pods and their logs.",
                command=kubectl(namespace, "get pods"),
                evidence=(f"{len(actor.waiting)} objects depend on it",),
            )


@cluster_rule
def report_missing_ingress_classes(snapshot: ClusterSnapshot, pending: Pending) -> Iterator[FindingDraft]:
    """Report ING-CLASS for Ingresses that refer to an IngressClass that does not exist.

    A class in the older annotation needs no IngressClass.
    """
    classes = {entry.name for entry in snapshot.of("IngressClass")}
    for route in snapshot.of("Ingress") if snapshot.knows("IngressClass") else ():
        class_name = route.spec.text("ingressClassName")
        if class_name and class_name not in classes and age(snapshot, route.created_at) >= _ROUTE_GRACE_SECONDS:
            yield locate(snapshot, "Ingress", route).report(
                "ING-CLASS",
                f"Ingress {route.name} refers to class {class_name}, which does not exist.",
                "Install the gateway, or correct the class. If the gateway is running, create its IngressClass.",
                command=kubectl(None, "get ingressclass"),
                evidence=(f"classes: {', '.join(sorted(classes)) or 'none'}",),
                facts=Facts(ingress_class=class_name),
            )


#: HAProxy Ingress serves the classes whose controller name starts with this prefix [haproxy-ingress:
#: --controller-class]
_HAPROXY_CONTROLLER = "haproxy-ingress.github.io/controller"


@snapshot_rule
def report_unserved_classes(snapshot: Snapshot) -> Iterator[FindingDraft]:
    """Report ING-CONTROLLER if the IngressClass of a network's gateway is assigned to a different controller."""
    for cluster, ingress_class in _list_haproxy_classes(snapshot):
        name = ingress_class.name
        controller = ingress_class.spec.text("controller")
        if controller and not controller.startswith(_HAPROXY_CONTROLLER):
            yield ClusterItem(cluster.cluster, "IngressClass", "", name).report(
                "ING-CONTROLLER",
                f"IngressClass {name} belongs to controller {controller}, so the network's gateway does not serve its Ingresses.",
                "Find out who replaced the class. If another controller needs it, give that controller a class with a different name. "
                f"Then delete IngressClass {name}, because its controller cannot be changed, and deploy again.",
                command=kubectl(None, f"get ingressclass {name} -o yaml"),
                evidence=(f"the gateway's controller: {_HAPROXY_CONTROLLER}",),
            )


def _list_haproxy_classes(snapshot: Snapshot) -> Iterator[tuple[ClusterSnapshot, KubeObject]]:
    for _, cluster, step in list_observed_steps(snapshot):
        for key in (key for key in step.renders if key.startswith("IngressClass/")):
            workloads = (one for _, one in list_objects(cluster, ("DaemonSet", "Deployment")))
            programs = {(one.namespace, one.labels.get("app.kubernetes.io/name")) for one in workloads}
            if (step.namespace, "haproxy-ingress") in programs:
                obj = cluster.find(*split_key(key))
                if obj:
                    yield cluster, obj


@cluster_rule
def report_ignored_routes(snapshot: ClusterSnapshot, pending: Pending) -> Iterator[FindingDraft]:
    """Report ING-IGNORED for Ingresses that have no address and that no controller appears to be serving.

    Either the Ingress has no class, or the snapshot includes a search for its controller and no controller has reacted
    to the Ingress. `diagnose` shows this finding only if it explains another problem.
    """
    for route in snapshot.of("Ingress"):
        if has_address(route):
            continue
        if not read_ingress_class(route):
            yield locate(snapshot, "Ingress", route).report(
                "ING-IGNORED",
                f"Ingress {route.name} has no class, and no controller has given it an address.",
                "Set ingressClassName to the gateway's class. Most controllers ignore an Ingress without a class.",
                command=kubectl(None, "get ingressclass"),
            )
        program = find_program(snapshot, identify_object("Ingress", route), "ingress")
        if program and not _has_controller_event(snapshot, route):
            yield _report_unserved_route(snapshot, route, program)


def _report_unserved_route(snapshot: ClusterSnapshot, route: KubeObject, program: AwaitedProgram) -> FindingDraft:
    class_name = read_ingress_class(route)
    filters = " ".join(list_filters(snapshot, program))
    cause = f"No controller is serving Ingress {route.name} of class {class_name}: {program.described_state}."
    remedy = f"Install the controller for class {class_name}, or use the class of a running controller."
    command = kubectl(None, f"get ingressclass {class_name} -o yaml")
    if program.workloads:
        kind, namespace, name = split_key(program.workloads[0])
        remedy = (
            f"Compare the class {class_name} and the namespace with the options of {program.workloads[0]} (--ingress.class, "
            "--controller-class, and its list of namespaces)."
        )
        command = kubectl(namespace, f"get {kind.lower()} {name} -o yaml")
    is_guess = bool(program.workloads) and not filters  # many controllers never publish an address
    return locate(snapshot, "Ingress", route).report(
        "ING-IGNORED",
        f"{cause} It is running with {filters}." if filters else cause,
        remedy,
        command=command,
        evidence=(f"controller for the class: {program.title}",),
        facts=Facts(is_guess=is_guess, ingress_class=class_name),
    )


@cluster_rule
def report_unpublished_routes(snapshot: ClusterSnapshot, pending: Pending) -> Iterator[FindingDraft]:
    """Report ING-IGNORED for Ingresses that have no address for external-dns to publish.

    This applies only if no Service requests DNS records for a domain, in which case the snapshot includes a search for
    external-dns. `diagnose` shows this finding only if it explains another problem.
    """
    actors = (actor for actor in list_actors(snapshot) if actor.role == "records")
    if not any(actor.workloads and actor.waiting[0].startswith("Domain/") for actor in actors):
        return
    for route in snapshot.of("Ingress"):
        if read_ingress_class(route) and not (has_address(route) or _has_controller_event(snapshot, route)):
            yield locate(snapshot, "Ingress", route).report(
                "ING-IGNORED",
                f"Ingress {route.name} has no address in its status, so external-dns has no target for its record.",
                "Check that the gateway's Service has an address, and that the controller publishes it (--publish-service).",
                command=kubectl(route.namespace, f"get ingress {route.name}"),
            )


def _has_controller_event(snapshot: ClusterSnapshot, ingress: KubeObject) -> bool:
    """Return whether an ingress controller has accepted or rejected an Ingress, ignoring events from cert-manager."""
    return any("Certificate" not in event.reason for event in events_about(snapshot, ingress, "Ingress"))


@cluster_rule
def report_port_conflicts(snapshot: ClusterSnapshot, pending: Pending) -> Iterator[FindingDraft]:
    """Report GW-CONFLICT if two TCPMappings route the same port and host to different Services."""
    for first, second in _list_rival_routes(snapshot, "TCPMapping"):
        older, newer = KubeObject(first.object), KubeObject(second.object)
        if second.port:
            yield locate(snapshot, "TCPMapping", newer if snapshot.covers(newer.namespace) else older).report(
                "GW-CONFLICT",
                f"TCPMappings {older.namespace}/{older.name} and {newer.namespace}/{newer.name} use the same port {second.port}.",
                "Set a different port for each release in the preset.",
                command=kubectl(None, "get tcpmappings -A"),
                evidence=(f"host {second.host or '(any)'}",),
            )


def _list_rival_routes(snapshot: ClusterSnapshot, kind: str) -> Iterator[tuple[Route, Route]]:
    """Yield (older, newer) for routes of one gateway that match the same requests, but lead to different Services."""
    first_routes: dict[tuple[str | None, int | None, str, str], Route] = {}
    objects = sorted(snapshot.of(kind), key=lambda obj: obj.created_at or inf)
    for route in read_routes(kind, objects):
        if route.backend:
            first = first_routes.setdefault((route.gateway, route.port, route.host, route.path), route)
            if first.backend and first.backend.service_key != route.backend.service_key:
                yield first, route


@cluster_rule
def report_refused_routes(snapshot: ClusterSnapshot, pending: Pending) -> Iterator[FindingDraft]:
    """Report GW-REFUSED for Gateway API routes that their Gateway has not accepted."""
    for kind, obj in list_objects(snapshot, GATEWAY_API_ROUTES):
        route = next(read_routes(kind, [obj]), None)
        item = locate(snapshot, kind, obj)
        if route and age(snapshot, obj.created_at) >= _ROUTE_GRACE_SECONDS:
            refusal = describe_refusal(obj)
            if refusal:
                cause = f"Gateway {route.gateway} has not accepted {kind} {obj.name}: {end_sentence(refusal)}"
                yield item.report("GW-REFUSED", cause, advise_listener(route), command=item.kubectl("describe"))


@cluster_rule
def report_host_conflicts(snapshot: ClusterSnapshot, pending: Pending) -> Iterator[FindingDraft]:
    """Report GW-CONFLICT if two Ingresses of the same class route the same host and path to different Services.

    The Ingresses can be in any namespace. Most controllers use the older one.
    """
    for older, newer in _list_rival_routes(snapshot, "Ingress"):
        if newer.host in ("", "*"):
            continue
        if snapshot.covers(KubeObject(newer.object).namespace):
            yield _report_host_conflict(snapshot, KubeObject(newer.object), older, is_older=True)
        elif snapshot.covers(KubeObject(older.object).namespace):
            yield _report_host_conflict(snapshot, KubeObject(older.object), newer, is_older=False)


def _report_host_conflict(snapshot: ClusterSnapshot, own: KubeObject, route: Route, *, is_older: bool) -> FindingDraft:
    """Create the GW-CONFLICT finding for the network's Ingress `own`. `is_older` says whether `route` came first."""
    rival = KubeObject(route.object)
    service = route.backend.service_key if route.backend else ""
    cause = f"{route.words} has a conflicting route from host {route.host} to Service {service}."
    return locate(snapshot, "Ingress", own).report(
        "GW-CONFLICT",
        f"{cause} The gateway uses that Ingress because it is older." if is_older else cause,
        f"Ask the owner of Ingress {rival.namespace}/{rival.name} to delete it, or to change its host.",
        command=kubectl(rival.namespace, f"describe ingress {rival.name}"),
        evidence=[f"{obj.namespace}/{obj.name}: created {obj.meta.text('creationTimestamp')}" for obj in (rival, own)],
    )


@cluster_rule
def report_missing_backends(snapshot: ClusterSnapshot, pending: Pending) -> Iterator[FindingDraft]:
    """Report ING-BACKEND and GW-BACKEND for the first missing Service of each route."""
    for kind, route in list_objects(snapshot, ("Ingress", "Mapping", "TCPMapping", *GATEWAY_API_ROUTES)):
        for target in (
            list_backend_services(route, kind) if age(snapshot, route.created_at) >= _ROUTE_GRACE_SECONDS else ()
        ):
            namespace, _, name = target.partition("/")
            if _is_service_missing(snapshot, namespace, name) and not may_be_created(
                pending, "Service", name, namespace
            ):
                yield locate(snapshot, kind, route).report(
                    "ING-BACKEND" if kind == "Ingress" else "GW-BACKEND",
                    f"{kind} {route.name} points to Service {name or '(no name)'} in namespace {namespace or '(none)'}, which does not exist.",
                    "Install the release that creates the Service, or correct the route's backend.",
                    command=kubectl(namespace, "get services"),
                    blames=(f"Service/{target}",),
                )
                break


def _is_service_missing(snapshot: ClusterSnapshot, namespace: str, name: str) -> bool:
    if name and snapshot.find("Service", namespace, name):
        return False
    return not namespace or (snapshot.knows("Service") and _is_namespace_visible(snapshot, namespace))


def _is_namespace_visible(snapshot: ClusterSnapshot, namespace: str) -> bool:
    """Return whether the snapshot either contains a namespace's objects or shows that the namespace does not exist."""
    objects = (obj for kind in ("Pod", "Service", "ServiceAccount") for obj in snapshot.of(kind))
    return any(obj.namespace == namespace for obj in objects) or is_missing(snapshot, "Namespace", None, namespace)


@cluster_rule
def report_missing_external_dns(snapshot: ClusterSnapshot, pending: Pending) -> Iterator[FindingDraft]:
    """Report DNS-NOEXT if a Service has external-dns annotations, but the cluster is not running external-dns.

    This rule requires access to all namespaces.
    """
    annotated_services = [
        one
        for one in filter(announced, snapshot.of("Service"))
        if age(snapshot, one.created_at) >= _ROUTE_GRACE_SECONDS
    ]
    # while a deployment is waiting, it watches only one namespace, which does not contain external-dns
    if not annotated_services or not snapshot.knows("Deployment") or not snapshot.knows("Namespace"):
        return
    if snapshot.external_dns:
        return  # the sandbox simulates external-dns outside its clusters, unless the external-dns-missing fault is active
    if any(map(_is_external_dns, (*snapshot.of("Deployment"), *snapshot.of("StatefulSet")))):
        return
    service = annotated_services[0]
    yield locate(snapshot, "Service", service).report(
        "DNS-NOEXT",
        f"Service {service.name} requests DNS records from external-dns, which is not running in cluster {snapshot.cluster}.",
        "Install external-dns, or create the record yourself (dns.mode: manual).",
        command=kubectl(None, "get deployments -A -l app.kubernetes.io/name=external-dns"),
        evidence=(",".join(announced(service)),),
    )


def _is_external_dns(workload: Workload) -> bool:
    return "external-dns" in {workload.name, workload.labels.get("app.kubernetes.io/name")}


_ROUTERS = {"edge-stack", "emissary-ingress", "ambassador"}
#: the default ID in both Emissary and external-dns [emissary: python/ambassador/config; external-dns: --txt-owner-id]
_DEFAULT_ID = "default"
#: an ambassador_id that matches every gateway
_ANY_ID = "_automatic_"


@cluster_rule
def report_conflicting_gateways(snapshot: ClusterSnapshot, pending: Pending) -> Iterator[FindingDraft]:
    """Report GW-RIVALS if two running Deployments of Emissary or the Edge Stack have the same ambassador_id."""
    first: dict[str, Workload] = {}
    for deployment in sorted(snapshot.of("Deployment"), key=lambda o: (o.namespace or "", o.name)):
        program = _find_router(deployment)
        if not program or not deployment.ready_replicas:
            continue
        ambassador_id = _read_id(deployment, "AMBASSADOR_ID")
        first_deployment = first.setdefault(ambassador_id, deployment)
        if first_deployment is deployment:
            continue
        yield locate(snapshot, "Deployment", deployment).report(
            "GW-RIVALS",
            f"Deployments {first_deployment.namespace}/{first_deployment.name} and "
            f"{deployment.namespace}/{deployment.name} both serve the routes for "
            f"ambassador_id {ambassador_id}.",
            "Remove the Deployment that the network does not use, or set a different AMBASSADOR_ID for it.",
            command=kubectl(None, "get deployments -A -l app.kubernetes.io/name=" + program),
            evidence=(f"AMBASSADOR_ID {ambassador_id}",),
        )


@cluster_rule
def report_unmatched_ambassador_ids(snapshot: ClusterSnapshot, pending: Pending) -> Iterator[FindingDraft]:
    """Report ING-IGNORED for Emissary objects whose ambassador_id does not match any gateway.

    `diagnose` shows this finding only if it explains another problem.
    """
    served_ids = {_read_id(obj, "AMBASSADOR_ID") for obj in snapshot.of("Deployment") if _find_router(obj)}
    for kind in ("Listener", "Mapping", "TCPMapping") if served_ids else ():
        ignored = [obj for obj in snapshot.of(kind) if {*served_ids, _ANY_ID}.isdisjoint(_list_ambassador_ids(obj))]
        if kind == "Listener" and len(ignored) < len(snapshot.of(kind)):
            continue  # the other Listeners may serve the port
        for obj in ignored:
            yield locate(snapshot, kind, obj).report(
                "ING-IGNORED",
                f"The gateway ignores {kind} {obj.name}: its ambassador_id is {', '.join(_list_ambassador_ids(obj))}, but the gateway's "
                f"AMBASSADOR_ID is {', '.join(sorted(served_ids))}.",
                f"Add the gateway's ID to ambassador_id in the {kind}, or change the gateway's ID. Bevel's routes use the ID `default`.",
                command=kubectl(obj.namespace, f"get {kind.lower()} {obj.name} -o yaml"),
            )


def _list_ambassador_ids(obj: KubeObject) -> tuple[str, ...]:
    return obj.spec.texts("ambassador_id") or (_DEFAULT_ID,)


def _read_id(deployment: Workload, setting: str) -> str:
    return read_scope_settings(deployment).get(setting) or _DEFAULT_ID


def _find_router(deployment: Workload) -> str:
    """Return the application name if a Deployment runs Emissary or the Edge Stack, or an empty string.

    Their auxiliary Deployments (redis, the agent, apiext) have different names.
    """
    program = deployment.labels.get("app.kubernetes.io/name", deployment.name)
    return program if program in _ROUTERS else ""


@snapshot_rule
def report_shared_owners(snapshot: Snapshot) -> Iterator[FindingDraft]:
    """Report DNS-OWNER if external-dns has the same owner ID in two clusters, and their domain filters overlap."""
    reported_clusters: set[str] = set()
    for (first, owner, domains), (rival, rival_owner, rival_domains) in combinations(
        _list_external_dns_instances(snapshot), 2
    ):
        is_new = rival.cluster not in {first.cluster, *reported_clusters}
        if is_new and owner == rival_owner and has_common_domain(domains, rival_domains):
            reported_clusters.add(rival.cluster)
            yield rival.report(
                "DNS-OWNER",
                f"The external-dns instances in clusters {first.cluster} and {rival.cluster} have the same "
                f"owner ID, {owner}, so each deletes the other's records.",
                "Set a different --txt-owner-id for each instance. The instances then recreate their records.",
                command=rival.kubectl("get", "-o yaml"),
                evidence=(f"--txt-owner-id={owner}", f"--domain-filter={rival_domains or '(all)'}"),
            )


def _list_external_dns_instances(snapshot: Snapshot) -> Iterator[tuple[ClusterItem, str, str]]:
    """Yield ``(item, owner ID, domain filter)`` for each external-dns instance whose settings are known."""
    for cluster in snapshot.clusters:
        for deployment in cluster.of("Deployment"):
            if _is_external_dns(deployment) and "told" in deployment.spec:
                domains = read_scope_settings(deployment).get("--domain-filter", "")
                yield locate(cluster, "Deployment", deployment), _read_id(deployment, "--txt-owner-id"), domains
