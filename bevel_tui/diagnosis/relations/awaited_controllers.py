"""Find the controllers that other objects are waiting for, including schedulers and storage drivers.

Kubernetes reports nothing if such a controller is not running, and the objects simply keep waiting. `waiting_objects`
determines which controller should act. The snapshot collector then searches the whole cluster for it, and stores the
result as an object of kind `ACTOR` (see `build_actor`). Rules look it up with `find_program`.
"""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator, Mapping
from typing import NamedTuple

from bevel_tui.diagnosis.indexes import cache_in_snapshot, group_pairs
from bevel_tui.diagnosis.lazy_regex import LazyRegex
from bevel_tui.diagnosis.object_fields import count_ready_pods, find_selected, identify_object, selects
from bevel_tui.records.objects import JsonField, JsonView, KubeObject, MutableObject, Object, Pod, Workload
from bevel_tui.records.snapshot import ClusterSnapshot

ACTOR = "Actor"
#: kinds of long-running workloads
PROGRAMS = ("Deployment", "StatefulSet", "DaemonSet")


class Role:
    """The job that a controller does for waiting objects.

    `title` is its name in messages, and may contain ``{program}``. `pattern` matches the names and images of
    controllers that have this role.
    """

    def __init__(self, title: str, pattern: str) -> None:
        self.title = title
        self.pattern = LazyRegex(pattern)


_NETWORK_PLUGINS = r"calico|cilium|flannel|weave|antrea|kube-router|aws-node|aws-vpc-cni|multus|canal|kube-ovn|ovn-"
ROLES: dict[str, Role] = {
    "scheduler": Role("scheduler {program}", r"schedul|stork|volcano|yunikorn"),
    "gate": Role("the controller that removes the scheduling gate {program}", r"controller|operator|manager"),
    "driver": Role("storage driver {program}", r"csi|provisioner|storage"),
    "balancer": Role(
        "load balancer controller",
        r"load-?balancer|metallb|cloud-controller-manager|kube-vip|servicelb|openelb|purelb|cloud-provider",
    ),
    "ingress": Role(
        "ingress controller {program}", r"ingress|traefik|contour|gateway|emissary|ambassador|edge-stack|envoy"
    ),
    "autoscaler": Role("the autoscaler", r"karpenter|cluster-autoscaler"),
    "cloud": Role("the cloud controller manager", r"cloud-controller-manager|cloud-provider|cloud-node-manager"),
    "issuer": Role("cert-manager", r"cert-?manager"),
    "records": Role("external-dns", r"external-?dns"),
    "releases": Role("Flux", r"helm-controller"),
    "names": Role("the cluster's DNS", r"coredns|kube-dns"),
    "network": Role("network plugin", rf"{_NETWORK_PLUGINS}|tigera-operator"),
    "traffic": Role("network plugin or kube-proxy", rf"{_NETWORK_PLUGINS}|kube-proxy|node-local-dns"),
    "control": Role("{program}", r"kube-(?:apiserver|controller-manager|scheduler)"),
    "mounts": Role("storage driver {program}", r"csi|longhorn"),
}
#: Roles of DaemonSets whose pods can only explain problems on their own node. Their logs always contain errors, so only
#: lines that mention the wait's subject count.
NODE_AGENTS = frozenset({"mounts", "traffic"})
#: the role of the control plane's static pods, which have no workload and are identified by their `component` label
CONTROL_PLANE = "control"
#: name parts that are too generic to identify a controller
_GENERIC = LazyRegex(
    r"admission|aws|class|cloud|cncf|com|controller|csi|default|dev|driver|ingress|io|kubernetes|k8s|net|org|plugin|provisioner|"
    r"scheduler|service|sigs|storage|x"
)
#: roles that a cluster usually has only one controller for, regardless of the name that an object requests
_SINGLETON_ROLES = frozenset({"autoscaler", "balancer", "cloud", "issuer", "names", "records", "releases", "network"})
#: roles that a network needs at all times, even though no object shows that it is waiting for them
_ALWAYS_NEEDED_ROLES = ("ingress", "records")


