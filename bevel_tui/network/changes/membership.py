"""Ensure that a change never permanently breaks the quorum of a member list that is stored in the ledger.

`stop_rule` is the counterpart for nodes that stop only temporarily. All functions are pure.
"""

from __future__ import annotations

from collections.abc import Collection, Iterator, Mapping, Sequence
from dataclasses import replace

from bevel_tui.network.ledger.services import list_services
from bevel_tui.platforms.common.absence import require_organizations
from bevel_tui.platforms.common.membership import (
    Member,
    Membership,
    list_nodes,
    list_nodes_with_keys,
    list_participants,
)
from bevel_tui.platforms.common.permanent_facts import PermanentFacts
from bevel_tui.platforms.common.quorums import LedgerNode
from bevel_tui.platforms.registry import platform
from bevel_tui.records.effects import Effect, make_effect
from bevel_tui.records.network import Network
from bevel_tui.text.enumerations import join_names

#: prefix of the consent name that lets an organization's listed nodes rejoin; the organization's name follows
KEYS = "keys/"

#: the key in `Effect.words` of a lost quorum's sentence without its advice, for a rule that has better advice
LOST_QUORUM = "lost_quorum"


def list_memberships(recorded_state: PermanentFacts, wanted: Network | None = None) -> list[Membership]:
    """Return the ledger's member lists during the change to `wanted`, or its current lists if `wanted` is None.

    What the ledger itself reports (`recorded_state.listed`) takes precedence over the records.
    """
    wanted = wanted or recorded_state.applied
    return [
        _reconcile_with_ledger(recorded, recorded_state, wanted) for recorded in _list_recorded(recorded_state, wanted)
    ]


def _list_recorded(recorded_state: PermanentFacts, wanted: Network) -> list[Membership]:
    module = platform(recorded_state.founding.platform.type).members()
    return [] if module is None else list(module.list_memberships(recorded_state, wanted))


def needs_ledger_lists(recorded_state: PermanentFacts, wanted: Network, replaced: Collection[str] = ()) -> bool:
    """Return whether the ledger must be queried for its member lists before a change.

    This includes any change in which a node loses its key. Somebody may have voted that node in manually, in which case
    only the ledger shows that it is a member.
    """
    kind = platform(recorded_state.founding.platform.type)
    module = kind.members()
    if module is None or "member_reader" not in kind.modules:
        return False
    staying = {node for node in list_nodes(wanted) if node[0] not in replaced}
    if any(node not in staying for role in module.ROLES for node in list_nodes_with_keys(recorded_state, role)):
        return True
    return any(membership.has_updates for membership in module.list_memberships(recorded_state, wanted))


def list_absent_members(membership: Membership, network: Network, replaced: Collection[str] = ()) -> list[Member]:
    """Return the members that would not take part even if every organization were present."""
    participants = list_participants(membership, network, replaced)
    return [member for member in membership.members if member not in participants]


def list_needed_voters(recorded_state: PermanentFacts, wanted: Network) -> list[Effect]:
    """Return a need for each absent organization without which a change of the voters would wait in vain."""
    if wanted.platform.type != recorded_state.founding.platform.type:
        return []
    before = map_voters(recorded_state.deployed)
    after = map_voters(wanted)
    needs = []
    for node in (node for node_id, node in after.items() if node_id not in before):
        reason = f"this change adds its {node.role} {node.release}"
        needs += require_organizations(recorded_state, [node.organization], reason)
    memberships = list_memberships(recorded_state, wanted)
    # undoing an unfinished change restores the former preset, but may still have to remove voters from the ledger
    if before.keys() == after.keys() and not any(membership.removed for membership in memberships):
        return needs
    return needs + require_participants(recorded_state, wanted)


def require_participants(recorded_state: PermanentFacts, wanted: Network) -> list[Effect]:
    """Return a need for each absent organization without whose members one of the ledger's lists has no quorum."""
    for membership in list_memberships(recorded_state, wanted):
        count = len(list_participants(membership, wanted, absent=recorded_state.absent))
        if count < membership.needed:
            needed = f"{membership.needed} of {len(membership.members)} {membership.role}s"
            reason = f"{membership.service} needs {needed} for this change, and only {count} would take part"
            names = (member.organization for member in list_participants(membership, wanted))
            return require_organizations(recorded_state, names, reason)
    return []


def map_voters(network: Network) -> dict[str, LedgerNode]:
    """Return the nodes that vote according to a preset, by step ID."""
    consensus = (service for service in list_services(network) if service.kind == "consensus")
    return {node.id: node for service in consensus for node in service.quorum.list_nodes()}


def list_membership_effects(
    recorded_state: PermanentFacts, wanted: Network, replaced: Collection[str] = ()
) -> list[Effect]:
    """Return the effects of a preset change on the ledger's member lists.

    The organizations in `replaced` get new keys.
    """
    present = set(list_nodes_with_keys(recorded_state))
    planned = set(list_nodes(wanted))
    effects: dict[tuple[str, str], Effect] = {}
    for recorded in _list_recorded(recorded_state, wanted):
        membership = _reconcile_with_ledger(recorded, recorded_state, wanted)
        absent = list_absent_members(membership, wanted, replaced)
        leaving = [member for member in absent if member.node in present]
        # a ledger remembers the keys of its former members
        returning = [member for member in recorded.members if not member.has_key and member.node in planned]
        for effect in (*_evaluate_departure(membership, absent, leaving), *_evaluate_return(membership, returning)):
            effects.setdefault((effect.code, effect.subject), effect)
    return list(effects.values())


