"""Sets the defaults of new pods and pod templates, and a pod's QoS class and priority."""

from __future__ import annotations

from bevel_tui.records.objects import MutableObject, Object, Pod, get_mutable
from bevel_tui.sandbox.apiserver.errors import forbidden
from bevel_tui.sandbox.apiserver.store import Store


def set_missing(target: MutableObject, **values: object) -> None:
    """Set each of the given keys in `target` if it is missing or None."""
    for key, value in values.items():
        if target.get(key) is None:
            target[key] = value


def list_containers(spec: Object) -> list[MutableObject]:
    """Return the init containers and regular containers of a pod spec, so that they can be modified in place."""
    return [*(spec.get("initContainers") or ()), *(spec.get("containers") or ())]


def _fill_probe(probe: MutableObject | None) -> None:
    if probe is not None:
        set_missing(probe, timeoutSeconds=1, periodSeconds=10, successThreshold=1, failureThreshold=3)
        _fill_handler(probe)


def _fill_handler(handler: MutableObject | None) -> None:
    if handler and handler.get("httpGet") is not None:
        set_missing(handler["httpGet"], scheme="HTTP", path="/")
    if handler and handler.get("grpc") is not None:
        set_missing(handler["grpc"], service="")


def _fill_container(container: MutableObject) -> None:
    image = str(container.get("image", ""))
    tag = image.rpartition("/")[2].partition("@")[0].partition(":")[2]
    latest = "@" not in image and tag in {"", "latest"}
    set_missing(
        container,
        imagePullPolicy="Always" if latest else "IfNotPresent",
        terminationMessagePath="/dev/termination-log",
        terminationMessagePolicy="File",
        resources={},
    )
    for port in container.get("ports") or ():
        set_missing(port, protocol="TCP")
    for name in ("livenessProbe", "readinessProbe", "startupProbe"):
        _fill_probe(container.get(name))
    for handler in get_mutable(container, "lifecycle").values():
        if isinstance(handler, dict):
            _fill_handler(handler)
    for env in container.get("env") or ():
        field = get_mutable(env, "valueFrom").get("fieldRef")
        if field is not None:
            set_missing(field, apiVersion="v1")


_SOURCES_WITH_MODE = ("secret", "configMap", "projected", "downwardAPI")


def fill_pod_spec(spec: MutableObject) -> None:
    """Set the defaults in the pod spec of a pod or a pod template."""
    set_missing(
        spec,
        restartPolicy="Always",
        terminationGracePeriodSeconds=30,
        dnsPolicy="ClusterFirst",
        schedulerName="default-scheduler",
        securityContext={},
    )
    if spec.get("serviceAccountName"):
        set_missing(spec, serviceAccount=spec["serviceAccountName"])
    elif spec.get("serviceAccount"):
        set_missing(spec, serviceAccountName=spec["serviceAccount"])
    for container in list_containers(spec):
        _fill_container(container)
    for volume in spec.get("volumes") or ():
        if len(volume) <= 1:
            volume["emptyDir"] = {}
        for name in _SOURCES_WITH_MODE:
            if volume.get(name) is not None:
                set_missing(volume[name], defaultMode=420)
        if volume.get("hostPath") is not None:
            set_missing(volume["hostPath"], type="")
        for source in get_mutable(volume, "projected").get("sources") or ():
            if source.get("serviceAccountToken") is not None:
                set_missing(source["serviceAccountToken"], expirationSeconds=3600)


def fill_pod(obj: MutableObject) -> None:
    """Set the defaults of a pod."""
    spec = obj.setdefault("spec", {})
    fill_pod_spec(spec)
    # a missing request defaults to the limit in pods, but not in templates
    for container in list_containers(spec):
        resources = container["resources"]
        for name, limit in get_mutable(resources, "limits").items():
            resources.setdefault("requests", {}).setdefault(name, limit)
    set_missing(
        spec, serviceAccountName="default", enableServiceLinks=True, preemptionPolicy="PreemptLowerPriority", priority=0
    )
    set_missing(spec, serviceAccount=spec["serviceAccountName"])
    toleration = {"operator": "Exists", "effect": "NoExecute", "tolerationSeconds": 300}
    keys = ("node.kubernetes.io/not-ready", "node.kubernetes.io/unreachable")
    set_missing(spec, tolerations=[{"key": key, **toleration} for key in keys])


def quality_of_service(obj: MutableObject) -> str:
    """Return a pod's quality of service (QoS) class."""
    containers = Pod(obj).pod_spec.containers
    if not any(container.requests or container.limits for container in containers):
        return "BestEffort"
    is_guaranteed = all({"cpu", "memory"} <= c.limits.keys() and c.requests == c.limits for c in containers)
    return "Guaranteed" if is_guaranteed else "Burstable"


_CLASSES = "priorityclasses.scheduling.k8s.io"
#: the built-in priority classes [kubernetes: pkg/apis/scheduling/v1/helpers.go]
SYSTEM = {"system-cluster-critical": 2_000_000_000, "system-node-critical": 2_000_001_000}


def resolve_priority(store: Store, pod: MutableObject) -> None:
    """Set a new pod's priority in place. Raise ApiRefusal(403) if its PriorityClass does not exist."""
    spec = pod["spec"]
    name = pod["metadata"].get("name", "")
    class_name = spec.get("priorityClassName")
    if class_name:
        priority_class = store.get(_CLASSES, None, class_name)
        if priority_class is None:
            raise forbidden("pods", "", name, f"no PriorityClass with name {class_name} was found")
    else:
        default = [each for each in store.collection(_CLASSES).all(None) if each.get("globalDefault")]
        priority_class = min(default, key=lambda each: int(each.get("value") or 0), default=None)
        if priority_class is None:
            return
        spec["priorityClassName"] = priority_class["metadata"]["name"]
    spec["priority"] = int(priority_class.get("value") or 0)
    spec["preemptionPolicy"] = priority_class.get("preemptionPolicy") or "PreemptLowerPriority"
