"""Defines the columns that `kubectl get` shows for each kind, and formats their cells."""

from __future__ import annotations

import datetime
from collections.abc import Callable
from typing import NamedTuple

from bevel_tui.records.objects import JsonView, KubeObject, KubeService, MutableObject, Pod, Workload
from bevel_tui.sandbox.apiserver.admission.defaults import DEFAULT_CLASS

#: computes the column's value for an object
Cell = Callable[[MutableObject], object]


class Column(NamedTuple):
    """A table column. If `wide` is set, the column appears only with ``-o wide``."""

    name: str
    cell: Cell
    type: str = "string"
    wide: bool = False


def field_cell(*keys: str, default: object = None) -> Cell:
    """Return a cell function that reads the field at the given path."""

    def cell(obj: MutableObject) -> object:
        value = JsonView(obj).value(*keys)
        return default if value is None else value

    return cell


def format_age(timestamp: object) -> str:
    """Format the age of a timestamp as kubectl does, such as ``5s``, ``3m10s``, ``4h`` or ``2d``."""
    if not timestamp:
        return "<unknown>"
    then = datetime.datetime.fromisoformat(str(timestamp))
    return format_duration(int((datetime.datetime.now(datetime.UTC) - then).total_seconds()))


def format_duration(seconds: int) -> str:
    """Format a number of seconds as kubectl does."""
    seconds = max(seconds, 0)
    if seconds < 120:
        return f"{seconds}s"
    minutes, remaining_seconds = divmod(seconds, 60)
    if minutes < 10:
        return f"{minutes}m{remaining_seconds}s" if remaining_seconds else f"{minutes}m"
    if minutes < 180:
        return f"{minutes}m"
    hours, minutes = divmod(minutes, 60)
    if hours < 8:
        return f"{hours}h{minutes}m" if minutes else f"{hours}h"
    if hours < 48:
        return f"{hours}h"
    days, hours = divmod(hours, 24)
    return f"{days}d{hours}h" if days < 8 and hours else f"{days}d"


def age_cell(cell: Cell) -> Cell:
    return lambda obj: format_age(cell(obj))


def _count_cell(*keys: str) -> Cell:
    return lambda obj: len(JsonView(obj).value(*keys) or ())


def _containers_cell(field: str) -> Cell:
    return lambda obj: ",".join(container.text(field) for container in Workload(obj).pod_spec.containers)


def _format_completions(obj: MutableObject) -> str:
    return f"{JsonView(obj).number('status', 'succeeded')}/{JsonView(obj).number('spec', 'completions', default=1)}"


def _labels_cell(*keys: str) -> Cell:
    return lambda obj: ",".join(f"{k}={v}" for k, v in sorted(JsonView(obj).mapping(*keys).items()))


def _describe_termination(state: JsonView) -> str:
    return state.text("reason") or f"ExitCode:{state.get('exitCode')}"


def _find_init_status(pod: Pod) -> str | None:
    """Return the STATUS column of a pod that is still initializing, or None if all init containers succeeded."""
    for n, container in enumerate(pod.init_statuses):
        if container.value("state", "terminated") is not None:
            if container.terminated.exit_code == 0:
                continue
            return f"Init:{_describe_termination(container.terminated)}"
        if container.waiting.reason not in {"", "PodInitializing"}:
            return f"Init:{container.waiting.reason}"
        return f"Init:{n}/{len(pod.pod_spec.init_containers)}"
    return None


def _format_pod_status(obj: MutableObject) -> str:
    """Return a pod's STATUS column, which shows its phase unless there is a more specific reason."""
    pod = Pod(obj)
    if pod.is_being_deleted:
        return "Terminating"
    init_status = _find_init_status(pod)
    if init_status:
        return init_status
    reason = pod.status.text("reason") or pod.phase
    is_running = False
    for container in reversed(pod.statuses):
        if container.waiting.reason:
            reason = container.waiting.reason
        elif container.value("state", "terminated") is not None:
            reason = _describe_termination(container.terminated)
        elif container.is_ready and container.value("state", "running") is not None:
            is_running = True
    return "Running" if reason == "Completed" and is_running else reason


