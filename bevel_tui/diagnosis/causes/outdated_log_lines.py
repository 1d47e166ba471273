"""Discard log lines that are out of date.

Processes log errors while they start, and errors remain in a log for minutes after a fix. A recognized line makes a
specific claim, such as "there is no leader", and is discarded if a current measurement contradicts it. An unrecognized
line could be about anything, so it is discarded if it predates the latest proof that its pod was working.
A line about another node is discarded if it predates that node's readiness, whoever logged it.
"""

from __future__ import annotations

import re
from collections.abc import Callable, Iterator, Sequence
from dataclasses import replace
from math import inf
from typing import NamedTuple

from bevel_tui.diagnosis.causes.ledger_causes import belongs_to
from bevel_tui.diagnosis.health.evaluate import evaluate_health
from bevel_tui.diagnosis.health.model import Health
from bevel_tui.diagnosis.lazy_regex import LazyRegex
from bevel_tui.diagnosis.logs.access_logs import LOST_BACKEND
from bevel_tui.diagnosis.logs.log_lines import OLDEST, find_age
from bevel_tui.diagnosis.object_fields import age, list_claim_names
from bevel_tui.diagnosis.relations.ledger_nodes import NodeState
from bevel_tui.reachability.channel_health import LATENESS
from bevel_tui.records.checks import split_target
from bevel_tui.records.findings import FindingDraft, LogClaim
from bevel_tui.records.objects import Pod
from bevel_tui.records.snapshot import ClusterSnapshot, Snapshot

#: age in seconds at which a log line is assumed to predate the checks (which have no timestamps) and the nodes'
#: responses
_BEFORE_CHECKS = 30.0
_BEFORE_RESPONSES = 60.0
_NO_PEERS = LazyRegex(r"\b0 peers\b")


def find_outdated_lines(snapshot: Snapshot, cluster: ClusterSnapshot) -> frozenset[tuple[str, str]]:
    """Return the outdated log lines of the networks' pods as (``namespace/pod``, line) pairs.

    A line is outdated if it was logged before the latest proof that its pod was working.
    """
    past_lines: set[tuple[str, str]] = set()
    for key, log in cluster.logs.items():
        namespace, name, _ = key.split("/")
        pod = cluster.find("Pod", namespace, name)
        about_others = (line for line in log if _predates_subjects(snapshot, cluster, (namespace, name), line))
        past_lines.update((f"{namespace}/{name}", line) for line in about_others)
        for network in snapshot.networks:
            is_shared = namespace == "kube-system" and cluster.cluster in network.clusters
            if pod and (is_shared or namespace in network.namespaces.get(cluster.cluster, ())):
                lines = _list_disproved_lines(evaluate_health(snapshot, network), cluster, pod, log)
                past_lines.update((f"{namespace}/{name}", line) for line in lines)
                break
    return frozenset(past_lines)


def drop_lines(cluster: ClusterSnapshot, past_lines: frozenset[tuple[str, str]]) -> ClusterSnapshot:
    """Return a cluster's snapshot without the lines from `find_outdated_lines`."""
    if not past_lines:
        return cluster
    logs = {}
    for key, log in cluster.logs.items():
        pod = key.rpartition("/")[0]
        logs[key] = tuple(line for line in log if (pod, line) not in past_lines)
    return replace(cluster, logs=logs)


def _predates_subjects(snapshot: Snapshot, cluster: ClusterSnapshot, author: tuple[str | None, str], line: str) -> bool:
    """Return whether a line is about other nodes, all of which have become ready since. `author` is the pod that logged it."""
    states = (state for network in snapshot.networks for state in evaluate_health(snapshot, network).nodes)
    subjects = [one for one in states if (one.node.namespace, one.pod) != author and _is_mentioned(one, line)]
    if not subjects or not all(state.has_answered for state in subjects):
        return False
    line_age = find_age(line, cluster.now)
    if line_age is not None:
        return all(snapshot.taken - state.ready_since < line_age < OLDEST for state in subjects)
    # HAProxy's lines have no time, and it logs no recovery after a reload. A request that gets through shows one.
    passed = (one.target for one in snapshot.checks if (one.id, one.status) == ("protocol", "ok"))
    reached = {split_target(target)[0] for target in passed if not target.startswith("tcp:")}
    return LOST_BACKEND.search(line) is not None and all(state.hosts & reached for state in subjects)


def _is_mentioned(state: NodeState, line: str) -> bool:
    """Return whether a line has a node's hostname, or its name and namespace, as its Service and backends do."""
    if any(host in line for host in state.hosts):
        return True
    names = (state.node.namespace, state.node.release)
    return all(name in line and re.search(rf"(?<![a-z\d]){re.escape(name)}(?![a-z\d])", line) for name in names)


