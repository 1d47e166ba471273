"""Typed views for reading Kubernetes objects and other JSON, as in ``Pod(obj).statuses[0].waiting.reason``.

Objects are kept as plain JSON, because snapshots store them and most kinds are custom resources. A view wraps the JSON
without copying it. The API omits empty fields and manifests may contain null, so a view returns an empty value in both
cases. A view of None is empty and falsy. Commonly used fields are attributes, and all others are read by path.
"""

from __future__ import annotations

from collections.abc import Callable, Iterator, KeysView, Mapping
from datetime import datetime
from typing import Any, Generic, Literal, Self, TypeVar, get_args

from bevel_tui.records.steps import ObjectRef

#: a read-only object, or part of one
Object = Mapping[str, Any]
#: an object, or part of one, that is being built or modified
MutableObject = dict[str, Any]
#: the field selector that omits the large Secrets in which Helm stores its releases
WITHOUT_HELM_RECORDS = "type!=helm.sh/release.v1"
#: the annotations with which Helm marks the objects of a release
RELEASE_ANNOTATION = "meta.helm.sh/release-name"
RELEASE_NAMESPACE_ANNOTATION = "meta.helm.sh/release-namespace"
#: the path of the first one in a managedFields entry, which shows that the manager is Helm
RELEASE_FIELD = ("f:metadata", "f:annotations", f"f:{RELEASE_ANNOTATION}")
#: the API server sets this label on every namespace, with the namespace's name as the value
NAMESPACE_LABEL = "kubernetes.io/metadata.name"
#: the labels that a StatefulSet and a Deployment put on their pods
POD_NAME_LABEL = "statefulset.kubernetes.io/pod-name"
TEMPLATE_HASH_LABEL = "pod-template-hash"
#: where the ServiceAccount token is mounted in a container
TOKEN_FOLDER = "/var/run/secrets/kubernetes.io/serviceaccount"  # noqa: S105 - a path
#: the containers that service meshes add to a pod
MESH_PROXIES = frozenset({"consul-dataplane", "istio-proxy", "kuma-sidecar", "linkerd-proxy"})

WorkloadKind = Literal["Deployment", "StatefulSet", "DaemonSet", "ReplicaSet", "Job"]
Value = TypeVar("Value")
View = TypeVar("View", bound="JsonView")


class JsonView(Mapping[str, Any]):  # noqa: PLW1641 - like its JSON, a view has no hash
    """A read-only view of a JSON object, with access by path. Use `json` to store or send the wrapped value."""

    def __init__(self, json: Object | None = None) -> None:
        if json and not isinstance(json, dict) and isinstance(json, JsonView):  # isinstance is slow for ABCs
            json = json.json
        self.json: Object = json or {}

    def __getitem__(self, key: str) -> Any:
        return self.json[key]

    def __eq__(self, other: object) -> bool:
        return self.json == (other.json if isinstance(other, JsonView) else other)  # Mapping.__eq__ would copy both

    def __bool__(self) -> bool:
        return bool(self.json)

    def __iter__(self) -> Iterator[str]:
        return iter(self.json)

    def __len__(self) -> int:
        return len(self.json)

    def __repr__(self) -> str:
        return f"{type(self).__name__}({self.json!r})"

    def keys(self) -> KeysView[str]:
        """Return the underlying JSON's keys directly, which makes ``{**view}`` faster."""
        return self.json.keys()

    def value(self, *path: str) -> Any:
        """Return the raw value at a path, or None if part of the path is missing or is not an object."""
        value = self.json
        try:
            for key in path:
                value = value[key]
        except (KeyError, TypeError):
            return None
        return value

    def text(self, *path: str) -> str:
        """Return the value at a path as a string, which is empty if the value is missing."""
        value = self.value(*path)
        return "" if value is None else str(value)

    def number(self, *path: str, default: int = 0) -> int:
        """Return the value at a path as an integer, or `default` if it is missing."""
        value = self.value(*path)
        return default if value is None else int(value)

    def flag(self, *path: str) -> bool:
        """Return whether the value at a path is present and truthy."""
        return bool(self.value(*path))

    def time(self, *path: str) -> float | None:
        """Return the RFC 3339 timestamp at a path as seconds since the epoch."""
        return parse_time(self.value(*path))

    def texts(self, *path: str) -> tuple[str, ...]:
        """Return the list at a path as a tuple of strings."""
        return tuple(map(str, self.value(*path) or ()))

    def mapping(self, *path: str) -> Mapping[str, str]:
        """Return the string map at a path, such as a set of labels."""
        return self.value(*path) or {}

    def part(self, *path: str) -> JsonView:
        """Return a view of the object at a path. The view is empty if there is no such object."""
        return self.part_as(JsonView, *path)

    def parts(self, *path: str) -> tuple[JsonView, ...]:
        """Return a view of each object in the list at a path."""
        return self.parts_as(JsonView, *path)

    def part_as(self, view: type[View], *path: str) -> View:
        """Like `part`, but with a more specific view class."""
        value = self.value(*path)
        return view(value if value and isinstance(value, (dict, Mapping)) else None)

    def parts_as(self, view: type[View], *path: str) -> tuple[View, ...]:
        """Like `parts`, but with a more specific view class."""
        return tuple(map(view, self.value(*path) or ()))


