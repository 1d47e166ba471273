"""Steps for Fabric networks that have changed since their genesis: new peers, new channels, other members.

A later channel gets its own genesis release, ``genesis-<channel>``, because the first one's Job runs only once. Later
peers of an organization are not anchors. `channel_updates` adds and removes organizations in existing channels.
"""

from __future__ import annotations

import copy
import re
from collections.abc import Collection, Mapping, Sequence
from dataclasses import replace
from typing import Any

from bevel_tui.platforms.common import release_steps
from bevel_tui.platforms.common.naming import PortMap
from bevel_tui.platforms.common.organizations import founder, namespace_of
from bevel_tui.platforms.common.permanent_facts import PermanentFacts
from bevel_tui.platforms.common.step_ids import release_id
from bevel_tui.platforms.fabric.channel_members import list_orderers
from bevel_tui.platforms.fabric.history import channels_of
from bevel_tui.platforms.fabric.names import channels, fabric_roles, releases
from bevel_tui.platforms.fabric.steps import channel_updates, planner
from bevel_tui.platforms.fabric.steps.earlier_chart_forms import earlier_forms
from bevel_tui.records.network import Network, Organization
from bevel_tui.records.steps import HandoffStep, ReleaseStep, Step

#: products of a genesis Job for a channel; names of organizations contain no dash
_MADE = r"{0}-(genesis|channeltx|[a-z0-9]+-anchortx)"


def steps(network: Network, past: PermanentFacts, ports: PortMap) -> list[Step]:
    """All steps of a network with that past, except the gateways'."""
    founding_channels = channels(past.founding)
    later = [
        channel.name
        for channel in channels(network)
        if channel.name not in {founding_channel.name for founding_channel in founding_channels}
    ]
    planned = list(planner.steps(network))
    genesis = _find_genesis(network, planned)
    if genesis is None:
        return planned
    changed_steps: list[Step] = []
    for step in planned:
        if step.id == genesis.id:
            changed_steps.append(_as_founded(genesis, network, past))
        elif isinstance(step, HandoffStep) and step.target_step == genesis.id and not _existed_at_creation(step, past):
            continue  # its organization or orderer came later: it is in no genesis block
        elif (channel_name := _channel_of(step, later)) is not None:
            genesis_id = release_id(genesis.cluster, str(genesis.namespace), f"genesis-{channel_name}")
            changed_steps.append(
                replace(step, needs=tuple(genesis_id if need == genesis.id else need for need in step.needs))
            )
        elif isinstance(step, ReleaseStep):
            changed_steps.append(_late_definition(_late_peer(step, network, past), past))
        else:
            changed_steps.append(step)
    for name in later:
        changed_steps += _channel_genesis(name, genesis, network, past, planned)
    changed_steps = channel_updates.add_update_steps(network, past, changed_steps)
    present_ids = {step.id for step in changed_steps}
    return [_drop_removed_needs(step, present_ids, planned) for step in changed_steps]


def _founding_names(past: PermanentFacts) -> set[str]:
    return {organization.name for organization in past.founding.organizations}


def _existed_at_creation(step: HandoffStep, past: PermanentFacts, channel: str | None = None) -> bool:
    """Whether an input of a genesis Job existed when its channel was created. None: the first channels."""
    if channel is None and step.organization not in _founding_names(past):
        return False
    ordering = _first_orderers(past, channel)
    orderer = step.source.name.removesuffix("-tls")
    return not step.source.name.endswith("-tls") or f"{step.organization}/{orderer}" in ordering


def _first_orderers(past: PermanentFacts, channel: str | None) -> tuple[str, ...]:
    """The orderers of a channel at its creation, or of the first channels."""
    first = list_orderers(past.founding)
    return first if channel is None else channels_of(past).consenters.get(channel, first)


def _with_orderers(organizations: Sequence[Mapping[str, Any]], ordering: Sequence[str]) -> list[dict[str, Any]]:
    """The organizations for a genesis, with only these orderers."""
    return [
        {
            **organization,
            "orderers": [
                node for node in organization["orderers"] if f"{organization['name']}/{node['name']}" in ordering
            ],
        }
        if "orderers" in organization
        else dict(organization)
        for organization in organizations
    ]


