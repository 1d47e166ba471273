"""Find the objects that are waiting for a controller or node agent, based on their state and their findings."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Mapping, Sequence

from bevel_tui.diagnosis.catalogue import list_codes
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
from bevel_tui.diagnosis.relations.autoscaling import AUTOSCALER_RESPONSE_SECONDS, waits_for_node
from bevel_tui.diagnosis.relations.awaited_controllers import (
    CONTROL_PLANE,
    PROGRAMS,
    ROLES,
    Wait,
    describe_workload,
    has_stopped_serving,
)
from bevel_tui.diagnosis.relations.failed_checks import is_unreached_address, is_unreached_backend
from bevel_tui.diagnosis.rules.dependencies import locate_finding
from bevel_tui.diagnosis.rules.flux import is_missing_underlying_error
from bevel_tui.diagnosis.rules.scheduling import find_custom_scheduler
from bevel_tui.diagnosis.rules.storage import AWAITED_DRIVER
from bevel_tui.records.findings import FindingDraft
from bevel_tui.records.gateways.external_dns_annotations import announced
from bevel_tui.records.gateways.routes import read_ingress_class, read_routes
from bevel_tui.records.objects import KubeObject, KubeService, Object, Pod
from bevel_tui.records.snapshot import ClusterSnapshot, object_key

#: seconds for which it is normal for a new object to wait
_GRACE_SECONDS = 60.0
#: seconds within which a node requested by an autoscaler should have started
_NODE_START_SECONDS = 180.0

#: Emissary's route kinds, and the names of the controllers that serve them [emissary: python/ambassador]
_MAPPINGS = ("Mapping", "TCPMapping")
_MAPPING_CONTROLLERS = "ambassador emissary edge stack"
#: lookups that got no response from the DNS server [Go: net/dnsclient]
_SERVER_FAILURE = LazyRegex(r"server misbehaving|(?:read|write) udp ")
#: connection errors that indicate packet loss
_PACKET_LOSS = LazyRegex(r"(?i)i/o timeout|timed out|no route to host|network is unreachable")
#: the last two labels of a check's hostname, which the hostnames of the node's peers usually share
_DOMAIN = LazyRegex(r"(?:\w+://)?[\w.-]+?(?P<domain>\.[\w-]+\.[a-z]+)(?:[:/]|$)")
#: cainjector writes the caBundle for this webhook
_UNTRUSTED_WEBHOOK = LazyRegex(r"webhook\.cert-manager\.io.*signed by unknown authority")
#: a word in cert-manager's errors about storing a certificate, which may not include the certificate's name
_STORING_ERROR = "Secret"
#: a failed connection attempt in the message of any failing container
_NOT_CONNECTED = LazyRegex(r"(?i)connect timed out|\bETIMEDOUT\b|\bEHOSTUNREACH\b|no route to host")
#: client-go errors of a controller that receives no object updates or cannot become the leader
_NO_UPDATES = "failed to list"
_NO_LEASE = "resource lock"
#: errors that keep a node agent from forwarding traffic (kube-proxy applies either all of its rules or none)
_STALE_RULES = (_NO_UPDATES, "iptables-restore", "nftables sync failed", "route", "Route", "MTU")
#: the kubelet cannot get a Secret or ConfigMap from the API server
_UNSYNCED = LazyRegex(r"failed to sync (?:secret|configmap) cache")
#: volume errors that involve a CSI driver
_DRIVER_CALL = LazyRegex(r"(?i)rpc error|\bcsi|NodeID|timed out")


def find_waits(snapshot: ClusterSnapshot, findings: Iterable[FindingDraft]) -> Iterator[Wait]:
    """Yield a `Wait` for each object in a cluster that is waiting for a controller or node agent to act."""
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


def _make_control_plane_waits(key: str, component: str) -> Iterator[Wait]:
    """Yield the `Wait` entries for an object that is waiting for a control plane component.

    The component reports ready even if it cannot reach the API server, so each entry names an error to look for in its
    log.
    """
    yield from (Wait(key, CONTROL_PLANE, component, subject) for subject in (_NO_UPDATES, _NO_LEASE))


def _find_scheduling_waits(snapshot: ClusterSnapshot, pod: Pod) -> Iterator[Wait]:
    key = identify_object("Pod", pod)
    refusal = pod.condition("PodScheduled")
    refused_for = age(snapshot, refusal.changed_at)
    gates = pod.spec.parts("schedulingGates")
    scheduler = find_custom_scheduler(pod)
    if waits_for_node(snapshot, pod):
        if refused_for >= _NODE_START_SECONDS:
            yield Wait(key, "autoscaler")
    elif refusal.reason == "Unschedulable" and refused_for >= AUTOSCALER_RESPONSE_SECONDS and not (gates or scheduler):
        yield Wait(key, "autoscaler")  # its log may explain why it is not adding a node
    for gate in gates:
        yield Wait(key, "gate", gate.text("name"))
    if scheduler:
        yield Wait(key, "scheduler", scheduler)
    elif not refusal:
        yield from _make_control_plane_waits(key, "kube-scheduler")


def _find_provider_waits(snapshot: ClusterSnapshot) -> Iterator[Wait]:
    """Yield a `Wait` for each claim that has no volume and each load balancer that has no address."""
    for claim in snapshot.of("PersistentVolumeClaim"):
        if claim.phase == "Pending" and _is_old(snapshot, claim):
            events = reversed(events_about(snapshot, claim, "PersistentVolumeClaim"))
            match = AWAITED_DRIVER.search_lines(event.message for event in events)
            if match:
                yield Wait(identify_object("PersistentVolumeClaim", claim), "driver", match["driver"])
    for service in snapshot.of("Service"):
        if service.type == "LoadBalancer" and not has_address(service) and _is_old(snapshot, service):
            yield _make_balancer_wait(service)


def _make_balancer_wait(service: KubeService) -> Wait:
    return Wait(identify_object("Service", service), "balancer", service.spec.text("loadBalancerClass"))


def _find_waits_for_pods(snapshot: ClusterSnapshot) -> Iterator[Wait]:
    """Yield `Wait` entries for a network's workloads that should have pods by now but have none."""
    for kind in ("StatefulSet", "Deployment"):
        for workload in snapshot.of(kind):
            needs_pods = workload.replicas and snapshot.covers(workload.namespace) and _is_old(snapshot, workload)
            if needs_pods and not find_selected(snapshot, "Pod", workload.namespace, workload.match_labels):
                yield from _make_control_plane_waits(identify_object(kind, workload), "kube-controller-manager")


