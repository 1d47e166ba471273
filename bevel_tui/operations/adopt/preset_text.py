"""An adopted network as the text of a preset, and what people must know besides. Pure."""

from __future__ import annotations

import textwrap

from bevel_tui.network.save import dump
from bevel_tui.operations.adopt.releases_to_networks import Adopted


def preset_text(found: Adopted) -> str:
    """The preset, with what the clusters do not tell as comments above it."""
    first, _, body = dump(found.network).partition("\n")
    lines = ["# Written by bevel-tui adopt."]
    if found.unknown:
        lines.append("# The clusters do not contain:")
    for path, sentence in found.unknown:
        lines += textwrap.wrap(f"{path}: {sentence}", 116, initial_indent="#   ", subsequent_indent="#     ")
    return "\n".join((first, *lines, body))


def describe_managers(found: Adopted) -> tuple[str, ...]:
    """One sentence for each program that continues to apply releases."""
    return tuple(
        f"{manager} applies the releases in {', '.join(places)} and will continue to do so: bevel-tui does not change "
        f"them. "
        "Change their values in the Git repository."
        for manager, places in found.managers.items()
    )
