"""The one rule for a ledger's own lists of members: no change leaves one without its quorum for good. Pure.

`stop_rule` is its counterpart for nodes that come back.
"""

from __future__ import annotations

from collections.abc import Collection, Iterator, Mapping
from dataclasses import replace

from bevel_tui.network.stop_rule import join_names
from bevel_tui.platforms.common.membership import Member, Membership, list_nodes, list_nodes_with_keys
from bevel_tui.platforms.common.permanent_facts import PermanentFacts
from bevel_tui.platforms.registry import platform
from bevel_tui.records.effects import Effect, make_effect
from bevel_tui.records.network import Network

#: the beginning of the names that let listed nodes return; the organization follows
KEYS = "keys/"


def list_memberships(past: PermanentFacts, wanted: Network | None = None) -> list[Membership]:
    """The lists that the ledger has on its way to `wanted`. Without `wanted`, those that it has now."""
    return list(platform(past.founding.platform.type).list_memberships(past, wanted or past.applied))


def list_absent_members(membership: Membership, network: Network, replaced: Collection[str] = ()) -> list[Member]:
    """The members for which no node of `network` has the key. The organizations in `replaced` get new keys."""
    nodes = {node for node in list_nodes(network) if node[0] not in replaced}
    return [one for one in membership.members if not (one.runs_until_removed or (one.has_key and one.node in nodes))]


def list_membership_effects(
    past: PermanentFacts, wanted: Network, replaced: Collection[str] = (), listed: Mapping[str, str] | None = None
) -> list[Effect]:
    """What a change of the preset does to the ledger's lists. The organizations in `replaced` get new keys.

    `listed` is the ledger's own answer: the name of each member by its key. Without it, the records count.
    """
    present, planned = set(list_nodes_with_keys(past)), set(list_nodes(wanted))
    effects: dict[tuple[str, str], Effect] = {}
    for recorded in list_memberships(past, wanted):
        membership = recorded if listed is None else _correct_by_ledger(recorded, listed, planned - present)
        absent = list_absent_members(membership, wanted, replaced)
        leaving = [member for member in absent if member.node in present]
        # a ledger remembers the keys of members that it no longer counts
        returning = [member for member in recorded.members if not member.has_key and member.node in planned]
        for effect in (*_judge_departure(membership, absent, leaving), *_judge_return(membership, returning)):
            effects.setdefault((effect.code, effect.subject), effect)
    return list(effects.values())


def _correct_by_ledger(
    recorded: Membership, listed: Mapping[str, str], joining: Collection[tuple[str, str]]
) -> Membership:
    """The list with the members that the ledger counts, and those that join. Nobody vouches for one that no record knows."""
    if recorded.count_needed is None:
        return recorded
    known = {member.release: member for member in recorded.members}
    members = [known.get(name) or Member("an unknown organization", name) for name in listed.values()]
    members += [member for member in recorded.members if member.node in joining and member not in members]
    return replace(recorded, members=tuple(members), needed=recorded.count_needed(len(members)))


def _judge_departure(membership: Membership, absent: list[Member], leaving: list[Member]) -> Iterator[Effect]:
    if not leaving or not membership.needed:
        return
    total, role = len(membership.members), membership.role
    remaining, names = total - len(absent), join_names(leaving)
    subject = membership.subject or ", ".join(dict.fromkeys(member.organization for member in leaving))
    if remaining < membership.needed:
        count = (
            f"it needs {membership.needed} of the {total} {role}s that the ledger lists, and {remaining} would remain"
        )
        sentence = f"without {names}, {membership.service} would stop for good: {f'{count}; ' if total > 1 else ''}"
        yield make_effect(membership.code, subject, sentence + membership.advice, "risk", membership.consent)
    elif membership.keeps_leavers:
        spare = remaining - membership.needed
        sentence = (
            f"the ledger keeps {names} in its list of {total} {role}s as failed, so it tolerates the failure of "
            f"{spare or 'no'} more"
        )
        yield make_effect("member-stays-listed", subject, sentence, "warning")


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
