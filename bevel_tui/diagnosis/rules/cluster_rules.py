"""Rules NODE-*, NS-*, WH-*, CRD-* and CLUSTER-DNS: problems of the cluster itself."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterable, Iterator

from bevel_tui.diagnosis.finding import ClusterItem, Pending, abbreviate, kubectl, locate, locate_cluster
from bevel_tui.diagnosis.indexes import cache_in_snapshot, group_pairs
from bevel_tui.diagnosis.knowledge.advice import load_advice
from bevel_tui.diagnosis.lazy_regex import LazyRegex
from bevel_tui.diagnosis.messages.general_remedies import find_remedy
from bevel_tui.diagnosis.messages.kubernetes_messages import explain, extract_core_message
from bevel_tui.diagnosis.object_fields import age, has_available_pod, is_name_server, list_objects
from bevel_tui.records.findings import Facts, Finding, Severity
from bevel_tui.records.objects import JsonView, KubeObject, ObjectCondition, ObjectReference
from bevel_tui.records.snapshot import ClusterSnapshot

WEBHOOK_KINDS = ("ValidatingWebhookConfiguration", "MutatingWebhookConfiguration")
#: seconds for which these states are normal
_NODE = 10.0
_TERMINATING = 60.0
_DEFINED = 20.0
_WEBHOOK = 60.0
_DNS = 60.0
#: taints of new nodes that a controller or agent removes [kubernetes: cloud-provider/api; Cluster API; CSI and CNI drivers]
_UNINITIALIZED = LazyRegex(r"/uninitialized$|/agent-not-ready$")
_INITIALIZED = 120.0
_CRD_CONDITIONS = ("NamesAccepted", "Established")
_FREE_UP = "Free up this resource, or add nodes."
#: the code, the state and the remedy by a node's condition
_NODES = {
    "Ready": ("NODE-NOTREADY", "not ready", "Check the machine and its kubelet."),
    "NetworkUnavailable": (
        "NODE-NETWORK",
        "without a pod network",
        "Check the network plugin's DaemonSet in kube-system.",
    ),
    "MemoryPressure": ("NODE-PRESSURE", "low on memory", _FREE_UP),
    "DiskPressure": ("NODE-PRESSURE", "low on disk space", _FREE_UP),
    "PIDPressure": ("NODE-PRESSURE", "low on process IDs", _FREE_UP),
}


def report_node_problems(snapshot: ClusterSnapshot, pending: Pending) -> Iterator[Finding]:
    """Report problems of nodes, one finding for each kind of condition, and clusters with only cordoned nodes."""
    nodes = snapshot.of("Node")
    problems = ((c.type, node) for node in nodes for c in node.conditions if _is_node_problem(snapshot, c))
    for condition_type, affected_nodes in group_pairs(problems).items():
        yield _report_node_condition(snapshot, affected_nodes, condition_type)
    for node in nodes:
        yield from _report_uninitialized_node(snapshot, node)
    if nodes and all(node.spec.flag("unschedulable") for node in nodes):
        cause = f"All {len(nodes)} nodes in cluster {snapshot.cluster} are cordoned."
        remedy = load_advice("uncordon")
        command = kubectl(None, "get nodes")
        yield locate_cluster(snapshot.cluster).report("NODE-CORDONED", cause, remedy, command=command)


def _is_node_problem(snapshot: ClusterSnapshot, condition: ObjectCondition) -> bool:
    if condition.type == "Ready":
        return not condition.is_true and age(snapshot, condition.changed_at) >= _NODE
    return condition.is_true and condition.type in _NODES


def _quote_condition(condition: ObjectCondition) -> str:
    return ": ".join(part for part in (condition.reason, condition.message) if part)


def _report_node_condition(snapshot: ClusterSnapshot, nodes: list[KubeObject], condition_type: str) -> Finding:
    first, *others = nodes
    condition = first.condition(condition_type)
    code, state, remedy = _NODES[condition_type]
    cause = f"Node {first.name} is {state}"
    command = kubectl(None, f"describe node {first.name}")
    if others:
        cause = f"{len(nodes)} nodes are {state}: {abbreviate([node.name for node in nodes], 5)}"
    if condition_type == "Ready" and condition.message:
        explanation = explain("node", condition.message, first)
        cause += f". On {first.name}, {explanation.cause}" if others else f": {explanation.cause}"
        remedy = explanation.remedy
        command = explanation.command
    return locate(snapshot, "Node", first).report(
        code,
        f"{cause}.",
        remedy,
        command=command,
        evidence=(_quote_condition(condition),),
        blames=[f"Node//{node.name}" for node in others],
    )


def _report_uninitialized_node(snapshot: ClusterSnapshot, node: KubeObject) -> Iterator[Finding]:
    for taint in node.spec.parts("taints"):
        key = taint.text("key")
        if _UNINITIALIZED.search(key) and age(snapshot, node.created_at) >= _INITIALIZED:
            yield locate(snapshot, "Node", node).report(
                "NODE-UNINIT",
                f"Node {node.name} is not accepting pods: its taint {key} shows that {_taint_remover(key)} has not prepared the node yet.",
                f"Check the log of {_taint_remover(key)}, which removes the taint when it has finished.",
                command=kubectl(None, "get pods -A -o wide"),
                facts=Facts(quotation=key),
            )


#: signers of the certificates of kubelets [kubernetes: certificate-signing-requests]
_KUBELET_SIGNERS = frozenset({"kubernetes.io/kube-apiserver-client-kubelet", "kubernetes.io/kubelet-serving"})


def report_unapproved_certificates(snapshot: ClusterSnapshot, pending: Pending) -> Iterator[Finding]:
    """Report NODE-CERT for nodes that are not ready while requests of kubelets wait for approval."""
    requests = _list_unapproved_requests(snapshot)
    nodes = [node for node in snapshot.of("Node") if not node.is_ready]
    if not requests or not nodes:
        return
    requesting_nodes = {request.spec.text("username").removeprefix("system:node:") for request in requests}
    affected_nodes = [node for node in nodes if node.name in requesting_nodes] or nodes
    names = [node.name for node in affected_nodes]
    oldest = max(age(snapshot, request.created_at) for request in requests)
    yield locate(snapshot, "Node", affected_nodes[0]).report(
        "NODE-CERT",
        f"{len(requests)} certificate requests from kubelets are waiting for approval, the oldest for {oldest:.0f} s: "
        f"{', '.join(names[:5])} cannot use the API server without a certificate.",
        "Check that the requests come from your machines, then approve each request: kubectl --context CONTEXT certificate approve NAME. "
        "Then find out why the automatic approver is not running. The approver is kube-controller-manager or the controller for your cloud or distribution.",
        command=kubectl(None, "get certificatesigningrequests"),
        evidence=[f"{request.name}: {request.spec.text('username')}" for request in requests[:5]],
        blames=[f"Node//{node_name}" for node_name in names[1:]],
    )


def _list_unapproved_requests(snapshot: ClusterSnapshot) -> list[KubeObject]:
    requests = (r for r in snapshot.of("CertificateSigningRequest") if r.spec.text("signerName") in _KUBELET_SIGNERS)
    return [request for request in requests if not request.conditions and age(snapshot, request.created_at) >= _NODE]


def _taint_remover(taint: str) -> str:
    if "cloudprovider" in taint:
        return "the cloud controller manager"
    return "Cluster API" if "cluster.x-k8s.io" in taint else f"the agent for {taint.partition('/')[0]}"


def report_ending_namespaces(snapshot: ClusterSnapshot, pending: Pending) -> Iterator[Finding]:
    """Report NS-TERMINATING, with the remaining objects from the namespace controller's conditions."""
    for space in snapshot.of("Namespace"):
        deleted_for = age(snapshot, space.meta.time("deletionTimestamp"))
        blocked = [condition for condition in space.conditions if condition.is_true]
        if blocked and deleted_for >= _TERMINATING:
            # the discovery of the objects precedes their deletion, and finalizers are the last step
            first = min(blocked, key=lambda c: _BLOCKS.index(c.type) if c.type in _BLOCKS else 0)
            cause, remedy, command = _explain_blockade(first.type, first.message, space.name)
            yield locate(snapshot, "Namespace", space).report(
                "NS-TERMINATING",
                f"Namespace {space.name} has been terminating for {deleted_for:.0f} s: {cause}.",
                remedy,
                command=kubectl(None, command),
                evidence=[f"{c.type}: {c.message}" for c in blocked],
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
_API = LazyRegex(r"(?P<group>[a-z0-9-]+(?:\.[a-z0-9-]+)+)/(?P<version>v\d\w*)")


def _explain_blockade(kind: str, message: str, space: str) -> tuple[str, str, str]:
    """Return (cause, remedy, arguments for kubectl) for a condition of a namespace that is being deleted."""
    if kind in _BLOCKS[:2] and (api := _API.search(message)):
        service = f"{api['version']}.{api['group']}"
        return (
            f"the server for API {api['group']}/{api['version']} is not responding",
            f"Repair the server behind APIService {service}. If its software was uninstalled, delete the APIService.",
            f"get apiservice {service} -o yaml",
        )
    if kind in _BLOCKS[:2]:
        remedy = "Repair the APIServices that are not available."
        return "the API server cannot list all its APIs", remedy, "get apiservices"
    state = "are waiting for their controllers"
    remedy = (
        "Start the controller that removes the finalizers. Remove finalizers manually only if this controller no "
        "longer exists and you no longer need the resources it protects (volumes, load balancers)."
    )
    if kind == "NamespaceDeletionContentFailure":
        state = "cannot be deleted"
        remedy = find_remedy(message) or "Remove whatever is blocking the deletion. The deletion then continues."
    cause = f"its objects {state} ({extract_core_message(message)})"
    return cause, remedy, f"get namespace {space} -o jsonpath={{.status.conditions}}"


def report_dead_webhooks(snapshot: ClusterSnapshot, pending: Pending) -> Iterator[Finding]:
    """Report WH-DOWN for webhooks with failure policy Fail whose Service has no ready endpoint."""
    for kind, config in list_objects(snapshot, WEBHOOK_KINDS):
        is_new = age(snapshot, config.created_at) < _WEBHOOK
        for hook in config.parts("webhooks"):
            if is_new and not _refused_by(snapshot, hook.text("name")):
                continue  # no call has failed, and its pods may still be starting
            service = ObjectReference(hook.part("service") or hook.part("clientConfig", "service"))
            if hook.get("failurePolicy", "Fail") == "Fail" and has_no_ready_endpoint(snapshot, service):
                yield _report_dead_webhook(snapshot, locate(snapshot, kind, config), hook, service)
                break


def _report_dead_webhook(
    snapshot: ClusterSnapshot, config: ClusterItem, hook: JsonView, service: ObjectReference
) -> Finding:
    state = "has no ready endpoint"
    command = kubectl(service.namespace, "get pods,endpointslices")
    remedy = "Start the webhook's pods, or delete the configuration if the software was uninstalled."
    if snapshot.find("Service", service.namespace, service.name) is None:
        state = "does not exist"
        command = config.kubectl("describe")
        remedy = "The webhook's software was uninstalled. Delete the webhook configuration, or reinstall the software."
    groups = [group for rule in hook.parts("rules") for group in rule.texts("apiGroups")] or ["*"]
    return config.report(
        "WH-DOWN",
        f"Webhook {hook.text('name')} has no ready pod: Service {service.namespace}/{service.name} {state}.",
        remedy,
        command=command,
        blames=(f"Service/{service.namespace}/{service.name}",),
        severity=None if _concerns_networks(groups) else "warning",
    )


#: API groups of objects in networks and their gateways, in addition to those of Kubernetes
_GROUPS = ("getambassador.io", "istio.io", "haproxy.org", "fluxcd.io")


def _concerns_networks(groups: Iterable[str]) -> bool:
    """Whether a network creates objects of one of these API groups. Problems with other groups are only warnings."""
    return any("." not in group or group.endswith((".k8s.io", *_GROUPS)) for group in groups)


def _refused_by(snapshot: ClusterSnapshot, hook: str) -> bool:
    """Whether an object could not be created because the webhook does not answer [apiserver: NewCallWebhookError]."""
    error_text = f'failed calling webhook "{hook}"'
    return any(error_text in e.message for e in snapshot.of("Event") if e.reason == "FailedCreate")


def report_crd_problems(snapshot: ClusterSnapshot, pending: Pending) -> Iterator[Finding]:
    """Report CRD-NOTREADY and CRD-CONVERSION."""
    for definition in snapshot.of("CustomResourceDefinition"):
        old = age(snapshot, definition.created_at)
        severity: Severity | None = None if _concerns_networks([definition.spec.text("group")]) else "warning"
        bad = next((c for c in definition.conditions if c.is_false and c.type in _CRD_CONDITIONS), None)
        # conflicting names are permanent; the other condition becomes true within seconds
        if bad and (old >= _DEFINED or bad.type == "NamesAccepted"):
            yield locate(snapshot, "CustomResourceDefinition", definition).report(
                "CRD-NOTREADY",
                f"{definition.name} is not established.",
                "Remove the conflicting definition.",
                command=kubectl(None, f"describe crd {definition.name}"),
                evidence=(_quote_condition(bad),),
                terminal=bad.type == "NamesAccepted" and severity is None,
                severity=severity,
            )
        service = definition.spec.part_as(ObjectReference, "conversion", "service")
        has_webhook = definition.spec.text("conversion", "strategy") == "Webhook"
        if has_webhook and old >= _WEBHOOK and has_no_ready_endpoint(snapshot, service):
            yield locate(snapshot, "CustomResourceDefinition", definition).report(
                "CRD-CONVERSION",
                f"Objects of type {definition.name} cannot be converted: Service {service.namespace}/{service.name} has no ready endpoint.",
                "Start the conversion webhook's Deployment.",
                command=kubectl(service.namespace, "get deployments,pods"),
                blames=(f"Service/{service.namespace}/{service.name}",),
                severity=severity,
            )


def has_no_ready_endpoint(snapshot: ClusterSnapshot, service: ObjectReference) -> bool:
    """Whether a Service has no ready endpoint. False without a reference, and if the objects cannot be read."""
    if not service or not snapshot.knows("EndpointSlice") or not snapshot.knows("Service"):
        return False
    is_deleted = snapshot.find("Service", service.namespace, service.name) is None
    return is_deleted or not ready_addresses(snapshot, service.namespace, service.name)


def ready_addresses(snapshot: ClusterSnapshot, where: str, called: str) -> int:
    """The number of a Service's ready endpoints."""
    return _count_ready_endpoints(snapshot)[where, called]


@cache_in_snapshot
def _count_ready_endpoints(snapshot: ClusterSnapshot) -> Counter[tuple[str | None, str | None]]:
    """An endpoint without the condition is ready [kubernetes: discovery/v1, EndpointConditions]."""
    return Counter(
        (piece.namespace, piece.labels.get("kubernetes.io/service-name"))
        for piece in snapshot.of("EndpointSlice")
        for endpoint in piece.parts("endpoints")
        if endpoint.part("conditions").get("ready", True)
    )


def report_stopped_dns(snapshot: ClusterSnapshot, pending: Pending) -> Iterator[Finding]:
    """Report CLUSTER-DNS for Deployments in kube-system with the label k8s-app=kube-dns and no available pod."""
    for deployment in filter(is_name_server, snapshot.of("Deployment")):
        available = deployment.condition("Available")
        is_stopped = deployment.replicas == 0  # it reports itself as available then
        down = available.is_false and age(snapshot, available.changed_at) >= _DNS
        if is_stopped or (down and not has_available_pod(deployment)):
            yield locate(snapshot, "Deployment", deployment).report(
                "CLUSTER-DNS",
                f"The DNS server in cluster {snapshot.cluster} is not running.",
                "Check its pods.",
                command=kubectl("kube-system", "get pods -l k8s-app=kube-dns"),
                evidence=("replicas: 0",) if is_stopped else (_quote_condition(available),),
            )
