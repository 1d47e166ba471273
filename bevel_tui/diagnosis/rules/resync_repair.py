"""Build the steps that empty ledger nodes, so that they download the ledger again.

Every finding that deletes a node's volumes gets its commands here. Its rule must have proved the fault, and shown that
other nodes have the blocks. The volumes are still saved first, because they may have the only copy of private data or
of a branch. A deployment starts the node again, because only it checks that an empty voter cannot start a second ledger.
"""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import replace

from bevel_tui.diagnosis.finding import find_access
from bevel_tui.diagnosis.health.model import Health, join_node_names
from bevel_tui.diagnosis.health.stored_states import find_stored_mark, judge_peer, list_node_claims
from bevel_tui.diagnosis.object_fields import identify_object, list_claim_names
from bevel_tui.diagnosis.relations.ledger_nodes import NodeState, list_node_pods, read_shape
from bevel_tui.kubernetes_objects.workload_pods import build_stop_commands, list_deleted_sets
from bevel_tui.network.ledger.damage_marks import StateMark, build_mark_command
from bevel_tui.platforms.common.quorums import LedgerNode, count_majority
from bevel_tui.records.commands import ShellCommand, bevel_tui_command, kubectl
from bevel_tui.records.remedy import Remedy
from bevel_tui.records.snapshot import NetworkFacts, Snapshot
from bevel_tui.text.shell import quoted

_KEEP_VOLUME = (
    "Do not delete the volume, because no other node is known to have the whole ledger. Get the other nodes working, and "
    "repeat the diagnosis. If that is not possible, save the volume and restore a backup. See "
    "docs/recovery.md#a-volume-is-lost."
)


def advise_on_resync(
    snapshot: Snapshot, network: NetworkFacts, health: Health, states: Sequence[NodeState], *, has_wrong_state: bool
) -> Remedy:
    """Return the steps that rebuild nodes with unusable data, or a warning to keep the data if it may be the only copy."""
    shape = read_shape(network.document)
    if shape is None or shape.metrics is None:
        return Remedy(_KEEP_VOLUME)
    for node in (state.node for state in states):
        if not all(_has_current_copy(health, node, channel) for channel in shape.metrics.list_channels(node) or [""]):
            return Remedy(_KEEP_VOLUME)
    remedy = Remedy(f"Rebuild {join_node_names(states)} from the other nodes' blocks. The keys are not on the volumes.")
    if has_wrong_state:
        remedy += " A restart is not enough, although the peer then looks ready."
    return remedy + list_resync_steps(snapshot, network, states, has_wrong_state=has_wrong_state)


def _has_current_copy(health: Health, node: LedgerNode, channel: str) -> bool:
    """Return whether a node could download all committed blocks of a channel from other nodes."""
    others = (state.find_figures(channel) for state in health.nodes if state.is_working and state.node != node)
    if not any(figures and figures.height for figures in others):
        return False
    consensus = health.verdict.find_consensus(channel)
    if consensus is None or consensus.answer == "yes":
        return True
    # A majority of the voters has each block, so one of those that work has it. But an orderer cannot rejoin without a leader.
    voters = set((consensus.service.with_partners or consensus.service.quorum).list_nodes())
    return node.role != "orderer" and len(voters - consensus.working) < count_majority(len(voters))


def list_resync_steps(
    snapshot: Snapshot, network: NetworkFacts, states: Sequence[NodeState], *, has_wrong_state: bool = False
) -> Remedy:
    """Return the commands in two groups, so that pasting the first one deletes nothing if a backup fails."""
    stops: list[ShellCommand] = []
    backups = []
    deletions = []
    for state in states:
        access = find_access(snapshot, state.cluster, None)
        cluster = snapshot.cluster(state.cluster)
        node = state.node
        # Any further workload is Tessera, whose payloads are not in the blocks, and give the node its private state back.
        pods = list_node_pods(cluster, replace(state, workloads=state.workloads[:1])) if cluster else []
        unused_claims = list_node_claims(cluster, state) if cluster and has_wrong_state and not pods else []
        names = [name for pod in pods for name in list_claim_names(pod)] or [claim.name for claim in unused_claims]
        claims = " ".join(names)
        if cluster is None or not claims:
            return Remedy(" See docs/recovery.md#a-volume-is-lost for the steps.")
        if has_wrong_state and not find_stored_mark(snapshot, state):  # the stop would erase the evidence
            mark = judge_peer(snapshot, state) or StateMark("wrong")
            stops.append(build_mark_command(node.namespace, names, mark).bind(access))
        sets = [one for one in cluster.of("StatefulSet") if identify_object("StatefulSet", one) in state.workloads]
        sets += list_deleted_sets(sets, (pod.json for pod in list_node_pods(cluster, state)))
        stops += (command.bind(access) for command in build_stop_commands(node.namespace, sets))
        selection = f"--context {quoted(access.context)} --as {node.organization} --release {node.release}"
        selection += f" --kubeconfig {quoted(access.kubeconfig)}" if access.kubeconfig else ""
        # A key is never overwritten, so the ID of the pod or claim keeps a later repair from using the same name.
        key_file = f"{node.organization}-{node.release}-{(pods or unused_claims)[0].uid[:8]}.key"
        backup = f"backup {selection} --volumes copy --folder saved --new-key {key_file}"
        backups.append(bevel_tui_command(network.name, backup))
        deletions.append(kubectl(node.namespace, f"delete pvc {claims}").bind(access))
    remedy = Remedy("")
    if any(state.node.role == "peer" for state in states):
        remedy += " A rebuilt peer loses the private data that no other peer has, except for the copy that you save."
    remedy += "\nStop the nodes and save their volumes (see docs/recovery.md):"
    for command in (*stops, *backups):
        remedy = remedy + "\n  " + command
    if has_wrong_state:
        remedy += (
            "\nThe backup exits with 1 because of the wrong state. It is complete if it says `Backed up the keys and`."
        )
    remedy += "\nOnly when you have verified the copies, delete the claims and deploy:"
    for command in (*deletions, bevel_tui_command(network.name)):
        remedy = remedy + "\n  " + command
    return remedy
