"""Rules for Services of the type LoadBalancer: they have no address, or their address receives no traffic."""

from __future__ import annotations

from collections.abc import Iterator

from bevel_tui.diagnosis.finding import Pending, kubectl, make_finding
from bevel_tui.diagnosis.knowledge.advice import UNKNOWN_EVENT
from bevel_tui.diagnosis.messages.kubernetes_messages import explain
from bevel_tui.diagnosis.object_fields import age, events_about, has_address, has_balancer_address, last_seen
from bevel_tui.diagnosis.relations.awaited_controllers import find_program
from bevel_tui.records.findings import Finding
from bevel_tui.records.objects import Object, find_condition, get_labels, get_name, get_namespace, get_spec, get_status
from bevel_tui.records.snapshot import ClusterSnapshot, Snapshot

#: seconds for which a load balancer may have no address: without events, and with errors, which are retried
_BALANCER, _REFUSED = 120.0, 10.0
#: maximum age of a current warning in seconds. The service controller retries at least every five minutes
_FRESH = 600.0
#: warnings about a Service that are not about its load balancer [kubernetes: endpointslice controller; service controller]
_OTHERS = ("FailedToUpdateEndpoint", "FailedToCreateEndpoint", "ClusterIP", "PortNotAllocated", "IPAddress")
#: normal events that do not show a success [kubernetes: service controller; MetalLB: speaker]
_ATTEMPTS = ("Ensuring", "nodeAssigned")
_ADVERTISEMENTS = ("L2Advertisement", "BGPAdvertisement")
METALLB_KINDS = ("IPAddressPool", *_ADVERTISEMENTS)


def report_pending_balancers(snapshot: ClusterSnapshot, pending: Pending) -> Iterator[Finding]:
    """Report SVC-LBPEND for load balancers without an address, if the controller reports an error or has reported
    nothing for two minutes."""
    for service in snapshot.of("Service"):
        if get_spec(service).get("type") != "LoadBalancer":
            continue
        if has_address(service):
            continue
        old = age(snapshot, service["metadata"].get("creationTimestamp"))
        error_messages = _list_balancer_errors(snapshot, service)
        if old < (_REFUSED if error_messages else _BALANCER):
            continue
        if not error_messages and (port_conflict := _find_port_conflict(snapshot, service)):
            cause, remedy = port_conflict
            yield make_finding(
                "SVC-LBPEND",
                snapshot,
                "Service",
                service,
                f"Service {get_name(service)} still has no load balancer address after {old:.0f} s: {cause}.",
                remedy,
                command=kubectl(None, "get services -A"),
                evidence=_unplaced_balancer(snapshot, service),
            )
            continue
        program = find_program(snapshot, f"Service/{get_namespace(service)}/{get_name(service)}", "balancer")
        if not error_messages and program and program.workloads:
            yield make_finding(
                "SVC-LBPEND",
                snapshot,
                "Service",
                service,
                f"Service {get_name(service)} still has no load balancer address after {old:.0f} s: {program.described_state}.",
                f"Check the pods and logs of {program.workloads[0]}, which creates the load balancers.",
                command=kubectl(program.workloads[0].split("/")[1], "get pods"),
            )
            continue
        explanation = explain(
            "balancer",
            error_messages[-1] if error_messages else "",
            service,
            code="SVC-LBPEND",
            remedy=UNKNOWN_EVENT
            if error_messages
            else "Install a load balancer controller (such as MetalLB or minikube tunnel). "
            "If the cloud provider runs one, check the Service's loadBalancerClass and annotations.",
            command="-n {ns} describe service {name}",
        )
        yield make_finding(
            explanation.code,
            snapshot,
            "Service",
            service,
            f"Service {get_name(service)} still has no load balancer address after {old:.0f} s"
            + (f": {explanation.cause}." if error_messages else "."),
            explanation.remedy,
            command=explanation.command,
            evidence=error_messages[-3:],
        )