def _format_pod_ready(obj: MutableObject) -> str:
    pod = Pod(obj)
    return f"{sum(container.is_ready for container in pod.statuses)}/{len(pod.pod_spec.containers)}"


def _format_restarts(obj: MutableObject) -> str:
    statuses = Pod(obj).statuses
    number = sum(container.restarts for container in statuses)
    last = max((container.last_terminated.text("finishedAt") for container in statuses), default="")
    return f"{number} ({format_age(last)} ago)" if number and last else str(number)


def _format_external_address(obj: MutableObject) -> str:
    spec = obj["spec"]
    if spec.get("type") == "LoadBalancer":
        return _format_addresses(obj) or "<pending>"
    return spec.get("externalName") or ",".join(spec.get("externalIPs") or ())


def _format_ports(obj: MutableObject) -> str:
    port_texts = []
    for port in obj["spec"].get("ports") or ():
        node = f":{port['nodePort']}" if port.get("nodePort") else ""
        port_texts.append(f"{port['port']}{node}/{port.get('protocol', 'TCP')}")
    return ",".join(port_texts)


def _format_node_status(obj: MutableObject) -> str:
    node = KubeObject(obj)
    text = "Ready" if node.is_ready else "NotReady" if node.condition("Ready") else "Unknown"
    return text + (",SchedulingDisabled" if node.spec.flag("unschedulable") else "")


def _format_node_roles(obj: MutableObject) -> str:
    prefix = "node-role.kubernetes.io/"
    return ",".join(sorted(k[len(prefix) :] for k in KubeObject(obj).labels if k.startswith(prefix)))


def _node_address_cell(kind: str) -> Cell:
    return lambda obj: next(
        (a["address"] for a in JsonView(obj).parts("status", "addresses") if a["type"] == kind), "<none>"
    )


def _format_hosts(obj: MutableObject) -> str:
    return ",".join(r["host"] for r in obj["spec"].get("rules") or () if r.get("host")) or "*"


def _format_addresses(obj: MutableObject) -> str:
    return ",".join(entry.text("ip") or entry.text("hostname") for entry in KubeService(obj).balancer_entries)


def _format_job_status(obj: MutableObject) -> str:
    job = KubeObject(obj)
    for kind in ("Complete", "Failed", "Suspended", "FailureTarget"):
        if job.condition(kind).is_true:
            return kind
    return "Terminating" if job.is_being_deleted else "Running"


def _format_job_duration(obj: MutableObject) -> str:
    status = KubeObject(obj).status
    start = status.time("startTime")
    if start is None:
        return ""
    end = status.time("completionTime") or datetime.datetime.now(datetime.UTC).timestamp()
    return format_duration(int(end - start))


def _format_last_seen(obj: MutableObject) -> str:
    return format_age(obj.get("lastTimestamp") or obj.get("eventTime") or obj["metadata"].get("creationTimestamp"))


def storage_class(obj: MutableObject) -> str:
    default = KubeObject(obj).annotations.get(DEFAULT_CLASS) == "true"
    return f"{obj['metadata']['name']}{' (default)' if default else ''}"


def _format_access_modes(obj: MutableObject) -> str:
    short = {"ReadWriteOnce": "RWO", "ReadOnlyMany": "ROX", "ReadWriteMany": "RWX", "ReadWriteOncePod": "RWOP"}
    return ",".join(short.get(m, m) for m in obj["spec"].get("accessModes") or ())


def _format_quota_usage(obj: MutableObject, *, limits: bool) -> str:
    hard = obj["status"]["hard"]
    used = JsonView(obj).mapping("status", "used")
    names = [n for n in sorted(hard) if n.startswith("limits.") == limits]
    return ", ".join(f"{n}: {used.get(n, 0)}/{hard[n]}" for n in names) or " "


def _format_endpoints(obj: MutableObject) -> str:
    endpoints = []
    for subset in obj.get("subsets") or ():
        for address in subset.get("addresses") or ():
            endpoints += [f"{address['ip']}:{port['port']}" for port in subset.get("ports") or ()]
    return ",".join(endpoints)


