"""Select the lines in a cluster add-on's log that mention the objects that are waiting for the add-on.

A controller, driver or DNS server also logs errors about other objects, and those do not explain the problem.
"""

from __future__ import annotations

import re
from collections.abc import Iterator, Mapping, Sequence
from typing import NamedTuple

from bevel_tui.diagnosis.lazy_regex import LazyRegex
from bevel_tui.diagnosis.logs.log_lines import select_harmless_events, select_problem_lines
from bevel_tui.diagnosis.object_fields import has_ready_containers, identify_object
from bevel_tui.diagnosis.relations.awaited_controllers import ACTOR, NODE_AGENTS, PROGRAMS, Actor, Wait, is_pod_of
from bevel_tui.records.objects import Object, Pod, Workload
from bevel_tui.records.snapshot import ClusterSnapshot

_ROUTE_OR_SERVICE = LazyRegex(r"\b(?:[Ii]ngress|[Ss]ervice)[:=]? ?\\?['\"]?(?P<namespace>[a-z][a-z0-9-]*)/[a-z]")


class Topic(NamedTuple):
    """The names to look for in an add-on's log, which identify the objects that are waiting for it.

    If `is_strict` is set, lines that mention none of the names are always ignored.
    """

    names: frozenset[str] = frozenset()
    is_strict: bool = False


def find_topics(waits: Sequence[Wait], programs: Mapping[str, Sequence[Object]]) -> dict[str, Topic]:
    """Return the topic for each ready add-on pod, by ``namespace/name``.

    `programs` contains the add-ons' objects by kind.
    """
    waits_by_pod: dict[str, list[Wait]] = {}
    for actor in map(Actor, programs.get(ACTOR, ())):
        own_waits = [wait for wait in waits if (wait.role, wait.program) == (actor.role, actor.program)]
        for pod in _list_ready_pods(actor, programs):
            waits_by_pod.setdefault(f"{pod.namespace}/{pod.name}", []).extend(own_waits)
    return {key: _build_topic(pod_waits) for key, pod_waits in waits_by_pod.items()}


def _list_ready_pods(actor: Actor, programs: Mapping[str, Sequence[Object]]) -> Iterator[Pod]:
    for kind in (*PROGRAMS, "Pod"):
        for workload in map(Workload, programs.get(kind, ())):
            if identify_object(kind, workload) in actor.workloads:
                pods = map(Pod, programs["Pod"])
                yield from (pod for pod in pods if is_pod_of(pod, workload) and has_ready_containers(pod))


def _build_topic(waits: list[Wait]) -> Topic:
    names = frozenset(wait.subject or wait.key.partition("/")[2] for wait in waits)
    return Topic(names, is_strict=all(wait.subject or wait.role in NODE_AGENTS for wait in waits))


def select_program_lines(lines: Sequence[str], topic: Topic) -> tuple[str, ...]:
    """Return the warnings and errors in an add-on's log that mention a topic.

    If there are none and the topic is not strict, return all warnings and errors instead. If the log has none at all,
    return its last lines, which may explain why the add-on is not acting.
    """
    topic_complaints = select_problem_lines(lines, mentions=topic.names) if topic.names else {}
    if topic_complaints or topic.is_strict:
        return tuple(topic_complaints.values())
    return tuple(select_problem_lines(lines).values()) or select_harmless_events(lines)


def mentions_network(snapshot: ClusterSnapshot, line: str) -> bool:
    """Return whether a line mentions an object in a network's namespace.

    This includes HAProxy's format, which joins the namespace and the name with an underscore.
    """
    return any(re.search(rf"(?<![\w.-]){re.escape(place)}[/_]\w", line) for place in snapshot.namespaces)


def is_about_other_namespace(snapshot: ClusterSnapshot, line: str) -> bool:
    """Return whether a line is about another application's Ingress or Service."""
    places = [match["namespace"] for match in _ROUTE_OR_SERVICE.finditer(line)]
    return bool(places) and not any(map(snapshot.covers, places)) and not mentions_network(snapshot, line)