class JsonField(Generic[Value]):
    """A descriptor that exposes the value at a path as an attribute of a view."""

    def __init__(self, read: Callable[..., Value], *arguments: object) -> None:
        self._read = read
        self._arguments = arguments

    def __get__(self, view: JsonView, owner: type) -> Value:
        return self._read(view, *self._arguments)


def _text(*path: str) -> JsonField[str]:
    return JsonField(JsonView.text, *path)


def _number(*path: str) -> JsonField[int]:
    return JsonField(JsonView.number, *path)


def _flag(*path: str) -> JsonField[bool]:
    return JsonField(JsonView.flag, *path)


def _time(*path: str) -> JsonField[float | None]:
    return JsonField(JsonView.time, *path)


def _mapping(*path: str) -> JsonField[Mapping[str, str]]:
    return JsonField(JsonView.mapping, *path)


def _part(view: type[View], *path: str) -> JsonField[View]:
    return JsonField[View](JsonView.part_as, view, *path)


def _parts(view: type[View], *path: str) -> JsonField[tuple[View, ...]]:
    return JsonField[tuple[View, ...]](JsonView.parts_as, view, *path)


class ObjectCondition(JsonView):
    """An entry of ``status.conditions``. A missing condition is neither true nor false."""

    type = _text("type")
    status = _text("status")
    reason = _text("reason")
    message = _text("message")
    changed_at = _time("lastTransitionTime")

    @property
    def is_true(self) -> bool:
        """Whether the status is True."""
        return self.status == "True"

    @property
    def is_false(self) -> bool:
        """Whether the status is False."""
        return self.status == "False"


class ObjectReference(JsonView):
    """An owner of an object, or the subject of an event."""

    kind = _text("kind")
    name = _text("name")
    namespace = _text("namespace")
    uid = _text("uid")


