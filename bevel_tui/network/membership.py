"""The one rule for a ledger's own lists of members: no change leaves one without its quorum for good. Pure.

`stop_rule` is its counterpart for nodes that come back.
"""

from __future__ import annotations

from collections.abc import Collection, Iterator, Mapping, Sequence
from dataclasses import replace

from bevel_tui.platforms.common.membership import Member, Membership, list_nodes, list_nodes_with_keys
from bevel_tui.platforms.common.permanent_facts import PermanentFacts
from bevel_tui.platforms.registry import platform
from bevel_tui.records.effects import Effect, make_effect
from bevel_tui.records.network import Network
from bevel_tui.records.text.enumerations import join_names

#: the beginning of the names that let listed nodes return; the organization follows
KEYS = "keys/"


def list_memberships(past: PermanentFacts, wanted: Network | None = None) -> list[Membership]:
    """The lists that the ledger has on its way to `wanted`. Without `wanted`, those that it has now.

    The ledger's answer (`past.listed`) outweighs the records.
    """
    wanted = wanted or past.applied
    return [_correct_by_ledger(recorded, past, wanted) for recorded in _list_recorded(past, wanted)]


def _list_recorded(past: PermanentFacts, wanted: Network) -> list[Membership]:
    module = platform(past.founding.platform.type).members()
    return [] if module is None else list(module.list_memberships(past, wanted))


def needs_ledger_lists(past: PermanentFacts, wanted: Network, replaced: Collection[str] = ()) -> bool:
    """Whether the ledger's answer matters for a change. Any node that loses its key may have been voted in by hand."""
    kind = platform(past.founding.platform.type)
    module = kind.members()
    if module is None or "member_reader" not in kind.modules:
        return False
    staying = {node for node in list_nodes(wanted) if node[0] not in replaced}
    if any(node not in staying for role in module.ROLES for node in list_nodes_with_keys(past, role)):
        return True
    return any(membership.has_updates for membership in module.list_memberships(past, wanted))


def list_absent_members(membership: Membership, network: Network, replaced: Collection[str] = ()) -> list[Member]:
    """The members for which no node of `network` has the key. The organizations in `replaced` get new keys."""
    nodes = {node for node in list_nodes(network) if node[0] not in replaced}
    return [one for one in membership.members if not (one.runs_until_removed or (one.has_key and one.node in nodes))]


def list_membership_effects(past: PermanentFacts, wanted: Network, replaced: Collection[str] = ()) -> list[Effect]:
    """What a change of the preset does to the ledger's lists. The organizations in `replaced` get new keys."""
    present = set(list_nodes_with_keys(past))
    planned = set(list_nodes(wanted))
    effects: dict[tuple[str, str], Effect] = {}
    for recorded in _list_recorded(past, wanted):
        membership = _correct_by_ledger(recorded, past, wanted)
        absent = list_absent_members(membership, wanted, replaced)
        leaving = [member for member in absent if member.node in present]
        # a ledger remembers the keys of members that it no longer counts
        returning = [member for member in recorded.members if not member.has_key and member.node in planned]
        for effect in (*_judge_departure(membership, absent, leaving), *_judge_return(membership, returning)):
            effects.setdefault((effect.code, effect.subject), effect)
    return list(effects.values())


def _correct_by_ledger(recorded: Membership, past: PermanentFacts, wanted: Network) -> Membership:
    """The list with the members that the ledger has, and with the changes that the deployment makes."""
    listed = past.listed.members.get(recorded.list_name)
    if listed is None:
        return recorded
    planned = set(list_nodes(wanted))
    present = set(list_nodes_with_keys(past))
    joining = [member for member in recorded.members if member.node in planned - present]
    # If the ledger lacks some of the members that only a count can recognize, it may still have those that leave.
    candidates = sorted((*recorded.members, *recorded.removed), key=lambda member: member.node in planned)
    members = _identify_members(listed, past.listed.node_keys, candidates, joining)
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
    """The member behind each listed key.

    A node is recognized by its key. If its key cannot be read, it is recognized by the ledger's name for it. If the ledger
    has no names, it is taken for the owner of one of the remaining keys. All other keys are those of strangers.
    """
    recorded = {member.node: member for member in candidates}
    remaining = dict(listed)
    members = []
    for node, key in node_keys.items():
        if remaining.pop(key, None) is not None:
            members.append(recorded.get(node) or Member(*node, is_recorded=False))
    for member in recorded.values():
        if member.node not in node_keys and (guess := _guess_key(member, remaining, joining)) is not None:
            del remaining[guess]
            members.append(member)
    return members + [Member("", name or key, is_recorded=False) for key, name in remaining.items()]


def _guess_key(member: Member, listed: Mapping[str, str], joining: Collection[Member]) -> str | None:
    is_new = member in joining and member.has_key
    names = {member.release} if is_new else {member.release, ""}
    return next((key for key, name in listed.items() if name.partition(".")[0] in names), None)


def _judge_departure(membership: Membership, absent: list[Member], leaving: list[Member]) -> Iterator[Effect]:
    """`absent` are the listed members that will not run, and `leaving` those of them that run now."""
    departing = [*leaving, *membership.removed]
    if not departing or not membership.needed:
        return
    subject = membership.subject or ", ".join(dict.fromkeys(member.organization for member in departing))
    spare = len(membership.members) - len(absent) - membership.needed
    if spare < 0:
        sentence = f"without {join_names(departing)}, {membership.service} would stop for good: "
        sentence += _count_remaining(membership, absent) + membership.advice
        yield make_effect(membership.code, subject, sentence, "risk", membership.consent)
    elif kept := [member for member in leaving if _stays_listed(membership, member)]:
        sentence = (
            f"the ledger keeps {join_names(kept)} in its list of {len(membership.members)} {membership.role}s as failed, "
            f"so it tolerates the failure of {spare or 'no'} more"
        )
        yield make_effect("member-stays-listed", subject, sentence, "warning")


def _stays_listed(membership: Membership, member: Member) -> bool:
    return membership.keeps_leavers or not (member.is_recorded or membership.is_interim)


def _count_remaining(membership: Membership, absent: Sequence[Member]) -> str:
    """A clause that precedes the advice. A list with one member needs none."""
    total = len(membership.members)
    if total <= 1:
        return ""
    count = f"it needs {membership.needed} of the {total} {membership.role}s that the ledger lists, and {total - len(absent)} would remain"
    strangers = [member.release for member in absent if not member.organization]
    if strangers:
        count += f" (bevel-tui does not count on {join_names(strangers)}, which no node of the preset owns)"
    return f"{count}; "


def _judge_return(membership: Membership, returning: list[Member]) -> Iterator[Effect]:
    for organization in dict.fromkeys(member.organization for member in returning):
        names = join_names([member for member in returning if member.organization == organization])
        sentence = (
            f"the ledger knows {names} by keys that an earlier removal has deleted, and does not accept new ones; "
            "consent only after you have restored these keys from a backup"
        )
        yield make_effect(
            "listed-keys-deleted", f"{organization}/{membership.role}", sentence, "risk", KEYS + organization
        )


def keeps_quorum(past: PermanentFacts, wanted: Network) -> bool:
    """Whether every list of the ledger keeps its quorum on the way to `wanted`."""
    memberships = list_memberships(past, wanted)
    return all(len(one.members) - len(list_absent_members(one, wanted)) >= one.needed for one in memberships)