def _first_orderer_groups(
    candidates: Sequence[str], ordering: Sequence[str], present_names: Collection[str]
) -> list[str]:
    """The orderer organizations of a channel at its creation."""
    groups = {name.partition("/")[0] for name in ordering}
    return [name for name in candidates if name in groups and name in present_names]


def _find_genesis(network: Network, planned: Sequence[Step]) -> ReleaseStep | None:
    first = founder(network)
    release = next(release.name for release in releases(network, first) if release.role == "genesis")
    name = release_id(first.cluster, namespace_of(network, first), release)
    return next((step for step in planned if isinstance(step, ReleaseStep) and step.id == name), None)


def _find_channel(product: str, channels: Sequence[str]) -> str | None:
    """The one of `channels` for which a genesis Job makes the ConfigMap `product`."""
    return next((name for name in channels if re.fullmatch(_MADE.format(name), product)), None)


def _channel_of(step: Step, channels: Sequence[str]) -> str | None:
    """The one of `channels` that a release creates, or whose block or transaction a handoff copies."""
    if isinstance(step, HandoffStep) and step.source.kind == "ConfigMap":
        return _find_channel(step.source.name, channels)
    makes = ("fabric-osnadmin-channel-create", "fabric-channel-create")
    if isinstance(step, ReleaseStep) and step.chart in makes and step.release in channels:
        return step.release
    return None


def _as_founded(genesis: ReleaseStep, network: Network, past: PermanentFacts) -> ReleaseStep:
    """The first genesis with its original channels. Its values have no further effect, but its products are still in
    use."""
    founding_channels = {channel.name for channel in channels(past.founding)}
    values = copy.deepcopy(dict(genesis.values))
    founders = [
        organization
        for organization in values.get("organizations", ())
        if organization["name"] in _founding_names(past)
    ]
    values["organizations"] = _with_orderers(founders, _first_orderers(past, None))
    present_names = {organization["name"] for organization in values["organizations"]}
    values["channels"] = [
        {
            **channel,
            "orderers": _first_orderer_groups(channel["orderers"], _first_orderers(past, None), present_names),
            "participants": [name for name in _first_participants(past, channel) if name in present_names],
        }
        for channel in values.get("channels", ())
        if channel["name"] in founding_channels
    ]
    later = [channel.name for channel in channels(network) if channel.name not in founding_channels]
    produces = tuple(product for product in genesis.produces if _find_channel(product.ref.name, later) is None)
    return _finish_step(replace(genesis, values=values, produces=produces))


def _first_participants(past: PermanentFacts, channel: Mapping[str, Any]) -> Sequence[str]:
    """The participants of a channel in its genesis, which are the original ones."""
    participants: Sequence[str] = channel["participants"]
    return channels_of(past).participants.get(channel["name"], tuple(participants))


def _channel_genesis(
    name: str, genesis: ReleaseStep, network: Network, past: PermanentFacts, planned: Sequence[Step]
) -> list[Step]:
    """The release that creates the genesis block of a later channel, and the handoffs to it."""
    channel = next(candidate for candidate in channels(network) if candidate.name == name)
    participants = channels_of(past).participants.get(name, channel.participants)
    ordering = [organization.name for organization in network.organizations if fabric_roles(organization).orderers]
    members = {*participants, *ordering, founder(network).name}
    release = f"genesis-{name}"
    target = release_id(genesis.cluster, str(genesis.namespace), release)
    inputs = [step for step in planned if isinstance(step, HandoffStep) and step.target_step == genesis.id]
    handoffs = []
    for step in inputs:
        if step.organization in members and _existed_at_creation(step, past, name):
            handoffs.append(replace(step, id=step.id.removesuffix("/genesis") + f"/{release}", target_step=target))
    values = _narrow_to_channel(genesis.values, name, participants, members, network, _first_orderers(past, name))
    old = {step.id for step in inputs}
    channel_step = _finish_step(
        replace(
            genesis,
            id=target,
            release=release,
            values=values,
            files=tuple(step.target_file for step in handoffs if step.target_file),
            needs=(*(need for need in genesis.needs if need not in old), *(step.id for step in handoffs)),
            produces=tuple(product for product in genesis.produces if _find_channel(product.ref.name, [name])),
            once=True,
        )
    )
    return [*handoffs, channel_step]


