"""Report the damage on the nodes' claims that no broken link shows: lost data, and the wrong state of a stopped peer."""

from __future__ import annotations

from collections.abc import Iterator

from bevel_tui.diagnosis.finding import ClusterItem, snapshot_rule
from bevel_tui.diagnosis.health.evaluate import evaluate_health
from bevel_tui.diagnosis.health.model import Health
from bevel_tui.diagnosis.health.stored_states import find_stored_mark
from bevel_tui.diagnosis.relations.ledger_nodes import NodeState, list_node_pods
from bevel_tui.diagnosis.rules.resync_repair import advise_on_resync
from bevel_tui.network.ledger import damage_marks
from bevel_tui.records.findings import Facts, FindingDraft
from bevel_tui.records.snapshot import ClusterSnapshot, NetworkFacts, Snapshot

_NAMES_NODE = Facts(names_node=True)
_ACKNOWLEDGE = (
    "Get the data back or write it again, as described in docs/recovery.md#private-data-is-missing. To end this report "
    "afterwards, run:"
)


@snapshot_rule
def report_stored_damage(snapshot: Snapshot) -> Iterator[FindingDraft]:
    """Report LEDGER-DATA until the loss is acknowledged, and LEDGER-STATE until the claims are replaced."""
    for network in snapshot.networks:
        health = evaluate_health(snapshot, network)
        for state in health.nodes:
            cluster = snapshot.cluster(state.cluster)
            if cluster is None:
                continue
            if state.node.role in {"peer", "member"}:
                yield from _report_losses(cluster, network, state)
            if state.node.role == "peer" and not list_node_pods(cluster, state):
                yield from _report_stopped_peer(snapshot, network, health, state)


def _report_losses(cluster: ClusterSnapshot, network: NetworkFacts, state: NodeState) -> Iterator[FindingDraft]:
    node = state.node
    keys = (key for step in network.steps if step.id == node.id for key in step.renders)
    names = [key.rpartition("/")[2] for key in keys if key.startswith("StatefulSet/")]
    claims = damage_marks.select_claims(cluster.of("PersistentVolumeClaim"), node.namespace, names)
    replaced = [claim for claim in claims if damage_marks.has_replaced_payloads(claim, claims)]
    losses = damage_marks.read_losses(claims)
    if replaced:
        losses.append(damage_marks.describe_lost_payloads(node))
    if losses:
        affected = [claim.name for claim in claims if claim in replaced or damage_marks.read_losses([claim])]
        command = damage_marks.build_acknowledgement(node.namespace, affected)
        yield _locate(state).report("LEDGER-DATA", " ".join(losses), _ACKNOWLEDGE, command=command, facts=_NAMES_NODE)


def _report_stopped_peer(
    snapshot: Snapshot, network: NetworkFacts, health: Health, state: NodeState
) -> Iterator[FindingDraft]:
    mark = find_stored_mark(snapshot, state)
    if mark:
        cause = f"Peer {mark.describe(state.node)}."
        remedy = advise_on_resync(snapshot, network, health, [state], has_wrong_state=True)
        evidence = [mark.evidence] if mark.evidence else []
        yield _locate(state).report("LEDGER-STATE", cause, remedy, evidence=evidence, facts=_NAMES_NODE)


def _locate(state: NodeState) -> ClusterItem:
    return ClusterItem(state.cluster, "Release", state.node.namespace, state.node.release)
