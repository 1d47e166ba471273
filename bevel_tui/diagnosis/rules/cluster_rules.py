"""Rules NODE-*, NS-*, WH-*, CRD-* and CLUSTER-DNS: problems of the cluster itself."""

from __future__ import annotations

import re
from collections import Counter
from collections.abc import Iterable, Iterator, Mapping
from typing import Any

from bevel_tui.diagnosis.finding import Pending, kubectl, make_finding
from bevel_tui.diagnosis.knowledge.advice import UNKNOWN_NODE, load_advice
from bevel_tui.diagnosis.messages.general_remedies import find_remedy
from bevel_tui.diagnosis.messages.kubernetes_messages import explain, extract_core_message
from bevel_tui.diagnosis.object_fields import age, has_available_pod, is_name_server
from bevel_tui.records.findings import Facts, Finding, Severity
from bevel_tui.records.objects import (
    Object,
    find_condition,
    get_labels,
    get_metadata,
    get_name,
    get_namespace,
    get_spec,
    get_status,
    has_ready_condition,
)
from bevel_tui.records.snapshot import ClusterSnapshot

#: seconds for which these states are normal
_NODE, _TERMINATING, _DEFINED, _WEBHOOK, _DNS = 10.0, 60.0, 20.0, 60.0, 60.0
#: taints of new nodes that a controller or agent removes [kubernetes: cloud-provider/api; Cluster API; CSI and CNI drivers]
_UNINITIALIZED = re.compile(r"/uninitialized$|/agent-not-ready$")
_INITIALIZED = 120.0
_NODES = {
    "Ready": ("NODE-NOTREADY", "not ready", "Check the machine and its kubelet."),
    "NetworkUnavailable": (
        "NODE-NETWORK",
        "without a pod network",
        "Check the network plugin's DaemonSet in kube-system.",
    ),
}
_PRESSURE = {"MemoryPressure": "memory", "DiskPressure": "disk space", "PIDPressure": "process IDs"}


def report_node_problems(snapshot: ClusterSnapshot, pending: Pending) -> Iterator[Finding]:
    """Report problems of nodes, one finding for each kind of condition, and clusters with only cordoned nodes."""
    all_nodes = snapshot.of("Node")
    bad: dict[str, list[tuple[Object, Mapping[str, Any]]]] = {}
    for node in all_nodes:
        for entry in get_status(node).get("conditions") or ():
            kind, state = str(entry.get("type")), entry.get("status")
            if (kind == "Ready" and state != "True" and age(snapshot, entry.get("lastTransitionTime")) >= _NODE) or (
                state == "True" and (kind in _PRESSURE or kind == "NetworkUnavailable")
            ):
                bad.setdefault(kind, []).append((node, entry))
    for kind, several in bad.items():
        first, entry = several[0]
        names = [get_name(node) for node, _ in several]
        subject = f"Node {names[0]} is" if len(names) == 1 else f"{len(names)} nodes are"
        code, cause, remedy = _NODES.get(kind) or (
            "NODE-PRESSURE",
            f"low on {_PRESSURE[kind]}",
            "Free up this resource, or add nodes.",
        )
        details = f": {', '.join(names[:5])}{' ...' if len(names) > 5 else ''}" if len(names) > 1 else ""
        command = kubectl(None, f"describe node {names[0]}")
        if kind == "Ready" and entry.get("message"):
            explanation = explain(
                "node",
                str(entry["message"]),
                first,
                code=code,
                remedy=UNKNOWN_NODE,
                command="describe node {node}",
                node=names[0],
            )
            details += f". On {names[0]}, {explanation.cause}" if len(names) > 1 else f": {explanation.cause}"
            remedy, command = explanation.remedy, explanation.command
        yield make_finding(
            code,
            snapshot,
            "Node",
            first,
            f"{subject} {cause}{details}.",
            remedy,
            command=command,
            evidence=(f"{entry.get('reason')}: {entry.get('message')}",),
            blames=[f"Node//{node_name}" for node_name in names[1:]],
        )
    for node in all_nodes:
        for taint in get_spec(node).get("taints") or ():
            key = str(taint.get("key"))
            if _UNINITIALIZED.search(key) and age(snapshot, node["metadata"].get("creationTimestamp")) >= _INITIALIZED:
                yield make_finding(
                    "NODE-UNINIT",
                    snapshot,
                    "Node",
                    node,
                    f"Node {get_name(node)} is not accepting pods: its taint {key} shows that {_taint_remover(key)} has not prepared the node yet.",
                    f"Check the log of {_taint_remover(key)}, which removes the taint when it has finished.",
                    command=kubectl(None, "get pods -A -o wide"),
                    facts=Facts(quotation=key),
                )
    if all_nodes and all(get_spec(node).get("unschedulable") for node in all_nodes):
        yield make_finding(
            "NODE-CORDONED",
            snapshot,
            "Cluster",
            snapshot.cluster,
            f"All {len(all_nodes)} nodes in cluster {snapshot.cluster} are cordoned.",
            load_advice("uncordon"),
            command=kubectl(None, "get nodes"),
        )


