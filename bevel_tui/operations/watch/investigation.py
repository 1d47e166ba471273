"""Evidence that is only read if a cluster has problems: the programs that should have acted, objects that belong to what does
not work, and the warnings and errors in the logs of both.

A healthy cluster costs nothing here, except for reading the Kustomizations of Flux. A problem costs a few requests, in any
namespace. Their errors are ignored, because all of this is optional evidence.
"""

from __future__ import annotations

import asyncio
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass, field

from bevel_tui.clusters.kube.client import ApiError, KubeClient
from bevel_tui.diagnosis.causes.server_lookup import is_failed_webhook_call, is_failing_client, list_named_services
from bevel_tui.diagnosis.causes.waiting_objects import find_certificate_waits, find_traffic_waits, find_waits
from bevel_tui.diagnosis.messages.log_topics import find_topics
from bevel_tui.diagnosis.object_fields import has_ready_containers, selects
from bevel_tui.diagnosis.relations.awaited_controllers import (
    ACTOR,
    CONTROL_PLANE,
    NODE_AGENTS,
    PROGRAMS,
    Wait,
    build_actor,
    choose_programs,
    is_pod_of,
)
from bevel_tui.diagnosis.rules.controller_failures import is_failed_helper
from bevel_tui.operations.watch.related_objects import list_objects, read_related_objects
from bevel_tui.operations.watch.suspect_logs import (
    LogReader,
    read_overdue_logs,
    read_program_logs,
    read_rejections,
    read_suspect_logs,
)
from bevel_tui.operations.watch.watched_kinds import API_VERSION, reduce_object
from bevel_tui.records.findings import Finding
from bevel_tui.records.objects import Object, get_labels, get_match_labels, get_name, get_namespace, get_spec
from bevel_tui.records.snapshot import ClusterSnapshot


@dataclass(slots=True)
class Evidence:
    """Additional objects by kind, and log lines by container."""

    objects: dict[str, tuple[Object, ...]] = field(default_factory=dict)
    logs: dict[str, tuple[str, ...]] = field(default_factory=dict)

    def add_objects(self, objects: Mapping[str, tuple[Object, ...]]) -> None:
        """Add objects, by kind."""
        for kind, several in objects.items():
            if several:
                self.objects[kind] = (*self.objects.get(kind, ()), *several)

    def merge_objects(self, objects: Mapping[str, tuple[Object, ...]]) -> dict[str, tuple[Object, ...]]:
        """Return the objects of a snapshot with those that only this evidence has."""
        merged = dict(objects)
        for kind, several in self.objects.items():
            known_objects = {(get_namespace(obj), get_name(obj)) for obj in objects.get(kind, ())}
            new_objects = tuple(obj for obj in several if (get_namespace(obj), get_name(obj)) not in known_objects)
            merged[kind] = (*merged.get(kind, ()), *new_objects)
        return merged

    def merge_logs(self, logs: Mapping[str, tuple[str, ...]]) -> dict[str, tuple[str, ...]]:
        """Return the log lines of a snapshot, each followed by the complaints of the same container."""
        merged = dict(logs)
        for key, lines in self.logs.items():
            merged[key] = tuple(dict.fromkeys((*merged.get(key, ()), *lines)))
        return merged


async def investigate(
    client: KubeClient, snapshot: ClusterSnapshot, findings: Iterable[Finding], suspects: Iterable[Object]
) -> Evidence:
    """Read the evidence for the findings of a cluster. `suspects` are running pods behind addresses or ledgers with a
    problem."""
    findings = tuple(findings)
    reader = LogReader(client)
    evidence = Evidence(logs=await read_overdue_logs(reader, snapshot))
    suspects = tuple(suspects)
    related = await read_related_objects(client, snapshot, findings, suspects)
    waits = (
        *find_waits(snapshot, findings),
        *find_certificate_waits(findings, related),
        *find_traffic_waits(findings, suspects),
    )
    programs, backends = await asyncio.gather(
        _read_programs(client, snapshot, waits), _read_backends(client, snapshot, findings)
    )
    for objects in (related, programs, backends):
        evidence.add_objects(objects)
    program_pods = evidence.objects.get("Pod", ())
    evidence.add_objects({"Event": await _read_events(client, snapshot, program_pods)})
    evidence.logs |= await read_program_logs(reader, program_pods, find_topics(waits, programs))
    evidence.logs |= await read_suspect_logs(reader, snapshot, suspects)
    for key, lines in (await read_rejections(reader, snapshot, findings)).items():
        evidence.logs[key] = (*evidence.logs.get(key, ()), *lines)
    return evidence