def report_other_service_types(snapshot: Snapshot) -> Iterator[Finding]:
    """Report SVC-LBPEND for a gateway that lacks an address because its Service asks for no load balancer."""
    for check in snapshot.checks:
        cluster = snapshot.cluster(check.cluster)
        if check.code != "lb-no-address" or cluster is None:
            continue
        namespace, _, name = check.target.partition("/")
        service = cluster.find("Service", namespace, name)
        if service is None or (service_type := get_spec(service).get("type")) == "LoadBalancer":
            continue
        yield make_finding(
            "SVC-LBPEND",
            cluster,
            "Service",
            service,
            f"The gateway's Service {name} has the type {service_type} instead of LoadBalancer, so it gets no address.",
            "Set the type to LoadBalancer. If the gateway then gets another address, deploy again.",
            command=kubectl(namespace, f"""patch service {name} -p '{{"spec":{{"type":"LoadBalancer"}}}}'"""),
        )


def _list_balancer_errors(snapshot: ClusterSnapshot, service: Object) -> list[str]:
    """The warnings about a load balancer, oldest first. Cilium writes a condition instead."""
    refusals = [entry for entry in get_status(service).get("conditions") or () if entry.get("status") == "False"]
    warnings = [
        event
        for event in events_about(snapshot, service, "Service")
        if event.get("type") == "Warning" and not str(event.get("reason")).startswith(_OTHERS)
    ]
    return [str(entry["message"]) for entry in (*refusals, *warnings) if entry.get("message")]


#: label of nodes that a load balancer leaves out; kubeadm sets it for control plane nodes [kubernetes: well-known labels]
_EXCLUDED = "node.kubernetes.io/exclude-from-external-load-balancers"


def report_balancers_without_nodes(snapshot: ClusterSnapshot, pending: Pending) -> Iterator[Finding]:
    """Report SVC-NONODE for load balancers with an address if every node is excluded from them. `diagnose` only uses it as a
    cause, because some controllers ignore the label."""
    nodes = snapshot.of("Node")
    if not nodes or not all(_EXCLUDED in get_labels(node) for node in nodes):
        return
    for service in filter(has_balancer_address, snapshot.of("Service")):
        yield make_finding(
            "SVC-NONODE",
            snapshot,
            "Service",
            service,
            f"The load balancer for Service {get_name(service)} has no nodes: every node has the label {_EXCLUDED}.",
            "Remove the label from the nodes that should receive traffic from the load balancer, or add nodes without it.",
            command=kubectl(None, f"get nodes -l {_EXCLUDED}"),
            evidence=(", ".join(map(get_name, nodes[:5])),),
        )


def report_outdated_balancers(snapshot: ClusterSnapshot, pending: Pending) -> Iterator[Finding]:
    """Report SVC-LBSYNC for load balancers with an address whose controller has recently reported an error, and no success since.
    `diagnose` only uses it as a cause, because the previous settings often still work."""
    for service in filter(has_balancer_address, snapshot.of("Service")):
        events = [
            event
            for event in events_about(snapshot, service, "Service")
            if not str(event.get("reason")).startswith((*_OTHERS, *_ATTEMPTS))
        ]
        if not events or events[-1].get("type") != "Warning" or snapshot.now - (last_seen(events[-1]) or 0.0) > _FRESH:
            continue
        message = str(events[-1].get("message"))
        explanation = explain(
            "balancer",
            message,
            service,
            code="SVC-LBSYNC",
            remedy=UNKNOWN_EVENT,
            command="-n {ns} describe service {name}",
        )
        yield make_finding(
            "SVC-LBSYNC",
            snapshot,
            "Service",
            service,
            f"The load balancer for Service {get_name(service)} cannot be updated: {explanation.cause}.",
            explanation.remedy,
            command=explanation.command,
            evidence=(message,),
        )


#: labels of the pods with which K3s serves a load balancer [k3s: pkg/cloudprovider/servicelb.go]
_K3S = ("svccontroller.k3s.cattle.io/svcname", "svccontroller.k3s.cattle.io/svcnamespace")


def _unplaced_balancer(snapshot: ClusterSnapshot, service: Object) -> list[str]:
    """Why the pods that shall serve a load balancer in the cluster itself find no node."""
    reasons = []
    for pod in snapshot.of("Pod"):
        served = tuple(get_labels(pod).get(key) for key in _K3S)
        if served == (get_name(service), get_namespace(service)) or get_name(pod).startswith(
            f"svclb-{get_name(service)}-"
        ):
            reasons += [str(e.get("message")) for e in events_about(snapshot, pod, "Pod") if e.get("type") == "Warning"]
            scheduled = find_condition(pod, "PodScheduled") or {}
            if scheduled.get("status") == "False":
                reasons.append(str(scheduled.get("message")))
    return list(dict.fromkeys(reasons))


