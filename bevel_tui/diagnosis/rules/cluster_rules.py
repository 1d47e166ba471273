"""Rules for problems with the cluster itself: NODE-*, NS-*, WH-*, CRD-* and CLUSTER-DNS."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterable, Iterator

from bevel_tui.diagnosis.finding import ClusterItem, Pending, abbreviate, cluster_rule, locate, locate_cluster
from bevel_tui.diagnosis.indexes import cache_in_snapshot, group_pairs
from bevel_tui.diagnosis.knowledge.advice import load_advice
from bevel_tui.diagnosis.lazy_regex import LazyRegex
from bevel_tui.diagnosis.messages.general_remedies import find_remedy
from bevel_tui.diagnosis.messages.kubernetes_messages import explain, extract_core_message
from bevel_tui.diagnosis.object_fields import age, list_objects, list_stopped_name_servers
from bevel_tui.records.commands import kubectl
from bevel_tui.records.findings import Facts, FindingDraft, Severity
from bevel_tui.records.objects import JsonView, KubeObject, ObjectCondition, ObjectReference, Workload
from bevel_tui.records.remedy import Remedy, make_remedy
from bevel_tui.records.snapshot import ClusterSnapshot

WEBHOOK_KINDS = ("ValidatingWebhookConfiguration", "MutatingWebhookConfiguration")
#: how long each of these states is considered normal
_NODE_GRACE_SECONDS = 10.0
_TERMINATING_GRACE_SECONDS = 60.0
_CRD_GRACE_SECONDS = 20.0
_WEBHOOK_GRACE_SECONDS = 60.0
_DNS_GRACE_SECONDS = 60.0
#: taints on new nodes that a controller or agent removes [kubernetes: cloud-provider/api; Cluster API; CSI and CNI
#: drivers]
_UNINITIALIZED = LazyRegex(r"/uninitialized$|/agent-not-ready$")
_INITIALIZATION_GRACE_SECONDS = 120.0
_CRD_CONDITIONS = ("NamesAccepted", "Established")
_FREE_UP = "Free up this resource, or add Kubernetes nodes."
#: the code, description and remedy for each node condition
_NODE_PROBLEMS = {
    "Ready": ("NODE-NOTREADY", "not ready", "Check the Kubernetes node and its kubelet."),
    "NetworkUnavailable": (
        "NODE-NETWORK",
        "without a pod network",
        "Check the network plugin's DaemonSet in kube-system.",
    ),
    "MemoryPressure": ("NODE-PRESSURE", "low on memory", _FREE_UP),
    "DiskPressure": ("NODE-PRESSURE", "low on disk space", _FREE_UP),
    "PIDPressure": ("NODE-PRESSURE", "low on process IDs", _FREE_UP),
}


@cluster_rule
def report_node_problems(snapshot: ClusterSnapshot, pending: Pending) -> Iterator[FindingDraft]:
    """Report unhealthy or uninitialized nodes, and a cluster whose nodes are all cordoned.

    Nodes with the same condition share one finding.
    """
    nodes = snapshot.of("Node")
    problems = ((c.type, node) for node in nodes for c in node.conditions if _is_node_problem(snapshot, c))
    for condition_type, affected_nodes in group_pairs(problems).items():
        yield _report_node_condition(snapshot, affected_nodes, condition_type)
    for node in nodes:
        yield from _report_uninitialized_node(snapshot, node)
    if nodes and all(node.spec.flag("unschedulable") for node in nodes):
        cause = f"All {len(nodes)} Kubernetes nodes in cluster {snapshot.cluster} are cordoned."
        if len(nodes) == 1:
            cause = f"The only Kubernetes node in cluster {snapshot.cluster} is cordoned."
        remedy = load_advice("uncordon")
        command = kubectl(None, "get nodes")
        facts = Facts(owner_command=kubectl(None, f"uncordon {' '.join(node.name for node in nodes)}"))
        yield locate_cluster(snapshot.cluster).report("NODE-CORDONED", cause, remedy, command=command, facts=facts)


def _is_node_problem(snapshot: ClusterSnapshot, condition: ObjectCondition) -> bool:
    if condition.type == "Ready":
        return not condition.is_true and age(snapshot, condition.changed_at) >= _NODE_GRACE_SECONDS
    return condition.is_true and condition.type in _NODE_PROBLEMS


def _quote_condition(condition: ObjectCondition) -> str:
    return ": ".join(part for part in (condition.reason, condition.message) if part)


def _report_node_condition(snapshot: ClusterSnapshot, nodes: list[KubeObject], condition_type: str) -> FindingDraft:
    first, *others = nodes
    condition = first.condition(condition_type)
    code, state, advice = _NODE_PROBLEMS[condition_type]
    cause = f"Kubernetes node {first.name} is {state}"
    remedy = make_remedy(advice, kubectl(None, f"describe node {first.name}"))
    if others:
        cause = f"{len(nodes)} Kubernetes nodes are {state}: {abbreviate([node.name for node in nodes], 5)}"
    if condition_type == "Ready" and condition.message:
        explanation = explain("node", condition.message, first)
        cause += f". On {first.name}, {explanation.cause}" if others else f": {explanation.cause}"
        remedy = explanation.remedy
    if condition.reason == "NoRouteCreated":  # [kubernetes: cloud-provider/controllers/route]
        advice = "Check the cloud provider's quota for routes, and that the cloud controller may edit the route table."
        remedy = Remedy(advice, remedy.command)
    return locate(snapshot, "Node", first).report(
        code,
        f"{cause}.",
        remedy,
        evidence=(_quote_condition(condition),),
        blames=[f"Node//{node.name}" for node in others],
    )


def _report_uninitialized_node(snapshot: ClusterSnapshot, node: KubeObject) -> Iterator[FindingDraft]:
    for taint in node.spec.parts("taints"):
        key = taint.text("key")
        if _UNINITIALIZED.search(key) and age(snapshot, node.created_at) >= _INITIALIZATION_GRACE_SECONDS:
            yield locate(snapshot, "Node", node).report(
                "NODE-UNINIT",
                f"Kubernetes node {node.name} is not accepting pods: its taint {key} shows that {_describe_taint_owner(key)} has not initialized it yet.",
                f"Check the log of {_describe_taint_owner(key)}, which removes the taint when it has finished.",
                command=kubectl(None, "get pods -A -o wide"),
                facts=Facts(quotation=key),
            )


#: signers of kubelet certificates [kubernetes: certificate-signing-requests]
_KUBELET_SIGNERS = frozenset({"kubernetes.io/kube-apiserver-client-kubelet", "kubernetes.io/kubelet-serving"})


@cluster_rule
def report_unapproved_certificates(snapshot: ClusterSnapshot, pending: Pending) -> Iterator[FindingDraft]:
    """Report NODE-CERT if nodes are not ready while kubelet certificate requests are waiting for approval."""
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
        Remedy("Check that the requests come from your machines, then approve each request: ")
        + kubectl(None, "certificate approve NAME")
        + ". Then find out why the automatic approver is not running. "
        "The approver is kube-controller-manager or the controller for your cloud or distribution.",
        command=kubectl(None, "get certificatesigningrequests"),
        evidence=[f"{request.name}: {request.spec.text('username')}" for request in requests[:5]],
        blames=[f"Node//{node_name}" for node_name in names[1:]],
    )


def _list_unapproved_requests(snapshot: ClusterSnapshot) -> list[KubeObject]:
    requests = (r for r in snapshot.of("CertificateSigningRequest") if r.spec.text("signerName") in _KUBELET_SIGNERS)
    return [
        request
        for request in requests
        if not request.conditions and age(snapshot, request.created_at) >= _NODE_GRACE_SECONDS
    ]


def _describe_taint_owner(taint: str) -> str:
    if "cloudprovider" in taint:
        return "the cloud controller manager"
    return "Cluster API" if "cluster.x-k8s.io" in taint else f"the agent for {taint.partition('/')[0]}"


@cluster_rule
def report_terminating_namespaces(snapshot: ClusterSnapshot, pending: Pending) -> Iterator[FindingDraft]:
    """Report NS-TERMINATING for namespaces that are stuck terminating, based on their status conditions."""
    for space in snapshot.of("Namespace"):
        deleted_for = age(snapshot, space.meta.time("deletionTimestamp"))
        blocked = [condition for condition in space.conditions if condition.is_true]
        if blocked and deleted_for >= _TERMINATING_GRACE_SECONDS:
            # report the earliest stage that failed: objects are discovered first, then deleted, and finalizers run last
            first = min(
                blocked, key=lambda c: _DELETION_CONDITIONS.index(c.type) if c.type in _DELETION_CONDITIONS else 0
            )
            cause, remedy, command = _explain_blocked_deletion(first.type, first.message, space.name)
            yield locate(snapshot, "Namespace", space).report(
                "NS-TERMINATING",
                f"Namespace {space.name} has been terminating for {deleted_for:.0f} s: {cause}.",
                remedy,
                command=kubectl(None, command),
                evidence=[f"{c.type}: {c.message}" for c in blocked],
            )


#: the conditions of a namespace that is stuck terminating, in the order in which the controller sets them [kubernetes:
#: pkg/controller/namespace/deletion/status_condition_utils.go]
_DELETION_CONDITIONS = (
    "NamespaceDeletionDiscoveryFailure",
    "NamespaceDeletionGroupVersionParsingFailure",
    "NamespaceDeletionContentFailure",
    "NamespaceFinalizersRemaining",
    "NamespaceContentRemaining",
)
#: an API group with its version, as in "metrics.k8s.io/v1beta1"
_API = LazyRegex(r"(?P<group>[a-z0-9-]+(?:\.[a-z0-9-]+)+)/(?P<version>v\d\w*)")


def _explain_blocked_deletion(kind: str, message: str, space: str) -> tuple[str, str | Remedy, str]:
    """Return the cause, remedy and kubectl arguments for a condition that blocks the deletion of a namespace."""
    api = _API.search(message) if kind in _DELETION_CONDITIONS[:2] else None
    if api:
        service = f"{api['version']}.{api['group']}"
        return (
            f"the server for API {api['group']}/{api['version']} is not responding",
            f"Fix the server behind APIService {service}. If its software was uninstalled, delete the APIService.",
            f"get apiservice {service} -o yaml",
        )
    if kind in _DELETION_CONDITIONS[:2]:
        remedy: str | Remedy = "Fix the APIServices that are unavailable."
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


@cluster_rule
def report_dead_webhooks(snapshot: ClusterSnapshot, pending: Pending) -> Iterator[FindingDraft]:
    """Report WH-DOWN for webhooks with ``failurePolicy: Fail`` whose Service has no ready endpoints."""
    for kind, config in list_objects(snapshot, WEBHOOK_KINDS):
        is_new = age(snapshot, config.created_at) < _WEBHOOK_GRACE_SECONDS
        for hook in config.parts("webhooks"):
            if is_new and not _has_failed_call(snapshot, hook.text("name")):
                continue  # no call has failed yet, and the webhook's pods may still be starting
            service = ObjectReference(hook.part("service") or hook.part("clientConfig", "service"))
            if hook.get("failurePolicy", "Fail") == "Fail" and has_no_ready_endpoint(snapshot, service):
                yield _report_dead_webhook(snapshot, locate(snapshot, kind, config), hook, service)
                break


def _report_dead_webhook(
    snapshot: ClusterSnapshot, config: ClusterItem, hook: JsonView, service: ObjectReference
) -> FindingDraft:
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


#: API groups that networks and their gateways use, in addition to the built-in Kubernetes groups
_NETWORK_API_GROUPS = ("getambassador.io", "istio.io", "haproxy.org", "fluxcd.io")


def _concerns_networks(groups: Iterable[str]) -> bool:
    """Return whether ledger networks create objects in any of these API groups.

    Problems with other groups are reported only as warnings.
    """
    return any("." not in group or group.endswith((".k8s.io", *_NETWORK_API_GROUPS)) for group in groups)


def _has_failed_call(snapshot: ClusterSnapshot, hook: str) -> bool:
    """Return whether a failed call to the webhook blocked the creation of an object [apiserver: NewCallWebhookError]."""
    error_text = f'failed calling webhook "{hook}"'
    return any(error_text in e.message for e in snapshot.of("Event") if e.reason == "FailedCreate")


@cluster_rule
def report_crd_problems(snapshot: ClusterSnapshot, pending: Pending) -> Iterator[FindingDraft]:
    """Report CRDs that are not established (CRD-NOTREADY) or whose conversion webhook is down (CRD-CONVERSION)."""
    for definition in snapshot.of("CustomResourceDefinition"):
        crd_age = age(snapshot, definition.created_at)
        severity: Severity | None = None if _concerns_networks([definition.spec.text("group")]) else "warning"
        failed_condition = next((c for c in definition.conditions if c.is_false and c.type in _CRD_CONDITIONS), None)
        # a name conflict is permanent, whereas Established normally becomes true within seconds
        if failed_condition and (crd_age >= _CRD_GRACE_SECONDS or failed_condition.type == "NamesAccepted"):
            yield locate(snapshot, "CustomResourceDefinition", definition).report(
                "CRD-NOTREADY",
                f"{definition.name} is not established.",
                "Remove the conflicting definition.",
                command=kubectl(None, f"describe crd {definition.name}"),
                evidence=(_quote_condition(failed_condition),),
                terminal=failed_condition.type == "NamesAccepted" and severity is None,
                severity=severity,
            )
        service = definition.spec.part_as(ObjectReference, "conversion", "service")
        has_webhook = definition.spec.text("conversion", "strategy") == "Webhook"
        if has_webhook and crd_age >= _WEBHOOK_GRACE_SECONDS and has_no_ready_endpoint(snapshot, service):
            yield locate(snapshot, "CustomResourceDefinition", definition).report(
                "CRD-CONVERSION",
                f"Objects of type {definition.name} cannot be converted: Service {service.namespace}/{service.name} has no ready endpoint.",
                "Start the conversion webhook's Deployment.",
                command=kubectl(service.namespace, "get deployments,pods"),
                blames=(f"Service/{service.namespace}/{service.name}",),
                severity=severity,
            )


def has_no_ready_endpoint(snapshot: ClusterSnapshot, service: ObjectReference) -> bool:
    """Return whether a Service is missing or has no ready endpoints.

    Return False if the reference is empty, or if Services or EndpointSlices cannot be read.
    """
    if not service or not snapshot.knows("EndpointSlice") or not snapshot.knows("Service"):
        return False
    is_deleted = snapshot.find("Service", service.namespace, service.name) is None
    return is_deleted or not count_ready_addresses(snapshot, service.namespace, service.name)


def count_ready_addresses(snapshot: ClusterSnapshot, namespace: str, name: str) -> int:
    """Return the number of ready endpoints for the Service with the given namespace and name."""
    return _count_ready_endpoints(snapshot)[namespace, name]


@cache_in_snapshot
def _count_ready_endpoints(snapshot: ClusterSnapshot) -> Counter[tuple[str | None, str | None]]:
    """Count the ready endpoints of each Service, keyed by namespace and name.

    An endpoint without a ``ready`` condition counts as ready [kubernetes: discovery/v1, EndpointConditions].
    """
    return Counter(
        (endpoint_slice.namespace, endpoint_slice.labels.get("kubernetes.io/service-name"))
        for endpoint_slice in snapshot.of("EndpointSlice")
        for endpoint in endpoint_slice.parts("endpoints")
        if endpoint.part("conditions").get("ready", True)
    )


@cluster_rule
def report_stopped_dns(snapshot: ClusterSnapshot, pending: Pending) -> Iterator[FindingDraft]:
    """Report CLUSTER-DNS if a Deployment labelled ``k8s-app=kube-dns`` in kube-system has no available pods."""
    for deployment in list_stopped_name_servers(snapshot):
        has_lasted = age(snapshot, deployment.condition("Available").changed_at) >= _DNS_GRACE_SECONDS
        if has_lasted or deployment.replicas == 0 or _has_crashed_name_server(snapshot):
            yield report_name_server(snapshot, deployment)


def _has_crashed_name_server(snapshot: ClusterSnapshot) -> bool:
    pods = (
        pod for pod in snapshot.of("Pod") if (pod.namespace, pod.labels.get("k8s-app")) == ("kube-system", "kube-dns")
    )
    stopped = (status for pod in pods for status in pod.statuses if not status.part("state", "running"))
    return any(status.number("lastState", "terminated", "exitCode") for status in stopped)


def report_name_server(snapshot: ClusterSnapshot, deployment: Workload) -> FindingDraft:
    """Return the CLUSTER-DNS finding for a DNS server that is not running."""
    evidence = _quote_condition(deployment.condition("Available"))
    remedy = "Check its pods."
    if deployment.replicas == 0:
        evidence = "replicas: 0"
        remedy = f"Deployment {deployment.name} was scaled to 0. Ask the cluster's owner to scale it up."
    return locate(snapshot, "Deployment", deployment).report(
        "CLUSTER-DNS",
        f"The DNS server in cluster {snapshot.cluster} is not running.",
        remedy,
        command=kubectl("kube-system", "get pods -l k8s-app=kube-dns"),
        evidence=(evidence,),
    )