#: signers of the certificates of kubelets [kubernetes: certificate-signing-requests]
_KUBELET_SIGNERS = frozenset({"kubernetes.io/kube-apiserver-client-kubelet", "kubernetes.io/kubelet-serving"})


def report_unapproved_certificates(snapshot: ClusterSnapshot, pending: Pending) -> Iterator[Finding]:
    """Report NODE-CERT for nodes that are not ready while requests of kubelets wait for approval."""
    requests = [
        request
        for request in snapshot.of("CertificateSigningRequest")
        if get_spec(request).get("signerName") in _KUBELET_SIGNERS
        and not get_status(request).get("conditions")
        and age(snapshot, request["metadata"].get("creationTimestamp")) >= _NODE
    ]
    nodes = [node for node in snapshot.of("Node") if not has_ready_condition(node)]
    if not requests or not nodes:
        return
    requesting_nodes = {str(get_spec(request).get("username")).removeprefix("system:node:") for request in requests}
    affected_nodes = [node for node in nodes if get_name(node) in requesting_nodes] or nodes
    names = [get_name(node) for node in affected_nodes]
    oldest = max(age(snapshot, request["metadata"].get("creationTimestamp")) for request in requests)
    yield make_finding(
        "NODE-CERT",
        snapshot,
        "Node",
        affected_nodes[0],
        f"{len(requests)} certificate requests from kubelets are waiting for approval, the oldest for {oldest:.0f} s: "
        f"{', '.join(names[:5])} cannot use the API server without a certificate.",
        "Check that the requests come from your machines, then approve each request: kubectl --context CONTEXT certificate approve NAME. "
        "Then find out why the automatic approver is not running. The approver is kube-controller-manager or the controller for your cloud or distribution.",
        command=kubectl(None, "get certificatesigningrequests"),
        evidence=[f"{get_name(request)}: {get_spec(request).get('username')}" for request in requests[:5]],
        blames=[f"Node//{node_name}" for node_name in names[1:]],
    )


def _taint_remover(taint: str) -> str:
    """The program that removes a taint of a new node."""
    if "cloudprovider" in taint:
        return "the cloud controller manager"
    return "Cluster API" if "cluster.x-k8s.io" in taint else f"the agent for {taint.partition('/')[0]}"


def report_ending_namespaces(snapshot: ClusterSnapshot, pending: Pending) -> Iterator[Finding]:
    """Report NS-TERMINATING, with the remaining objects from the namespace controller's conditions."""
    for space in snapshot.of("Namespace"):
        deleted = get_metadata(space).get("deletionTimestamp")
        if not deleted or age(snapshot, deleted) < _TERMINATING:
            continue
        blocked = [c for c in get_status(space).get("conditions") or () if c.get("status") == "True"]
        if blocked:
            # the discovery of the objects precedes their deletion, and finalizers are the last step
            first = min(blocked, key=lambda c: _BLOCKS.index(str(c.get("type"))) if c.get("type") in _BLOCKS else 0)
            cause, remedy, command = _held_by(str(first.get("type")), str(first.get("message")), get_name(space))
            yield make_finding(
                "NS-TERMINATING",
                snapshot,
                "Namespace",
                space,
                f"Namespace {get_name(space)} has been terminating for {age(snapshot, deleted):.0f} s: {cause}.",
                remedy,
                command=kubectl(None, command),
                evidence=[f"{c.get('type')}: {c.get('message')}" for c in blocked],
            )