class KubeObject(JsonView):
    """A Kubernetes object of any kind. `kind` may be missing from list items and from objects in snapshots."""

    api_version = _text("apiVersion")
    kind = _text("kind")
    meta = _part(JsonView, "metadata")
    spec = _part(JsonView, "spec")
    status = _part(JsonView, "status")
    name = _text("metadata", "name")
    uid = _text("metadata", "uid")
    resource_version = _text("metadata", "resourceVersion")
    labels = _mapping("metadata", "labels")
    annotations = _mapping("metadata", "annotations")
    created_at = _time("metadata", "creationTimestamp")
    is_being_deleted = _flag("metadata", "deletionTimestamp")
    owners = _parts(ObjectReference, "metadata", "ownerReferences")
    conditions = _parts(ObjectCondition, "status", "conditions")
    #: set for pods, claims, volumes and namespaces
    phase = _text("status", "phase")
    #: the data of a ConfigMap or Secret; a Secret's values are base64-encoded
    data = _mapping("data")

    @classmethod
    def maybe(cls, json: Object | None) -> Self | None:
        """Return a view of `json`, or None if `json` is None."""
        return None if json is None else cls(json)

    @property
    def namespace(self) -> str | None:
        """The object's namespace, or None if it is cluster-scoped."""
        return self.text("metadata", "namespace") or None

    @property
    def ref(self) -> ObjectRef:
        """A reference to the object for API requests. The object must include its apiVersion and kind."""
        return ObjectRef(self["apiVersion"], self["kind"], self.name, self.value("metadata", "namespace"))

    @property
    def owner(self) -> ObjectReference:
        """The controlling owner, falling back to the first owner. Empty if the object has no owners."""
        owners = self.owners
        for owner in owners:
            if owner.flag("controller"):
                return owner
        return owners[0] if owners else ObjectReference()

    @property
    def is_ready(self) -> bool:
        """Whether the object has the condition Ready=True."""
        return self.condition("Ready").is_true

    def condition(self, condition_type: str) -> ObjectCondition:
        """Return the condition of the given type, whatever its status, or an empty view if it is missing."""
        for condition in self.conditions:
            if condition.type == condition_type:
                return condition
        return ObjectCondition()


class ContainerSpec(JsonView):
    """A container in a pod's spec."""

    name = _text("name")
    image = _text("image")
    env = _parts(JsonView, "env")
    ports = _parts(JsonView, "ports")
    mounts = _parts(JsonView, "volumeMounts")
    requests = _mapping("resources", "requests")
    limits = _mapping("resources", "limits")


class PodSpec(JsonView):
    """The spec of a pod, or of a workload's template."""

    containers = _parts(ContainerSpec, "containers")
    init_containers = _parts(ContainerSpec, "initContainers")
    volumes = _parts(JsonView, "volumes")
    node_name = _text("nodeName")
    node_selector = _mapping("nodeSelector")
    service_account = _text("serviceAccountName")

    @property
    def all_containers(self) -> tuple[ContainerSpec, ...]:
        """The init containers, followed by the regular containers."""
        return self.init_containers + self.containers


class ContainerState(JsonView):
    """The details of a waiting, running or terminated container. It is empty if the container is in another state."""

    reason = _text("reason")
    message = _text("message")
    exit_code = _number("exitCode")
    started_at = _time("startedAt")
    finished_at = _time("finishedAt")


class ContainerStatus(JsonView):
    """The status of a container in a pod."""

    name = _text("name")
    image = _text("image")
    is_ready = _flag("ready")
    restarts = _number("restartCount")
    waiting = _part(ContainerState, "state", "waiting")
    running = _part(ContainerState, "state", "running")
    terminated = _part(ContainerState, "state", "terminated")
    last_terminated = _part(ContainerState, "lastState", "terminated")


