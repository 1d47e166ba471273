"""Find the objects that wait for a program, according to their state and to the findings about them."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Mapping, Sequence

from bevel_tui.diagnosis.check_outcomes import is_unreached_address, is_unreached_backend
from bevel_tui.diagnosis.lazy_regex import LazyRegex
from bevel_tui.diagnosis.messages.failed_connections import find_failed_lookup
from bevel_tui.diagnosis.object_fields import (
    age,
    events_about,
    find_selected,
    has_address,
    has_balancer_address,
    identify_object,
    list_claims,
    list_objects,
)
from bevel_tui.diagnosis.relations.autoscaling import ANSWERING, waits_for_node
from bevel_tui.diagnosis.relations.awaited_controllers import (
    CONTROL_PLANE,
    PROGRAMS,
    ROLES,
    Wait,
    describe_workload,
    has_stopped_serving,
)
from bevel_tui.diagnosis.rules.dependencies import locate_finding
from bevel_tui.diagnosis.rules.flux import lacks_reason
from bevel_tui.diagnosis.rules.scheduling import find_special_scheduler
from bevel_tui.diagnosis.rules.storage import AWAITED_DRIVER
from bevel_tui.records.findings import Finding
from bevel_tui.records.gateways.external_dns_annotations import announced
from bevel_tui.records.objects import KubeObject, KubeService, Object, Pod
from bevel_tui.records.snapshot import ClusterSnapshot, object_key

#: seconds for which these objects may wait
_PATIENCE = 60.0
#: seconds after which a node that an autoscaler has requested should have started
_NODE_START = 180.0

#: programs that serve these routes [emissary: python/ambassador]
_MAPPINGS = ("Mapping", "TCPMapping")
_MAPPING_PROGRAMS = "ambassador emissary edge stack"
#: lookups that the name server does not answer [Go: net/dnsclient]
_SERVER_FAILURE = LazyRegex(r"server misbehaving|(?:read|write) udp ")
#: connections whose packets are lost, and the codes of findings that quote them
_NO_ANSWER = LazyRegex(r"(?i)i/o timeout|timed out|no route to host|network is unreachable")
#: the last two labels in the address of a check. The names of its peers mostly end with them
_DOMAIN = LazyRegex(r"(?:\w+://)?[\w.-]+?(?P<domain>\.[\w-]+\.[a-z]+)(?:[:/]|$)")
#: cainjector writes the caBundle for this webhook
_UNTRUSTED_WEBHOOK = LazyRegex(r"webhook\.cert-manager\.io.*signed by unknown authority")
#: words in the errors with which cert-manager fails to store a certificate. They may lack its name
_STORING_ERROR = "Secret"
#: a connection that was not made, in the message of any failing container
_NOT_CONNECTED = LazyRegex(r"(?i)connect timed out|\bETIMEDOUT\b|\bEHOSTUNREACH\b|no route to host")
#: client-go: a program does not receive the changes of objects, or cannot become the leader
_NO_UPDATES = "failed to list"
_NO_LEASE = "resource lock"
#: errors that keep a node's agent from forwarding traffic. kube-proxy applies all of its rules at once, or none
_STALE_RULES = (_NO_UPDATES, "iptables-restore", "nftables sync failed", "route", "Route", "MTU")
#: the kubelet does not get a Secret or ConfigMap from the API server
_UNSYNCED = LazyRegex(r"failed to sync (?:secret|configmap) cache")
_CONNECTIONS = frozenset({"POD-CONNECT", "POD-RESOLVE", "VLT-NET"})
#: errors of volumes in which a CSI driver is involved
_DRIVER_CALL = LazyRegex(r"(?i)rpc error|\bcsi|NodeID|timed out")
#: codes of missing or wrong names, and of pods and nodes without a network
_NAMES = frozenset({"DNS-RECORD", "DNS-WRONG", "DNS-EXTERNAL"})
_NETWORKS = frozenset({"POD-SANDBOX", "NODE-NETWORK", "NODE-NOTREADY"})


def find_waits(snapshot: ClusterSnapshot, findings: Iterable[Finding]) -> Iterator[Wait]:
    """Yield the waiting objects of a cluster with the programs that should act, according to the objects and to the findings
    about them."""
    findings = tuple(findings)
    for pod in snapshot.of("Pod"):
        if not pod.pod_spec.node_name and not pod.has_ended and _is_old(snapshot, pod):
            yield from _find_scheduling_waits(snapshot, pod)
    yield from _find_provider_waits(snapshot)
    yield from _find_waits_for_pods(snapshot)
    yield from _find_route_waits(snapshot, findings)
    for finding in findings:
        yield from _find_waits_for_agents(snapshot, finding)
        yield from _find_controller_waits(finding)
    yield from _find_address_waits(snapshot, findings)
    yield from _find_unserved_objects(snapshot)


def _wait_for_leader(key: str, component: str) -> Iterator[Wait]:
    """Yield the waits for a part of the control plane, which is ready even if it has no access to the API server."""
    yield from (Wait(key, CONTROL_PLANE, component, subject) for subject in (_NO_UPDATES, _NO_LEASE))


def _find_scheduling_waits(snapshot: ClusterSnapshot, pod: Pod) -> Iterator[Wait]:
    key = identify_object("Pod", pod)
    refusal = pod.condition("PodScheduled")
    refused_for = age(snapshot, refusal.changed_at)
    gates = pod.spec.parts("schedulingGates")
    scheduler = find_special_scheduler(pod)
    if waits_for_node(snapshot, pod):
        if refused_for >= _NODE_START:
            yield Wait(key, "autoscaler")
    elif refusal.reason == "Unschedulable" and refused_for >= ANSWERING and not (gates or scheduler):
        yield Wait(key, "autoscaler")  # its log may say why it adds no node
    for gate in gates:
        yield Wait(key, "gate", gate.text("name"))
    if scheduler:
        yield Wait(key, "scheduler", scheduler)
    elif not refusal:
        yield from _wait_for_leader(key, "kube-scheduler")


def _find_provider_waits(snapshot: ClusterSnapshot) -> Iterator[Wait]:
    """Yield the claims without a volume, and the load balancers without an address."""
    for claim in snapshot.of("PersistentVolumeClaim"):
        if claim.phase == "Pending" and _is_old(snapshot, claim):
            events = reversed(events_about(snapshot, claim, "PersistentVolumeClaim"))
            match = AWAITED_DRIVER.search_lines(event.message for event in events)
            if match:
                yield Wait(identify_object("PersistentVolumeClaim", claim), "driver", match["driver"])
    for service in snapshot.of("Service"):
        if service.type == "LoadBalancer" and not has_address(service) and _is_old(snapshot, service):
            yield _wait_for_balancer(service)


def _wait_for_balancer(service: KubeService) -> Wait:
    return Wait(identify_object("Service", service), "balancer", service.spec.text("loadBalancerClass"))


def _find_waits_for_pods(snapshot: ClusterSnapshot) -> Iterator[Wait]:
    """Yield the workloads of networks that should have pods by now, and have none."""
    for kind in ("StatefulSet", "Deployment"):
        for workload in snapshot.of(kind):
            needs_pods = workload.replicas and snapshot.covers(workload.namespace) and _is_old(snapshot, workload)
            if needs_pods and not find_selected(snapshot, "Pod", workload.namespace, workload.match_labels):
                yield from _wait_for_leader(identify_object(kind, workload), "kube-controller-manager")


def _find_unserved_objects(snapshot: ClusterSnapshot) -> Iterator[Wait]:
    """Yield the routes and Services of networks if a program with the role that they need has no ready pod."""
    workloads = (workload for kind in PROGRAMS for workload in snapshot.of(kind))
    stopped = [describe_workload(workload) for workload in workloads if has_stopped_serving(workload)]
    if any(map(ROLES["records"].pattern.search, stopped)):
        yield from _list_record_waits(snapshot)
    if any(map(ROLES["ingress"].pattern.search, stopped)):
        for kind, route, controller in _list_routes(snapshot):
            if snapshot.covers(route.namespace):
                yield Wait(identify_object(kind, route), "ingress", controller)


def _list_record_waits(snapshot: ClusterSnapshot) -> list[Wait]:
    services = filter(announced, snapshot.of("Service"))
    return [Wait(identify_object("Service", service), "records") for service in services]


def _list_routes(snapshot: ClusterSnapshot) -> Iterator[tuple[str, KubeObject, str]]:
    """Yield the routes whose controller is known, each between its kind and the name of this controller."""
    controllers = {entry.name: entry.spec.text("controller") for entry in snapshot.of("IngressClass")}
    for route in snapshot.of("Ingress"):
        controller = controllers.get(route.spec.text("ingressClassName"))
        if controller:
            yield "Ingress", route, controller
    yield from ((kind, route, _MAPPING_PROGRAMS) for kind, route in list_objects(snapshot, _MAPPINGS))


def _find_route_waits(snapshot: ClusterSnapshot, findings: Sequence[Finding]) -> Iterator[Wait]:
    """Yield the Ingresses of the hosts that fail."""
    hosts = {finding.name.partition(":")[0] for finding in findings if finding.kind == "Host"}
    for kind, route, controller in _list_routes(snapshot):
        if kind == "Ingress" and any(rule.text("host") in hosts for rule in route.spec.parts("rules")):
            yield Wait(identify_object(kind, route), "ingress", controller)


def _find_controller_waits(finding: Finding) -> Iterator[Wait]:
    """Yield the wait that only a finding shows: for a certificate, a name, a release or a network."""
    key = locate_finding(finding).key
    if finding.code == "TLS-MISSING":
        yield Wait(key, "issuer")
    elif any(map(_UNTRUSTED_WEBHOOK.search, finding.evidence)):
        yield Wait(key, "issuer", "cainjector")
    elif (names := _list_unresolved_names(finding)) is not None:
        yield from (Wait(key, "names", subject=name) for name in names)
    elif lacks_reason(finding):
        yield Wait(key, "releases", subject=f'"name":"{finding.name}","namespace":"{finding.namespace}"')
    elif finding.code == "NODE-UNINIT" and "cloudprovider" in finding.facts.quotation:
        yield Wait(key, "cloud")
    elif finding.code in _NETWORKS:
        yield Wait(key, "network")


def _list_unresolved_names(finding: Finding) -> list[str] | None:
    """The names to look for in the name server's log. An empty name means any line. None if no lookup is involved."""
    if finding.code == "POD-RESOLVE":
        if any(map(_SERVER_FAILURE.search, finding.evidence)):
            return [""]
        return [key.removeprefix("Host//") for key in finding.blames if key.startswith("Host//")]
    if finding.code == "LEDGER-PEERS" and (address := _DOMAIN.match(finding.facts.check_target)):
        return [address["domain"]]  # a node may not log failed lookups
    lookup = find_failed_lookup(finding)
    return [lookup.host] if lookup and lookup.host else None


