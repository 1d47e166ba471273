"""Fill in the settings of an exported preset, without guessing whether its network is new.

A wrong guess either gives a new network old versions and open doors, or restarts a running one with another genesis.
So the settings come from the network's record, or else the preset has to state those on which the two cases differ.
"""

from __future__ import annotations

import math
from collections.abc import Mapping

import yaml

from bevel_tui.network.access.pod_access import has_policy_by_default
from bevel_tui.network.access.ways import advise_on_ways, list_unchosen_ways
from bevel_tui.network.changes.permanent_facts import resolve_network
from bevel_tui.network.defaults import assume_running, resolve_defaults
from bevel_tui.network.model import Network
from bevel_tui.platforms.common import chain_id, service_names
from bevel_tui.platforms.common.permanent_facts import PermanentFacts
from bevel_tui.records.chain_ids import draw_chain_id
from bevel_tui.records.errors import BevelError, Code
from bevel_tui.text.enumerations import join_names

_REMEDY = (
    "Add one set of lines to the preset, keeping the other fields of `platform` and `pods`. To edit a shipped preset, first save a "
    "copy with `bevel-tui presets show`. If bevel-tui deployed the network, export it with access to its clusters instead."
)


def resolve_with_record(preset: Network, record: PermanentFacts) -> Network:
    """Fill in what the preset omits from its running network. Raise BevelError(USAGE) if it states another chain ID."""
    stated_id = chain_id.find_chain_id(preset)
    running_id = chain_id.find_chain_id(record.founding)
    if stated_id and running_id and stated_id != running_id:
        raise BevelError(
            Code.USAGE,
            f"The preset has chain ID {stated_id}, but the genesis of network {preset.name} has {running_id}.",
            remedy=f"Set `platform.chain_id: {running_id}`. For a new network, give the preset another `name`.",
        )
    return resolve_network(preset, record)


def resolve_without_record(preset: Network) -> Network:
    """Resolve a preset that may or may not be running. Raise BevelError(USAGE), with the lines to add, if that matters."""
    if preset.has_resolved_access:  # it comes from a record, or from the wizard or an import
        return preset
    omitted = list_omitted_fields(preset)
    if not omitted:
        return assume_running(preset)
    raise BevelError(
        Code.USAGE,
        f"The export cannot tell whether network {preset.name} is new, because it found no record of it, and the preset "
        f"omits {join_names(omitted)}.",
        details=(
            f"For a new network: {_format_lines(list_new_settings(preset))}",
            f"For a network that runs from an earlier export: {_format_lines(list_earlier_settings(preset))}",
        ),
        remedy=f"{_REMEDY} {_describe_new_ways(preset)}".rstrip(),
    )


def _describe_new_ways(preset: Network) -> str:
    new = resolve_defaults(preset)
    ways = list_unchosen_ways(new)
    return f"A new network would still admit strangers. {advise_on_ways(new, ways)}" if ways else ""


def list_omitted_fields(preset: Network) -> list[str]:
    """Return the fields that an export without a record needs, and that the preset lacks."""
    is_omitted = {
        "defaults": preset.defaults is None,
        "access": preset.access is None,
        "platform.chain_id": chain_id.is_chain_id_omitted(preset),
    }
    return [name for name in is_omitted if is_omitted[name]]


def list_new_settings(preset: Network) -> dict[str, object]:
    """Return the part of a preset that makes it describe a new network, with a freshly drawn chain ID.

    Only the founder draws one. Other operators get a placeholder for the founder's ID.
    """
    new = chain_id.fill_chain_id(resolve_defaults(preset), draw_chain_id())
    settings = _select_missing(preset, new, new.access or "members")
    platform = settings.get("platform")
    if chain_id.is_chain_id_awaited(preset) and isinstance(platform, dict):
        platform[chain_id.SETTING] = "FOUNDERS_ID"
    return settings


def list_earlier_settings(preset: Network) -> dict[str, object]:
    """Return the part of a preset that reproduces its export by 0.12.0 or earlier. Stated restrictions still apply."""
    earlier = chain_id.fill_chain_id(assume_running(preset), chain_id.BEVEL_CHAIN_ID)
    settings = _select_missing(preset, earlier, "public")
    if preset.pods.network_policy is None and not has_policy_by_default(earlier):
        settings["pods"] = {"network_policy": False}  # the policy's labels would restart the nodes
    return settings


def _select_missing(preset: Network, resolved: Network, access: str) -> dict[str, object]:
    stated = preset.platform.model_dump(mode="json", by_alias=True)
    names = (
        {chain_id.SETTING, service_names.SETTING} if chain_id.has_chain_id_setting(preset) else {service_names.SETTING}
    )
    omitted = names - preset.platform.model_fields_set
    # Entries leave out their defaults, because a preset may not state all of them, such as an empty `participants`.
    short_values = resolved.platform.model_dump(mode="json", by_alias=True, exclude_defaults=True)
    platform = {
        name: short_values.get(name, value)
        for name, value in resolved.platform.model_dump(mode="json", by_alias=True).items()
        # a shipped preset has gained settings that its earlier exports did not have
        if name in omitted or (name in preset.platform.model_fields_set and value != stated[name])
    }
    sections = {
        "defaults": None if preset.defaults else resolved.defaults,
        "access": None if preset.access else access,
        "platform": platform,
    }
    return {name: value for name, value in sections.items() if value}


def _format_lines(settings: Mapping[str, object]) -> str:
    lines = (
        yaml.safe_dump({name: value}, default_flow_style=True, sort_keys=False, width=math.inf)
        for name, value in settings.items()
    )
    return join_names([f"`{line.strip()[1:-1]}`" for line in lines])  # without the braces of the outer mapping
