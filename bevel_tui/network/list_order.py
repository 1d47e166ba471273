"""Give a preset's lists the order that they have in the running network.

Much is derived from positions: ports, signers, the organization that commits a chaincode, and the text of policies and
of peer lists. Instead of recording each of these, a running network keeps its order, and new entries go last. Moving or
inserting an entry in the preset therefore changes nothing that runs.
"""

from __future__ import annotations

from typing import TypeVar

from pydantic import BaseModel

from bevel_tui.network.model import Network
from bevel_tui.platforms.common.kept_order import sort_like
from bevel_tui.platforms.registry import platform

Section = TypeVar("Section", bound=BaseModel)


def keep_running_order(network: Network, running: Network) -> Network:
    """Return the network in the order of `running`, which has the same platform.

    Another first organization asks for another founder, so that order is left for the change rules to refuse.
    """
    if network.organizations[0].name != running.organizations[0].name:
        return network
    network = platform(network.platform.type).keep_positions(network, running)
    ordered = {
        name: _order_value(getattr(network, name), getattr(running, name)) for name in ("platform", "organizations")
    }
    return network.model_copy(update=ordered)


def locate_in_preset(path: str, ordered: Network, preset: Network) -> str:
    """Convert a path such as ``organizations[2].cluster`` from the running network's order to that of the preset."""
    ordered_value: object = ordered
    preset_value: object = preset
    parts = []
    for part in path.split("."):
        name, _, index = part.removesuffix("]").partition("[")
        ordered_value = getattr(ordered_value, name, None)
        preset_value = getattr(preset_value, name, None)
        if not index.isdecimal() or not (isinstance(ordered_value, tuple) and isinstance(preset_value, tuple)):
            parts.append(part)
            continue
        ordered_value = dict(enumerate(ordered_value)).get(int(index))
        names = [getattr(entry, "name", entry) for entry in preset_value]
        wanted = getattr(ordered_value, "name", ordered_value)
        position = names.index(wanted) if wanted in names else int(index)
        preset_value = dict(enumerate(preset_value)).get(position)
        parts.append(f"{name}[{position}]")
    return ".".join(parts)


def _order_value(value: object, former: object) -> object:
    if value == former:
        return value
    if isinstance(value, BaseModel) and type(former) is type(value):
        return _order_section(value, former)
    if not (isinstance(value, tuple) and isinstance(former, tuple)):
        return value
    if not all(hasattr(entry, "name") for entry in (*value, *former)):
        return value
    former_entries = {entry.name: entry for entry in former}
    entries = sort_like(value, list(former_entries), key=lambda entry: entry.name)
    return tuple(_order_value(entry, former_entries.get(entry.name)) for entry in entries)


def _order_section(section: Section, former: object) -> Section:
    changes = {}
    for name, value in section:
        ordered = _order_value(value, getattr(former, name))
        if ordered != value:
            changes[name] = ordered
    return section.model_copy(update=changes) if changes else section