def _find_unserved_objects(snapshot: ClusterSnapshot) -> Iterator[Wait]:
    """Yield a `Wait` for each route or Service whose ingress or DNS controller has no ready pods."""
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
    """Yield (kind, route, controller name) for each route whose controller is known."""
    controllers = {entry.name: entry.spec.text("controller") for entry in snapshot.of("IngressClass")}
    for route in snapshot.of("Ingress"):
        controller = controllers.get(read_ingress_class(route))
        if controller:
            yield "Ingress", route, controller
    yield from ((kind, route, _MAPPING_CONTROLLERS) for kind, route in list_objects(snapshot, _MAPPINGS))


def _find_route_waits(snapshot: ClusterSnapshot, findings: Sequence[FindingDraft]) -> Iterator[Wait]:
    """Yield a `Wait` for each Ingress that has a failing host."""
    hosts = {finding.name.partition(":")[0] for finding in findings if finding.kind == "Host"}
    for kind, route, controller in _list_routes(snapshot):
        if kind == "Ingress" and any(each.host in hosts for each in read_routes(kind, [route])):
            yield Wait(identify_object(kind, route), "ingress", controller)


def _find_controller_waits(finding: FindingDraft) -> Iterator[Wait]:
    """Yield `Wait` entries that can only be derived from a finding, not from an object's state.

    The finding's object may be waiting for a certificate, a DNS name, a release or the pod network.
    """
    key = locate_finding(finding).key
    if finding.code == "TLS-MISSING":
        yield Wait(key, "issuer")
    elif any(map(_UNTRUSTED_WEBHOOK.search, finding.evidence)):
        yield Wait(key, "issuer", "cainjector")
    elif (names := _list_unresolved_names(finding)) is not None:
        yield from (Wait(key, "names", subject=name) for name in names)
    elif is_missing_underlying_error(finding):
        yield Wait(key, "releases", subject=f'"name":"{finding.name}","namespace":"{finding.namespace}"')
    elif finding.code == "NODE-UNINIT" and "cloudprovider" in finding.facts.quotation:
        yield Wait(key, "cloud")
    elif finding.code in list_codes("awaits-network"):
        yield Wait(key, "network")