#: conditions of a namespace that cannot be deleted, in the order of the controller's work [kubernetes:
#: pkg/controller/namespace/deletion/status_condition_utils.go]
_BLOCKS = (
    "NamespaceDeletionDiscoveryFailure",
    "NamespaceDeletionGroupVersionParsingFailure",
    "NamespaceDeletionContentFailure",
    "NamespaceFinalizersRemaining",
    "NamespaceContentRemaining",
)
#: an API group with its version, as in "metrics.k8s.io/v1beta1"
_API = re.compile(r"(?P<group>[a-z0-9-]+(?:\.[a-z0-9-]+)+)/(?P<version>v\d\w*)")


def _held_by(kind: str, message: str, space: str) -> tuple[str, str, str]:
    """Return (cause, remedy, arguments for kubectl) for a condition of a namespace that is being deleted."""
    if kind in _BLOCKS[:2]:
        api = _API.search(message)
        if api is None:
            return (
                "the API server cannot list all its APIs",
                "Repair the APIServices that are not available.",
                "get apiservices",
            )
        service = f"{api['version']}.{api['group']}"
        return (
            f"the server for API {api['group']}/{api['version']} is not responding",
            f"Repair the server behind APIService {service}. If its software was uninstalled, delete the APIService.",
            f"get apiservice {service} -o yaml",
        )
    if kind == "NamespaceDeletionContentFailure":
        return (
            f"its objects cannot be deleted ({extract_core_message(message)})",
            find_remedy(message) or "Remove whatever is blocking the deletion. The deletion then continues.",
            f"get namespace {space} -o jsonpath={{.status.conditions}}",
        )
    return (
        f"its objects are waiting for their controllers ({extract_core_message(message)})",
        "Start the controller that removes the finalizers. Remove finalizers manually only if this controller no "
        "longer exists and you no longer need the resources it protects (volumes, load balancers).",
        f"get namespace {space} -o jsonpath={{.status.conditions}}",
    )


def report_dead_webhooks(snapshot: ClusterSnapshot, pending: Pending) -> Iterator[Finding]:
    """Report WH-DOWN for webhooks with failure policy Fail whose Service has no ready endpoint."""
    for kind in ("ValidatingWebhookConfiguration", "MutatingWebhookConfiguration"):
        for config in snapshot.of(kind):
            young = age(snapshot, config["metadata"].get("creationTimestamp")) < _WEBHOOK
            for hook in config.get("webhooks") or ():
                if young and not _refused_by(snapshot, str(hook.get("name"))):
                    continue  # no call has failed, and its pods may still be starting
                service = hook.get("service") or (hook.get("clientConfig") or {}).get("service")
                if not service or hook.get("failurePolicy", "Fail") != "Fail":
                    continue
                if not has_no_ready_endpoint(snapshot, service):
                    continue
                service_namespace, service_name = str(service.get("namespace")), str(service.get("name"))
                is_missing = snapshot.find("Service", service_namespace, service_name) is None
                yield make_finding(
                    "WH-DOWN",
                    snapshot,
                    kind,
                    config,
                    f"Webhook {hook.get('name')} has no ready pod: Service {service_namespace}/{service_name} "
                    + ("does not exist." if is_missing else "has no ready endpoint."),
                    "The webhook's software was uninstalled. Delete the webhook configuration, or reinstall the software."
                    if is_missing
                    else "Start the webhook's pods, or delete the configuration if the software was uninstalled.",
                    command=kubectl(None, f"describe {kind.lower()} {get_name(config)}")
                    if is_missing
                    else kubectl(service_namespace, "get pods,endpointslices"),
                    blames=(f"Service/{service_namespace}/{service_name}",),
                    severity=None if _concerns_networks(_webhook_api_groups(hook)) else "warning",
                )
                break


#: API groups of objects in networks and their gateways, in addition to those of Kubernetes
_GROUPS = ("getambassador.io", "istio.io", "haproxy.org", "fluxcd.io")


def _concerns_networks(groups: Iterable[str]) -> bool:
    """Whether a network creates objects of one of these API groups. Problems with other groups are only warnings."""
    return any("." not in group or group.endswith((".k8s.io", *_GROUPS)) for group in groups)


def _webhook_api_groups(hook: Object) -> Iterable[str]:
    """The API groups of a webhook's rules. All groups if it has no rules."""
    return [str(group) for rule in hook.get("rules") or () for group in rule.get("apiGroups") or ()] or ["*"]


def _refused_by(snapshot: ClusterSnapshot, hook: str) -> bool:
    """Whether an object could not be created because the webhook does not answer [apiserver: NewCallWebhookError]."""
    error_text = f'failed calling webhook "{hook}"'
    return any(error_text in str(e.get("message")) for e in snapshot.of("Event") if e.get("reason") == "FailedCreate")