def _find_address_waits(snapshot: ClusterSnapshot, findings: Sequence[Finding]) -> Iterator[Wait]:
    """Yield the waits for load balancers if an address is not reached, and for external-dns if a name is wrong."""
    if any(map(is_unreached_address, findings)):
        for service in filter(has_balancer_address, snapshot.of("Service")):
            if snapshot.covers(service.namespace):
                yield _wait_for_balancer(service)
    if any(finding.code in _NAMES for finding in findings):
        # without an annotated Service, external-dns reads the hosts of routes
        domain_waits = (Wait(f"Domain//{finding.name}", "records") for finding in findings if finding.kind == "Domain")
        yield from _list_record_waits(snapshot) or domain_waits


def find_certificate_waits(findings: Iterable[Finding], related: Mapping[str, Sequence[Object]]) -> Iterator[Wait]:
    """Yield the pods that wait for the Secret of one of cert-manager's Certificates, and these Certificates if they are signed.

    `related` has the objects of cert-manager by kind.
    """
    certificates = map(KubeObject, related.get("Certificate", ()))
    by_secret = {object_key("Secret", obj.namespace, obj.spec.text("secretName")): obj for obj in certificates}
    requests = [request for request in map(KubeObject, related.get("CertificateRequest", ())) if request.is_ready]
    signed = {object_key(request.owner.kind, request.namespace, request.owner.name) for request in requests}
    for finding in findings:
        blames = finding.blames if finding.kind == "Pod" else ()
        for certificate in filter(None, map(by_secret.get, blames)):
            yield Wait(locate_finding(finding).key, "issuer", subject=certificate.name)
            if identify_object("Certificate", certificate) in signed:
                yield Wait(identify_object("Certificate", certificate), "issuer", subject=_STORING_ERROR)


