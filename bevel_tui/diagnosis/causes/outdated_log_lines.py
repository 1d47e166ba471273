"""Discard log lines that are out of date.

Processes log errors while they start, and errors remain in a log for minutes after a fix. A line is therefore only
evidence until its node is seen doing its share. A known line says that the node is failing, so it expires at once. A
line that can be true of a working node, such as an unrecognized one, expires when it has stopped recurring.
A line about another node is discarded if it predates that node's readiness, whoever logged it.
"""

from __future__ import annotations

import re
from collections.abc import Iterator, Sequence
from dataclasses import replace
from math import inf

from bevel_tui.diagnosis.health.evaluate import evaluate_health
from bevel_tui.diagnosis.health.model import Health
from bevel_tui.diagnosis.health.shares import is_doing_share
from bevel_tui.diagnosis.indexes import cache_in_snapshot
from bevel_tui.diagnosis.knowledge.entries import Entry, load_table
from bevel_tui.diagnosis.lazy_regex import LazyRegex
from bevel_tui.diagnosis.logs.access_logs import LOST_BACKEND
from bevel_tui.diagnosis.logs.log_lines import OLDEST, find_age
from bevel_tui.diagnosis.object_fields import age, list_claim_names
from bevel_tui.diagnosis.relations.ledger_nodes import NodeState
from bevel_tui.reachability.channel_health import LATENESS
from bevel_tui.records.checks import split_target
from bevel_tui.records.objects import Pod
from bevel_tui.records.snapshot import ClusterSnapshot, Snapshot

#: Seconds after which a line has stopped recurring. Known lines get longer, because a watch reads them once a minute.
_QUIET_SECONDS = 60.0
_KNOWN_QUIET_SECONDS = 90.0
#: age in seconds at which a line is assumed to predate the measurements, which have no timestamps
_BEFORE_MEASUREMENTS = 30.0
_NO_PEERS = LazyRegex(r"\b0 peers\b")


def drop_expired_lines(snapshot: Snapshot, cluster: ClusterSnapshot) -> ClusterSnapshot:
    """Return a cluster's snapshot without the known lines that have expired, so that no rule sees them.

    An old line may still explain why a container has exited, so the logs of such containers are kept.
    """
    expired: set[tuple[str, str]] = set()
    for key, log in cluster.logs.items():
        namespace, name, container = key.split("/")
        pod = cluster.find("Pod", namespace, name)
        if pod and (pod.is_ready or any(one.name == container and one.is_ready for one in pod.statuses)):
            lines = (line for line, entry in _match_lines(log) if _has_expired(snapshot, cluster, pod, line, entry))
            expired.update((f"{namespace}/{name}", line) for line in lines)
    return drop_lines(cluster, frozenset(expired)) if expired else cluster


def _match_lines(log: Sequence[str]) -> Iterator[tuple[str, Entry]]:
    for line in log:
        folded = line.casefold()
        for entry in load_table("running_logs"):
            if entry.has_keyword(folded) and entry.search(line):
                yield line, entry
                break


def _has_expired(snapshot: Snapshot, cluster: ClusterSnapshot, pod: Pod, line: str, entry: Entry) -> bool:
    line_age = find_age(line, cluster.now) or 0.0
    if entry.code == "PVC-FULL" and line_age >= _BEFORE_MEASUREMENTS and _has_free_space(cluster, pod):
        return True
    proof_age = _find_proof_age(snapshot, cluster, pod, entry) if pod.is_ready else inf
    if proof_age == 0 or proof_age < line_age < OLDEST:
        return True
    return _predates_subjects(snapshot, cluster, (pod.namespace, pod.name), line)


def _has_free_space(cluster: ClusterSnapshot, pod: Pod) -> bool:
    """Return whether a pod's volumes were measured to have space. Its node may stay down for long after that."""
    volumes = (cluster.measurements.volumes.get(f"{pod.namespace}/{claim}") for claim in list_claim_names(pod))
    return {volume.is_full if volume else None for volume in volumes} == {False}


def _find_proof_age(snapshot: Snapshot, cluster: ClusterSnapshot, pod: Pod, entry: Entry) -> float:
    """Return the age in seconds above which a pod's lines of this kind have expired, or 0 if they all have."""
    for network in snapshot.networks:
        health = evaluate_health(snapshot, network)
        is_own = pod.namespace in network.namespaces.get(cluster.cluster, ())
        leaders = {channel.has_leader for channel in health.channels.values() if channel.voters}
        if is_own and entry.is_shared and leaders == {True}:  # the line is about all voters, whoever logged it
            return 0.0
        state = _find_node(health, cluster, pod)
        if state is not None and is_doing_share(health, state):
            return _KNOWN_QUIET_SECONDS if entry.holds_while_working else 0.0
        if state is not None and state.programs:
            return min(_list_past_proofs(cluster, pod, state, entry), default=inf)
    # Only the checks can show that a pod works if it cannot be queried, and they have no timestamps.
    statuses = {result.status for result in snapshot.checks}
    return _KNOWN_QUIET_SECONDS if "ok" in statuses and "failed" not in statuses else inf


def _list_past_proofs(cluster: ClusterSnapshot, pod: Pod, state: NodeState, entry: Entry) -> Iterator[float]:
    """Yield how many seconds ago a node that is failing now last worked, so that an old line hides no new fault."""
    if not entry.holds_while_working:
        yield from _list_block_ages([state])
    if entry.severity != "warning":  # a warning does not keep a pod from becoming ready
        yield age(cluster, pod.condition("Ready").changed_at) or inf


def _find_node(health: Health, cluster: ClusterSnapshot, pod: Pod) -> NodeState | None:
    place = (cluster.cluster, pod.namespace, pod.name)
    return next((state for state in health.nodes if (state.cluster, state.node.namespace, state.pod) == place), None)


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


@cache_in_snapshot
def drop_lines(cluster: ClusterSnapshot, past_lines: frozenset[tuple[str, str]]) -> ClusterSnapshot:
    """Return a cluster's snapshot without some (``namespace/pod``, line) pairs."""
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
    responding, there are three more kinds of evidence: the time when it became ready, its peer count, and its share.
    """
    proof_ages = list(_list_block_ages(health.nodes)) if health.is_consensus_down else []
    state = _find_node(health, cluster, pod)
    if state is not None and state.has_answered:
        proof_ages.append(age(cluster, pod.condition("Ready").changed_at))
        if is_doing_share(health, state):
            proof_ages.append(_QUIET_SECONDS)
        if any(figures.peers for figures in state.figures):
            yield from filter(_NO_PEERS.search, log)
    yield from _list_older_lines(log, min(proof_ages, default=inf), cluster.now)


def _list_block_ages(states: Sequence[NodeState]) -> Iterator[float]:
    all_figures = (figures for state in states for figures in state.figures)
    return (figures.block_age + LATENESS for figures in all_figures if figures.block_age is not None)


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
