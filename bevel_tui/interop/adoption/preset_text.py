"""Render an adopted network as a preset file, along with notes for the user. Does no I/O."""

from __future__ import annotations

import textwrap

from bevel_tui.interop.adoption.releases_to_networks import Adopted
from bevel_tui.network.save import dump


def preset_text(found: Adopted) -> str:
    """Return the preset as text, with a header comment that lists the settings that could not be detected."""
    first, _, body = dump(found.network).partition("\n")
    lines = ["# Written by bevel-tui adopt."]
    if found.unknown:
        lines.append("# Could not be read from the clusters:")
    for path, sentence in found.unknown:
        lines += textwrap.wrap(f"{path}: {sentence}", 116, initial_indent="#   ", subsequent_indent="#     ")
    return "\n".join((first, *lines, body))


def describe_managers(found: Adopted) -> tuple[str, ...]:
    """Return a note for each tool, such as Flux, that will keep managing the network's releases."""
    return tuple(
        f"{manager} will keep managing the releases in {', '.join(places)}, and bevel-tui will not change them. "
        "To change their values, edit the Git repository."
        for manager, places in found.managers.items()
    )
