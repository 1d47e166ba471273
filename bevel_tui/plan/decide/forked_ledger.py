"""Refuse to start a node that has to download a ledger while the running nodes have different blocks.

Such a node takes its blocks from whichever node it reaches first, so it may follow the branch that has to be given up.
Only running nodes are compared. The repair therefore passes: once one branch's nodes are stopped, the rest agree.
"""

from __future__ import annotations

from collections.abc import Collection
from dataclasses import replace

from bevel_tui.network.ledger_forks import find_divergences
from bevel_tui.network.model import Network
from bevel_tui.network.services import list_ledger_nodes
from bevel_tui.plan.decide.destructive_changes import starts_new_ledger
from bevel_tui.plan.decide.proposal import Proposal
from bevel_tui.plan.observed import fingerprints
from bevel_tui.plan.observed.node_roles import list_ledger_sets
from bevel_tui.plan.observed.observed_state import ObservedState, select_each
from bevel_tui.plan.observed.questions import ComparedBlocks
from bevel_tui.plan.observed.stored_records import read_backup_time
from bevel_tui.plan.observed.volume_marks import is_claim_of
from bevel_tui.plan.step_queries import select_releases
from bevel_tui.platforms.common.quorums import LedgerNode
from bevel_tui.platforms.registry import platform
from bevel_tui.records.commands import CommandAccess, bevel_tui_command
from bevel_tui.records.effects import Effect
from bevel_tui.records.objects import KubeObject
from bevel_tui.records.steps import ReleaseStep
from bevel_tui.records.text.enumerations import join_names


def list_additions_to_forks(proposal: Proposal) -> list[Effect]:
    """Return an effect for each forked channel that a node would start to download. Nodes are only queried if one would."""
    facts = proposal.former_state
    if facts is None or proposal.command.scope == "plan" or starts_new_ledger(proposal.effects):
        return []
    reader = platform(facts.applied.platform.type).hash_reader()
    if reader is None:
        return []
    running = proposal.running
    downloads = _list_downloads(proposal, facts.applied, reader.PORTS.keys())
    if not downloads:
        return []
    steps = {step.id: step for step in select_releases(proposal.former_steps) if running.is_own(step)}
    nodes = [node for node in list_ledger_nodes(facts.applied) if node.role in reader.PORTS and node.id in steps]
    ready = select_each(lambda node: _is_ready(running, steps[node.id]), nodes)
    if len(ready) < 2:
        return []
    former_plan = replace(proposal.plan, steps=proposal.former_steps)
    hashes = running.answer(ComparedBlocks(tuple(ready), facts.applied, former_plan))
    effects = []
    for channel, candidates in downloads.items():
        holders = hashes.get(channel, {})
        newcomers = [node for node in candidates if node not in holders]
        divergences = find_divergences(holders)
        if newcomers and divergences:
            effects.append(_describe_addition(proposal, newcomers, divergences[0].describe(channel)))
    return effects


def _list_downloads(proposal: Proposal, applied: Network, roles: Collection[str]) -> dict[str, list[LedgerNode]]:
    """Return the nodes that this run may make download an existing channel, by channel."""
    running = proposal.running
    steps = {step.id: step for step in select_releases(proposal.plan.steps) if running.is_own(step)}
    nodes = [node for node in list_ledger_nodes(proposal.network) if node.role in roles and node.id in steps]
    nodes = [node for node in nodes if node.organization not in proposal.command.left_alone]
    former = {node.id: _list_channels(applied, node) for node in list_ledger_nodes(applied)}
    existing = {channel for channels in former.values() for channel in channels}
    has_channels = any(existing)
    without_blocks = select_each(lambda node: _needs_blocks(running, steps[node.id], has_channels=has_channels), nodes)
    downloads: dict[str, list[LedgerNode]] = {}
    for node in nodes:
        held = () if node in without_blocks else former.get(node.id, ())
        for channel in _list_channels(proposal.network, node):
            if channel in existing and channel not in held:
                downloads.setdefault(channel, []).append(node)
    return downloads


def _list_channels(network: Network, node: LedgerNode) -> Collection[str]:
    ledger = platform(network.platform.type)
    metrics = ledger.checks().node_metrics(network)
    return (metrics.list_channels(node) if metrics else ()) or ("",)


def _needs_blocks(running: ObservedState, step: ReleaseStep, *, has_channels: bool) -> bool:
    """Return whether a node is missing a volume, is yet to start on a restored one, or may have to join its channels again."""
    namespace = running.namespace(step.cluster, step.namespace)
    names = [ref.name for ref in list_ledger_sets(step)]
    claims = [one for one in map(KubeObject, namespace.claims) if any(is_claim_of(one.name, name) for name in names)]
    workloads = [workload for workload in namespace.stateful_sets if workload.name in names]
    needed = sum(len(workload.claim_templates) for workload in workloads) or 1
    kept = [one for one in claims if one.phase == "Bound" and not one.is_being_deleted and not read_backup_time(one)]
    if len(kept) < needed and not _is_ready(running, step):
        return True
    if not has_channels:  # a node on a replaced volume has already downloaded blocks by itself
        return False
    # a complete deployment marks keys and claims together, so unmarked claims are newer
    return not any(map(_is_marked, claims)) and any(map(_is_marked, map(KubeObject, namespace.secrets)))


def _is_marked(obj: KubeObject) -> bool:
    return bool(fingerprints.read_mark(obj)[0])


def _is_ready(running: ObservedState, step: ReleaseStep) -> bool:
    workloads = running.namespace(step.cluster, step.namespace).stateful_sets
    return any(workload.ready_replicas for workload in workloads if workload.ref in list_ledger_sets(step))


def _describe_addition(proposal: Proposal, nodes: list[LedgerNode], fork: str) -> Effect:
    first = nodes[0]
    cluster = proposal.running.clusters[first.cluster]
    access = CommandAccess(cluster.context, shared_kubeconfig=cluster.kubeconfig)
    names = join_names([str(node) for node in nodes], most=3)
    return Effect(
        action="add-node",
        code="ledger-forked",
        subject=f"{names} would download the ledger, but {fork}.",
        cluster=first.cluster,
        namespace=first.namespace,
        organization=first.organization,
        words={"remedy": bevel_tui_command(proposal.network.name, "diagnose").bind(access).render()},
    )
