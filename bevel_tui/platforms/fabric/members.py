"""List the consenters of a Fabric network's channels, before and after a deployment. This module does no I/O."""

from __future__ import annotations

import hashlib
from collections.abc import Container, Iterator, Mapping
from dataclasses import replace

from bevel_tui.platforms.common.certificates.enrolment_records import read_public_key
from bevel_tui.platforms.common.membership import Member, Membership
from bevel_tui.platforms.common.naming import NamedRelease
from bevel_tui.platforms.common.permanent_facts import PermanentFacts
from bevel_tui.platforms.common.quorums import count_majority
from bevel_tui.platforms.fabric.channel_members import Update, UpdatePlanner, name_list, withdraw_update
from bevel_tui.platforms.fabric.endorsement.channel_policies import list_channels_to_read
from bevel_tui.platforms.fabric.history import ChannelHistory, plan_changes, read_facts
from bevel_tui.platforms.fabric.names import channels, fabric_roles, has_system_channel
from bevel_tui.records.effects import CHANNEL
from bevel_tui.records.network import Network, Organization

ROLES = ("orderer",)
_ADVICE = "first reduce the number of orderers in the organization that is leaving, then deploy"
_RESUME_FIRST = "first deploy the previous preset, because orderers must be running to vote on their removal"


def list_memberships(recorded_state: PermanentFacts, wanted: Network) -> Iterator[Membership]:
    """Yield two sets of consenters per channel: those that must accept the updates, and those that remain afterwards."""
    facts = read_facts(recorded_state)
    unfinished = _undo_open_updates(facts)
    planned, planner = plan_changes(recorded_state, wanted)
    signers = {organization.name for organization in recorded_state.add_leaving(wanted).organizations}
    updated_channels = _list_updated_channels(planned, planner)
    if not has_system_channel(wanted):
        updated_channels |= list_channels_to_read(recorded_state, planned, wanted)
    for channel in (channel.name for channel in channels(wanted) if channel.name in facts.participants):
        before = _list_consenters(unfinished, channel, signers, recorded_state.uninstalled)
        has_uninstalled = any(member.node in recorded_state.uninstalled for member in before)
        after = _list_consenters(planned, channel, set())
        membership = Membership(
            service=f"channel {channel}",
            role="orderer",
            members=after,
            needed=count_majority(len(after)),
            list_name=name_list(channel, "consenters"),
            count_needed=count_majority,
            readers=_list_readers(recorded_state.applied, channel),
            former=_list_former_consenters(facts, channel),
            has_updates=channel in updated_channels,
            advice=_RESUME_FIRST if has_uninstalled else _ADVICE,
            keeps_departed_members=False,
            code="too-few-consenters",
            subject=channel,
            consent=f"{CHANNEL}{channel}",
        )
        yield replace(membership, members=before, needed=count_majority(len(before)), is_interim=True)
        remaining = {member.node for member in after}
        yield replace(membership, removed=tuple(member for member in before if member.node not in remaining))


def _undo_open_updates(facts: ChannelHistory) -> ChannelHistory:
    """Return the history without an interrupted run's removals, and without the updates that it never submitted."""
    updates: list[Update] = []
    for update in facts.updates:
        is_open_removal = update.kind == "consenter" and update.is_awaited and not update.joins
        updates += withdraw_update(update) if is_open_removal or update.state == "prepared" else (update,)
    return replace(facts, updates=tuple(updates))


def _list_readers(network: Network, channel: str) -> tuple[str, ...]:
    """Return this operator's organizations whose peers can return a channel's configuration."""
    if has_system_channel(network):
        return ()
    participants = {name for one in channels(network) if one.name == channel for name in one.participants}
    own = (one for one in network.organizations if one.managed and fabric_roles(one).peers)
    return tuple(one.name for one in own if one.name in participants)


def _list_updated_channels(planned: ChannelHistory, planner: UpdatePlanner) -> set[str]:
    open_channels = {update.channel for update in planned.updates if update.state != "done"}
    return open_channels | {unsigned.update.channel for unsigned in planner.unsigned if unsigned.update.joins}


def _list_former_consenters(ledger: ChannelHistory, channel: str) -> tuple[frozenset[tuple[str, str]], ...]:
    """Return a channel's consenters before each update that changed them."""
    former = []
    for index, update in enumerate(ledger.updates):
        if update.channel == channel and update.orderer:
            earlier = replace(ledger, updates=ledger.updates[:index])
            former.append(frozenset(member.node for member in _list_consenters(earlier, channel, set())))
    return tuple(former)


def _list_consenters(
    ledger: ChannelHistory, channel: str, running: set[str], uninstalled: Container[tuple[str, str]] = ()
) -> tuple[Member, ...]:
    members = []
    for consenter in ledger.list_consenters(channel):
        owner, _, name = consenter.partition("/")
        is_running = owner in running and (owner, name) not in uninstalled
        members.append(Member(owner, name, runs_until_removed=is_running))
    return tuple(members)


def find_key(
    organization: Organization, release: NamedRelease, namespace: str, secrets: Mapping[str, Mapping[str, bytes]]
) -> str:
    """Return the hash of the public key in an orderer's TLS certificate."""
    return hash_public_key(secrets[f"{release.name}-tls"]["servercrt"])


def hash_public_key(certificate: bytes) -> str:
    """Return the SHA-256 of the public key in a PEM certificate. Raft identifies consenters by this key.

    Raise ValueError if the certificate is invalid.
    """
    return hashlib.sha256(read_public_key(certificate)).hexdigest()
