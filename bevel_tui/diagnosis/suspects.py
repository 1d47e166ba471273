"""What deserves a closer look: the namespaces with problems, and the running pods behind addresses that do not answer.

Only this is read whole (`operations.watch.investigation`).
"""

from __future__ import annotations

from collections.abc import Iterator
from typing import NamedTuple

from bevel_tui.diagnosis.causes.involved_pods import find_involved_pods, find_pods_behind
from bevel_tui.diagnosis.diagnose import diagnose
from bevel_tui.diagnosis.rules.dependencies import DependencyGraph, DependencyNode
from bevel_tui.diagnosis.rules.reachability import find_lagging_nodes
from bevel_tui.records.findings import Finding
from bevel_tui.records.objects import Pod
from bevel_tui.records.snapshot import Snapshot


class Suspects(NamedTuple):
    """The problems of one cluster: its findings, the namespaces that they concern, and the running pods behind addresses and
    ledgers with a problem, or that serve a failing client."""

    findings: tuple[Finding, ...] = ()
    namespaces: frozenset[str] = frozenset()
    pods: tuple[Pod, ...] = ()


def find_suspects(snapshot: Snapshot) -> dict[str, Suspects]:
    """Return the problems of each cluster that has any."""
    findings: dict[str, list[Finding]] = {}
    namespaces: dict[str, set[str]] = {}
    pods: dict[str, dict[DependencyNode, Pod]] = {}
    needs = DependencyGraph(snapshot)
    for finding in diagnose(snapshot).findings:
        if finding.code == "EXPOSED":  # nothing has failed
            continue
        findings.setdefault(finding.cluster, []).append(finding)
        namespaces.setdefault(finding.cluster, set()).update(_list_namespaces(snapshot, finding))
        for dependency, pod in find_involved_pods(snapshot, needs, finding):
            pods.setdefault(dependency.cluster, {})[dependency] = pod
    for finding in find_lagging_nodes(snapshot):
        for dependency, pod in find_pods_behind(snapshot, needs, finding):
            pods.setdefault(dependency.cluster, {})[dependency] = pod
    return {
        cluster: Suspects(
            tuple(findings.get(cluster, ())),
            frozenset(namespaces.get(cluster, ())),
            tuple(pods.get(cluster, {}).values()),
        )
        for cluster in {*findings, *namespaces, *pods}
    }


def _list_namespaces(snapshot: Snapshot, finding: Finding) -> Iterator[str]:
    """The namespace of a finding's object, or that of the node behind its host."""
    if finding.namespace:
        yield finding.namespace
    for network in snapshot.networks:
        for endpoint in network.endpoints:
            if finding.cluster == endpoint.cluster and finding.name in {endpoint.host, endpoint.release}:
                yield endpoint.service_namespace