class Pod(KubeObject):
    """A pod."""

    pod_spec = _part(PodSpec, "spec")
    statuses = _parts(ContainerStatus, "status", "containerStatuses")
    init_statuses = _parts(ContainerStatus, "status", "initContainerStatuses")

    @property
    def all_statuses(self) -> tuple[ContainerStatus, ...]:
        """The statuses of the init containers, followed by those of the regular containers."""
        return self.init_statuses + self.statuses

    @property
    def has_ended(self) -> bool:
        """Whether the pod has terminated or is being deleted."""
        return self.phase in {"Succeeded", "Failed"} or self.is_being_deleted

    @property
    def workload(self) -> ObjectReference:
        """The kind and name of the workload that the pod was created for, or an empty view for a bare pod.

        Unlike `owner`, it leads through the ReplicaSet to the Deployment, and is still known after the pod is orphaned.
        """
        if self.labels.get(POD_NAME_LABEL) == self.name:  # a copy of the pod has the label, but another name
            return ObjectReference({"kind": "StatefulSet", "name": self.name.rpartition("-")[0]})
        owner = self.owner
        if owner.kind == "ReplicaSet":  # named after its Deployment, plus the hash
            return ObjectReference({"kind": "Deployment", "name": owner.name.rpartition("-")[0]})
        if owner or TEMPLATE_HASH_LABEL not in self.labels:
            return owner
        deployment = self.meta.text("generateName").rpartition(f"-{self.labels[TEMPLATE_HASH_LABEL]}-")[0]
        return ObjectReference({"kind": "Deployment", "name": deployment} if deployment else None)

    @property
    def is_orphaned(self) -> bool:
        """Whether the pod has lost its controller, so that nothing would replace it."""
        return not self.owner and bool(self.workload)


class Workload(KubeObject):
    """A Deployment, StatefulSet, DaemonSet, ReplicaSet or Job."""

    template = _part(Pod, "spec", "template")
    pod_spec = _part(PodSpec, "spec", "template", "spec")
    match_labels = _mapping("spec", "selector", "matchLabels")
    claim_templates = _parts(KubeObject, "spec", "volumeClaimTemplates")
    ready_replicas = _number("status", "readyReplicas")

    @property
    def replicas(self) -> int:
        """The desired number of pods, which is 1 by default."""
        return self.number("spec", "replicas", default=1)


class KubeService(KubeObject):
    """A Service."""

    type = _text("spec", "type")
    selector = _mapping("spec", "selector")
    ports = _parts(JsonView, "spec", "ports")
    balancer_entries = _parts(JsonView, "status", "loadBalancer", "ingress")


class KubeEvent(KubeObject):
    """An Event from the core API group."""

    type = _text("type")
    reason = _text("reason")
    message = _text("message")
    subject = _part(ObjectReference, "involvedObject")

    @property
    def count(self) -> int:
        """The number of times that the event has occurred."""
        return self.number("series", "count") or self.number("count") or 1

    @property
    def last_seen_at(self) -> float | None:
        """The time of the last occurrence."""
        return self.time("series", "lastObservedTime") or self.time("lastTimestamp") or self.time("eventTime")


_VIEWS: Mapping[str, type[KubeObject]] = {
    "Pod": Pod,
    "Service": KubeService,
    "Event": KubeEvent,
    **dict.fromkeys(get_args(WorkloadKind), Workload),
}


def view_object(kind: str, obj: Object) -> KubeObject:
    """Wrap an object in the most specific view for its kind."""
    return _VIEWS.get(kind, KubeObject)(obj)


def get_mutable(obj: MutableObject, *path: str) -> MutableObject:
    """Return the nested dict at a path, for editing in place. If it is missing or empty, return a throwaway dict."""
    part = obj
    for field in path:
        part = part.get(field) or {}
    return part


def parse_time(timestamp: object) -> float | None:
    """Convert an RFC 3339 timestamp from the API server to seconds since the epoch, or None if it is missing or
    invalid.
    """
    if not isinstance(timestamp, str) or not timestamp:
        return None
    try:
        return datetime.fromisoformat(timestamp).timestamp()
    except ValueError:
        return None


def matches_selector(selector: Object, labels: Mapping[str, str]) -> bool:
    """Return whether labels match a selector (matchLabels and matchExpressions).

    An empty selector matches everything.
    """
    selector = JsonView(selector)
    if not selector.mapping("matchLabels").items() <= labels.items():
        return False
    for rule in selector.parts("matchExpressions"):
        value = labels.get(rule.text("key"))
        values = rule.texts("values")
        is_match = {
            "In": value in values,
            "NotIn": value not in values,
            "Exists": value is not None,
            "DoesNotExist": value is None,
        }.get(rule.text("operator"), False)
        if not is_match:
            return False
    return True
