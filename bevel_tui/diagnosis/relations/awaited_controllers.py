"""Programs for which other objects wait: schedulers, storage drivers, controllers.

Kubernetes reports nothing if such a program does not run: the objects only wait. `waiting_objects` names the program that should
act. The collection of snapshots searches the whole cluster for these programs, and stores each result as an object of kind
`ACTOR` (`build_actor`). `find_program` returns it to the rules.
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
#: kinds of workloads that programs run in
PROGRAMS = ("Deployment", "StatefulSet", "DaemonSet")


class Role:
    """What a program does for waiting objects. `title` names it and may use ``{program}``. `pattern` matches the names and
    images of programs with this role."""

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
#: roles of DaemonSets whose pod only explains a problem on its node. Their logs always have errors, so only lines with a subject count
NODE_AGENTS = frozenset({"mounts", "traffic"})
#: the role of the control plane's static pods, which have no workload. Their label `component` names the program
CONTROL_PLANE = "control"
#: parts of names that do not distinguish programs
_GENERIC = LazyRegex(
    r"admission|aws|class|cloud|cncf|com|controller|csi|default|dev|driver|ingress|io|kubernetes|k8s|net|org|plugin|provisioner|"
    r"scheduler|service|sigs|storage|x"
)
#: roles of which a cluster mostly has one program, whatever name the object requests
_ONLY = frozenset({"autoscaler", "balancer", "cloud", "issuer", "names", "records", "releases", "network"})
#: roles of programs that networks need all the time, although no object shows that it waits for them
_SERVING = ("ingress", "records")


class Wait(NamedTuple):
    """An object (``Kind/namespace/name``) that waits for a program with a role. `program` is the name by which the object
    requests it, empty for any program with the role. With a `subject`, only the lines in the program's log that
    contain it explain the problem."""

    key: str
    role: str
    program: str = ""
    subject: str = ""


def choose_programs(objects: Mapping[str, Object], wait: Wait) -> tuple[str, ...]:
    """Return the keys of the workloads that can act, from whole objects by key. They have the role, and most of the parts of the
    requested name."""
    workloads = {key: Workload(obj) for key, obj in objects.items()}
    if wait.role == CONTROL_PLANE:
        pod_keys = (key for key in workloads if key.startswith("Pod/"))
        return tuple(key for key in pod_keys if workloads[key].labels.get("component") == wait.program)
    parts = _split_name(wait.program)
    scores = _score_programs(workloads, wait, parts)
    best = max(scores.values(), default=0)
    programs = tuple(key for key, score in scores.items() if score == best)
    if parts and not best and wait.role not in _ONLY:  # all of them have another name
        programs = ()
    return _add_storage_programs(programs, workloads, parts) if wait.role == "driver" else programs


def _split_name(program: str) -> set[str]:
    return {part for part in re.split(r"[^a-z0-9]+", program.lower()) if part and not _GENERIC.fullmatch(part)}


def _score_programs(workloads: Mapping[str, Workload], wait: Wait, name_parts: set[str]) -> dict[str, int]:
    """How well each workload with the role fits the requested name. The whole name is better than all of its parts."""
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
        # products such as Longhorn and Rook install their drivers themselves, once their manager runs
        return tuple(key for key, workload in workloads.items() if name_parts <= set(workload.name.split("-")))
    # storage systems such as LINSTOR have an agent on each node besides their driver
    agents = (key for key, workload in workloads.items() if _is_failing_agent(workload, name_parts))
    return tuple(dict.fromkeys((*drivers, *agents)))


def _is_failing_agent(workload: Workload, name_parts: set[str]) -> bool:
    """Whether a DaemonSet has one of these parts in its name, and pods that are not ready."""
    is_incomplete = workload.status.number("numberReady") < workload.status.number("desiredNumberScheduled")
    return is_incomplete and not name_parts.isdisjoint(workload.name.split("-"))


def describe_workload(workload: KubeObject) -> str:
    """The words that identify a program: its names, images and arguments."""
    words = [workload.name, workload.namespace or "", *map(str, workload.labels.values())]
    for container in Workload(workload).pod_spec.containers:
        words += [container.image, *container.texts("args")]
    return " ".join(words).lower()


def has_stopped_serving(obj: Object) -> bool:
    """Whether a workload may serve the routes or DNS records of networks, and none of its pods is ready."""
    workload = Workload(obj)
    if count_ready_pods(workload):
        return False
    return any(ROLES[role].pattern.search(describe_workload(workload)) for role in _SERVING)


def find_stopped_component(snapshot: ClusterSnapshot, component: str) -> tuple[str, ...]:
    """The keys of the static pods of a control plane component. Empty if one of them is ready."""
    pods = find_selected(snapshot, "Pod", "kube-system", {"component": component})
    if any(pod.is_ready for pod in pods):
        return ()
    return tuple(identify_object("Pod", pod) for pod in pods)


def is_pod_of(pod: Pod, workload: Workload) -> bool:
    """Whether a pod runs a program. A static pod is its own workload."""
    if pod.namespace != workload.namespace:
        return False
    selector = workload.match_labels
    return selects(selector, pod.labels) if selector else pod.name == workload.name


def build_actor(role: str, program: str, waiting: Iterable[str], workloads: Iterable[str]) -> MutableObject:
    """Return the object that stores which workloads can act for the waiting objects. All are keys (``Kind/namespace/name``)."""
    return {
        "metadata": {"name": f"{role} {program}".strip()},
        "spec": {"role": role, "program": program, "waiting": sorted(waiting)},
        "status": {"workloads": sorted(workloads)},
    }


class Actor(KubeObject):
    """An object from `build_actor`."""

    role = JsonField(JsonView.text, "spec", "role")
    program = JsonField(JsonView.text, "spec", "program")
    waiting = JsonField(JsonView.texts, "spec", "waiting")
    workloads = JsonField(JsonView.texts, "status", "workloads")


def list_actors(snapshot: ClusterSnapshot) -> list[Actor]:
    """The results of all searches for programs."""
    return list(map(Actor, snapshot.of(ACTOR)))


class AwaitedProgram(NamedTuple):
    """A program for which an object waits. `workloads` is empty if the cluster has none; `is_ready`: a pod of it is ready."""

    role: str
    title: str
    workloads: tuple[str, ...]
    is_ready: bool

    @property
    def described_state(self) -> str:
        """What is known of it, as the end of a sentence."""
        if not self.workloads:
            return f"{self.title} is not running in the cluster"
        where = self.workloads[0].partition("/")[2]
        return f"{self.title} ({where}) {'is running, but has not taken any action' if self.is_ready else 'has no ready pod'}"


def find_program(snapshot: ClusterSnapshot, key: str, role: str | None = None) -> AwaitedProgram | None:
    """Return the program for which an object (``Kind/namespace/name``) waits. None if it was not searched."""
    return next((program for program in list_programs(snapshot, key) if role in {None, program.role}), None)


def list_programs(snapshot: ClusterSnapshot, key: str) -> Iterator[AwaitedProgram]:
    """Yield all programs for which an object (``Kind/namespace/name``) waits."""
    for actor in _index_actors(snapshot).get(key, ()):
        title = ROLES[actor.role].title.format(program=actor.program)
        is_ready = any(_is_ready(snapshot, workload) for workload in actor.workloads)
        yield AwaitedProgram(actor.role, title, actor.workloads, is_ready)


@cache_in_snapshot
def _index_actors(snapshot: ClusterSnapshot) -> dict[str, list[Actor]]:
    return group_pairs((key, actor) for actor in list_actors(snapshot) for key in actor.waiting)


def list_filters(snapshot: ClusterSnapshot, program: AwaitedProgram) -> list[str]:
    """The arguments with which a program ignores objects (`operations.watch.watched_kinds` keeps them)."""
    workloads = (snapshot.find(*key.split("/")) or KubeObject() for key in program.workloads)
    return [argument for workload in workloads for argument in workload.spec.texts("filters")]


def list_program_lines(snapshot: ClusterSnapshot, program: AwaitedProgram) -> Iterator[tuple[str, str]]:
    """Yield the collected log lines of a program, each after the key of its log (``namespace/pod/container``)."""
    prefixes = tuple(f"{workload.partition('/')[2]}-" for workload in program.workloads)
    for source, lines in snapshot.logs.items():
        if source.startswith(prefixes):
            yield from ((source, line) for line in lines)


def list_mentions(snapshot: ClusterSnapshot, program: AwaitedProgram, obj: KubeObject) -> list[str]:
    """The lines of a program's log that name an object (``namespace/name``), the newest first."""
    key = f"{obj.namespace}/{obj.name}"
    lines = [line for _, line in list_program_lines(snapshot, program) if key in line]
    return [line for line in reversed(lines) if re.search(rf"\b{re.escape(key)}(?![\w.-])", line)]


def _is_ready(snapshot: ClusterSnapshot, key: str) -> bool:
    workload = snapshot.find(*key.split("/")) or KubeObject()
    return count_ready_pods(workload) > 0 or workload.is_ready or workload.condition("Available").is_true
