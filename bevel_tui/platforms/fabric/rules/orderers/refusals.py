"""Refuse the changes to orderers that channel updates cannot make, or that would stop a channel."""

from __future__ import annotations

from collections.abc import Iterator, Sequence

from bevel_tui.platforms.common.permanent_facts import PermanentFacts
from bevel_tui.platforms.common.quorums import count_majority
from bevel_tui.platforms.fabric.channel_members import list_orderers, owner_of
from bevel_tui.platforms.fabric.configuration.capabilities import V3_0, has_v3_capability
from bevel_tui.platforms.fabric.history import ChannelHistory, list_organizations_with_keys, read_facts
from bevel_tui.platforms.fabric.names import channels, fabric_roles, has_system_channel
from bevel_tui.platforms.fabric.rules.orderers.orderer_change import ConsenterChange
from bevel_tui.records.effects import CHANNEL, GENESIS, Effect, make_effect
from bevel_tui.records.network import Network, Organization
from bevel_tui.text.enumerations import join_names

_SYSTEM_CHANNEL = (
    "with Fabric 2.2, the system channel lists the orderers, and new orderers need that channel's latest "
    "block; Bevel has playbooks for this task, but no chart"
)


def check_orderer_counts(recorded_state: PermanentFacts, wanted: Network) -> Iterator[Effect]:
    """Refuse each organization's number of orderers if the running network cannot get there."""
    known = list_organizations_with_keys(recorded_state)
    for index, organization in enumerate(wanted.organizations):
        path = f"organizations[{index}].fabric"
        if has_system_channel(wanted):
            yield from _check_fixed_count(recorded_state, organization, path)
        elif organization.name in known:
            yield from _check_first_node(recorded_state, organization, path)
            yield from _check_admission(recorded_state, wanted, organization, path)
        else:
            yield from _check_old_consenters(recorded_state, wanted, organization)
            yield from _check_admission(recorded_state, wanted, organization, path)


def _count_orderers(network: Network, organization: str) -> int:
    return [*map(owner_of, list_orderers(network))].count(organization)


def _check_fixed_count(recorded_state: PermanentFacts, organization: Organization, path: str) -> Iterator[Effect]:
    count = fabric_roles(organization).orderers
    founded = _count_orderers(recorded_state.founding, organization.name)
    if count != founded and (count or organization.name in list_organizations_with_keys(recorded_state)):
        yield Effect(f"{path}.orderers", str(founded), str(count), "found", GENESIS, _SYSTEM_CHANNEL)


def _check_first_node(recorded_state: PermanentFacts, organization: Organization, path: str) -> Iterator[Effect]:
    """Refuse to remove the node whose release enrols the organization's other nodes."""
    name = organization.name
    previous = next((one for one in recorded_state.applied.organizations if one.name == name), organization)
    field = "orderers" if fabric_roles(recorded_state.joined.get(name, previous)).orderers else "peers"
    count = getattr(fabric_roles(previous), field)
    if count and not getattr(fabric_roles(organization), field):
        reason = (
            f"{name} joined the network with {field}, and the first of them enrols its other nodes. "
            f"Keep one, or remove {name} from the preset, deploy, and add it again without {field}"
        )
        yield Effect(f"{path}.{field}", str(count), "0", "found", GENESIS, reason)


def _check_admission(
    recorded_state: PermanentFacts, wanted: Network, organization: Organization, path: str
) -> Iterator[Effect]:
    """Refuse an organization's first orderers where it cannot be added to the channels' Orderer group."""
    facts = read_facts(recorded_state)
    name = organization.name
    count = fabric_roles(organization).orderers
    existing = [channel.name for channel in channels(wanted) if channel.name in facts.consenters]
    entered = [channel for channel in existing if name not in map(owner_of, facts.list_consenters(channel))]
    if not count or not entered:
        return
    adopted = [one.name for one in wanted.organizations if one.state == "existing"]
    # [fabric: common/channelconfig/orderer.go]
    strict = [channel for channel in entered if has_v3_capability(recorded_state, channel)]
    if adopted:
        reason = (
            f"a network with adopted organizations ({join_names(adopted)}) cannot get another ordering organization, "
            "because bevel-tui cannot make the adopted nodes trust and use its orderers"
        )
    elif strict:
        reason = (
            f"{V3_0} is a capability of {join_names(strict)}. It requires an endpoint for every ordering "
            "organization, so clients would be sent to the new orderer before it can serve them"
        )
    else:
        return
    yield Effect(f"{path}.orderers", "0", str(count), "found", GENESIS, reason)


def _check_old_consenters(
    recorded_state: PermanentFacts, wanted: Network, organization: Organization
) -> Iterator[Effect]:
    """Refuse orderers with new keys under a name whose old certificates are still in a channel's Orderer group."""
    facts = read_facts(recorded_state)
    name = organization.name
    for channel in channels(wanted) if fabric_roles(organization).orderers else ():
        if name in map(owner_of, facts.list_consenters(channel.name)):
            sentence = (
                f"{name} left the network, but {channel.name} still lists its old orderers and certificates: "
                "use a different name for the organization"
            )
            yield make_effect("old-certificates", channel.name, sentence, "risk", CHANNEL + channel.name)


def check_dropped_channels(
    recorded_state: PermanentFacts, planned: ChannelHistory, wanted: Network, changes: Sequence[ConsenterChange]
) -> Iterator[Effect]:
    """Refuse to stop a channel that is no longer in the preset. It gets no updates, so it keeps its consenters."""
    running = {*list_orderers(recorded_state.deployed), *list_orderers(recorded_state.applied)}
    staying = set(list_orderers(wanted))
    for channel in sorted(planned.consenters.keys() - {one.name for one in channels(wanted)}):
        consenters = planned.list_consenters(channel)
        leaving = [name for name in consenters if name in running - staying]
        remaining = [name for name in consenters if name in running & staying]
        needed = count_majority(len(consenters))
        advice = f"Add {channel} to the preset again, so that its orderers change too"
        if len(remaining) < needed <= len(remaining) + len(leaving):
            sentence = (
                f"without {join_names(leaving)}, channel {channel} would stop permanently: it is no longer in the "
                f"preset, but still needs {needed} of its {len(consenters)} orderers. {advice}"
            )
            result = f"without {join_names(leaving)}, channel {channel} has stopped permanently"
            yield make_effect("too-few-consenters", channel, sentence, "risk", CHANNEL + channel, result=result)
        elif len(remaining) >= needed and (leaving or changes):
            sentence = (
                f"channel {channel} is no longer in the preset, so it still depends on {needed} of "
                f"{join_names(remaining)}. {advice}"
            )
            yield make_effect("consenters-unchanged", channel, sentence, "warning")
