"""Rules SVC-NOEP, SVC-SELECTOR, GW-*, ING-* and DNS-NOEXT: the path from a gateway to a pod, according to its objects.

GW-RIVALS and DNS-OWNER: two programs of the same kind whose settings claim the same routes or records.
"""

from __future__ import annotations

from collections.abc import Iterator
from itertools import combinations

from bevel_tui.diagnosis.finding import Pending, kubectl, make_finding, may_come
from bevel_tui.diagnosis.knowledge.advice import compose_advice
from bevel_tui.diagnosis.object_fields import (
    age,
    events_about,
    find_selected,
    has_address,
    has_available_pod,
    read_scope_settings,
    selects,
)
from bevel_tui.diagnosis.relations.awaited_controllers import ACTOR, find_program, list_filters
from bevel_tui.diagnosis.relations.rollouts import is_rolling_out
from bevel_tui.diagnosis.rules.cluster_rules import ready_addresses
from bevel_tui.diagnosis.rules.dependencies import list_backend_services
from bevel_tui.records.findings import Facts, Finding
from bevel_tui.records.gateways.external_dns_annotations import announced, has_common_domain
from bevel_tui.records.gateways.facts import GATEWAY_API_ROUTES
from bevel_tui.records.gateways.routes import advise_listener, describe_refusal, read_routes
from bevel_tui.records.objects import (
    Object,
    find_condition,
    get_annotations,
    get_labels,
    get_match_labels,
    get_metadata,
    get_name,
    get_namespace,
    get_spec,
    get_status,
)
from bevel_tui.records.snapshot import ClusterSnapshot, Snapshot

#: seconds for which a Service may have no endpoint, and a route no backend
_ENDPOINTS, _ROUTE = 180.0, 60.0
#: seconds for which no pod or workload needs to match a Service's selector
_UNSELECTED = 60.0
_GATEWAYS = {
    "edge-stack",
    "emissary-ingress",
    "haproxy-ingress",
    "kubernetes-ingress",
    "istiod",
    "istio-ingressgateway",
}


def report_missing_endpoints(snapshot: ClusterSnapshot, pending: Pending) -> Iterator[Finding]:
    """Report SVC-NOEP and SVC-SELECTOR for Services without a ready endpoint for longer than a normal start."""
    if not snapshot.knows("EndpointSlice") or not snapshot.knows("Pod"):
        return
    for service in snapshot.of("Service"):
        selector = get_spec(service).get("selector")
        service_namespace, service_name = get_namespace(service) or "", get_name(service)
        if not selector or service_namespace == "kube-system":
            continue
        old = age(snapshot, service["metadata"].get("creationTimestamp"))
        if old < _UNSELECTED:
            continue
        if ready_addresses(snapshot, service_namespace, service_name) or is_rolling_out(
            snapshot, service_namespace, service_name
        ):
            continue
        pods = find_selected(snapshot, "Pod", service_namespace, selector)
        if not pods and not _selects_workload(snapshot, service_namespace, selector):
            selector_text = ", ".join(f"{k}={v}" for k, v in sorted(selector.items()))
            yield make_finding(
                "SVC-SELECTOR",
                snapshot,
                "Service",
                service,
                f"Service {service_name} does not select any pods ({selector_text}).",
                "Install the release that creates its pods, or correct the labels.",
                command=kubectl(service_namespace, "get pods --show-labels"),
            )
            continue
        if old < _ENDPOINTS:
            continue
        since = [age(snapshot, (find_condition(p, "Ready") or {}).get("lastTransitionTime")) for p in pods]
        if pods and min(since) < _ENDPOINTS:
            continue
        states = [f"pod {get_name(p)} is {get_status(p).get('phase')}, not ready" for p in pods]
        yield make_finding(
            "SVC-NOEP",
            snapshot,
            "Service",
            service,
            f"Service {service_name} has no ready endpoint.",
            "Check its pods.",
            command=kubectl(service_namespace, f"get endpointslices -l kubernetes.io/service-name={service_name}"),
            evidence=states[:3] or ("there is no pod",),
            blames=[f"Pod/{service_namespace}/{get_name(p)}" for p in pods],
        )


