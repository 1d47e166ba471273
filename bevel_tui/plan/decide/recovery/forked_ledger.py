"""Refuse to start a node that is on another branch, or that has to download a ledger whose running nodes differ.

A node that downloads takes its blocks from whichever node it reaches first, so it may follow the branch that has to be
given up. All running nodes that this machine can reach are compared, whoever runs them. A stopped node that the run
would start is compared if a backup has read its last block.
The repair therefore passes: once one branch's nodes are stopped and have no volumes, the rest agree.

A node that is too slow to send its block does not count as agreeing, since another attempt can settle that. Any other
node that cannot be compared, for example without permission, only causes a warning.
"""

from __future__ import annotations

from collections.abc import Collection, Mapping
from dataclasses import replace

from bevel_tui.network.ledger.ledger_forks import ChannelReadings, describe_timeouts, find_divergences, select_hashes
from bevel_tui.network.ledger.services import list_ledger_nodes, list_services
from bevel_tui.network.model import Network
from bevel_tui.plan.decide.gate.destructive_changes import starts_new_ledger
from bevel_tui.plan.decide.proposal import PlannedProposal
from bevel_tui.plan.decide.recovery.ledger_copies import list_ledger_claims
from bevel_tui.plan.decide.recovery.node_participation import is_taking_part
from bevel_tui.plan.decide.recovery.second_ledger import advise_deletion
from bevel_tui.plan.observed import fingerprints, stored_positions
from bevel_tui.plan.observed.held_claims import has_marked_volume
from bevel_tui.plan.observed.node_roles import list_ledger_sets
from bevel_tui.plan.observed.observed_state import ObservedState, select_each
from bevel_tui.plan.observed.questions import ComparedBlocks, NewestBlocks
from bevel_tui.plan.observed.stored_positions import describe_positions, read_known_positions
from bevel_tui.plan.observed.stored_records import read_backup_time
from bevel_tui.plan.step_queries import select_releases
from bevel_tui.platforms.common.chain_files import ChainPosition
from bevel_tui.platforms.common.quorums import LedgerNode
from bevel_tui.platforms.registry import platform
from bevel_tui.records.commands import CommandAccess, bevel_tui_command, kubectl
from bevel_tui.records.effects import Effect
from bevel_tui.records.remedy import advise
from bevel_tui.records.snapshot import LedgerMetrics
from bevel_tui.records.steps import ReleaseStep
from bevel_tui.text.enumerations import join_names

#: the ``--allow-destructive`` value that lets a node download the ledger although another operator's nodes differ
FOREIGN_FORK = "foreign-fork"


def list_additions_to_forks(proposal: PlannedProposal) -> list[Effect]:
    """Return an effect for each forked channel that a node would download, or else for each node that would resume a fork.

    Nodes are only queried if one would download, or if the last block of a stopped one is known.
    """
    facts = proposal.former_state
    if facts is None or proposal.command.scope == "plan" or starts_new_ledger(proposal.effects):
        return []
    reader = platform(facts.applied.platform.type).hash_reader()
    if reader is None:
        return []
    steps = {step.id: step for step in select_releases(proposal.former_steps) if proposal.running.is_own(step)}
    nodes = [node for node in list_ledger_nodes(facts.applied) if node.role in reader.PORTS and node.id in steps]
    own = {node: steps[node.id] for node in nodes}
    effects = _list_forked_downloads(proposal, facts.applied, own, reader.PORTS.keys())
    if any(effect.action == "add-node" for effect in effects):
        return effects
    if reader.count_unconfirmed(facts.applied):  # a stopped node's last block may have been replaced without a fork
        return effects
    return [*effects, *_list_forked_resumptions(proposal, facts.applied, own)]


