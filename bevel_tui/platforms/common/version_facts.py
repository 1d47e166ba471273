"""The facts in `versions.toml`, and what a plan says about a version.

Releases appear more often than bevel-tui changes. So the facts are data in one file, and a version that is newer than
all of them counts as maintained.
"""

from __future__ import annotations

from collections.abc import Iterator
from functools import cache
from pathlib import Path
from typing import Any

from bevel_tui.platforms.common.supported_node_versions import Limit, Version, format_version, parse_version
from bevel_tui.records.network import Network

#: Begins the names of chart patches without which a version does not start. Adopted releases get them, too
VERSION_PATCH = "version-"


@cache
def _load_facts() -> dict[str, Any]:
    import tomllib

    return tomllib.loads(Path(__file__).with_name("versions.toml").read_text(encoding="utf-8"))


def _split_version(text: str) -> Version:
    return tuple(map(int, text.split(".")))


def _read_tag(network: Network) -> str:
    return str(getattr(network.platform, "version", ""))


def has_releases(platform: str) -> bool:
    """Whether the file follows the releases of a platform."""
    return "maintained" in _load_facts().get(platform, {})


def read_current(platform: str) -> str:
    """The version of a new network."""
    return str(_load_facts()[platform]["current"])


def read_image(name: str) -> str:
    """The full name and tag of an image in the table ``images``."""
    return str(_load_facts()["images"][name])


@cache
def read_since(platform: str, change: str) -> Version:
    """The first version with a change."""
    return _split_version(_load_facts()[platform]["since"][change])


@cache
def read_limits(platform: str) -> tuple[Limit, ...]:
    """The first and last versions that can start."""
    return tuple(
        Limit(limit["side"], _split_version(limit["version"]), limit["reason"], limit.get("only_with"))
        for limit in _load_facts()[platform].get("limits", ())
    )


def find_conversion(platform: str, older: Version | None, newer: Version | None) -> str | None:
    """Why `older` cannot read the data of `newer`. None if it can, or if a version is unknown."""
    facts = _load_facts().get(platform, {})
    for step in facts.get("no_way_back", ()):
        if older is not None and newer is not None and older < _split_version(step["version"]) <= newer:
            return f"{facts['title']} {step['version']} and later {step['reason']}, so earlier versions cannot read the data"
    return None


def describe_upgrade(running: Network, wanted: Network) -> Iterator[str]:
    """A warning if the change of the version cannot be undone. Both networks are resolved."""
    old_tag, new_tag = _read_tag(running), _read_tag(wanted)
    reason = find_conversion(wanted.platform.type, parse_version(old_tag), parse_version(new_tag))
    if reason is not None and running.platform.type == wanted.platform.type:
        yield (
            f"The upgrade from {old_tag} to {new_tag} cannot be undone: {reason}. "
            "Only a backup with volumes leads back (bevel-tui backup --help)."
        )


def describe_maintenance(network: Network) -> Iterator[str]:
    """A note if the makers no longer maintain the version of a resolved network."""
    facts, tag = _load_facts().get(network.platform.type, {}), _read_tag(network)
    version, maintained = parse_version(tag), [_split_version(text) for text in facts.get("maintained", ())]
    if version is None or not maintained:
        return
    same_line = [release for release in maintained if release[:2] == version[:2]]
    if version >= max(same_line or maintained):
        return
    successor = min(release for release in maintained if release > version)
    known = f"{facts['title']} {tag} is no longer maintained (as of {_load_facts()['as_of']})"
    choices = [str(value) for _, value in network.platform]
    limits = [limit for limit in read_limits(network.platform.type) if limit.only_with in choices]
    ended = min((limit for limit in limits if limit.excludes(successor)), key=lambda limit: limit.version, default=None)
    if ended is None:
        yield f"{known}; platform.version: {format_version(successor)} has the corrections"
    else:
        yield f"{known}. {ended.reason}, so this network cannot use a version after {format_version(ended.version)}"