def _selects_workload(snapshot: ClusterSnapshot, service_namespace: str, selector: dict[str, str]) -> bool:
    """Whether the selector matches the pods of a workload."""
    for kind in ("StatefulSet", "Deployment", "DaemonSet", "ReplicaSet"):
        if find_selected(snapshot, kind, service_namespace, selector):
            return True
        for obj in snapshot.of(kind):
            if get_namespace(obj) == service_namespace and selects(get_match_labels(obj), selector):
                return True
    return not all(snapshot.knows(kind) for kind in ("StatefulSet", "Deployment"))


def report_dead_gateways(snapshot: ClusterSnapshot, pending: Pending) -> Iterator[Finding]:
    """Report GW-DOWN for gateways without an available pod."""
    for kind in ("Deployment", "DaemonSet"):
        for workload in snapshot.of(kind):
            gateway_names = {get_name(workload), get_labels(workload).get("app.kubernetes.io/name", "")}
            if not gateway_names & _GATEWAYS:
                continue
            available = find_condition(workload, "Available") or {}
            down = available.get("status") == "False" or (
                kind == "DaemonSet"
                and int(get_status(workload).get("desiredNumberScheduled") or 0)
                and not int(get_status(workload).get("numberAvailable") or 0)
            )
            since = available.get("lastTransitionTime") or workload["metadata"].get("creationTimestamp")
            if down and not has_available_pod(workload) and age(snapshot, since) >= _ENDPOINTS:
                yield make_finding(
                    "GW-DOWN",
                    snapshot,
                    kind,
                    workload,
                    f"The gateway {get_name(workload)} has no available pod.",
                    "No connection enters this cluster until one is ready. The events of the pods say why they are not:",
                    command=kubectl(get_namespace(workload), "describe pods"),
                    evidence=(available.get("message"),),
                )


#: by role of a program: the code for an object that it does not serve, and what it does for the object
_STOPPED = {"ingress": ("GW-DOWN", "serves"), "records": ("DNS-EXTERNAL", "creates the DNS records for")}


def report_stopped_programs(snapshot: ClusterSnapshot, pending: Pending) -> Iterator[Finding]:
    """Report GW-DOWN and DNS-EXTERNAL if the program that serves the network's routes or names runs elsewhere in the cluster, and
    has had no ready pod for longer than a normal start."""
    for actor in snapshot.of(ACTOR):
        if actor["spec"]["role"] not in _STOPPED:
            continue
        code, serves = _STOPPED[actor["spec"]["role"]]
        kind, object_namespace, object_name = actor["spec"]["waiting"][0].split("/")
        program = find_program(snapshot, actor["spec"]["waiting"][0], actor["spec"]["role"])
        if program is None or program.is_ready or not program.workloads:
            continue
        workload_kind, workload_namespace, workload_name = program.workloads[0].split("/")
        workload = snapshot.find(workload_kind, workload_namespace, workload_name) or {}
        since = find_condition(workload, "Available") or get_metadata(workload)
        if age(snapshot, since.get("lastTransitionTime") or since.get("creationTimestamp")) < _ENDPOINTS:
            continue
        yield make_finding(
            code,
            snapshot,
            kind,
            object_name,
            f"{workload_kind} {workload_namespace}/{workload_name}, which {serves} {kind} {object_name}, has no ready pod.",
            "Check its pods and their logs.",
            where=object_namespace,
            command=kubectl(workload_namespace, "get pods"),
            evidence=(f"{len(actor['spec']['waiting'])} objects need it",),
        )


def report_ingress_problems(snapshot: ClusterSnapshot, pending: Pending) -> Iterator[Finding]:
    """Report ING-CLASS and ING-BACKEND."""
    classes = {get_name(entry) for entry in snapshot.of("IngressClass")}
    for route in snapshot.of("Ingress"):
        if age(snapshot, route["metadata"].get("creationTimestamp")) < _ROUTE:
            continue
        class_name = get_spec(route).get("ingressClassName")
        if class_name and snapshot.knows("IngressClass") and class_name not in classes:
            yield make_finding(
                "ING-CLASS",
                snapshot,
                "Ingress",
                route,
                f"Ingress {get_name(route)} refers to class {class_name}, which does not exist.",
                "Install the gateway, or correct the class. If the gateway is running, create its IngressClass.",
                command=kubectl(None, "get ingressclass"),
                evidence=(f"classes: {', '.join(sorted(classes)) or 'none'}",),
                facts=Facts(ingress_class=str(class_name)),
            )
        yield from _report_missing_backends(snapshot, pending, route, "Ingress", "ING-BACKEND")


#: HAProxy Ingress serves the classes whose controller begins with this name [haproxy-ingress: --controller-class]
_HAPROXY_CONTROLLER = "haproxy-ingress.github.io/controller"