def find_traffic_waits(findings: Iterable[Finding], suspects: Iterable[Object]) -> Iterator[Wait]:
    """Yield the waits of the pods behind addresses and ledgers for the agents on their nodes, if traffic does not arrive."""
    if any(map(_lacks_traffic, findings)):
        for pod in map(Pod, suspects):
            yield from _wait_for_traffic(pod)


def _lacks_traffic(finding: Finding) -> bool:
    return finding.code == "LEDGER-PEERS" or is_unreached_address(finding) or is_unreached_backend(finding)


def _wait_for_traffic(pod: Pod) -> Iterator[Wait]:
    yield from (Wait(identify_object("Pod", pod), "traffic", subject=subject) for subject in (*_STALE_RULES, _NO_LEASE))


def _find_waits_for_agents(snapshot: ClusterSnapshot, finding: Finding) -> Iterator[Wait]:
    """Yield the waits of a failing pod for the programs that forward its traffic and mount its volumes."""
    pod = snapshot.find("Pod", finding.namespace, finding.name) if finding.kind == "Pod" else None
    if pod is None or finding.severity == "info":
        return
    if _has_lost_packets(finding):
        yield from _wait_for_traffic(pod)
    if finding.code == "MOUNT-FAIL" and _UNSYNCED.search(finding.facts.quotation):
        yield Wait(identify_object("Pod", pod), CONTROL_PLANE, "kube-apiserver", _NO_UPDATES)
    if finding.code in {"MOUNT-FAIL", "POD-ATTACH"} and any(map(_DRIVER_CALL.search, finding.evidence)):
        yield from _find_mount_waits(snapshot, pod)


def _find_mount_waits(snapshot: ClusterSnapshot, pod: Pod) -> Iterator[Wait]:
    for claim in list_claims(snapshot, pod):
        storage_class = snapshot.find("StorageClass", None, claim.spec.text("storageClassName"))
        if storage_class:
            driver = storage_class.text("provisioner")
            yield Wait(identify_object("Pod", pod), "mounts", driver, subject=claim.spec.text("volumeName"))


def _has_lost_packets(finding: Finding) -> bool:
    if finding.code in _CONNECTIONS and any(map(_NO_ANSWER.search, finding.evidence)):
        return True
    lookup = find_failed_lookup(finding)
    if lookup and (lookup.is_unanswered or not lookup.host):
        return True
    return _NOT_CONNECTED.search(finding.facts.quotation) is not None


def _is_old(snapshot: ClusterSnapshot, obj: KubeObject) -> bool:
    return age(snapshot, obj.created_at) >= _PATIENCE
