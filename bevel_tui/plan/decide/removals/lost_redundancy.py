"""Say what a network survives after a command that changes its voters, or that costs it the redundancy of its clusters."""

from __future__ import annotations

from collections.abc import Collection, Sequence
from dataclasses import replace

from bevel_tui.network.changes.membership import list_absent_members, list_memberships, map_voters
from bevel_tui.network.ledger.fatal_losses import find_critical_clusters, list_critical_clusters
from bevel_tui.network.ledger.services import list_ledger_nodes, list_services
from bevel_tui.plan.decide.proposal import PlannedProposal
from bevel_tui.platforms.common.permanent_facts import PermanentFacts
from bevel_tui.platforms.common.quorums import LedgerNode, Service
from bevel_tui.records.effects import Effect, make_effect
from bevel_tui.records.network import Network
from bevel_tui.text.enumerations import join_names

#: the `Effect.code` of the sentence about the voters that a command leaves
VOTERS_AFTERWARDS = "voters-afterwards"


def warn_about_critical_clusters(proposal: PlannedProposal) -> list[Effect]:
    """Return one effect on what the network survives after a deployment, if that may have changed."""
    facts = proposal.former_state
    if facts is None or not proposal.changes.edits:
        return []
    if any(effect.kind in {"found", "never"} for effect in proposal.effects):
        return []
    voters = _describe_changed_voters(facts, proposal.network)
    critical = {} if find_critical_clusters(facts.deployed) else find_critical_clusters(proposal.network)
    if not critical:
        return voters
    clusters = join_names(critical, "or")
    services = dict.fromkeys(service.name for stopped in critical.values() for service in stopped)
    sentence = f"the network no longer survives the loss of cluster {clusters}, which would stop {join_names(services, most=3)}"
    if voters:
        sentence += (
            f"; {_describe_count(_find_consensus(facts, proposal.network), list_ledger_nodes(proposal.network))}"
        )
    return [make_effect("cluster-becomes-critical", clusters, sentence, "warning")]


def _describe_changed_voters(facts: PermanentFacts, wanted: Network) -> list[Effect]:
    """Describe the voters if there are fewer of them, or if other clusters' loss would stop the ledger than before."""
    before = map_voters(facts.deployed)
    after = map_voters(wanted)
    if wanted.platform.joins_chain or not after or before.keys() == after.keys():
        return []
    has_same_clusters = {node.cluster for node in before.values()} == {node.cluster for node in after.values()}
    has_same_risks = find_critical_clusters(facts.deployed).keys() == find_critical_clusters(wanted).keys()
    if before.keys() <= after.keys() and has_same_clusters and has_same_risks:
        return []
    return _describe_remaining_voters([_find_consensus(facts, wanted)], list_ledger_nodes(wanted))


def _find_consensus(facts: PermanentFacts, wanted: Network) -> Service:
    """Return the consensus after a deployment, including the former voters that the ledger cannot remove."""
    listed = set()
    for membership in list_memberships(facts, wanted):
        if not membership.is_interim:
            listed |= {member.node for member in list_absent_members(membership, wanted)}
    former = map_voters(facts.deployed).values()
    nodes = [*list_ledger_nodes(wanted), *(node for node in former if (node.organization, node.release) in listed)]
    return next(service for service in list_services(wanted, nodes) if service.kind == "consensus")


def describe_stopped_voters(
    network: Network, running: Collection[LedgerNode], leaving: Collection[str], unread: Collection[str] = ()
) -> list[Effect]:
    """Say what the ledger survives after the `leaving` organizations stop, if any of their `running` nodes vote.

    The nodes of the `unread` organizations are only assumed to run.
    """
    services = list_services(network)
    voters = map_voters(network).values()
    stopping = {node for node in running if node.organization in leaving}
    if stopping.isdisjoint(voters):
        return []
    effects = _describe_remaining_voters(services, set(running) - stopping)
    assumed = dict.fromkeys(node.organization for node in voters if node.organization in unread)
    if not assumed:
        return effects
    doubt = f". This assumes that the nodes of {join_names(assumed)} are running, which cannot be checked from here"
    return [replace(effect, reason=effect.reason + doubt) for effect in effects]


def _describe_remaining_voters(services: Sequence[Service], running: Collection[LedgerNode]) -> list[Effect]:
    """Return an effect that says what the ledger survives with only the `running` nodes."""
    consensus = next((service for service in services if service.kind == "consensus"), None)
    if consensus is None:
        return []
    if not consensus.quorum.is_met(running):
        sentence = f"{_describe_count(consensus, running)}, so the ledger stops"
        return [make_effect(VOTERS_AFTERWARDS, consensus.name, sentence, "warning")]
    voters = [node for node in consensus.quorum.list_nodes() if node in running]
    spare = len(voters) - consensus.quorum.needed
    critical = list_critical_clusters(consensus, voters)
    role = voters[0].role
    if not spare:
        outlook = f"the ledger stops if any {role} or its cluster fails"
    elif not critical:
        outlook = "the ledger survives the loss of any one cluster"
    else:
        failures = f"one {role}" if spare == 1 else f"{spare} {role}s"
        outlook = f"the ledger survives the loss of {failures}, but not of cluster {join_names(critical, 'or')}"
    sentence = f"{_describe_count(consensus, running)}, so {outlook}"
    is_fragile = not spare or (bool(critical) and len({node.cluster for node in consensus.quorum.list_nodes()}) > 1)
    return [make_effect(VOTERS_AFTERWARDS, consensus.name, sentence, "warning" if is_fragile else "note")]


def _describe_count(consensus: Service, running: Collection[LedgerNode]) -> str:
    voters = list(consensus.quorum.list_nodes())
    count = consensus.quorum.count_met(running)
    share = f"{count}" if count == len(voters) else f"{count} of {len(voters)}"
    subject = f"{voters[0].role} runs" if len(voters) == 1 else f"{voters[0].role}s run"
    return f"afterwards, {share} {subject} and the quorum is {consensus.quorum.needed}"
