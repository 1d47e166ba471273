"""Keep an incident's story steady while the network recovers.

A single snapshot misleads then: the repair's Lease hides the outage, a ready pod looks like a working ledger, and each
starting node causes a series of passing findings. Only the previous situation shows that they belong to one incident.
"""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import replace

from bevel_tui.diagnosis.catalogue import list_codes
from bevel_tui.diagnosis.health.evaluate import evaluate_health
from bevel_tui.diagnosis.health.model import Health, join_node_names
from bevel_tui.diagnosis.refused_deployments import has_unlifted_refusal
from bevel_tui.diagnosis.relations.ledger_nodes import NodeState, list_node_pods
from bevel_tui.diagnosis.relations.rollouts import STARTING
from bevel_tui.diagnosis.rules.outages import OUTAGE, ROUNDS
from bevel_tui.records.findings import Diagnosis, Finding
from bevel_tui.records.snapshot import Snapshot
from bevel_tui.views.network_state import NetworkState
from bevel_tui.views.situation.chains import find_change
from bevel_tui.views.situation.model import Situation
from bevel_tui.views.situation.periods import convert_time, find_height

#: Kubernetes rounds its times down to whole seconds
_ROUNDING = 1.0
#: seconds after an outage in which checks that failed during it may not have been repeated yet
_RECHECK_SECONDS = 60.0


def remove_leases(snapshot: Snapshot) -> Snapshot:
    """Return the snapshot as if no run were active, which shows the ledger's own state."""
    clusters = tuple(replace(one, objects={**one.objects, "Lease": ()}) for one in snapshot.clusters)
    return replace(snapshot, clusters=clusters)


def list_starting_nodes(snapshot: Snapshot, previous: Situation) -> list[NodeState]:
    """Return the nodes that have just been given a new pod, and are not yet known to take part."""
    health = evaluate_health(snapshot, snapshot.networks[0])
    since = previous.healthy_at or (previous.onset.time if previous.onset else previous.taken)
    earliest = max(since - _ROUNDING, snapshot.taken - STARTING)
    broken = {link.state.node for link in health.broken_links}
    starting = []
    for state in health.nodes:
        has_no_leader = any(figures.has_leader is False for figures in state.figures)
        is_confirmed = state.is_working and state.node not in broken and not has_no_leader and health.answer == "yes"
        if not is_confirmed and _has_new_pod(snapshot, state, earliest):
            starting.append(state)
    return starting


def _has_new_pod(snapshot: Snapshot, state: NodeState, earliest: float) -> bool:
    cluster = snapshot.cluster(state.cluster)
    for pod in list_node_pods(cluster, state) if cluster and cluster.access.state == "ok" else ():
        scheduled_at = convert_time(snapshot, state.cluster, pod.condition("PodScheduled").changed_at or pod.created_at)
        has_crashed = any(status.restarts for status in pod.all_statuses)
        if pod.pod_spec.node_name and not (pod.is_being_deleted or has_crashed) and (scheduled_at or 0.0) >= earliest:
            return True
    return False


def verify_recovery(
    state: NetworkState, snapshot: Snapshot, previous: Situation, starting: Sequence[NodeState]
) -> NetworkState:
    """Return `state`, unless it would end an outage without a new block, or an incident with something unconfirmed."""
    health = evaluate_health(snapshot, snapshot.networks[0])
    outage = previous.open_outage
    has_same_block = outage is not None and outage.height is not None and outage.height == find_height(health)
    if state.is_about_ledger and health.answer == "yes" and has_same_block:
        return NetworkState("unknown", "Ledger might not accept transactions", "it has no new block since the outage")
    if state.name == "running" and previous.onset and starting:
        clause = f"{join_node_names(starting)} {'is' if len(starting) == 1 else 'are'} still starting"
        return NetworkState("degraded", f"{state.sentence}, but {clause}", verdict=state.sentence)
    if state.name == "running" and previous.onset and has_unlifted_refusal(snapshot, previous.network):
        sentence = f"{state.sentence}, but its keys and volumes have not been checked again yet"
        return NetworkState("degraded", sentence, verdict=state.sentence)
    return state


def is_outage_ending(health: Health, now: float, previous: Situation, *, is_changing: bool) -> bool:
    """Return whether a run is at work on an outage, or the ledger has just resumed without a confirmed fault."""
    if previous.onset is None or not previous.outages:
        return False
    end = previous.outages[-1].end
    if health.answer != "yes" or health.has_certain_fault:
        return is_changing and end is None
    resumed_at = end or previous.outages[-1].last_seen
    return previous.onset.time <= resumed_at and now - resumed_at <= _RECHECK_SECONDS


def demote_symptoms(snapshot: Snapshot, diagnosis: Diagnosis, previous: Situation) -> Diagnosis:
    """Turn the new root findings that a recovery explains into notes. They stay on the page, but are no causes."""
    established = {root.id for chain in previous.causes for root in chain.roots if root.code != OUTAGE}
    findings = []
    for finding in diagnosis.findings:
        is_passing = finding.caused_by is None and finding.id not in established and _is_symptom(snapshot, finding)
        findings.append(finding.model_copy(update={"severity": "info"}) if is_passing else finding)
    return Diagnosis(findings=tuple(findings))


def _is_symptom(snapshot: Snapshot, root: Finding) -> bool:
    change = find_change(snapshot, root)
    if change and root.facts.change and change.values.get("replicas", ("", ""))[1] == "0":
        # The comparison with the release lags behind the workload, which may have been scaled up again.
        cluster = snapshot.cluster(root.cluster)
        workload = cluster.find(root.kind, root.namespace, root.name) if cluster else None
        return workload is not None and workload.spec.flag("replicas")
    codes = {OUTAGE, *list_codes("symptom"), *list_codes("lost-contact"), *list_codes("fails-in-rollout")}
    return root.code in codes - {ROUNDS} or root.facts.claim == "no-leader"
