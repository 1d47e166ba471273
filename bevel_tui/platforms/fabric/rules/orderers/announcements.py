"""Say what a change of orderers means: who gets which blocks, who must sign later changes, and what to do afterwards."""

from __future__ import annotations

from collections.abc import Iterator, Sequence

from bevel_tui.platforms.common.membership import ADMISSION_UNDONE, CONSENTER_JOINS, CONSENTER_LEAVES
from bevel_tui.platforms.common.quorums import count_majority
from bevel_tui.platforms.fabric.channel_members import owner_of
from bevel_tui.platforms.fabric.history import ChannelHistory
from bevel_tui.platforms.fabric.names import channels, fabric_roles, list_partners
from bevel_tui.platforms.fabric.rules.orderers.orderer_change import ConsenterChange
from bevel_tui.records.commands import next_command
from bevel_tui.records.effects import Effect, make_effect
from bevel_tui.records.network import Network
from bevel_tui.text.enumerations import join_names


def describe_changes(changes: Sequence[ConsenterChange], planned: ChannelHistory, wanted: Network) -> Iterator[Effect]:
    """Yield the effects of a deployment on the consenters. `planned` is the history after it."""
    yield from _describe_consenters(changes, joins=True)
    yield from _describe_consenters(changes, joins=False)
    yield from _describe_undone_admissions(planned, wanted)
    yield from _describe_disclosures(changes, planned, wanted)
    yield from _describe_signers(changes)
    yield from _advise_partners(changes, wanted)
    if any(change.newcomers for change in changes):
        sentence = f"afterwards, make a new backup, and update the clients' files with `{next_command('connect --force').spell()}`"
        result = (
            f"make a new backup now, and update the clients' files with `{next_command('connect --force').spell()}`"
        )
        yield make_effect("orderers-changed", "backup", sentence, result=result)


def _name_channels(names: Sequence[str]) -> str:
    return f"channel{'s' if len(names) > 1 else ''} {join_names(names)}"


def _describe_consenters(changes: Sequence[ConsenterChange], *, joins: bool) -> Iterator[Effect]:
    """Yield one effect for all orderers that join or leave the same channels."""
    channels_by_orderer: dict[str, list[str]] = {}
    for change in changes:
        for orderer in change.added if joins else change.removed:
            channels_by_orderer.setdefault(orderer, []).append(change.channel)
    groups: dict[str, list[str]] = {}
    for orderer, names in channels_by_orderer.items():
        groups.setdefault(_name_channels(names), []).append(orderer)
    for where, orderers in groups.items():
        sentence, result = _CONSENTER_SENTENCES[joins, len(orderers) > 1]
        words = {"orderers": join_names(orderers), "where": where}
        code = CONSENTER_JOINS if joins else CONSENTER_LEAVES
        owners = ", ".join(dict.fromkeys(map(owner_of, orderers)))
        yield make_effect(code, owners, sentence.format(**words), result=result.format(**words))


#: (whether they join, whether there are several) -> the sentences before and after the run
_CONSENTER_SENTENCES = {
    (True, False): ("{orderers} becomes a consenter of {where}", "{orderers} became a consenter of {where}"),
    (True, True): ("{orderers} become consenters of {where}", "{orderers} became consenters of {where}"),
    (False, False): (
        "{orderers} is removed as a consenter of {where}",
        "{orderers} was removed as a consenter of {where}",
    ),
    (False, True): (
        "{orderers} are removed as consenters of {where}",
        "{orderers} were removed as consenters of {where}",
    ),
}


def _describe_undone_admissions(planned: ChannelHistory, wanted: Network) -> Iterator[Effect]:
    """Yield an effect for each organization that leaves the Orderer group without having had a consenter."""
    managed = {channel.name for channel in channels(wanted)}
    channels_by_owner: dict[str, list[str]] = {}
    for update in planned.updates:
        if update.kind == "group" and update.is_awaited and not update.joins and update.channel in managed:
            channels_by_owner.setdefault(update.organization, []).append(update.channel)
    for owner, names in channels_by_owner.items():
        group = f"the ordering organizations of {_name_channels(names)}"
        yield make_effect(ADMISSION_UNDONE, owner, f"{owner} leaves {group}", result=f"{owner} left {group}")


def _describe_disclosures(
    changes: Sequence[ConsenterChange], planned: ChannelHistory, wanted: Network
) -> Iterator[Effect]:
    """Warn about each organization that starts to store the blocks of a channel in which it does not participate."""
    newcomers = {change.channel: change.newcomers for change in changes}
    admitted = {name for names in newcomers.values() for name in names}
    for index, organization in enumerate(wanted.organizations):
        name = organization.name
        roles = fabric_roles(organization)
        # ordering other organizations' channels is the purpose of the founder, and of an organization without peers
        is_unexpected = bool(index and roles.orderers and roles.peers) or name in admitted
        disclosed = []
        for channel in channels(wanted):
            is_new = channel.name in planned.new_channels and is_unexpected
            if (is_new or name in newcomers.get(channel.name, ())) and name not in channel.participants:
                disclosed.append(channel.name)
        if disclosed:
            blocks = f"all blocks of {_name_channels(disclosed)}, although it is not a participant"
            sentence = f"as an ordering organization, {name} receives {blocks}; this cannot be undone"
            result = f"as an ordering organization, {name} has {blocks}"
            yield make_effect("blocks-disclosed", name, sentence, "warning", result=result)


def _describe_signers(changes: Sequence[ConsenterChange]) -> Iterator[Effect]:
    """Warn that more organizations have a say in the Orderer group, which holds the consenters and batch settings."""
    effects = []
    for change in changes:
        owners = change.owners
        if not change.newcomers or len(owners) < 2:
            continue
        signers = f"{count_majority(len(owners))} of {join_names(owners)}"
        if len(owners) == 2:
            signers = f"both {join_names(owners)}"
        sentence = f"later changes to orderers and batch settings, including a rollback, must be signed by {signers}"
        if len(owners) == 2:
            sentence += "; back up the keys of both, because neither can sign alone"
        effects.append(make_effect("ordering-signers", ", ".join(owners), sentence, "warning"))
    yield from dict.fromkeys(effects)


def _advise_partners(changes: Sequence[ConsenterChange], wanted: Network) -> Iterator[Effect]:
    for name in dict.fromkeys(name for change in changes for name in list_partners(wanted, change.channel)):
        sentence = (
            f"send {name} new files from `bevel-tui connect`, and ask it to restart its peers once the orderers have "
            "changed; until then, they may send transactions to the old orderers"
        )
        yield make_effect("partner-needs-orderers", name, sentence, "warning")
