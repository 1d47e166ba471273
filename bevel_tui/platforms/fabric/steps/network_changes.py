"""Plan a Fabric network that has changed since its genesis, with new peers, new channels or different members.

A channel that is added later gets its own genesis release, ``genesis-<channel>``, because the original genesis Job only
runs once. Peers that are added later are not anchor peers. See `channel_updates` for adding and removing organizations
in existing channels.
"""

from __future__ import annotations

import copy
import re
from collections.abc import Container, Sequence
from dataclasses import replace

from bevel_tui.platforms.common.naming import PortMap
from bevel_tui.platforms.common.organizations import find_organization, founder
from bevel_tui.platforms.common.permanent_facts import PermanentFacts
from bevel_tui.platforms.common.step_ids import release_id
from bevel_tui.platforms.fabric import chart_names
from bevel_tui.platforms.fabric.channel_members import list_orderers, owner_of
from bevel_tui.platforms.fabric.charts.patch_names import BLOCK_FROM_PEER, GENESIS_BATCH
from bevel_tui.platforms.fabric.history import get_channel_history
from bevel_tui.platforms.fabric.names import channels, fabric_roles
from bevel_tui.platforms.fabric.steps import channel_updates, planner
from bevel_tui.platforms.fabric.steps.orderer_joins import plan_root_handoffs, require_latest_block
from bevel_tui.platforms.fabric.steps.ordering_changes import follow_ordering_updates
from bevel_tui.platforms.fabric.steps.release_builder import FabricView, revise_step
from bevel_tui.platforms.fabric.steps.restart_reports import add_restart_reports
from bevel_tui.records.network import Network
from bevel_tui.records.steps import HandoffStep, ReleaseStep, Step

#: matches the ConfigMaps that a genesis Job creates for a channel; organization names never contain a dash
_GENESIS_OUTPUT = r"{0}-(genesis|channeltx|[a-z0-9]+-anchortx)"


def steps(network: Network, recorded_state: PermanentFacts, ports: PortMap) -> list[Step]:
    """Return all steps for a network with the given history, except those for the gateways."""
    planned = list(planner.plan_without_updates(network, recorded_state))
    genesis = next(step for step in planned if isinstance(step, ReleaseStep) and step.chart == chart_names.GENESIS)
    founding_channels = {channel.name for channel in channels(recorded_state.founding)}
    later = [channel.name for channel in channels(network) if channel.name not in founding_channels]
    inputs = [step for step in planned if isinstance(step, HandoffStep) and step.target_step == genesis.id]
    # organizations and orderers that were added later are not in any genesis block
    late_ids = {step.id for step in inputs if not _existed_at_creation(step, recorded_state)}
    changed_steps = [
        _adapt_step(step, genesis, later, network, recorded_state) for step in planned if step.id not in late_ids
    ]
    for name in later:
        changed_steps += _plan_channel_genesis(name, genesis, inputs, network, recorded_state)
    changed_steps += plan_root_handoffs(FabricView(network), get_channel_history(recorded_state))
    all_steps = _drop_removed_needs(channel_updates.add_update_steps(network, recorded_state, changed_steps), planned)
    all_steps = [_adapt_further_join(step, recorded_state) for step in all_steps]
    all_steps = follow_ordering_updates(network, recorded_state, all_steps)
    return add_restart_reports(network, get_channel_history(recorded_state), all_steps)


def _adapt_step(
    step: Step, genesis: ReleaseStep, later: Sequence[str], network: Network, recorded_state: PermanentFacts
) -> Step:
    """Adapt a step that was planned for a new network to the running network.

    `later` are the channels that were added after the original genesis.
    """
    if step.id == genesis.id:
        return _restore_original_genesis(genesis, later, recorded_state)
    if isinstance(step, ReleaseStep):
        step = require_latest_block(step, FabricView(network), get_channel_history(recorded_state))
    channel = _find_step_channel(step, later)
    if channel is not None:
        genesis_id = release_id(genesis.cluster, str(genesis.namespace), f"genesis-{channel}")
        return replace(step, needs=tuple(genesis_id if need == genesis.id else need for need in step.needs))
    if isinstance(step, ReleaseStep):
        return _adapt_late_peer(step, network, recorded_state)
    return step