def _list_unresolved_names(finding: FindingDraft) -> list[str] | None:
    """Return the hostnames to search for in the DNS server's log, or None if the finding involves no lookup.

    An empty string matches any line.
    """
    if finding.code == "POD-RESOLVE":
        if any(map(_SERVER_FAILURE.search, finding.evidence)):
            return [""]
        return [key.removeprefix("Host//") for key in finding.blames if key.startswith("Host//")]
    if finding.code == "LEDGER-PEERS":
        address = _DOMAIN.match(finding.facts.check_target)
        if address:
            return [address["domain"]]  # a node may not log failed lookups
    lookup = find_failed_lookup(finding)
    return [lookup.host] if lookup and lookup.host else None


def _find_address_waits(snapshot: ClusterSnapshot, findings: Sequence[FindingDraft]) -> Iterator[Wait]:
    """Yield `Wait` entries for problems with external addresses.

    An unreachable address implicates the load balancer controller, and a wrong DNS record implicates external-dns.
    """
    if any(map(is_unreached_address, findings)):
        for service in filter(has_balancer_address, snapshot.of("Service")):
            if snapshot.covers(service.namespace):
                yield _make_balancer_wait(service)
    if any(finding.code in list_codes("awaits-external-dns") for finding in findings):
        # without an annotated Service, external-dns reads the hosts of routes
        domain_waits = (Wait(f"Domain//{finding.name}", "records") for finding in findings if finding.kind == "Domain")
        yield from _list_record_waits(snapshot) or domain_waits


def find_certificate_waits(findings: Iterable[FindingDraft], related: Mapping[str, Sequence[Object]]) -> Iterator[Wait]:
    """Yield `Wait` entries for the objects that are waiting for cert-manager.

    These are the pods that need a Certificate's Secret, and the Certificate itself if it has already been signed.
    `related` contains cert-manager's objects by kind.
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


def find_traffic_waits(findings: Iterable[FindingDraft], suspects: Iterable[Object]) -> Iterator[Wait]:
    """If traffic is being lost, yield `Wait` entries that link each pod in `suspects` to its node's network agents."""
    if any(map(_indicates_lost_traffic, findings)):
        for pod in map(Pod, suspects):
            yield from _make_traffic_waits(pod)


def _indicates_lost_traffic(finding: FindingDraft) -> bool:
    return finding.code == "LEDGER-PEERS" or is_unreached_address(finding) or is_unreached_backend(finding)


def _make_traffic_waits(pod: Pod) -> Iterator[Wait]:
    yield from (Wait(identify_object("Pod", pod), "traffic", subject=subject) for subject in (*_STALE_RULES, _NO_LEASE))


def _find_waits_for_agents(snapshot: ClusterSnapshot, finding: FindingDraft) -> Iterator[Wait]:
    """Yield `Wait` entries linking a failing pod to the node agents that forward its traffic and mount its volumes."""
    pod = snapshot.find("Pod", finding.namespace, finding.name) if finding.kind == "Pod" else None
    if pod is None or finding.severity == "info":
        return
    if _has_lost_packets(finding):
        yield from _make_traffic_waits(pod)
    if finding.code == "MOUNT-FAIL" and _UNSYNCED.search(finding.facts.quotation):
        yield Wait(identify_object("Pod", pod), CONTROL_PLANE, "kube-apiserver", _NO_UPDATES)
    if finding.code in list_codes("volume-failure") and any(map(_DRIVER_CALL.search, finding.evidence)):
        yield from _find_mount_waits(snapshot, pod)


def _find_mount_waits(snapshot: ClusterSnapshot, pod: Pod) -> Iterator[Wait]:
    for claim in list_claims(snapshot, pod):
        storage_class = snapshot.find("StorageClass", None, claim.spec.text("storageClassName"))
        if storage_class:
            driver = storage_class.text("provisioner")
            yield Wait(identify_object("Pod", pod), "mounts", driver, subject=claim.spec.text("volumeName"))


def _has_lost_packets(finding: FindingDraft) -> bool:
    if finding.code in list_codes("sign-of-packet-loss") and any(map(_PACKET_LOSS.search, finding.evidence)):
        return True
    lookup = find_failed_lookup(finding)
    if lookup and (lookup.is_unanswered or not lookup.host):
        return True
    return _NOT_CONNECTED.search(finding.facts.quotation) is not None


def _is_old(snapshot: ClusterSnapshot, obj: KubeObject) -> bool:
    return age(snapshot, obj.created_at) >= _GRACE_SECONDS