def report_unserved_classes(snapshot: Snapshot) -> Iterator[Finding]:
    """Report ING-CONTROLLER for the IngressClass of a network's gateway, if it names another controller."""
    for network in snapshot.networks:
        for step in network.steps:
            classes = [key.removeprefix("IngressClass//") for key in step.renders if key.startswith("IngressClass//")]
            cluster = snapshot.cluster(step.cluster) if classes else None
            if cluster is None or not _has_haproxy_ingress(cluster, step.namespace):
                continue
            for class_name in classes:
                controller = get_spec(cluster.find("IngressClass", None, class_name) or {}).get("controller")
                if not controller or str(controller).startswith(_HAPROXY_CONTROLLER):
                    continue
                yield make_finding(
                    "ING-CONTROLLER",
                    cluster,
                    "IngressClass",
                    class_name,
                    f"IngressClass {class_name} names controller {controller}, so the network's gateway does not serve its Ingresses.",
                    "Find out who has replaced the class. If another controller needs it, give that controller a class with another name. "
                    f"Then delete IngressClass {class_name}, because its controller cannot be changed, and deploy again.",
                    command=kubectl(None, f"get ingressclass {class_name} -o yaml"),
                    evidence=(f"the gateway's controller: {_HAPROXY_CONTROLLER}",),
                )


def _has_haproxy_ingress(snapshot: ClusterSnapshot, gateway_namespace: str | None) -> bool:
    return any(
        get_namespace(workload) == gateway_namespace
        and get_labels(workload).get("app.kubernetes.io/name") == "haproxy-ingress"
        for kind in ("DaemonSet", "Deployment")
        for workload in snapshot.of(kind)
    )


def report_ignored_routes(snapshot: ClusterSnapshot, pending: Pending) -> Iterator[Finding]:
    """Report ING-IGNORED for Ingresses without an address that have no class, or whose controller was searched.
    `diagnose` only uses it as a cause."""
    for route in snapshot.of("Ingress"):
        program = find_program(snapshot, f"Ingress/{get_namespace(route)}/{get_name(route)}", "ingress")
        if has_address(route):
            continue
        class_name = get_spec(route).get("ingressClassName")
        if not class_name and "kubernetes.io/ingress.class" not in get_annotations(route):
            yield make_finding(
                "ING-IGNORED",
                snapshot,
                "Ingress",
                route,
                f"Ingress {get_name(route)} has no class, and no controller has given it an address.",
                "Set ingressClassName to the gateway's class. Most controllers ignore an Ingress without a class.",
                command=kubectl(None, "get ingressclass"),
            )
        if program is None or _has_controller_event(snapshot, route):
            continue
        workload = program.workloads[0] if program.workloads else ""
        filters = " ".join(list_filters(snapshot, program))
        yield make_finding(
            "ING-IGNORED",
            snapshot,
            "Ingress",
            route,
            f"No controller is serving Ingress {get_name(route)} of class {class_name}: {program.described_state}."
            + (f" It runs with {filters}." if filters else ""),
            f"Compare the class {class_name} and the namespace with the options of {workload} (--ingress.class, "
            "--controller-class, and its list of namespaces)."
            if workload
            else f"Install the controller for class {class_name}, or use the class of a running controller.",
            command=kubectl(
                workload.split("/")[1], f"get {workload.split('/')[0].lower()} {workload.split('/')[2]} -o yaml"
            )
            if workload
            else kubectl(None, f"get ingressclass {class_name} -o yaml"),
            evidence=(f"controller for the class: {program.title}",),
            # many controllers never write an address
            facts=Facts(is_guess=bool(workload) and not filters, ingress_class=str(class_name or "")),
        )


def report_unpublished_routes(snapshot: ClusterSnapshot, pending: Pending) -> Iterator[Finding]:
    """Report ING-IGNORED for Ingresses without an address if external-dns was searched for a domain, because no Service names it.
    `diagnose` only uses it as a cause."""
    actors = (actor for actor in snapshot.of(ACTOR) if actor["spec"]["role"] == "records")
    if not any(actor["status"]["workloads"] and actor["spec"]["waiting"][0].startswith("Domain/") for actor in actors):
        return
    for route in snapshot.of("Ingress"):
        if has_address(route) or _has_controller_event(snapshot, route):
            continue
        if get_spec(route).get("ingressClassName"):
            yield make_finding(
                "ING-IGNORED",
                snapshot,
                "Ingress",
                route,
                f"Ingress {get_name(route)} has no address in its status, so external-dns has no target for its record.",
                "Check that the gateway's Service has an address, and that the controller publishes it (--publish-service).",
                command=kubectl(get_namespace(route), f"get ingress {get_name(route)}"),
            )


