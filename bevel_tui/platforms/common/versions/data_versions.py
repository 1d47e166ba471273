"""Whether an image can read the data that other images have written. `versions.toml` has the facts, in ``programs``.

The rule compares images and not settings, because many settings choose an image: the ledger's version, `defaults`, and
the images in `pods`.
"""

from __future__ import annotations

import re
from dataclasses import dataclass

from bevel_tui.platforms.common.versions.image_tags import read_name_and_tag
from bevel_tui.platforms.common.versions.supported_node_versions import Version
from bevel_tui.platforms.common.versions.version_facts import read_programs, split_version
from bevel_tui.records.objects import JsonView

#: the version of Bevel's own build of a program, whose tag does not name it. It is older than the makers' images in use
_BEVEL_BUILD: Version = (0,)


@dataclass(frozen=True, slots=True)
class ImageChange:
    """One image after another on the same volume. `old` and `new` name their versions for people.

    `conversion` says why the older of the two cannot read what the newer one writes; empty if it can.
    """

    program: str
    old: str
    new: str
    is_downgrade: bool = False
    #: a tag names no version, so the new image may be the older one
    is_unknown: bool = False
    conversion: str = ""


def compare_images(old_image: str, new_image: str) -> ImageChange | None:
    """Return what the change means for the data. None if both images have the same version of the same program."""
    (old_name, old_tag) = read_name_and_tag(old_image)
    (new_name, new_tag) = read_name_and_tag(new_image)
    facts = _find_program(old_name) or _find_program(new_name)
    if facts is None or (old_name, old_tag) == (new_name, new_tag):
        return None
    old = _read_version(facts, old_name, old_tag)
    new = _read_version(facts, new_name, new_tag)
    if old is not None and old == new:
        return None
    old_text, new_text = (
        "Bevel's build" if version == _BEVEL_BUILD else tag for version, tag in ((old, old_tag), (new, new_tag))
    )
    if old is None or new is None:
        # an unknown image may be the newest one
        known = new if old is None else old
        conversion = "" if known is None else _find_conversion(facts, known, None)
        return ImageChange(facts["title"], old_text, new_text, old is None, True, conversion)
    conversion = _find_conversion(facts, min(old, new), max(old, new))
    return ImageChange(facts["title"], old_text, new_text, new < old, False, conversion)


def _find_program(name: str) -> JsonView | None:
    return next((facts for facts in read_programs() if name in (*facts["images"], facts.get("bevel_image"))), None)


def _read_version(facts: JsonView, name: str, tag: str) -> Version | None:
    if name == facts.get("bevel_image"):
        return _BEVEL_BUILD
    match = re.match(r"v?(\d+\.\d+(?:\.\d+)?)(?:-|$)", tag)
    return (*split_version(match[1]), 0)[:3] if match else None


def _find_conversion(facts: JsonView, older: Version, newer: Version | None) -> str:
    """`newer` None: any later version."""
    title = facts["title"]
    if older == _BEVEL_BUILD:
        return f"the makers' {title} converts the database of Bevel's build"
    if "always" in facts:
        return f"each version of {title} may {facts['always']}"
    for step in facts.get("no_way_back", ()):
        first = split_version(step["version"])
        if older < first and (newer is None or first <= newer):
            return f"{title} {step['version']} and later {step['reason']}"
    return ""
