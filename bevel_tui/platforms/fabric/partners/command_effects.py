"""Fabric's `partners` module, which says what each command means for the external organizations."""

from __future__ import annotations

from collections.abc import Iterator

from bevel_tui.platforms.common.definition.changes import Occasion
from bevel_tui.platforms.common.permanent_facts import PermanentFacts
from bevel_tui.platforms.common.quorums import count_majority
from bevel_tui.platforms.fabric.channel_members import name_list
from bevel_tui.platforms.fabric.history import get_channel_history
from bevel_tui.platforms.fabric.msp import MspPart
from bevel_tui.platforms.fabric.names import channels, fabric_roles, list_all_participants, list_partners
from bevel_tui.platforms.fabric.settings import ExternalOrganization
from bevel_tui.records.commands import bevel_tui_command
from bevel_tui.records.effects import Effect, make_effect
from bevel_tui.records.errors import BevelError, Code
from bevel_tui.records.network import Network
from bevel_tui.text.enumerations import join_names

_SENTENCES = {
    "stop": "the peers of {partners} get no blocks and cannot submit transactions while the orderers are stopped",
    "purge": "the peers of {partners} lose these orderers permanently, but keep their copies of the ledger",
    "restore": "the peers of {partners} may have blocks and membership changes that this backup is missing. If the "
    "orderers lose those blocks, these peers must stop before the orderers start (docs/recovery.md#fabric-peers-that-are-ahead)",
    "export": "an export cannot admit {partners}, because an admission depends on the channel's recorded history",
}


def is_ledger_compared(recorded_state: PermanentFacts) -> bool:
    """Return whether a partner was ever admitted. Only the ledger shows whether it is a member now."""
    return any(update.is_spent for update in get_channel_history(recorded_state).updates)


def refuse_expired_partners(planned_state: PermanentFacts, now: float) -> None:
    """Raise BevelError if a deployment admits a partner whose roots have expired. Existing members are not checked."""
    partners = list_partners(planned_state.applied)
    for update in get_channel_history(planned_state).updates:
        partner = partners.get(update.organization)
        if partner is None or not update.joins or update.state != "planned":
            continue
        members = planned_state.listed.members.get(name_list(update.channel, "Application"), {})
        expiry = partner.definition.find_expiry()
        if expiry.timestamp() < now and partner.definition.msp.id not in members:
            raise BevelError(
                Code.PRESET_INVALID,
                f"{partner.name} cannot join channel {update.channel}, because its root CA or TLS root CA expired on {expiry:%Y-%m-%d}.",
                remedy=f"Ask {partner.name} for a definition with valid certificates.",
            )


def list_plan_notes(network: Network) -> list[str]:
    """Return a note for each partner, because a plan without clusters has no effects that would mention it."""
    notes = []
    for name, partner in list_partners(network).items():
        shared = [channel.name for channel in channels(network) if name in list_partners(network, channel.name)]
        if shared:
            roots = ", ".join(partner.definition.msp.list_fingerprints(MspPart.ROOTS))
            notes.append(
                f"the preset lets {name} read the whole history of {join_names(shared)}; SHA-256 of the root CAs in its definition: {roots}"
            )
    return notes


def describe_occasion(network: Network, occasion: Occasion) -> Iterator[Effect]:
    """Yield the effects on the external organizations that participate in a channel."""
    names = sorted({name for channel in channels(network) for name in list_partners(network, channel.name)})
    if not names:
        return
    partners = join_names(names)
    if occasion == "create":
        yield from _describe_first_admissions(network)
    elif occasion == "renew":
        for organization in network.organizations:
            if fabric_roles(organization).orderers:
                sentence = (
                    f"next, send {organization.name}'s new CA certificate to {partners}; "
                    f"`{bevel_tui_command(network.name, 'connect --force').spell()}` writes it to {network.name}-connection/partners"
                )
                yield make_effect("partners-affected", organization.name, sentence)
    else:
        yield make_effect("partners-affected", partners, _SENTENCES[occasion].format(partners=partners), "warning")


def _describe_first_admissions(network: Network) -> Iterator[Effect]:
    for channel in channels(network):
        partners = list_partners(network, channel.name)
        for partner in partners.values():
            yield from describe_admission(network, partner, channel.name)
        if partners:
            yield describe_majority(
                channel.name, len(channel.participants), len(list_all_participants(network, channel))
            )


def describe_admission(network: Network, partner: ExternalOrganization, channel: str) -> Iterator[Effect]:
    """Yield what the user must know before admitting a partner to a channel."""
    name = partner.name
    msp = partner.definition.msp
    sentence = f"{name} ({msp.id}) joins channel {channel} and can read its whole history, which cannot be undone"
    result = f"{name} ({msp.id}) joined channel {channel} and can read its whole history"
    yield make_effect("partner-joins", name, sentence, "warning", result=result)
    for part, title in ((MspPart.ROOTS, "root CA"), (MspPart.TLS_ROOTS, "TLS root CA")):
        for fingerprint in msp.list_fingerprints(part):
            yield make_effect(
                "partner-root",
                name,
                f"confirm with {name} that its {title} has the SHA-256 fingerprint {fingerprint}",
                "warning",
            )
    yield make_effect(
        "partner-expiry",
        name,
        f"{name} has valid root CAs until {partner.definition.find_expiry():%Y-%m-%d}",
    )
    if network.exposure.source_ranges:
        sentence = f"{name} can only connect if exposure.source_ranges includes the addresses of its peers and clients"
        yield make_effect("partner-source-ranges", name, sentence)


def describe_majority(channel: str, own_count: int, total: int) -> Effect:
    """Return the effect that states a channel's new majority."""
    sentence = f"a majority of channel {channel} becomes {count_majority(total)} of {total} members, of which you operate {own_count}"
    result = f"a majority of channel {channel} is now {count_majority(total)} of {total} members, of which you operate {own_count}"
    return make_effect("majority-changes", channel, sentence, result=result)
