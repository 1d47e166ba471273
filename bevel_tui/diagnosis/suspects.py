"""Select what to investigate further: namespaces with problems, and the running pods behind unresponsive addresses.

Only these are read in full (see `operations.watch.investigation`).
"""

from __future__ import annotations

from collections.abc import Iterator
from itertools import product
from typing import NamedTuple

from bevel_tui.diagnosis.causes.involved_pods import find_involved_pods, find_pods_behind
from bevel_tui.diagnosis.diagnose import find_problems
from bevel_tui.diagnosis.health.broken_path import PathPod, list_all_path_pods
from bevel_tui.diagnosis.health.evaluate import evaluate_health
from bevel_tui.diagnosis.indexes import group_pairs
from bevel_tui.diagnosis.rules.dependencies import DependencyGraph
from bevel_tui.diagnosis.rules.reachability import find_lagging_nodes
from bevel_tui.diagnosis.siblings.replicas import Replica, list_replicas, list_working_siblings, select_failing
from bevel_tui.records.findings import FindingDraft
from bevel_tui.records.objects import Pod
from bevel_tui.records.snapshot import NetworkFacts, Snapshot

#: how many failing nodes of a network are read in full
_MAX_FAILING = 8


class ComparedPod(NamedTuple):
    """A node's pod that is compared with its siblings. Unless `is_read_in_full`, only its genesis is needed."""

    network: NetworkFacts
    replica: Replica
    is_read_in_full: bool


class Suspects(NamedTuple):
    """What to investigate in one cluster.

    - `findings`, `namespaces`: the cluster's findings and the namespaces that they concern.
    - `pods`: the running pods behind failing addresses and ledger nodes, and the pods that a failing client connects
      to.
    - `path_pods`: the pods on a ledger's broken path.
    """

    findings: tuple[FindingDraft, ...] = ()
    namespaces: frozenset[str] = frozenset()
    pods: tuple[Pod, ...] = ()
    path_pods: tuple[PathPod, ...] = ()

    @property
    def has_problems(self) -> bool:
        """Whether there is more to explain than informational findings."""
        return bool(self.pods or self.path_pods) or any(one.severity != "info" for one in self.findings)


def find_suspects(snapshot: Snapshot) -> dict[str, Suspects]:
    """Return the `Suspects` of each cluster that has problems."""
    graph = DependencyGraph(snapshot)
    findings = [one for one in find_problems(snapshot) if one.code != "EXPOSED"]  # an exposure is not a failure
    pods = dict(pair for finding in findings for pair in find_involved_pods(graph, finding))
    pods.update(pair for finding in find_lagging_nodes(snapshot) for pair in find_pods_behind(graph, finding))
    findings_by_cluster = group_pairs((finding.cluster, finding) for finding in findings)
    pods_by_cluster = group_pairs((item.cluster, pod) for item, pod in pods.items())
    path_pods = group_pairs((one.cluster.cluster, one) for one in list_all_path_pods(snapshot))
    suspects = {}
    for cluster in {*findings_by_cluster, *pods_by_cluster, *path_pods}:
        own = findings_by_cluster.get(cluster, [])
        namespaces = frozenset(_list_namespaces(snapshot, cluster, own))
        suspects[cluster] = Suspects(
            tuple(own), namespaces, tuple(pods_by_cluster.get(cluster, ())), tuple(path_pods.get(cluster, ()))
        )
    return suspects


def list_compared_pods(snapshot: Snapshot, network: NetworkFacts) -> Iterator[ComparedPod]:
    """Yield the failing nodes' pods, those of their working siblings, and all that mount a genesis."""
    replicas = list_replicas(snapshot, network)
    failing = select_failing(evaluate_health(snapshot, network), replicas, find_problems(snapshot))
    compared = set(failing[:_MAX_FAILING])
    for replica in failing[:_MAX_FAILING]:
        compared.update(list_working_siblings(replica, replicas, failing))
    for replica in replicas:
        if replica in compared or replica.genesis_config_map:
            yield ComparedPod(network, replica, replica in compared)


def _list_namespaces(snapshot: Snapshot, cluster: str, findings: list[FindingDraft]) -> Iterator[str]:
    """Yield the namespaces of the findings' objects, and of the ledger nodes behind their hosts."""
    yield from (finding.namespace for finding in findings if finding.namespace)
    for finding, endpoint in product(findings, snapshot.list_endpoints(cluster)):
        if finding.name in {endpoint.host, endpoint.release}:
            yield endpoint.service_namespace
