"""Keep a deployment from removing another operator's running orderer while our peers would go on using it.

A peer that has restarted since it joined a channel keeps the orderers that it then read. It skips one that is down, but
fails the transaction if a removed one rejects it. So no write fails if the peers have never restarted, or if the
organization stops its nodes before it is removed. Otherwise, the peers have to restart (`ReleaseStep.tests_peers`).
"""

from __future__ import annotations

from collections.abc import Collection, Sequence
from dataclasses import replace

from bevel_tui.network.ledger.services import list_ledger_nodes, list_services
from bevel_tui.network.model import Network
from bevel_tui.plan.decide.absence.missing_nodes import LEDGER_PAUSE
from bevel_tui.plan.decide.decision import pair_releases
from bevel_tui.plan.decide.proposal import Additions, Proposal
from bevel_tui.plan.observed.questions import NewestBlocks, NodeReadings
from bevel_tui.platforms.common.quorums import LedgerNode
from bevel_tui.records.effects import Effect, make_effect
from bevel_tui.text.enumerations import join_names

#: the `Effect.code`, and the `Notice.code` of the restart
PEERS_USE_LEAVER = "peers-use-leaving-orderer"


def check_running_orderers(proposal: Proposal) -> Additions:
    """Require consent if writes would fail only because an organization has not stopped its orderers yet."""
    facts = proposal.former_state
    releases = pair_releases(proposal.plan.steps, proposal.decisions)
    peer_ids = {peer for step, one in releases if step.managed and not one.records for peer in step.tests_peers}
    if facts is None or not peer_ids:
        return Additions()
    nodes = list_ledger_nodes(facts.applied)
    staying = {organization.name for organization in proposal.network.organizations}
    orderers = [node for node in nodes if node.role == "orderer"]
    gone_ids = {step.id for step in proposal.former_steps if step.is_gone}
    leaving = [node for node in orderers if node.organization not in staying and node.id not in gone_ids]
    if not leaving:  # also in the runs that continue the removal
        return Additions()
    asked_ids = {*peer_ids, *(node.id for node in orderers if node.managed or node in leaving)}
    former_plan = replace(proposal.plan, steps=proposal.former_steps)
    readings = proposal.running.answer(NewestBlocks(tuple(sorted(asked_ids)), facts.applied, former_plan))
    current_ids = {peer for peer in peer_ids if _follows_orderers(readings, peer)} - proposal.nodes.restarting_ids
    outdated = [node for node in nodes if node.id in peer_ids - current_ids]
    if not outdated:
        return Additions()
    if not _is_voting(readings, leaving, len(orderers) - len(leaving)):
        return Additions(effects=[_describe_test(leaving, outdated)])
    effect = _describe_failures(facts.applied, leaving, outdated)
    if not _can_spare(facts.applied, {node.organization for node in leaving}):
        return Additions(effects=[replace(effect, kind="warning", name="")])
    return Additions(effects=[effect], gated_effects=[effect])


def _follows_orderers(readings: NodeReadings, peer_id: str) -> bool:
    channels = readings.get(peer_id, {}).values()
    return bool(channels) and all(figures.has_joined_since_start for figures in channels)


def _is_voting(readings: NodeReadings, leaving: Sequence[LedgerNode], staying_count: int) -> bool:
    """Return whether a leaving orderer delivers blocks, or our orderers hear more voters than those that stay."""
    counts = (figures.active_voters or 0 for channels in readings.values() for figures in channels.values())
    return any(readings.get(node.id) for node in leaving) or max(counts, default=0) > staying_count


def _can_spare(network: Network, names: Collection[str]) -> bool:
    """Return whether the others can order and endorse without the nodes of these organizations."""
    shared = [service for service in list_services(network) if service.kind != "access"]
    return all(
        service.quorum.is_met({node for node in service.quorum.list_nodes() if node.organization not in names})
        for service in shared
    )


def _describe_test(leaving: Sequence[LedgerNode], outdated: Sequence[LedgerNode]) -> Effect:
    peers = join_names(outdated, most=3)
    sentence = f"a restart of {peers} is only needed if {join_names(leaving)} can still be reached after the removal"
    result = f"the peers no longer send transactions to {join_names(leaving)}"
    return make_effect(PEERS_USE_LEAVER, peers, sentence, result=result)


def _describe_failures(network: Network, leaving: Sequence[LedgerNode], outdated: Sequence[LedgerNode]) -> Effect:
    peers = join_names(outdated, most=3)
    names = list(dict.fromkeys(node.organization for node in leaving))
    sentence = (
        f"{peers} would keep sending transactions to {join_names(leaving)} after the removal, so writes fail until "
        "a restart is over"
    )
    result = f"writes through {peers} may have failed while {join_names(names)} was removed"
    effect = make_effect(PEERS_USE_LEAVER, peers, sentence, "risk", LEDGER_PAUSE, result=result)
    options = " ".join(f"--as {name}" for name in names)
    return replace(effect, words={"leavers": join_names(names), "stop": f"bevel-tui destroy {network.name} {options}"})