async def _read_programs(
    client: KubeClient, snapshot: ClusterSnapshot, waits: tuple[Wait, ...]
) -> dict[str, tuple[Object, ...]]:
    """Return the workloads and pods of the programs for which objects wait, and an object of kind `ACTOR` for each program.

    Without the right to list workloads in all namespaces, nothing is known about programs.
    """
    if not waits:
        return {}
    try:
        lists = await asyncio.gather(*(client.list(API_VERSION[kind], kind) for kind in PROGRAMS))
    except ApiError:
        return {}
    workloads = {
        f"{kind}/{get_namespace(obj)}/{get_name(obj)}": obj
        for kind, several in zip(PROGRAMS, lists, strict=True)
        for obj in several
    }
    if any(wait.role == CONTROL_PLANE for wait in waits):
        system_pods = await list_objects(client, "v1", "Pod", "kube-system")
        workloads |= {f"Pod/kube-system/{get_name(pod)}": pod for pod in system_pods}
    waiting_keys: dict[Wait, set[str]] = {}
    for wait in waits:
        waiting_keys.setdefault(wait._replace(key="", subject=""), set()).add(wait.key)
    chosen = {wait: choose_programs(workloads, wait) for wait in waiting_keys}
    actors = tuple(build_actor(wait.role, wait.program, keys, chosen[wait]) for wait, keys in waiting_keys.items())
    chosen_keys = dict.fromkeys(key for keys in chosen.values() for key in keys)
    other_keys = {key for wait, keys in chosen.items() if wait.role not in NODE_AGENTS for key in keys}
    candidates = await _list_pods(client, (get_namespace(workloads[key]) for key in chosen_keys))
    pods = _select_pods(candidates, [workloads[key] for key in chosen_keys if key in other_keys])
    agent_pods = _select_pods(candidates, [workloads[key] for key in chosen_keys if key not in other_keys])
    pods += _select_agents(snapshot, waits, agent_pods)
    objects: dict[str, tuple[Object, ...]] = {ACTOR: actors, "Pod": pods}
    for kind in PROGRAMS:
        objects[kind] = tuple(reduce_object(workloads[key]) for key in chosen_keys if key.startswith(f"{kind}/"))
    return objects


def _select_agents(
    snapshot: ClusterSnapshot, waits: tuple[Wait, ...], agent_pods: tuple[Object, ...]
) -> tuple[Object, ...]:
    """The pods of DaemonSets on the nodes of the pods that wait for them, if they are not ready or may log about a subject."""
    has_subject_by_node: dict[str | None, bool] = {}
    for wait in waits:
        if wait.role in NODE_AGENTS:
            kind, place, pod_name = wait.key.split("/")
            node = get_spec(snapshot.find(kind, place, pod_name) or {}).get("nodeName")
            has_subject_by_node[node] = has_subject_by_node.get(node, False) or bool(wait.subject)
    local_pods = (pod for pod in agent_pods if pod["spec"].get("nodeName") in has_subject_by_node)
    return tuple(
        pod for pod in local_pods if has_subject_by_node[pod["spec"].get("nodeName")] or not has_ready_containers(pod)
    )


async def _list_pods(client: KubeClient, places: Iterable[str | None]) -> list[Object]:
    """Return the pods in namespaces, with one request for each namespace."""
    pods: list[Object] = []
    for place in dict.fromkeys(places):
        pods += map(reduce_object, await list_objects(client, "v1", "Pod", place))
    return pods


def _select_pods(candidates: Iterable[Object], workloads: Sequence[Object]) -> tuple[Object, ...]:
    """The pods that workloads select, and the failed helper pods in their namespaces."""
    pods = []
    for pod in candidates:
        neighbours = [workload for workload in workloads if get_namespace(workload) == get_namespace(pod)]
        if any(is_failed_helper(pod) or is_pod_of(pod, workload) for workload in neighbours):
            pods.append(pod)
    return tuple(pods)


async def _read_backends(
    client: KubeClient, snapshot: ClusterSnapshot, findings: tuple[Finding, ...]
) -> dict[str, tuple[Object, ...]]:
    """Return the pods behind Services of other namespaces that findings blame or that failing clients name, for example those
    of admission webhooks or of Vault. For a Service without pods, return its Deployments, which say why."""
    keys = [key for finding in findings for key in finding.blames if key.startswith("Service/")]
    for finding in findings:
        if is_failing_client(finding) or is_failed_webhook_call(finding):
            keys += (
                f"Service/{get_namespace(each)}/{get_name(each)}" for each in list_named_services(snapshot, finding)
            )
    pods: list[Object] = []
    deployments: list[Object] = []
    for key in dict.fromkeys(keys):
        _, place, service_name = key.split("/")
        selector = get_spec(snapshot.find("Service", place, service_name) or {}).get("selector")
        if not selector or snapshot.covers(place):
            continue
        selected_pods = [pod for pod in await _list_pods(client, [place]) if selects(selector, get_labels(pod))]
        pods += selected_pods
        if not selected_pods:
            candidates = await list_objects(client, "apps/v1", "Deployment", place)
            deployments += [reduce_object(each) for each in candidates if selects(selector, get_match_labels(each))]
    return {"Pod": tuple(pods), "Deployment": tuple(deployments)}


async def _read_events(client: KubeClient, snapshot: ClusterSnapshot, pods: tuple[Object, ...]) -> tuple[Object, ...]:
    """Return the events about pods that are not ready, if the snapshot does not have those of their namespaces.

    Warnings are not enough: restarts after failed probes and the answers of autoscalers have the type Normal.
    """
    unready_pods = {(get_namespace(pod), get_name(pod)) for pod in pods if not has_ready_containers(pod)}
    pod_events: list[Object] = []
    for place in dict.fromkeys(place for place, _ in unready_pods if place and not snapshot.covers(place)):
        for event in await list_objects(client, "v1", "Event", place):
            involved = event.get("involvedObject") or {}
            if (place, involved.get("name")) in unready_pods:
                pod_events.append(reduce_object(event))
    return tuple(pod_events)