def _narrow_to_channel(
    genesis_values: Mapping[str, Any],
    name: str,
    participants: Sequence[str],
    members: Collection[str],
    network: Network,
    orderers: Sequence[str],
) -> dict[str, Any]:
    """The values of a genesis release for one channel, with the participants and orderers that it was created with."""
    values = copy.deepcopy(dict(genesis_values))
    present_names = {organization.name for organization in network.organizations}
    channel = next(entry for entry in values["channels"] if entry["name"] == name)
    channel["orderers"] = _first_orderer_groups(channel["orderers"], orderers, present_names)
    channel["participants"] = [participant for participant in participants if participant in present_names]
    values["channels"] = [channel]
    values["organizations"] = _with_orderers(
        [one for one in values["organizations"] if one["name"] in members], orderers
    )
    values["settings"]["generateGenesis"] = False  # the system channel of 2.2 exists already
    return values


def _late_peer(step: ReleaseStep, network: Network, past: PermanentFacts) -> ReleaseStep:
    """The chart values for a peer that was added after its organization, or for its join."""
    organization = next((o for o in network.organizations if o.name == step.organization), None)
    old_organization = past.joined.get(organization.name) if organization is not None else None
    if organization is None or old_organization is None:
        return step
    count = fabric_roles(old_organization).peers
    if step.chart == "fabric-peernode" and _peer_index(step.release) >= count:
        late = _with_values(step, {"certs": {"settings": {"addPeerValue": True, "createConfigMaps": False}}})
        return _with_values(late, {"peer": {"cliEnabled": False}}) if fabric_roles(old_organization).cli else late
    if step.chart == "fabric-channel-join" and _peer_index(str(step.values["peer"]["name"])) >= count:
        return _with_values(step, {"peer": {"addPeerValue": True, "type": "general"}})
    if step.chart == "fabric-peernode":
        return _same_cli(step, organization, old_organization)
    return step


def _late_definition(step: ReleaseStep, past: PermanentFacts) -> ReleaseStep:
    """An approval or a commit on a channel that got its chaincode later, and therefore has a lower sequence."""
    if step.chart not in ("fabric-chaincode-approve", "fabric-chaincode-commit"):
        return step
    chaincode = step.values["chaincode"]
    definition = channels_of(past).definitions.get(f"{chaincode['name']}/{step.values['channel']['name']}")
    if definition is None or definition.first == 1:
        return step
    return _with_values(step, {"chaincode": {"sequence": chaincode["sequence"] - definition.first + 1}})


def _same_cli(step: ReleaseStep, organization: Organization, old_organization: Organization) -> ReleaseStep:
    """The CLI stays beside its present peer, although another peer is now the last one."""
    old_roles = fabric_roles(old_organization)
    keeps_cli = fabric_roles(organization).cli and old_roles.cli and _peer_index(step.release) == old_roles.peers - 1
    return _with_values(step, {"peer": {"cliEnabled": True}}) if keeps_cli else step


def _peer_index(peer: str) -> int:
    digits = peer.removeprefix("peer")
    return int(digits) if digits.isdigit() else 0


def _with_values(step: ReleaseStep, values: Mapping[str, Any]) -> ReleaseStep:
    return _finish_step(replace(step, values=_merge_values(step.values, values)))


def _merge_values(tree: Mapping[str, Any], new: Mapping[str, Any]) -> dict[str, Any]:
    result = dict(tree)
    for key, value in new.items():
        result[key] = _merge_values(result.get(key) or {}, value) if isinstance(value, Mapping) else value
    return result


def _finish_step(step: ReleaseStep) -> ReleaseStep:
    forms = earlier_forms(step.chart, step.values, step.patches)
    return release_steps.finish_step(step, planner.manifests(step), planner.behaviours[step.chart], earlier=forms)


def _drop_removed_needs(step: Step, present_ids: set[str], planned: Sequence[Step]) -> Step:
    """The step without needs on removed steps."""
    dropped = {planned_step.id for planned_step in planned} - present_ids
    needs = tuple(need for need in step.needs if need not in dropped)
    return step if needs == step.needs else replace(step, needs=needs)
