"""Detect existing nodes that are missing from the preset after a network's records have been lost.

With records, deploying such a preset would update the ledger's member lists and then remove the nodes. Without records,
the deployment would not know about the nodes, and would just close their ports. They can still be found by their
volumes, which carry the network's name. If their cluster is missing from the preset too, they only show up in the
ledger's member lists.
"""

from __future__ import annotations

from dataclasses import replace

from bevel_tui.kubernetes_objects.volume_marks import is_claim_of
from bevel_tui.network.changes.membership import list_memberships
from bevel_tui.plan.decide.gate.destructive_changes import starts_new_ledger
from bevel_tui.plan.decide.proposal import PlannedProposal
from bevel_tui.plan.observed import fingerprints
from bevel_tui.plan.observed.ledger_members import find_ledger_lists
from bevel_tui.plan.observed.observed_state import Forbidden, NoAnswer, pair_each
from bevel_tui.plan.step_queries import list_rendered, select_releases
from bevel_tui.platforms.common.membership import QUORUM
from bevel_tui.platforms.common.permanent_facts import PermanentFacts
from bevel_tui.platforms.registry import platform
from bevel_tui.records.effects import Effect
from bevel_tui.records.objects import KubeObject
from bevel_tui.text.enumerations import join_names


def list_forgotten_nodes(proposal: PlannedProposal) -> list[Effect]:
    """Return effects for the nodes that are missing from the preset but that the ledger may need."""
    if proposal.running.has_records or proposal.new_state is None or starts_new_ledger(proposal.effects):
        return []
    claims = dict(pair_each(lambda name: _list_marked_claims(proposal, name), proposal.running.clusters))
    subjects = [
        f"volume {claim.namespace}/{claim.name} in cluster {cluster} belongs to this network"
        for cluster in claims
        for claim in claims[cluster]
        if not _is_planned(proposal, cluster, claim)
    ]
    if not subjects and any(claims.values()) and not proposal.network.platform.joins_chain:
        subjects = _describe_unknown_members(proposal, proposal.former_state or proposal.new_state)
    words = {"network": proposal.network.name}
    return [
        Effect(action="forget-nodes", subject=subject, name=QUORUM, consents=frozenset({QUORUM}), words=words)
        for subject in subjects
    ]


def _list_marked_claims(proposal: PlannedProposal, cluster: str) -> list[KubeObject]:
    running = proposal.running
    kind = "PersistentVolumeClaim"
    try:
        claims = list(running.list(cluster, "v1", kind))
    except Forbidden:
        names = {proposal.namespace_of(each).name for each in proposal.own_organizations if each.cluster == cluster}
        claims = [claim for name in sorted(names) for claim in running.list(cluster, "v1", kind, name)]
    marked = (KubeObject(claim) for claim in claims if fingerprints.read_mark(claim)[0] == running.network)
    return [claim for claim in marked if not claim.is_being_deleted]


def _is_planned(proposal: PlannedProposal, cluster: str, claim: KubeObject) -> bool:
    steps = [s for s in select_releases(proposal.plan.steps) if (s.cluster, s.namespace) == (cluster, claim.namespace)]
    names = (ref.name for step in steps for ref in list_rendered(step))
    return any(name == claim.name or is_claim_of(claim.name, name) for name in names)


def _describe_unknown_members(proposal: PlannedProposal, recorded_state: PermanentFacts) -> list[str]:
    """Describe each member list whose quorum depends on members that are not in the preset.

    Return an empty list if the nodes do not respond, because the member lists are then unknown.
    """
    if "member_reader" not in platform(proposal.network.platform.type).modules:
        return []
    try:
        recorded_state = replace(
            recorded_state, listed=find_ledger_lists(proposal.running, recorded_state, proposal.plan)
        )
    except NoAnswer:
        return []
    subjects = []
    for membership in list_memberships(recorded_state):
        unknown = [member.release for member in membership.members if not member.organization]
        if unknown and not membership.is_interim and len(membership.members) - len(unknown) < membership.needed:
            subjects.append(
                f"{membership.service} needs {join_names(unknown, 'or')}, which matches no node in the preset"
            )
    return subjects