def _has_controller_event(snapshot: ClusterSnapshot, ingress: Object) -> bool:
    """Whether a controller has accepted or rejected an Ingress. cert-manager writes events about it too."""
    return any("Certificate" not in str(event.get("reason")) for event in events_about(snapshot, ingress, "Ingress"))


def report_mapping_problems(snapshot: ClusterSnapshot, pending: Pending) -> Iterator[Finding]:
    """Report GW-BACKEND and GW-CONFLICT for Mappings."""
    routes_by_port: dict[tuple[str, str], Object] = {}
    for kind in ("Mapping", "TCPMapping"):
        for route in snapshot.of(kind):
            if age(snapshot, route["metadata"].get("creationTimestamp")) >= _ROUTE:
                yield from _report_missing_backends(snapshot, pending, route, kind, "GW-BACKEND")
            spec = get_spec(route)
            if kind != "TCPMapping" or not spec.get("port"):
                continue
            key = (str(spec.get("port")), str(spec.get("host") or ""))
            first_route = routes_by_port.setdefault(key, route)
            if first_route is not route and spec.get("service") != get_spec(first_route).get("service"):
                own_route = route if snapshot.covers(get_namespace(route)) else first_route
                yield make_finding(
                    "GW-CONFLICT",
                    snapshot,
                    kind,
                    own_route,
                    f"TCPMappings {get_namespace(first_route)}/{get_name(first_route)} and "
                    f"{get_namespace(route)}/{get_name(route)} use the same port {key[0]}.",
                    "Set a different port for each release in the preset.",
                    command=kubectl(None, "get tcpmappings -A"),
                    evidence=(f"host {key[1] or '(any)'}",),
                )


def report_refused_routes(snapshot: ClusterSnapshot, pending: Pending) -> Iterator[Finding]:
    """Report GW-REFUSED and GW-BACKEND for routes of the Gateway API."""
    for kind in GATEWAY_API_ROUTES:
        for obj in snapshot.of(kind):
            route = next(read_routes(kind, [obj]), None)
            if route is None or age(snapshot, obj["metadata"].get("creationTimestamp")) < _ROUTE:
                continue
            yield from _report_missing_backends(snapshot, pending, obj, kind, "GW-BACKEND")
            if refusal := describe_refusal(obj):
                yield make_finding(
                    "GW-REFUSED",
                    snapshot,
                    kind,
                    obj,
                    f"Gateway {route.gateway} has not accepted {kind} {get_name(obj)}: {refusal.rstrip('.')}.",
                    advise_listener(route),
                    command=kubectl(get_namespace(obj), f"describe {kind.lower()} {get_name(obj)}"),
                )


def report_host_conflicts(snapshot: ClusterSnapshot, pending: Pending) -> Iterator[Finding]:
    """Report GW-CONFLICT if two Ingresses of one class lead the same host and path to different Services, in any
    namespaces. Most controllers use the older one."""
    routes_by_path: dict[tuple[str, str, str], tuple[Object, str]] = {}
    for route in sorted(snapshot.of("Ingress"), key=lambda o: str(o["metadata"].get("creationTimestamp"))):
        served = str(get_spec(route).get("ingressClassName") or "")
        for rule in get_spec(route).get("rules") or ():
            for path in (rule.get("http") or {}).get("paths") or ():
                key = served, str(rule.get("host") or ""), str(path.get("path") or "/")
                target = f"{get_namespace(route)}/{((path.get('backend') or {}).get('service') or {}).get('name')}"
                first_route, first_target = routes_by_path.setdefault(key, (route, target))
                if (
                    not key[1]
                    or first_target == target
                    or not (_is_own_route(snapshot, first_route) or _is_own_route(snapshot, route))
                ):
                    continue
                own_route, foreign_route = (
                    (route, first_route) if _is_own_route(snapshot, route) else (first_route, route)
                )
                place, foreign_name = get_namespace(foreign_route), get_name(foreign_route)
                yield make_finding(
                    "GW-CONFLICT",
                    snapshot,
                    "Ingress",
                    own_route,
                    f"Ingress {place}/{foreign_name} also has a route for host {key[1]}, to Service {first_target if foreign_route is first_route else target}"
                    + (". The gateway uses that Ingress because it is older." if foreign_route is first_route else "."),
                    f"Ask the owner of Ingress {place}/{foreign_name} to delete it, or to change its host.",
                    command=kubectl(place, f"describe ingress {foreign_name}"),
                    evidence=(
                        f"{place}/{foreign_name}: made {foreign_route['metadata'].get('creationTimestamp')}",
                        f"{get_namespace(own_route)}/{get_name(own_route)}: made {own_route['metadata'].get('creationTimestamp')}",
                    ),
                )