def _list_disproved_lines(health: Health, cluster: ClusterSnapshot, pod: Pod, log: Sequence[str]) -> Iterator[str]:
    """Yield the lines of a pod's log that later evidence contradicts.

    If the chain has stopped, its last block proves that things were working until then. If the pod's node is
    responding, there are three more kinds of evidence: the time when it became ready, its peer count, and the response
    itself. The response only counts if all of the broken links belong to other nodes.
    """
    proof_ages = list(_list_block_ages(health)) if health.is_consensus_down else []
    for state in health.nodes:
        if (state.node.namespace, state.pod) == (pod.namespace, pod.name) and state.has_answered:
            proof_ages.append(age(cluster, pod.condition("Ready").changed_at))
            if _is_unaffected_by_fault(health, state):
                proof_ages.append(_BEFORE_RESPONSES)
            if any(figures.peers for figures in state.figures):
                yield from filter(_NO_PEERS.search, log)
    yield from _list_older_lines(log, min(proof_ages, default=inf), cluster.now)


def _list_block_ages(health: Health) -> Iterator[float]:
    all_figures = (figures for state in health.nodes for figures in state.figures)
    return (figures.block_age + LATENESS for figures in all_figures if figures.block_age is not None)


def _is_unaffected_by_fault(health: Health, state: NodeState) -> bool:
    ends = {end.node for broken in health.broken_links for end in (broken.state, *broken.far_ends)}
    return bool(ends) and state.node not in ends and not (health.stopped or health.is_split)


def _list_older_lines(log: Sequence[str], seconds: float, now: float) -> Sequence[str]:
    """Return the part of a log that is older than `seconds`. Lines without a timestamp belong to the adjacent entry."""
    has_older_entry = False
    for number, line in enumerate(log):
        line_age = find_age(line, now)
        if line_age is None:
            continue
        if not seconds < line_age < OLDEST:
            return log[:number] if has_older_entry else ()
        has_older_entry = True
    return log if has_older_entry else ()


class _RecognizedLine(NamedTuple):
    """The log line that a finding is based on. `age` is in seconds, or None if the line has no timestamp."""

    snapshot: Snapshot
    cluster: ClusterSnapshot
    finding: FindingDraft
    age: float | None

    @property
    def is_older_than_checks(self) -> bool:
        return self.age is not None and self.age >= _BEFORE_CHECKS

    def has_passed(self, check_id: str) -> bool:
        """Return whether a check passed for the hosts mentioned in the line, or for all hosts if it mentions none."""
        hosts = self.finding.blames
        results = [result for result in self.snapshot.checks if result.id == check_id]
        results = [result for result in results if not hosts or f"Host//{split_target(result.target)[0]}" in hosts]
        return {result.status for result in results} == {"ok"}


def is_contradicted(snapshot: Snapshot, finding: FindingDraft) -> bool:
    """Return whether a finding is based on a recognized log line that a current measurement contradicts."""
    cluster = snapshot.cluster(finding.cluster)
    claim = finding.facts.claim
    is_logged = finding.facts.is_from_ready_pod and bool(finding.evidence)
    author = (finding.namespace, finding.name)
    if cluster and is_logged and all(_predates_subjects(snapshot, cluster, author, line) for line in finding.evidence):
        return True
    if cluster is None or claim is None:
        return False
    return _DISPROOFS[claim](_RecognizedLine(snapshot, cluster, finding, find_age(finding.evidence[0], cluster.now)))


def _has_leaders(line: _RecognizedLine) -> bool:
    networks = (network for network in line.snapshot.networks if belongs_to(network, line.finding))
    channels = [one for network in networks for one in evaluate_health(line.snapshot, network).channels.values()]
    return {channel.has_leader for channel in channels if channel.voters} == {True}


def _has_space(line: _RecognizedLine) -> bool:
    """Return whether the pod's volumes have free space again.

    If they were not measured, assume that they do if the pod became ready after the line was logged.
    """
    pod = line.cluster.find("Pod", line.finding.namespace, line.finding.name) or Pod()
    volumes = [line.cluster.measurements.volumes.get(f"{pod.namespace}/{claim}") for claim in list_claim_names(pod)]
    if volumes and all(volumes):
        return line.is_older_than_checks and not any(volume and volume.is_full for volume in volumes)
    ready = pod.condition("Ready")
    return ready.is_true and line.age is not None and age(line.cluster, ready.changed_at) < line.age < OLDEST


def _resolves_name(line: _RecognizedLine) -> bool:
    """Return whether the hostname resolves now and no check has failed.

    A successful lookup is not enough, because pods may use different DNS servers than this machine, and some nodes only
    resolve names at startup.
    """
    has_failed_check = any(result.status == "failed" for result in line.snapshot.checks)
    return line.is_older_than_checks and not has_failed_check and line.has_passed("dns-resolves")


def _serves_right_certificate(line: _RecognizedLine) -> bool:
    return (line.age is None or line.is_older_than_checks) and line.has_passed("tls-handshake")


def _has_same_genesis(line: _RecognizedLine) -> bool:
    return line.is_older_than_checks and line.has_passed("ledger-agrees")


_DISPROOFS: dict[LogClaim, Callable[[_RecognizedLine], bool]] = {
    "no-leader": _has_leaders,
    "no-space": _has_space,
    "unresolved-name": _resolves_name,
    "wrong-certificate": _serves_right_certificate,
    "other-genesis": _has_same_genesis,
}