def _find_port_conflict(snapshot: ClusterSnapshot, service: Object) -> tuple[str, str] | None:
    """(cause, remedy) if the cluster has a load balancer controller, and another Service holds the port on its nodes."""
    if not any("free ports" in reason for reason in _unplaced_balancer(snapshot, service)):
        return None
    ports = _balancer_ports(service)
    for other_service in snapshot.of("Service"):
        shared = sorted(ports & _balancer_ports(other_service))
        if other_service is service or not shared or not has_address(other_service):
            continue
        holder = f"{get_namespace(other_service)}/{get_name(other_service)}"
        cause = f"Service {holder} uses port {', '.join(map(str, shared))} on every node"
        if get_name(other_service) == "traefik":
            return cause, (
                "The cluster has a load balancer, but the built-in Traefik is using it. If nothing else needs Traefik, start K3s with "
                "--disable traefik. Otherwise, use different ports for one of the two Services."
            )
        return cause, f"Set different ports for one of the two Services, or remove {holder} if nothing needs it."
    return (
        "another program is using its ports on every node",
        "Free the ports: find the Service or the pod with a hostPort that uses them. K3s starts Traefik on ports 80 and 443 unless you "
        "specify --disable traefik.",
    )


def _balancer_ports(service: Object) -> set[int]:
    spec = get_spec(service)
    return (
        {int(port.get("port") or 0) for port in spec.get("ports") or ()}
        if spec.get("type") == "LoadBalancer"
        else set()
    )


def report_unannounced_addresses(snapshot: ClusterSnapshot, pending: Pending) -> Iterator[Finding]:
    """Report SVC-NOTRAFFIC if MetalLB has pools, and no advertisement for any of them. `diagnose` only uses it as a cause, because
    another program may announce the addresses."""
    pools = snapshot.of("IPAddressPool")
    if not pools or any(snapshot.of(kind) for kind in _ADVERTISEMENTS):
        return
    for service in filter(has_balancer_address, snapshot.of("Service")):
        yield make_finding(
            "SVC-NOTRAFFIC",
            snapshot,
            "Service",
            service,
            f"The address of Service {get_name(service)} is not announced: MetalLB has no L2Advertisement or BGPAdvertisement.",
            f"Create an L2Advertisement for the pool in namespace {get_namespace(pools[0])}. If MetalLB peers with a router, create a BGPAdvertisement.",
            command=kubectl(get_namespace(pools[0]), "get ipaddresspools,l2advertisements,bgpadvertisements"),
            evidence=(f"pools: {', '.join(map(get_name, pools))}",),
        )


def report_http_probes(snapshot: ClusterSnapshot, pending: Pending) -> Iterator[Finding]:
    """Report SVC-NOTRAFFIC if Azure probes the path / of a load balancer, which gateways answer with 404. `diagnose` only uses it
    as a cause, because a route may serve this path."""
    if not any(str(get_spec(node).get("providerID")).startswith("azure:") for node in snapshot.of("Node")):
        return
    for service in filter(has_balancer_address, snapshot.of("Service")):
        spec = service["spec"]
        ports = [str(port["port"]) for port in spec.get("ports") or () if port.get("appProtocol") in {"http", "https"}]
        has_own_probe = any("health-probe" in key for key in service["metadata"].get("annotations") or ())
        if ports and not has_own_probe and spec.get("externalTrafficPolicy") != "Local":
            yield make_finding(
                "SVC-NOTRAFFIC",
                snapshot,
                "Service",
                service,
                f"Azure's health probe for Service {get_name(service)} requests the path /, because port {', '.join(ports)} has an appProtocol. "
                "The load balancer drops all traffic unless the response has status 200.",
                "Set externalTrafficPolicy: Local in the Service, or set the annotation "
                "service.beta.kubernetes.io/azure-load-balancer-health-probe-request-path to a path that the gateway serves.",
                command=kubectl(get_namespace(service), f"get service {get_name(service)} -o yaml"),
            )