def _is_own_route(snapshot: ClusterSnapshot, route: Object) -> bool:
    return snapshot.covers(get_namespace(route))


def _report_missing_backends(
    snapshot: ClusterSnapshot, pending: Pending, route: Object, kind: str, code: str
) -> Iterator[Finding]:
    for target in list_backend_services(route, kind):
        service_namespace, _, service_name = target.partition("/")
        is_readable = not service_namespace or (
            snapshot.knows("Service") and _is_namespace_visible(snapshot, service_namespace)
        )
        if not is_readable or (service_name and snapshot.find("Service", service_namespace, service_name) is not None):
            continue
        if may_come(pending, "Service", service_name, service_namespace):
            continue
        yield make_finding(
            code,
            snapshot,
            kind,
            route,
            f"{kind} {get_name(route)} points to Service {service_name or '(no name)'} in namespace {service_namespace or '(none)'}, which does not exist.",
            compose_advice("Install the release that creates it, or correct <<chart-values>>."),
            command=kubectl(service_namespace, "get services"),
            blames=(f"Service/{service_namespace}/{service_name}",),
        )
        return


def _is_namespace_visible(snapshot: ClusterSnapshot, service_namespace: str) -> bool:
    """Whether the snapshot contains the namespace's objects, or the namespace does not exist."""
    if any(
        get_namespace(o) == service_namespace
        for kind in ("Pod", "Service", "ServiceAccount")
        for o in snapshot.of(kind)
    ):
        return True
    return snapshot.knows("Namespace") and snapshot.find("Namespace", None, service_namespace) is None


def report_missing_external_dns(snapshot: ClusterSnapshot, pending: Pending) -> Iterator[Finding]:
    """Report DNS-NOEXT for Services with external-dns annotations in a cluster without external-dns. This requires
    access to all namespaces."""
    asking = [
        service
        for service in snapshot.of("Service")
        if announced(service) and age(snapshot, service["metadata"].get("creationTimestamp")) >= _ROUTE
    ]
    # a wait of a deployment only sees one namespace, and external-dns is in another one
    if not asking or not snapshot.knows("Deployment") or not snapshot.knows("Namespace"):
        return
    if snapshot.external_dns:
        return  # the sandbox simulates it outside its clusters, unless its fault external-dns-missing is on
    for kind in ("Deployment", "StatefulSet"):
        for workload in snapshot.of(kind):
            if "external-dns" in {get_name(workload), get_labels(workload).get("app.kubernetes.io/name")}:
                return
    service = asking[0]
    yield make_finding(
        "DNS-NOEXT",
        snapshot,
        "Service",
        service,
        f"Service {get_name(service)} requests DNS records from external-dns, which is not running in cluster {snapshot.cluster}.",
        "Install external-dns, or create the record yourself (dns.mode: manual).",
        command=kubectl(None, "get deployments -A -l app.kubernetes.io/name=external-dns"),
        evidence=(",".join(announced(service)),),
    )


_ROUTERS = {"edge-stack", "emissary-ingress", "ambassador"}
#: default ids of both programs [emissary: python/ambassador/config; external-dns: --txt-owner-id]
_DEFAULT = "default"
#: an ambassador_id that matches every gateway
_ANY_ID = "_automatic_"


