"""Find the objects that wait for a program, according to their state and to the findings about them."""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator, Mapping, Sequence

from bevel_tui.diagnosis.check_outcomes import is_unreached_address, is_unreached_backend
from bevel_tui.diagnosis.messages.failed_connections import find_failed_lookup
from bevel_tui.diagnosis.object_fields import (
    age,
    events_about,
    find_selected,
    has_address,
    has_balancer_address,
    has_ended,
    list_mounted_objects,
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
from bevel_tui.diagnosis.rules.flux import lacks_reason
from bevel_tui.records.findings import Finding
from bevel_tui.records.gateways.external_dns_annotations import announced
from bevel_tui.records.objects import (
    Object,
    find_condition,
    find_owner,
    get_match_labels,
    get_metadata,
    get_name,
    get_namespace,
    get_spec,
    get_status,
    has_ready_condition,
)
from bevel_tui.records.snapshot import ClusterSnapshot, object_key

#: seconds for which these objects may wait
_PATIENCE = 60.0
#: seconds after which a node that an autoscaler has requested should have started
_NODE_START = 180.0
_DEFAULT_SCHEDULER = (None, "", "default-scheduler")
#: programs that serve these routes [emissary: python/ambassador]
_MAPPINGS, _MAPPING_PROGRAMS = ("Mapping", "TCPMapping"), "ambassador emissary edge stack"
#: message of the volume controller while it waits for a driver [kubernetes: pkg/controller/volume/persistentvolume]
_EXTERNAL = re.compile(r"external provisioner ['\"](?P<driver>[^'\"]+)['\"]")
#: lookups that the name server does not answer [Go: net/dnsclient]
_SERVER_FAILURE = re.compile(r"server misbehaving|(?:read|write) udp ")
#: connections whose packets are lost, and the codes of findings that quote them
_NO_ANSWER = re.compile(r"i/o timeout|timed out|no route to host|network is unreachable", re.IGNORECASE)
#: the last two labels in the address of a check. The names of its peers mostly end with them
_DOMAIN = re.compile(r"(?:\w+://)?[\w.-]+?(?P<domain>\.[\w-]+\.[a-z]+)(?:[:/]|$)")
#: cainjector writes the caBundle for this webhook
_UNTRUSTED_WEBHOOK = re.compile(r"webhook\.cert-manager\.io.*signed by unknown authority")
#: words in the errors with which cert-manager fails to store a certificate. They may lack its name
_STORING_ERROR = "Secret"
#: a connection that was not made, in the message of any failing container
_NOT_CONNECTED = re.compile(r"connect timed out|\bETIMEDOUT\b|\bEHOSTUNREACH\b|no route to host", re.IGNORECASE)
#: client-go: a program does not receive the changes of objects, or cannot become the leader
_NO_UPDATES, _NO_LEASE = "failed to list", "resource lock"
#: errors that keep a node's agent from forwarding traffic. kube-proxy applies all of its rules at once, or none
_STALE_RULES = (_NO_UPDATES, "iptables-restore", "nftables sync failed", "route", "Route", "MTU")
#: the kubelet does not get a Secret or ConfigMap from the API server
_UNSYNCED = re.compile(r"failed to sync (?:secret|configmap) cache")
_CONNECTIONS = frozenset({"POD-CONNECT", "POD-RESOLVE", "VLT-NET"})
#: errors of volumes in which a CSI driver is involved
_DRIVER_CALL = re.compile(r"rpc error|\bcsi|NodeID|timed out", re.IGNORECASE)
#: codes of missing or wrong names, and of pods and nodes without a network
_NAMES = frozenset({"DNS-RECORD", "DNS-WRONG", "DNS-EXTERNAL"})
_NETWORKS = frozenset({"POD-SANDBOX", "NODE-NETWORK", "NODE-NOTREADY"})


def find_waits(snapshot: ClusterSnapshot, findings: Iterable[Finding]) -> Iterator[Wait]:
    """Yield the waiting objects of a cluster with the programs that should act, according to the objects and to the findings
    about them."""
    for pod in snapshot.of("Pod"):
        spec = get_spec(pod)
        if has_ended(pod) or spec.get("nodeName") or not _is_old(snapshot, pod):
            continue
        refusal = find_condition(pod, "PodScheduled") or {}
        refused_for = age(snapshot, refusal.get("lastTransitionTime"))
        if waits_for_node(snapshot, pod):
            if refused_for >= _NODE_START:
                yield Wait(_key("Pod", pod), "autoscaler")
        elif refusal.get("reason") == "Unschedulable" and refused_for >= ANSWERING and not _is_held(spec):
            yield Wait(_key("Pod", pod), "autoscaler")  # its log may say why it adds no node
        for gate in spec.get("schedulingGates") or ():
            yield Wait(_key("Pod", pod), "gate", str(gate.get("name")))
        if spec.get("schedulerName") not in _DEFAULT_SCHEDULER:
            yield Wait(_key("Pod", pod), "scheduler", str(spec["schedulerName"]))
        elif not refusal:
            yield from _wait_for_leader(_key("Pod", pod), "kube-scheduler")
    for claim in snapshot.of("PersistentVolumeClaim"):
        if get_status(claim).get("phase") == "Pending" and _is_old(snapshot, claim):
            for event in reversed(events_about(snapshot, claim, "PersistentVolumeClaim")):
                if match := _EXTERNAL.search(str(event.get("message"))):
                    yield Wait(_key("PersistentVolumeClaim", claim), "driver", match["driver"])
                    break
    for service in snapshot.of("Service"):
        spec = get_spec(service)
        if spec.get("type") == "LoadBalancer" and not has_address(service) and _is_old(snapshot, service):
            yield Wait(_key("Service", service), "balancer", str(spec.get("loadBalancerClass") or ""))
    for kind in ("StatefulSet", "Deployment"):
        for workload in snapshot.of(kind):
            if _has_no_pods(snapshot, workload):
                yield from _wait_for_leader(_key(kind, workload), "kube-controller-manager")
    yield from _find_waits_behind(snapshot, tuple(findings))
    yield from _find_unserved_objects(snapshot)


def _wait_for_leader(key: str, component: str) -> Iterator[Wait]:
    """Yield the waits for a part of the control plane, which is ready even if it has no access to the API server."""
    yield from (Wait(key, CONTROL_PLANE, component, subject) for subject in (_NO_UPDATES, _NO_LEASE))


def _has_no_pods(snapshot: ClusterSnapshot, workload: Object) -> bool:
    """Whether a workload of a network should have pods by now, and has none."""
    if get_spec(workload).get("replicas") == 0 or not snapshot.covers(get_namespace(workload)):
        return False
    pods = find_selected(snapshot, "Pod", get_namespace(workload), get_match_labels(workload))
    return not pods and _is_old(snapshot, workload)


def _is_held(pod_spec: Object) -> bool:
    """Whether a pod waits for a scheduler or controller of its own."""
    return bool(pod_spec.get("schedulingGates")) or pod_spec.get("schedulerName") not in _DEFAULT_SCHEDULER


def _find_unserved_objects(snapshot: ClusterSnapshot) -> Iterator[Wait]:
    """Yield the routes and Services of networks if a program with the role that they need has no ready pod."""
    stopped_programs = [
        workload for kind in PROGRAMS for workload in snapshot.of(kind) if has_stopped_serving(workload)
    ]
    words = [describe_workload(workload) for workload in stopped_programs]
    if any(ROLES["records"].pattern.search(text) for text in words):
        yield from (
            Wait(_key("Service", service), "records") for service in snapshot.of("Service") if announced(service)
        )
    if any(ROLES["ingress"].pattern.search(text) for text in words):
        for route, controller in _list_routes(snapshot):
            yield Wait(route, "ingress", controller)


def _list_routes(snapshot: ClusterSnapshot) -> Iterator[tuple[str, str]]:
    """Yield the keys of the networks' routes with the names of their controllers."""
    classes = {get_name(entry): str(get_spec(entry).get("controller")) for entry in snapshot.of("IngressClass")}
    for kind in ("Ingress", *_MAPPINGS):
        for route in snapshot.of(kind):
            controller = classes.get(str(get_spec(route).get("ingressClassName")), "")
            if kind in _MAPPINGS:
                controller = _MAPPING_PROGRAMS
            if controller and snapshot.covers(get_namespace(route)):
                yield _key(kind, route), controller


def _find_waits_behind(snapshot: ClusterSnapshot, findings: tuple[Finding, ...]) -> Iterator[Wait]:
    """Yield the waits that only findings show: for routes, certificates, DNS records and networks."""
    hosts = {finding.name.partition(":")[0] for finding in findings if finding.kind == "Host"}
    classes = {get_name(entry): str(get_spec(entry).get("controller")) for entry in snapshot.of("IngressClass")}
    for route in snapshot.of("Ingress"):
        controller = classes.get(str(get_spec(route).get("ingressClassName")))
        if controller and hosts & {str(rule.get("host")) for rule in get_spec(route).get("rules") or ()}:
            yield Wait(_key("Ingress", route), "ingress", controller)
    for finding in findings:
        yield from _find_waits_for_agents(snapshot, finding)
        if finding.code == "TLS-MISSING":
            yield Wait(_finding_key(finding), "issuer")
        elif any(map(_UNTRUSTED_WEBHOOK.search, finding.evidence)):
            yield Wait(_finding_key(finding), "issuer", "cainjector")
        elif finding.code == "POD-RESOLVE" and any(map(_SERVER_FAILURE.search, finding.evidence)):
            yield Wait(_finding_key(finding), "names")
        elif finding.code == "POD-RESOLVE":
            names = (key.removeprefix("Host//") for key in finding.blames if key.startswith("Host//"))
            yield from (Wait(_finding_key(finding), "names", subject=host) for host in names)
        elif finding.code == "LEDGER-PEERS" and (address := _DOMAIN.match(finding.facts.check_target)):
            yield Wait(_finding_key(finding), "names", subject=address["domain"])  # a node may not log failed lookups
        elif (lookup := find_failed_lookup(finding)) and lookup.host:
            yield Wait(_finding_key(finding), "names", subject=lookup.host)
        elif lacks_reason(finding):
            yield Wait(
                _finding_key(finding), "releases", subject=f'"name":"{finding.name}","namespace":"{finding.namespace}"'
            )
        elif finding.code == "NODE-UNINIT" and "cloudprovider" in finding.facts.quotation:
            yield Wait(_finding_key(finding), "cloud")
        elif finding.code in _NETWORKS:
            yield Wait(_finding_key(finding), "network")
    if any(map(is_unreached_address, findings)):
        for service in snapshot.of("Service"):
            if has_balancer_address(service) and snapshot.covers(get_namespace(service)):
                yield Wait(_key("Service", service), "balancer", str(service["spec"].get("loadBalancerClass") or ""))
    if any(finding.code in _NAMES for finding in findings):
        services = [service for service in snapshot.of("Service") if announced(service)]
        yield from (Wait(_key("Service", service), "records") for service in services)
        if not services:  # external-dns also reads the hosts of routes
            domains = (finding for finding in findings if finding.kind == "Domain")
            yield from (Wait(_finding_key(domain), "records") for domain in domains)


def find_certificate_waits(findings: Iterable[Finding], related: Mapping[str, Sequence[Object]]) -> Iterator[Wait]:
    """Yield the pods that wait for the Secret of one of cert-manager's Certificates, and these Certificates if they are signed.

    `related` has the objects of cert-manager by kind.
    """
    certificates_by_secret = {
        f"Secret/{get_namespace(certificate)}/{get_spec(certificate).get('secretName')}": certificate
        for certificate in related.get("Certificate", ())
    }
    signed = {
        (get_namespace(request), find_owner(request))
        for request in related.get("CertificateRequest", ())
        if has_ready_condition(request)
    }
    for finding in findings:
        for key in finding.blames if finding.kind == "Pod" else ():
            certificate = certificates_by_secret.get(key)
            if certificate is None:
                continue
            yield Wait(_finding_key(finding), "issuer", subject=get_name(certificate))
            if (get_namespace(certificate), ("Certificate", get_name(certificate))) in signed:
                yield Wait(_key("Certificate", certificate), "issuer", subject=_STORING_ERROR)


def find_traffic_waits(findings: Iterable[Finding], suspects: Iterable[Object]) -> Iterator[Wait]:
    """Yield the waits of the pods behind addresses and ledgers for the agents on their nodes, if traffic does not arrive."""
    if any(map(_lacks_traffic, findings)):
        for pod in suspects:
            yield from _wait_for_traffic(pod)


def _lacks_traffic(finding: Finding) -> bool:
    return finding.code == "LEDGER-PEERS" or is_unreached_address(finding) or is_unreached_backend(finding)


def _wait_for_traffic(pod: Object) -> Iterator[Wait]:
    yield from (Wait(_key("Pod", pod), "traffic", subject=subject) for subject in (*_STALE_RULES, _NO_LEASE))


def _find_waits_for_agents(snapshot: ClusterSnapshot, finding: Finding) -> Iterator[Wait]:
    """Yield the waits of a failing pod for the programs that forward its traffic and mount its volumes."""
    pod = snapshot.find("Pod", finding.namespace, finding.name) if finding.kind == "Pod" else None
    if pod is None or finding.severity == "info":
        return
    is_unanswered = finding.code in _CONNECTIONS and any(map(_NO_ANSWER.search, finding.evidence))
    lookup = find_failed_lookup(finding)
    if (
        is_unanswered
        or (lookup and (lookup.is_unanswered or not lookup.host))
        or _NOT_CONNECTED.search(finding.facts.quotation)
    ):
        yield from _wait_for_traffic(pod)
    if finding.code == "MOUNT-FAIL" and _UNSYNCED.search(finding.facts.quotation):
        yield Wait(_key("Pod", pod), CONTROL_PLANE, "kube-apiserver", _NO_UPDATES)
    if finding.code in {"MOUNT-FAIL", "POD-ATTACH"} and any(map(_DRIVER_CALL.search, finding.evidence)):
        for kind, mounted_name in list_mounted_objects(pod):
            claim_spec = get_spec(snapshot.find(kind, get_namespace(pod), mounted_name) or {})
            storage_class = snapshot.find("StorageClass", None, claim_spec.get("storageClassName") or "")
            if storage_class is not None:
                volume = str(claim_spec.get("volumeName") or "")
                yield Wait(_key("Pod", pod), "mounts", str(storage_class.get("provisioner")), subject=volume)


def _is_old(snapshot: ClusterSnapshot, obj: Object) -> bool:
    return age(snapshot, get_metadata(obj).get("creationTimestamp")) >= _PATIENCE


def _key(kind: str, obj: Object) -> str:
    return object_key(kind, get_namespace(obj), get_name(obj))


def _finding_key(finding: Finding) -> str:
    return object_key(finding.kind, finding.namespace, finding.name)