NAME = Column("Name", field_cell("metadata", "name"))
AGE = Column("Age", lambda obj: format_age(obj["metadata"].get("creationTimestamp")))
_TEMPLATE = (
    Column("Containers", _containers_cell("name"), wide=True),
    Column("Images", _containers_cell("image"), wide=True),
    Column("Selector", _labels_cell("spec", "selector", "matchLabels"), wide=True),
)
_READY = Column("Ready", lambda obj: f"{Workload(obj).ready_replicas}/{Workload(obj).replicas}")
_CREATED = Column("Created At", field_cell("metadata", "creationTimestamp"))
_REFERENCE = Column("Role", lambda obj: f"{obj['roleRef'].get('kind')}/{obj['roleRef'].get('name')}")

COLUMNS: dict[str, list[Column]] = {
    "pods": [
        Column("Ready", _format_pod_ready),
        Column("Status", _format_pod_status),
        Column("Restarts", _format_restarts),
        AGE,
        Column("IP", field_cell("status", "podIP"), wide=True),
        Column("Node", field_cell("spec", "nodeName"), wide=True),
        Column("Nominated Node", field_cell("status", "nominatedNodeName"), wide=True),
        Column("Readiness Gates", lambda obj: None, wide=True),
    ],
    "services": [
        Column("Type", field_cell("spec", "type")),
        Column("Cluster-IP", field_cell("spec", "clusterIP")),
        Column("External-IP", _format_external_address),
        Column("Port(s)", _format_ports),
        AGE,
        Column("Selector", _labels_cell("spec", "selector"), wide=True),
    ],
    "namespaces": [Column("Status", field_cell("status", "phase")), AGE],
    "resourcequotas": [
        Column("Request", lambda o: _format_quota_usage(o, limits=False)),
        Column("Limit", lambda o: _format_quota_usage(o, limits=True)),
        AGE,
    ],
    "nodes": [
        Column("Status", _format_node_status),
        Column("Roles", _format_node_roles),
        AGE,
        Column("Version", field_cell("status", "nodeInfo", "kubeletVersion")),
        Column("Internal-IP", _node_address_cell("InternalIP"), wide=True),
        Column("External-IP", _node_address_cell("ExternalIP"), wide=True),
        Column("OS-Image", field_cell("status", "nodeInfo", "osImage"), wide=True),
        Column("Kernel-Version", field_cell("status", "nodeInfo", "kernelVersion"), wide=True),
        Column("Container-Runtime", field_cell("status", "nodeInfo", "containerRuntimeVersion"), wide=True),
    ],
    "configmaps": [
        Column("Data", lambda o: len(o.get("data") or ()) + len(o.get("binaryData") or ()), "integer"),
        AGE,
    ],
    "secrets": [Column("Type", field_cell("type")), Column("Data", _count_cell("data"), "integer"), AGE],
    "serviceaccounts": [Column("Secrets", _count_cell("secrets"), "integer"), AGE],
    "persistentvolumeclaims": [
        Column("Status", field_cell("status", "phase")),
        Column("Volume", field_cell("spec", "volumeName", default=" ")),
        Column("Capacity", field_cell("status", "capacity", "storage", default=" ")),
        Column("Access Modes", lambda o: _format_access_modes(o) or " "),
        Column("StorageClass", field_cell("spec", "storageClassName", default=" ")),
        Column("VolumeAttributesClass", field_cell("spec", "volumeAttributesClassName", default="<unset>")),
        AGE,
        Column("VolumeMode", field_cell("spec", "volumeMode"), wide=True),
    ],
    "persistentvolumes": [
        Column("Capacity", field_cell("spec", "capacity", "storage")),
        Column("Access Modes", lambda o: _format_access_modes(o) or "<none>"),
        Column("Reclaim Policy", field_cell("spec", "persistentVolumeReclaimPolicy")),
        Column("Status", field_cell("status", "phase")),
        Column("Claim", lambda o: f"{o['spec']['claimRef']['namespace']}/{o['spec']['claimRef']['name']}"),
        Column("StorageClass", field_cell("spec", "storageClassName")),
        Column("Reason", field_cell("status", "reason")),
        AGE,
    ],
    "events": [
        Column("Last Seen", _format_last_seen),
        Column("Type", field_cell("type")),
        Column("Reason", field_cell("reason")),
        Column("Object", lambda o: f"{o['involvedObject']['kind'].lower()}/{o['involvedObject'].get('name')}"),
        Column("Message", lambda o: o.get("message", "").strip()),
    ],
    "endpoints": [Column("Endpoints", lambda o: _format_endpoints(o) or "<none>"), AGE],
    "deployments.apps": [
        _READY,
        Column("Up-to-date", field_cell("status", "updatedReplicas", default=0), "integer"),
        Column("Available", field_cell("status", "availableReplicas", default=0), "integer"),
        AGE,
        *_TEMPLATE,
    ],
    "statefulsets.apps": [_READY, AGE, *_TEMPLATE[:2]],
    "daemonsets.apps": [
        Column("Desired", field_cell("status", "desiredNumberScheduled", default=0), "integer"),
        Column("Current", field_cell("status", "currentNumberScheduled", default=0), "integer"),
        Column("Ready", field_cell("status", "numberReady", default=0), "integer"),
        Column("Up-to-date", field_cell("status", "updatedNumberScheduled", default=0), "integer"),
        Column("Available", field_cell("status", "numberAvailable", default=0), "integer"),
        Column("Node Selector", _labels_cell("spec", "template", "spec", "nodeSelector")),
        AGE,
        *_TEMPLATE,
    ],
    "replicasets.apps": [
        Column("Desired", field_cell("spec", "replicas", default=0), "integer"),
        Column("Current", field_cell("status", "replicas", default=0), "integer"),
        Column("Ready", field_cell("status", "readyReplicas", default=0), "integer"),
        AGE,
        *_TEMPLATE,
    ],
    "jobs.batch": [
        Column("Status", _format_job_status),
        Column("Completions", _format_completions),
        Column("Duration", _format_job_duration),
        AGE,
        *_TEMPLATE,
    ],
    "cronjobs.batch": [
        Column("Schedule", field_cell("spec", "schedule")),
        Column("Timezone", field_cell("spec", "timeZone")),
        Column("Suspend", lambda o: str(bool(o["spec"].get("suspend")))),
        Column("Active", _count_cell("status", "active"), "integer"),
        Column("Last Schedule", lambda o: format_age(o["status"]["lastScheduleTime"])),
        AGE,
    ],
    "ingresses.networking.k8s.io": [
        Column("Class", field_cell("spec", "ingressClassName")),
        Column("Hosts", _format_hosts),
        Column("Address", lambda o: _format_addresses(o) or " "),
        Column("Ports", lambda o: "80, 443" if o["spec"].get("tls") else "80"),
        AGE,
    ],
    "ingressclasses.networking.k8s.io": [
        Column("Controller", field_cell("spec", "controller")),
        Column("Parameters", field_cell("spec", "parameters", "name")),
        AGE,
    ],
    "storageclasses.storage.k8s.io": [
        Column("Provisioner", field_cell("provisioner")),
        Column("ReclaimPolicy", field_cell("reclaimPolicy")),
        Column("VolumeBindingMode", field_cell("volumeBindingMode")),
        Column("AllowVolumeExpansion", lambda o: str(bool(o.get("allowVolumeExpansion"))).lower()),
        AGE,
    ],
    "roles.rbac.authorization.k8s.io": [_CREATED],
    "clusterroles.rbac.authorization.k8s.io": [_CREATED],
    "rolebindings.rbac.authorization.k8s.io": [_REFERENCE, AGE],
    "clusterrolebindings.rbac.authorization.k8s.io": [_REFERENCE, AGE],
    "customresourcedefinitions.apiextensions.k8s.io": [_CREATED],
    "leases.coordination.k8s.io": [Column("Holder", field_cell("spec", "holderIdentity")), AGE],
    "horizontalpodautoscalers.autoscaling": [
        Column("Reference", lambda o: f"{o['spec']['scaleTargetRef']['kind']}/{o['spec']['scaleTargetRef']['name']}"),
        Column("MinPods", field_cell("spec", "minReplicas")),
        Column("MaxPods", field_cell("spec", "maxReplicas")),
        Column("Replicas", field_cell("status", "currentReplicas", default=0)),
        AGE,
    ],
}