def _list_founding_names(recorded_state: PermanentFacts) -> set[str]:
    return {organization.name for organization in recorded_state.founding.organizations}


def _existed_at_creation(step: HandoffStep, recorded_state: PermanentFacts, channel: str | None = None) -> bool:
    """Return whether the object that a handoff copies to the genesis Job existed when `channel` was created.

    If `channel` is None, this refers to the network's original channels.
    """
    if channel is None and step.organization not in _list_founding_names(recorded_state):
        return False
    ordering = _list_initial_orderers(recorded_state, channel)
    orderer = step.source.name.removesuffix("-tls")
    return not step.source.name.endswith("-tls") or f"{step.organization}/{orderer}" in ordering


def _list_initial_orderers(recorded_state: PermanentFacts, channel: str | None) -> tuple[str, ...]:
    """Return the orderers that `channel` was created with, or those of the original channels if it is None."""
    first = list_orderers(recorded_state.founding)
    return first if channel is None else get_channel_history(recorded_state).consenters.get(channel, first)


def _narrow_genesis(
    genesis: ReleaseStep,
    recorded_state: PermanentFacts,
    names: Container[str],
    members: Container[str],
    orderers: Sequence[str],
) -> ReleaseStep:
    """Restrict the genesis release to the named channels, and to the members and orderers they were created with."""
    values = copy.deepcopy(dict(genesis.values))
    organizations = {entry["name"]: entry for entry in values["organizations"] if entry["name"] in members}
    for owner, entry in organizations.items():
        if "orderers" in entry:
            entry["orderers"] = [node for node in entry["orderers"] if f"{owner}/{node['name']}" in orderers]
    values["organizations"] = list(organizations.values())
    values["channels"] = [channel for channel in values["channels"] if channel["name"] in names]
    owners = organizations.keys() & {owner_of(orderer) for orderer in orderers}
    for channel in values["channels"]:
        participants = get_channel_history(recorded_state).participants.get(channel["name"], channel["participants"])
        channel["orderers"] = [name for name in channel["orderers"] if name in owners]
        channel["participants"] = [name for name in participants if name in organizations]
    has_batch = any("batch" in channel for channel in values["channels"])
    patches = tuple(name for name in genesis.patches if has_batch or name != GENESIS_BATCH)
    return replace(genesis, values=values, patches=patches)


def _find_channel(product: str, channels: Sequence[str]) -> str | None:
    """Return the channel that the genesis Job's ConfigMap `product` belongs to, or None if it is not in `channels`."""
    return next((name for name in channels if re.fullmatch(_GENESIS_OUTPUT.format(name), product)), None)


def _find_step_channel(step: Step, channels: Sequence[str]) -> str | None:
    """Return the channel that a step belongs to, or None if that channel is not in `channels`.

    A step belongs to a channel if it creates the channel, or copies a block or transaction for it.
    """
    if isinstance(step, HandoffStep) and step.source.kind == "ConfigMap":
        return _find_channel(step.source.name, channels)
    if isinstance(step, ReleaseStep) and step.chart in channel_updates.CREATION_CHARTS and step.release in channels:
        return step.release
    return None


def _restore_original_genesis(
    genesis: ReleaseStep, later: Sequence[str], recorded_state: PermanentFacts
) -> ReleaseStep:
    """Return the original genesis release with only its original channels.

    Its values no longer have any effect, but the objects that it created are still in use.
    """
    names = {channel.name for channel in channels(recorded_state.founding)}
    narrowed = _narrow_genesis(
        genesis, recorded_state, names, _list_founding_names(recorded_state), list_orderers(recorded_state.founding)
    )
    produces = tuple(product for product in genesis.produces if _find_channel(product.ref.name, later) is None)
    return revise_step(replace(narrowed, produces=produces), {})