class Wait(NamedTuple):
    """An object (``Kind/namespace/name``) that is waiting for a controller with a given role.

    `program` is the controller name that the object requests, or empty if any controller with the role will do. If
    `subject` is set, only the controller's log lines that contain it can explain the problem.
    """

    key: str
    role: str
    program: str = ""
    subject: str = ""


def choose_programs(objects: Mapping[str, Object], wait: Wait) -> tuple[str, ...]:
    """Return the keys of the workloads that could be the controller that `wait` refers to.

    These are the workloads with the required role that best match the requested name. `objects` contains the complete
    objects by key.
    """
    workloads = {key: Workload(obj) for key, obj in objects.items()}
    if wait.role == CONTROL_PLANE:
        pod_keys = (key for key in workloads if key.startswith("Pod/"))
        return tuple(key for key in pod_keys if workloads[key].labels.get("component") == wait.program)
    parts = _split_name(wait.program)
    scores = _score_programs(workloads, wait, parts)
    best = max(scores.values(), default=0)
    programs = tuple(key for key, score in scores.items() if score == best)
    if parts and not best and wait.role not in _SINGLETON_ROLES:  # none of them matches the requested name
        programs = ()
    return _add_storage_programs(programs, workloads, parts) if wait.role == "driver" else programs


def _split_name(program: str) -> set[str]:
    return {part for part in re.split(r"[^a-z0-9]+", program.lower()) if part and not _GENERIC.fullmatch(part)}


def _score_programs(workloads: Mapping[str, Workload], wait: Wait, name_parts: set[str]) -> dict[str, int]:
    """Score how well each workload with the role matches the requested name. Matching the whole name scores highest."""
    scores = {}
    for key, workload in workloads.items():
        if key.startswith("Pod/") or (wait.role in NODE_AGENTS and not key.startswith("DaemonSet/")):
            continue
        text = describe_workload(workload)
        if wait.program and wait.program.lower() in text:
            scores[key] = len(name_parts) + 1
        elif ROLES[wait.role].pattern.search(text):
            scores[key] = sum(part in text for part in name_parts)
    return scores


def _add_storage_programs(
    drivers: tuple[str, ...], workloads: Mapping[str, Workload], name_parts: set[str]
) -> tuple[str, ...]:
    if name_parts and not drivers:
        # products such as Longhorn and Rook install their own drivers once their manager is running
        return tuple(key for key, workload in workloads.items() if name_parts <= set(workload.name.split("-")))
    # storage systems such as LINSTOR run an agent on each node in addition to their driver
    agents = (key for key, workload in workloads.items() if _is_failing_agent(workload, name_parts))
    return tuple(dict.fromkeys((*drivers, *agents)))


def _is_failing_agent(workload: Workload, name_parts: set[str]) -> bool:
    """Return whether a DaemonSet has unready pods and one of `name_parts` in its name."""
    is_incomplete = workload.status.number("numberReady") < workload.status.number("desiredNumberScheduled")
    return is_incomplete and not name_parts.isdisjoint(workload.name.split("-"))


def describe_workload(workload: KubeObject) -> str:
    """Return a workload's name, namespace, label values, images and arguments as one lowercase string for matching."""
    words = [workload.name, workload.namespace or "", *map(str, workload.labels.values())]
    for container in Workload(workload).pod_spec.containers:
        words += [container.image, *container.texts("args")]
    return " ".join(words).lower()


def has_stopped_serving(obj: Object) -> bool:
    """Return whether a workload looks like an ingress controller or external-dns, and has no ready pods."""
    workload = Workload(obj)
    if count_ready_pods(workload):
        return False
    return any(ROLES[role].pattern.search(describe_workload(workload)) for role in _ALWAYS_NEEDED_ROLES)


def find_stopped_component(snapshot: ClusterSnapshot, component: str) -> tuple[str, ...]:
    """Return the keys of a control plane component's static pods, or nothing if any of them is ready."""
    pods = find_selected(snapshot, "Pod", "kube-system", {"component": component})
    if any(pod.is_ready for pod in pods):
        return ()
    return tuple(identify_object("Pod", pod) for pod in pods)


def is_pod_of(pod: Pod, workload: Workload) -> bool:
    """Return whether a pod belongs to a workload. A static pod counts as its own workload."""
    if pod.namespace != workload.namespace:
        return False
    selector = workload.match_labels
    return selects(selector, pod.labels) if selector else pod.name == workload.name