def report_rival_gateways(snapshot: ClusterSnapshot, pending: Pending) -> Iterator[Finding]:
    """Report GW-RIVALS if two running Deployments of Emissary or the Edge Stack have the same ambassador_id."""
    first: dict[str, Object] = {}
    for deployment in sorted(snapshot.of("Deployment"), key=lambda o: (get_namespace(o) or "", get_name(o))):
        program = _find_router(deployment)
        if not program or not int(get_status(deployment).get("readyReplicas") or 0):
            continue
        ambassador_id = read_scope_settings(deployment).get("AMBASSADOR_ID") or _DEFAULT
        first_deployment = first.setdefault(ambassador_id, deployment)
        if first_deployment is deployment:
            continue
        yield make_finding(
            "GW-RIVALS",
            snapshot,
            "Deployment",
            deployment,
            f"Deployments {get_namespace(first_deployment)}/{get_name(first_deployment)} and "
            f"{get_namespace(deployment)}/{get_name(deployment)} both serve the routes for "
            f"ambassador_id {ambassador_id}.",
            "Remove the Deployment that the network does not use, or set a different AMBASSADOR_ID for it.",
            command=kubectl(None, "get deployments -A -l app.kubernetes.io/name=" + program),
            evidence=(f"AMBASSADOR_ID {ambassador_id}",),
        )


def report_foreign_routes(snapshot: ClusterSnapshot, pending: Pending) -> Iterator[Finding]:
    """Report ING-IGNORED for the objects of Emissary whose ambassador_id no gateway has. `diagnose` only uses it as a cause."""
    gateways = [deployment for deployment in snapshot.of("Deployment") if _find_router(deployment)]
    served_ids = {read_scope_settings(gateway).get("AMBASSADOR_ID") or _DEFAULT for gateway in gateways}
    for kind in ("Listener", "Mapping", "TCPMapping") if gateways else ():
        ignored = [obj for obj in snapshot.of(kind) if {*served_ids, _ANY_ID}.isdisjoint(_list_ambassador_ids(obj))]
        if kind == "Listener" and len(ignored) < len(snapshot.of(kind)):
            continue  # the others may serve the port
        for obj in ignored:
            yield make_finding(
                "ING-IGNORED",
                snapshot,
                kind,
                obj,
                f"The gateway ignores {kind} {get_name(obj)}: its ambassador_id is {', '.join(_list_ambassador_ids(obj))}, but the gateway's "
                f"AMBASSADOR_ID is {', '.join(sorted(served_ids))}.",
                f"Add the gateway's ID to ambassador_id in the {kind}, or change the gateway's ID. Bevel's routes have the ID default.",
                command=kubectl(get_namespace(obj), f"get {kind.lower()} {get_name(obj)} -o yaml"),
            )


def _list_ambassador_ids(obj: Object) -> list[str]:
    return list(get_spec(obj).get("ambassador_id") or [_DEFAULT])


def _find_router(deployment: Object) -> str:
    """The name of the program, if a Deployment runs Emissary or the Edge Stack. Their other Deployments (redis, the agent, apiext)
    have different names."""
    program = get_labels(deployment).get("app.kubernetes.io/name", get_name(deployment))
    return program if program in _ROUTERS else ""


def report_shared_owners(snapshot: Snapshot) -> Iterator[Finding]:
    """Report DNS-OWNER if external-dns has the same owner ID in two clusters, and their domain filters overlap."""
    makers = [
        (cluster, deployment)
        for cluster in snapshot.clusters
        for deployment in cluster.of("Deployment")
        if "external-dns" in {get_name(deployment), get_labels(deployment).get("app.kubernetes.io/name")}
        and "told" in get_spec(deployment)
    ]
    reported_clusters: set[str] = set()
    for (here, deployment), (other_cluster, other_deployment) in combinations(makers, 2):
        owner = read_scope_settings(deployment).get("--txt-owner-id") or _DEFAULT
        own_domains, other_domains = (
            read_scope_settings(o).get("--domain-filter", "") for o in (deployment, other_deployment)
        )
        is_same_owner = owner == (read_scope_settings(other_deployment).get("--txt-owner-id") or _DEFAULT)
        if (
            here.cluster == other_cluster.cluster
            or not is_same_owner
            or not has_common_domain(own_domains, other_domains)
            or other_cluster.cluster in reported_clusters
        ):
            continue
        reported_clusters.add(other_cluster.cluster)
        yield make_finding(
            "DNS-OWNER",
            other_cluster,
            "Deployment",
            other_deployment,
            f"The external-dns instances in clusters {here.cluster} and {other_cluster.cluster} have the same "
            f"owner ID, {owner}, so each deletes the other's records.",
            "Set a different --txt-owner-id for each instance. The instances then recreate their records.",
            command=kubectl(get_namespace(other_deployment), f"get deployment {get_name(other_deployment)} -o yaml"),
            evidence=(f"--txt-owner-id={owner}", f"--domain-filter={other_domains or '(all)'}"),
        )