def _list_forked_downloads(
    proposal: PlannedProposal, applied: Network, own: Mapping[LedgerNode, ReleaseStep], roles: Collection[str]
) -> list[Effect]:
    running = proposal.running
    downloads = _list_downloads(proposal, applied, roles)
    if not downloads:
        return []
    ready = select_each(lambda node: is_taking_part(running, own[node]), list(own))
    former_plan = replace(proposal.plan, steps=proposal.former_steps)
    others = _list_other_nodes(proposal, applied, roles)
    comparison = ComparedBlocks(tuple(ready), applied, former_plan, others)
    hashes = running.answer(comparison) if len(ready) + len(others) > 1 else {}
    effects = []
    for channel, candidates in downloads.items():
        holders = hashes.get(channel, {})
        newcomers = [node for node in candidates if node not in holders]
        divergences = find_divergences(select_hashes(holders))
        own_divergences = find_divergences(select_hashes({node: holders[node] for node in ready if node in holders}))
        if newcomers and divergences and not own_divergences:
            effects.append(_describe_foreign_fork(proposal, newcomers, divergences[0].describe(channel)))
        if newcomers and own_divergences:
            effects.append(_describe_addition(proposal, newcomers, own_divergences[0].describe(channel)))
        elif newcomers and (timeouts := describe_timeouts(holders)):
            effects.append(replace(_describe_addition(proposal, newcomers, timeouts), code="ledger-uncompared"))
        elif newcomers and ready:
            members = [node for node in ready if channel in _list_channels(applied, node)]
            effects += _warn_about_uncompared([node for node in members if node not in candidates], holders)
    return list(dict.fromkeys(effects))


def _list_other_nodes(proposal: PlannedProposal, applied: Network, roles: Collection[str]) -> tuple[LedgerNode, ...]:
    """Return the nodes that are not this operator's, or whose cluster the run cannot use."""
    steps = select_releases(proposal.former_steps)
    other_ids = {step.id for step in steps if not proposal.running.is_own(step) and not step.is_gone}
    nodes = [node for node in list_ledger_nodes(applied) if node.role in roles and node.id in other_ids]
    return tuple(node for node in nodes if not proposal.attendance.is_silent(node.organization))


def _describe_foreign_fork(proposal: PlannedProposal, nodes: list[LedgerNode], fork: str) -> Effect:
    """The user may be unable to repair this fork, and another operator must not be able to block a recovery."""
    effect = _describe_addition(proposal, nodes, fork)
    return replace(effect, code="fork-elsewhere", name=FOREIGN_FORK, consents=frozenset({FOREIGN_FORK}))


def _warn_about_uncompared(members: list[LedgerNode], holders: ChannelReadings) -> list[Effect]:
    unknown = [str(node) for node in members if node not in holders or holders[node].uncompared]
    if len(members) < 2 or not unknown:
        return []
    names = join_names(unknown, most=3)
    reason = f"The blocks of {names} could not be compared, so it is unknown whether all nodes have the same ledger."
    return [Effect(kind="warning", code="blocks-uncompared", reason=reason)]


def _list_forked_resumptions(
    proposal: PlannedProposal, applied: Network, own: Mapping[LedgerNode, ReleaseStep]
) -> list[Effect]:
    """Return an effect for each stopped node that the run would start with a block that the running voters lack."""
    running = proposal.running
    planned_ids = {step.id for step in proposal.plan.steps}
    planned = [node for node in own if node.id in planned_ids and not proposal.attendance.is_absent(node.organization)]
    saved = select_each(lambda node: _has_read_own_volume(running, own[node]), planned)
    if not saved:
        return []
    ends = [(node, *entry) for node in saved for entry in read_known_positions(running, own[node]).items()]
    ends = [(node, channel, position) for node, channel, position in ends if position.height > 1]
    ready = select_each(lambda node: is_taking_part(running, own[node]), list(own))
    if not ends or not ready:
        return []
    former_plan = replace(proposal.plan, steps=proposal.former_steps)
    hashed = tuple(sorted({(channel, position.height - 1) for _, channel, position in ends}))
    readings = running.answer(NewestBlocks(tuple(node.id for node in ready), applied, former_plan, hashed))
    effects = {}
    for node, channel, position in ends:
        figures = {one: readings[one.id][channel] for one in ready if channel in readings.get(one.id, {})}
        if _has_other_block(position, figures) or _is_ahead_of_quorum(applied, channel, position, figures):
            effects[node] = _describe_resumption(proposal, node, own[node], describe_positions({channel: position}))
    return list(effects.values())