def build_actor(role: str, program: str, waiting: Iterable[str], workloads: Iterable[str]) -> MutableObject:
    """Return an `ACTOR` object that records which workloads can act on the waiting objects.

    Both `waiting` and `workloads` contain keys (``Kind/namespace/name``).
    """
    return {
        "metadata": {"name": f"{role} {program}".strip()},
        "spec": {"role": role, "program": program, "waiting": sorted(waiting)},
        "status": {"workloads": sorted(workloads)},
    }


class Actor(KubeObject):
    """A view of an object that `build_actor` created."""

    role = JsonField(JsonView.text, "spec", "role")
    program = JsonField(JsonView.text, "spec", "program")
    waiting = JsonField(JsonView.texts, "spec", "waiting")
    workloads = JsonField(JsonView.texts, "status", "workloads")


def list_actors(snapshot: ClusterSnapshot) -> list[Actor]:
    """Return the results of all controller searches in a snapshot."""
    return list(map(Actor, snapshot.of(ACTOR)))


class AwaitedProgram(NamedTuple):
    """A controller that an object is waiting for.

    `workloads` is empty if it was not found in the cluster. `is_ready` is true if it has a ready pod.
    """

    role: str
    title: str
    workloads: tuple[str, ...]
    is_ready: bool

    @property
    def described_state(self) -> str:
        """A clause that describes the controller's state."""
        if not self.workloads:
            return f"{self.title} is not running in the cluster"
        where = self.workloads[0].partition("/")[2]
        if self.is_ready:
            return f"{self.title} ({where}) is running, but has not taken any action"
        return f"{self.title} ({where}) has no ready pods"


def find_program(snapshot: ClusterSnapshot, key: str, role: str | None = None) -> AwaitedProgram | None:
    """Return the controller that an object (``Kind/namespace/name``) is waiting for, or None if there was no search for
    one.
    """
    return next((program for program in list_programs(snapshot, key) if role in {None, program.role}), None)


def list_programs(snapshot: ClusterSnapshot, key: str) -> Iterator[AwaitedProgram]:
    """Yield all controllers that an object (``Kind/namespace/name``) is waiting for."""
    for actor in _index_actors(snapshot).get(key, ()):
        title = ROLES[actor.role].title.format(program=actor.program)
        is_ready = any(_is_ready(snapshot, workload) for workload in actor.workloads)
        yield AwaitedProgram(actor.role, title, actor.workloads, is_ready)


@cache_in_snapshot
def _index_actors(snapshot: ClusterSnapshot) -> dict[str, list[Actor]]:
    return group_pairs((key, actor) for actor in list_actors(snapshot) for key in actor.waiting)


def list_filters(snapshot: ClusterSnapshot, program: AwaitedProgram) -> list[str]:
    """Return the arguments that make a controller ignore objects, as recorded by `operations.watch.watched_kinds`."""
    workloads = (snapshot.find(*key.split("/")) or KubeObject() for key in program.workloads)
    return [argument for workload in workloads for argument in workload.spec.texts("filters")]


def list_program_lines(snapshot: ClusterSnapshot, program: AwaitedProgram) -> Iterator[tuple[str, str]]:
    """Yield (log key, line) for each collected log line of a controller. The key is ``namespace/pod/container``."""
    prefixes = tuple(f"{workload.partition('/')[2]}-" for workload in program.workloads)
    for source, lines in snapshot.logs.items():
        if source.startswith(prefixes):
            yield from ((source, line) for line in lines)


def list_mentions(snapshot: ClusterSnapshot, program: AwaitedProgram, obj: KubeObject) -> list[str]:
    """Return the lines in a controller's log that mention an object as ``namespace/name``, newest first."""
    key = f"{obj.namespace}/{obj.name}"
    lines = [line for _, line in list_program_lines(snapshot, program) if key in line]
    return [line for line in reversed(lines) if re.search(rf"\b{re.escape(key)}(?![\w.-])", line)]


def _is_ready(snapshot: ClusterSnapshot, key: str) -> bool:
    workload = snapshot.find(*key.split("/")) or KubeObject()
    return count_ready_pods(workload) > 0 or workload.is_ready or workload.condition("Available").is_true
