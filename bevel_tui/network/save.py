"""Write a Network as the text of a preset: in a stable order, without defaults, with a comment in the first line.

Reading the text gives the same Network, because strings that YAML 1.1 or 1.2 would read differently are quoted.
"""

from __future__ import annotations

from typing import Any

import yaml

from bevel_tui.network.defaults import resolve_defaults
from bevel_tui.network.model import Network
from bevel_tui.platforms.common import service_names
from bevel_tui.platforms.registry import platform
from bevel_tui.records.network import BEVEL_DEFAULTS
from bevel_tui.records.text.strict_yaml_parser import scalar

#: first line without a schema; a name of a file that does not exist would be an error in editors
HEADER = "# A network for bevel-tui. To validate this file in your editor, run: bevel-tui schema > preset.schema.json"
_ADVICE = "# Omitted fields have their defaults. After a change, see its effects: bevel-tui plan FILE --diff"


class _PresetDumper(yaml.SafeDumper):
    """Indents lists below their key, uses no aliases, and quotes strings that one of the YAML versions would read
    differently."""

    def ignore_aliases(self, data: object) -> bool:
        return True

    def increase_indent(self, flow: bool = False, indentless: bool = False) -> None:
        super().increase_indent(flow, False)


def _represent_text(dumper: _PresetDumper, value: str) -> yaml.ScalarNode:
    # PyYAML reads U+0085 and similar characters as line breaks unless they are escaped, which needs double quotes
    style = '"' if not value.isprintable() else None if isinstance(scalar(value), str) else "'"
    return dumper.represent_scalar("tag:yaml.org,2002:str", value, style=style)


_PresetDumper.add_representer(str, _represent_text)


def to_tree(network: Network) -> dict[str, Any]:
    """A preset as plain data, without the values that can be omitted."""
    tree = network.model_dump(mode="json", by_alias=True, exclude_defaults=True)
    if network.defaults != BEVEL_DEFAULTS:
        # a new network would get other values for these if they were omitted
        stated = network.platform.model_fields_set & platform(network.platform.type).new_settings(network).keys()
        tree["platform"] |= network.platform.model_dump(mode="json", by_alias=True, include=stated)
    if network.defaults is None:
        # a running network would keep its own values for these if they were omitted
        edited = network.platform.model_fields_set & set(platform(network.platform.type).kept_settings)
        tree["platform"] |= network.platform.model_dump(mode="json", by_alias=True, include=edited, exclude_none=True)
    return tree


def dump(network: Network, *, schema: str | None = None) -> str:
    """The text of a preset. `schema` is the path or URL of an existing schema for the first line, which editors read."""
    tree = to_tree(network)
    keys = [field.alias or name for name, field in type(network).model_fields.items()]
    ordered = {key: tree[key] for key in keys if key in tree}
    body = yaml.dump(ordered, Dumper=_PresetDumper, sort_keys=False, allow_unicode=True, width=1 << 16)
    return f"{HEADER if schema is None else f'# yaml-language-server: $schema={schema}'}\n{body}"


def dump_record(network: Network) -> str:
    """The text of a deployed network, for `load.parse_stored`. Earlier versions can read it if they could deploy it."""
    text = dump(resolve_defaults(network))
    for implied_line in (f"defaults: {BEVEL_DEFAULTS}", f"  {service_names.SETTING}: full"):
        text = text.replace(f"\n{implied_line}\n", "\n", 1)
    return text


def dump_with_comments(network: Network) -> str:
    """The text of a preset for its user: the answers, below comments that say how to go on."""
    first_line, _, body = dump(network).partition("\n")
    return f"{first_line}\n{_ADVICE}\n{body}"