def _has_read_own_volume(running: ObservedState, step: ReleaseStep) -> bool:
    """Return whether a backup has read a node's volume. The `start_rules` compare the restored ones."""
    claims = list_ledger_claims(running, step)
    return any(stored_positions.ANNOTATION in claim.annotations and not read_backup_time(claim) for claim in claims)


def _has_other_block(position: ChainPosition, figures: Mapping[LedgerNode, LedgerMetrics]) -> bool:
    hashes = {reading.hashes.get(position.height - 1) for reading in figures.values()} - {None}
    return bool(position.last_hash and hashes) and position.last_hash not in hashes


def _is_ahead_of_quorum(
    applied: Network, channel: str, position: ChainPosition, figures: Mapping[LedgerNode, LedgerMetrics]
) -> bool:
    """Return whether a quorum runs although no running node has reached a volume's last block."""
    heights = {node: reading.height for node, reading in figures.items() if reading.height is not None}
    services = [one for one in list_services(applied) if one.kind == "consensus" and one.channel == channel]
    has_quorum = any(service.quorum.is_met(frozenset(heights)) for service in services)
    return has_quorum and max(heights.values()) < position.height - 1


def _list_downloads(proposal: PlannedProposal, applied: Network, roles: Collection[str]) -> dict[str, list[LedgerNode]]:
    """Return the nodes that this run may make download an existing channel, by channel."""
    running = proposal.running
    steps = {step.id: step for step in select_releases(proposal.plan.steps) if running.is_own(step)}
    nodes = [node for node in list_ledger_nodes(proposal.network) if node.role in roles and node.id in steps]
    nodes = [node for node in nodes if not proposal.attendance.is_absent(node.organization)]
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
    claims = list_ledger_claims(running, step)
    workloads = [workload for workload in namespace.stateful_sets if workload.name in names]
    needed = sum(len(workload.claim_templates) for workload in workloads) or 1
    kept = [one for one in claims if one.phase == "Bound" and not one.is_being_deleted and not read_backup_time(one)]
    if len(kept) < needed and not is_taking_part(running, step):
        return True
    if not has_channels:  # a node on a replaced volume has already downloaded blocks by itself
        return False
    # a complete deployment marks keys and claims together, so unmarked claims are newer
    is_marked = any(has_marked_volume(running, step, claim) for claim in claims)
    return not is_marked and any(map(fingerprints.is_marked, namespace.secrets))


def _describe_addition(proposal: PlannedProposal, nodes: list[LedgerNode], fork: str) -> Effect:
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
        remedy=advise(bevel_tui_command(proposal.network.name, "diagnose").bind(access)),
    )


def _describe_resumption(proposal: PlannedProposal, node: LedgerNode, step: ReleaseStep, end: str) -> Effect:
    cluster = proposal.running.clusters[node.cluster]
    name = list_ledger_sets(step)[0].name
    start = kubectl(node.namespace, f"scale statefulset {name} --replicas=1")
    wait = kubectl(node.namespace, f"rollout status statefulset {name}")
    comparison = start.and_then(wait).for_context(cluster.context, cluster.kubeconfig)
    return Effect(
        action="add-node",
        code="stopped-on-fork",
        subject=f"This run would also start {node}, whose volume ends at {end}, which the running voters do not have.",
        cluster=node.cluster,
        namespace=node.namespace,
        organization=node.organization,
        remedy="To keep the running branch, keep the backup of that node, delete its claims, and deploy again:"
        + advise_deletion(proposal, step)
        + advise(
            "\nTo compare the branches instead, start it (docs/recovery.md#the-ledger-has-forked):\n  ", comparison
        ),
    )