def _reconcile_with_ledger(recorded: Membership, recorded_state: PermanentFacts, wanted: Network) -> Membership:
    """Rebuild a recorded list from the members that the ledger reports, plus the changes that the deployment makes."""
    listed = recorded_state.listed.members.get(recorded.list_name)
    if listed is None:
        return recorded
    planned = set(list_nodes(wanted))
    present = set(list_nodes_with_keys(recorded_state))
    joining = [member for member in recorded.members if member.node in planned - present]
    # Members that can only be matched by count are ambiguous, so assume that the ledger still lists the departing ones.
    candidates = sorted((*recorded.members, *recorded.removed), key=lambda member: member.node in planned)
    members = _identify_members(listed, recorded_state.listed.node_keys, candidates, joining)
    members += [member for member in joining if member not in members]
    staying = tuple(member for member in members if member not in recorded.removed)
    removed = tuple(member for member in members if member in recorded.removed)
    return replace(recorded, members=staying, removed=removed, needed=recorded.count_needed(len(staying)))


def _identify_members(
    listed: Mapping[str, str],
    node_keys: Mapping[tuple[str, str], str],
    candidates: Sequence[Member],
    joining: Collection[Member],
) -> list[Member]:
    """Match each key listed in the ledger to a member.

    A node is identified by its key or, if the key cannot be read, by its name in the ledger. If the ledger does not
    store names, the node is assumed to own one of the remaining keys. Any keys left over belong to unknown members.
    """
    recorded = {member.node: member for member in candidates}
    remaining = dict(listed)
    members = []
    for node, key in node_keys.items():
        if remaining.pop(key, None) is not None:
            members.append(recorded.get(node) or Member(*node, is_recorded=False))
    for member in recorded.values():
        if member.node in node_keys:
            continue
        guess = _guess_key(member, remaining, joining)
        if guess is not None:
            del remaining[guess]
            members.append(member)
    return members + [Member("", name or key, is_recorded=False) for key, name in remaining.items()]


def _guess_key(member: Member, listed: Mapping[str, str], joining: Collection[Member]) -> str | None:
    is_new = member in joining and member.has_key
    names = {member.release} if is_new else {member.release, ""}
    return next((key for key, name in listed.items() if name.partition(".")[0] in names), None)


def _evaluate_departure(membership: Membership, absent: list[Member], leaving: list[Member]) -> Iterator[Effect]:
    """Yield a risk if departing members would break the quorum, or a warning if they would stay listed.

    `absent` are the listed members that will not be running, and `leaving` is the subset that is running now.
    """
    departing = [*leaving, *membership.removed]
    if not departing or not membership.needed:
        return
    subject = membership.subject or ", ".join(dict.fromkeys(member.organization for member in departing))
    spare = len(membership.members) - len(absent) - membership.needed
    if spare < 0 and not any(member.is_recorded for member in (*membership.members, *membership.removed)):
        sentence = f"the {membership.role}s of {membership.service} include {join_names(departing)}, so it may lose its quorum; "
        yield _describe_lost_quorum(membership, subject, sentence)
    elif spare < 0:
        sentence = f"without {join_names(departing)}, {membership.service} would stop permanently: "
        sentence += _describe_remaining(membership, absent)
        result = f"without {join_names(departing)}, {membership.service} has stopped permanently"
        yield replace(_describe_lost_quorum(membership, subject, sentence), result=result)
    elif still_listed := [member for member in leaving if _stays_listed(membership, member)]:
        tolerance = f"its fault tolerance drops to {spare}" if spare else "it cannot tolerate another failure"
        sentence = (
            f"the ledger will still count {join_names(still_listed)} as failed among its {len(membership.members)} "
            f"{membership.role}s, so {tolerance}"
        )
        yield make_effect("member-stays-listed", subject, sentence, "warning")


def _describe_lost_quorum(membership: Membership, subject: str, sentence: str) -> Effect:
    effect = make_effect(membership.code, subject, sentence + membership.advice, "risk", membership.consent)
    return replace(effect, words={LOST_QUORUM: sentence})


def _stays_listed(membership: Membership, member: Member) -> bool:
    return membership.keeps_departed_members or not (member.is_recorded or membership.is_interim)


def _describe_remaining(membership: Membership, absent: Sequence[Member]) -> str:
    """Return a clause about the remaining members to precede the advice, or "" if the list has only one member."""
    total = len(membership.members)
    if total <= 1:
        return ""
    count = f"it needs {membership.needed} of the {total} {membership.role}s that the ledger lists, and {total - len(absent)} would remain"
    unknown_members = [member.release for member in absent if not member.organization]
    if unknown_members:
        count += f" (not counting {join_names(unknown_members)}, which no node in the preset owns)"
    return f"{count}; "


def _evaluate_return(membership: Membership, returning: list[Member]) -> Iterator[Effect]:
    for organization in dict.fromkeys(member.organization for member in returning):
        names = join_names([member for member in returning if member.organization == organization])
        sentence = (
            f"the ledger identifies {names} by keys that were deleted in an earlier removal, and it rejects new ones; "
            "restore these keys from a backup before you allow this"
        )
        yield make_effect(
            "listed-keys-deleted", f"{organization}/{membership.role}", sentence, "risk", KEYS + organization
        )


def keeps_quorum(recorded_state: PermanentFacts, wanted: Network) -> bool:
    """Return whether all of the ledger's member lists keep their quorum during the change to `wanted`."""
    memberships = list_memberships(recorded_state, wanted)
    return all(len(list_participants(membership, wanted)) >= membership.needed for membership in memberships)
