"""Remove an operator's own settings from the founding record that it shares, and let the receiver add its own.

Both functions work on the record's stored data (`network.changes.history.to_data`).
"""

from __future__ import annotations

import json
from collections.abc import Mapping
from typing import Any

from bevel_tui.network.consortium.terms import list_own_fields, replace_fields
from bevel_tui.network.model import Network
from bevel_tui.network.save import dump_tree, to_tree
from bevel_tui.text.json_trees import map_leaves
from bevel_tui.text.strict_yaml_parser import YamlSyntaxError, read

#: the presets that founded the ledger and that the sender runs now
FOUNDING_PRESET = "founding-preset.yaml"
RUNNING_PRESET = "running.yaml"
_JOINED = "organizations.json"


def remove_own_settings(data: Mapping[str, str], network: Network) -> dict[str, str]:
    """Return the record without anybody's own settings."""
    return _replace_own_settings(data, network, {})


def add_own_settings(data: Mapping[str, str], network: Network) -> dict[str, str]:
    """Return a shared record with the own settings of `network`. Raises ValueError, KeyError or TypeError."""
    return _replace_own_settings(data, network, to_tree(network))


def _replace_own_settings(data: Mapping[str, str], network: Network, donor: Mapping[str, Any]) -> dict[str, str]:
    def replace_in(tree: Any) -> Any:
        shared = replace_fields(tree, {}, network.platform.unshared_lists)
        return replace_fields(shared, donor, list_own_fields(network))

    replaced = dict(data)
    try:
        for key in data.keys() & {FOUNDING_PRESET, RUNNING_PRESET}:
            replaced[key] = dump_tree(replace_in(map_leaves(read(data[key]).data, lambda leaf: leaf)))
        joined = replace_in({"organizations": list(json.loads(data.get(_JOINED) or "{}").values())})
    except (AttributeError, YamlSyntaxError) as error:
        raise ValueError(f"a preset has an unexpected form: {error}") from None
    organizations = {entry["name"]: entry for entry in joined["organizations"]}
    return replaced | {_JOINED: json.dumps(organizations, indent=1, sort_keys=True)}