def report_crd_problems(snapshot: ClusterSnapshot, pending: Pending) -> Iterator[Finding]:
    """Report CRD-NOTREADY and CRD-CONVERSION."""
    for definition in snapshot.of("CustomResourceDefinition"):
        old = age(snapshot, definition["metadata"].get("creationTimestamp"))
        spec = get_spec(definition)
        severity: Severity | None = None if _concerns_networks([str(spec.get("group") or "")]) else "warning"
        bad = next(
            (
                c
                for c in get_status(definition).get("conditions") or ()
                if c.get("type") in {"NamesAccepted", "Established"} and c.get("status") == "False"
            ),
            None,
        )
        # conflicting names are permanent; the other condition becomes true within seconds
        if bad is not None and (old >= _DEFINED or bad.get("type") == "NamesAccepted"):
            yield make_finding(
                "CRD-NOTREADY",
                snapshot,
                "CustomResourceDefinition",
                definition,
                f"{get_name(definition)} is not established.",
                "Remove the conflicting definition.",
                command=kubectl(None, f"describe crd {get_name(definition)}"),
                evidence=(f"{bad.get('reason')}: {bad.get('message')}",),
                terminal=bad.get("type") == "NamesAccepted" and severity is None,
                severity=severity,
            )
        conversion = spec.get("conversion") or {}
        service = conversion.get("service")
        if (
            conversion.get("strategy") == "Webhook"
            and service
            and old >= _WEBHOOK
            and has_no_ready_endpoint(snapshot, service)
        ):
            service_namespace, service_name = str(service.get("namespace")), str(service.get("name"))
            yield make_finding(
                "CRD-CONVERSION",
                snapshot,
                "CustomResourceDefinition",
                definition,
                f"Objects of type {get_name(definition)} cannot be converted: Service {service_namespace}/{service_name} has no ready endpoint.",
                "Start the conversion webhook's Deployment.",
                command=kubectl(service_namespace, "get deployments,pods"),
                blames=(f"Service/{service_namespace}/{service_name}",),
                severity=severity,
            )


def has_no_ready_endpoint(snapshot: ClusterSnapshot, service: Object) -> bool:
    """Whether a Service has no ready endpoint. False if this is unknown because the objects cannot be read."""
    if not snapshot.knows("EndpointSlice") or not snapshot.knows("Service"):
        return False
    service_namespace, service_name = str(service.get("namespace")), str(service.get("name"))
    return snapshot.find("Service", service_namespace, service_name) is None or not ready_addresses(
        snapshot, service_namespace, service_name
    )


def ready_addresses(snapshot: ClusterSnapshot, where: str, called: str) -> int:
    """The number of a Service's ready endpoints."""
    if "ready" not in snapshot.memo:
        counts: Counter[tuple[str | None, str | None]] = Counter()
        for piece in snapshot.of("EndpointSlice"):
            key = get_namespace(piece), get_labels(piece).get("kubernetes.io/service-name")
            for endpoint in piece.get("endpoints") or ():
                # nil means ready [kubernetes: discovery/v1, EndpointConditions]
                counts[key] += bool((endpoint.get("conditions") or {}).get("ready", True))
        snapshot.memo["ready"] = counts
    count: int = snapshot.memo["ready"][where, called]
    return count


def report_stopped_dns(snapshot: ClusterSnapshot, pending: Pending) -> Iterator[Finding]:
    """Report CLUSTER-DNS for Deployments in kube-system with the label k8s-app=kube-dns and no available pod."""
    for deployment in filter(is_name_server, snapshot.of("Deployment")):
        available = find_condition(deployment, "Available") or {}
        nothing = get_spec(deployment).get("replicas") == 0  # it reports itself as available then
        down = available.get("status") == "False" and age(snapshot, available.get("lastTransitionTime")) >= _DNS
        if nothing or (down and not has_available_pod(deployment)):
            yield make_finding(
                "CLUSTER-DNS",
                snapshot,
                "Deployment",
                deployment,
                f"The DNS server in cluster {snapshot.cluster} is not running.",
                "Check its pods.",
                command=kubectl("kube-system", "get pods -l k8s-app=kube-dns"),
                evidence=("replicas: 0",) if nothing else (f"{available.get('reason')}: {available.get('message')}",),
            )
