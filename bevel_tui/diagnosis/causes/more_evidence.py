"""Add evidence to root causes that have no explanation: the logs and settings of the components involved.

The rules rarely have a remedy for a new kind of fault, but a person can often work one out from a few log lines.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from itertools import islice

from bevel_tui.diagnosis.catalogue import list_codes
from bevel_tui.diagnosis.causes.involved_pods import find_involved_pods
from bevel_tui.diagnosis.finding import ClusterItem, has_no_remedy
from bevel_tui.diagnosis.logs.log_lines import is_probe, is_problem_line, mask_numbers
from bevel_tui.diagnosis.messages.log_topics import is_about_other_namespace
from bevel_tui.diagnosis.messages.quoted_message import find_reporting_pod
from bevel_tui.diagnosis.object_fields import quote, read_logs, read_scope_settings, workload_of
from bevel_tui.diagnosis.rules.dependencies import DependencyGraph
from bevel_tui.records.findings import Clue, FindingDraft
from bevel_tui.records.objects import Pod
from bevel_tui.records.snapshot import ClusterSnapshot, Snapshot

#: limits on how many root causes get extra evidence, how many of their consequences are searched for pods, how many
#: pods are shown, and how many lines are quoted per log
_MAX_ROOTS = 20
_MAX_CONSEQUENCES = 3
_MAX_PODS = 3
_MAX_LINES = 3


def add_evidence(snapshot: Snapshot, findings: Sequence[FindingDraft]) -> Iterator[FindingDraft]:
    """Yield the findings, adding evidence to the first few root causes that have no reason or no remedy."""
    graph = DependencyGraph(snapshot)
    unexplained_roots = {root.id for root in islice(filter(_is_unexplained_root, findings), _MAX_ROOTS)}
    for finding in findings:
        consequences = islice((each for each in findings if each.caused_by == finding.id), _MAX_CONSEQUENCES)
        lines = _collect_lines(graph, (finding, *consequences)) if finding.id in unexplained_roots else ()
        yield finding.add(Clue(evidence=tuple(lines)))


def _is_unexplained_root(finding: FindingDraft) -> bool:
    # a check only detects a symptom, so its remedy is generic
    is_symptom = bool(finding.facts.check_code) and finding.kind in {"Host", "Ledger"}
    return finding.caused_by is None and (
        has_no_remedy(finding) or finding.code in list_codes("without-reason") or is_symptom
    )


def _collect_lines(graph: DependencyGraph, problems: Sequence[FindingDraft]) -> Iterator[str]:
    """Yield the settings of the pods involved in `problems`, and their log lines that are not quoted yet.

    `problems` is a root cause followed by its consequences.
    """
    known_lines = {mask_numbers(line) for line in problems[0].evidence}
    shown_pods = 0
    for cluster, pod, is_own in _list_pods(graph, problems):
        lines = list(_select_lines(cluster, pod, known_lines, is_own=is_own))
        if lines or is_own:
            yield from lines
            yield from _describe_settings(cluster, pod)
            shown_pods += 1
        if shown_pods == _MAX_PODS:
            return


def _list_pods(graph: DependencyGraph, problems: Sequence[FindingDraft]) -> Iterator[tuple[ClusterSnapshot, Pod, bool]]:
    """Yield (cluster, pod, is_own) once for each pod involved.

    `is_own` is true if a problem is about the pod itself.
    """
    visited_pods: set[ClusterItem] = set()
    for problem in problems:
        pods = dict(find_involved_pods(graph, problem))
        own_cluster = graph.snapshot.cluster(problem.cluster)
        own_pod = find_reporting_pod(own_cluster, problem) if own_cluster else None
        if own_pod:
            pods = {ClusterItem(problem.cluster, "Pod", problem.namespace or "", own_pod.name): own_pod, **pods}
        for dependency, pod in pods.items():
            cluster = graph.snapshot.cluster(dependency.cluster)
            if cluster is not None and dependency not in visited_pods:
                visited_pods.add(dependency)
                yield cluster, pod, pod is own_pod


def _select_lines(cluster: ClusterSnapshot, pod: Pod, known_lines: set[str], *, is_own: bool) -> Iterator[str]:
    """Yield the last warnings and errors in each of a pod's logs, skipping `known_lines`.

    If the failing pod itself has logged none, yield its last lines instead.
    """
    for container, log in read_logs(cluster, pod).items():
        lines = {mask_numbers(line): line for line in map(quote, log) if line and not is_probe(line)}
        new_lines = [line for shape, line in lines.items() if shape not in known_lines]
        new_lines = [line for line in new_lines if not is_about_other_namespace(cluster, line)]
        complaints = list(filter(is_problem_line, new_lines))
        for line in (complaints or (new_lines if is_own else []))[-_MAX_LINES:]:
            known_lines.add(mask_numbers(line))
            yield f"{pod.name}/{container}: {line}"


def _describe_settings(cluster: ClusterSnapshot, pod: Pod) -> Iterator[str]:
    """Yield a line that summarizes a pod's recorded settings: images, limits, and controller IDs and filters."""
    settings = []
    for container in pod.pod_spec.containers:
        if container.image:
            settings.append(f"image {container.image}")
        settings += [f"{resource} limit {limit}" for resource, limit in container.limits.items()]
    kind, workload_name = workload_of(cluster, pod, "Pod")
    workload = cluster.find(kind, pod.namespace, workload_name)
    settings += [f"{key}={value}" for key, value in read_scope_settings(workload).items()]
    if settings:
        yield quote(f"{pod.name}: {', '.join(settings)}")