def _plan_channel_genesis(
    name: str, genesis: ReleaseStep, inputs: Sequence[HandoffStep], network: Network, recorded_state: PermanentFacts
) -> list[Step]:
    """Return the genesis release for a channel that was added later, with its own copies of the `inputs` handoffs."""
    members = _list_initial_members(name, network, recorded_state)
    release = f"genesis-{name}"
    target = release_id(genesis.cluster, str(genesis.namespace), release)
    handoffs = [
        replace(step, id=step.id.removesuffix("/genesis") + f"/{release}", target_step=target)
        for step in inputs
        if step.organization in members and _existed_at_creation(step, recorded_state, name)
    ]
    input_ids = {step.id for step in inputs}
    channel_step = replace(
        _narrow_genesis(genesis, recorded_state, {name}, members, _list_initial_orderers(recorded_state, name)),
        id=target,
        release=release,
        files=tuple(step.target_file for step in handoffs if step.target_file),
        needs=(*(need for need in genesis.needs if need not in input_ids), *(step.id for step in handoffs)),
        produces=tuple(product for product in genesis.produces if _find_channel(product.ref.name, [name])),
        once=True,
    )
    # in Fabric 2.2, the system channel already exists
    return [*handoffs, revise_step(channel_step, {"settings": {"generateGenesis": False}})]


def _list_initial_members(name: str, network: Network, recorded_state: PermanentFacts) -> set[str]:
    """Return the organizations that belong in the genesis block of a later channel."""
    channel = next(candidate for candidate in channels(network) if candidate.name == name)
    ordering = [organization.name for organization in network.organizations if fabric_roles(organization).orderers]
    return {
        *get_channel_history(recorded_state).participants.get(name, channel.participants),
        *ordering,
        founder(network).name,
    }


def _adapt_late_peer(step: ReleaseStep, network: Network, recorded_state: PermanentFacts) -> ReleaseStep:
    """Adjust the values of a peer, or of its channel join, if the peer was added after its organization joined."""
    joined = recorded_state.joined.get(step.organization or "")
    if joined is None or step.chart not in (chart_names.PEER, chart_names.CHANNEL_JOIN):
        return step
    initial_roles = fabric_roles(joined)
    if step.chart == chart_names.CHANNEL_JOIN:
        is_late = _parse_peer_index(step.values["peer"]["name"]) >= initial_roles.peers
        return revise_step(step, {"peer": {"addPeerValue": True, "type": "general"}}) if is_late else step
    # the CLI stays with its current peer, even though that is no longer the last one
    index = _parse_peer_index(step.release)
    if index >= initial_roles.peers:
        late = revise_step(step, {"certs": {"settings": {"addPeerValue": True, "createConfigMaps": False}}})
        return revise_step(late, {"peer": {"cliEnabled": False}}) if initial_roles.cli else late
    had_cli = initial_roles.cli and index == initial_roles.peers - 1
    if had_cli and fabric_roles(find_organization(network, joined.name)).cli:
        return revise_step(step, {"peer": {"cliEnabled": True}})
    return step


def _adapt_further_join(step: Step, recorded_state: PermanentFacts) -> Step:
    """Let a later peer of an organization without orderers join while the founder is absent."""
    if not isinstance(step, ReleaseStep) or not step.values.get("peer", {}).get("addPeerValue"):
        return step
    joined = recorded_state.joined[str(step.organization)]
    return step if fabric_roles(joined).orderers else replace(step, patches=(*step.patches, BLOCK_FROM_PEER))


def _parse_peer_index(peer: str) -> int:
    digits = peer.removeprefix("peer")
    return int(digits) if digits.isdigit() else 0


def _drop_removed_needs(remaining: Sequence[Step], planned: Sequence[Step]) -> list[Step]:
    """Return the `remaining` steps without their dependencies on planned steps that have been removed."""
    removed_ids = {step.id for step in planned} - {step.id for step in remaining}
    cleaned = []
    for step in remaining:
        needs = tuple(need for need in step.needs if need not in removed_ids)
        cleaned.append(step if needs == step.needs else replace(step, needs=needs))
    return cleaned
