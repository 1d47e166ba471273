"""The facts in `versions.toml`, and what a plan says about a version.

Releases appear more often than bevel-tui changes. So the facts are data in one file, and a version that is newer than
all of them counts as maintained.
"""

from __future__ import annotations

from collections.abc import Iterator
from datetime import date, timedelta
from functools import cache
from pathlib import Path
from typing import Any

from bevel_tui.platforms.common.versions.supported_node_versions import Limit, Version, format_version, parse_version
from bevel_tui.records.network import Network
from bevel_tui.records.objects import JsonView

#: Begins the names of chart patches without which a version does not start. Adopted releases get them, too
VERSION_PATCH = "version-"
_REVIEW_LIFETIME = timedelta(days=183)


@cache
def _load_facts() -> dict[str, Any]:
    import tomllib

    return tomllib.loads(Path(__file__).with_name("versions.toml").read_text(encoding="utf-8"))


def split_version(text: str) -> Version:
    """The numbers of a version in the file."""
    return tuple(map(int, text.split(".")))


def has_releases(platform: str) -> bool:
    """Whether the file follows the releases of a platform."""
    return "maintained" in _load_facts().get(platform, {})


def read_current(platform: str) -> str:
    """The version that a new network gets of a platform, or of another program in the table ``defaults``."""
    return str(_load_facts()["defaults"][platform]["version"])


def list_images(name: str) -> list[str]:
    """The full names of an image in the table ``defaults`` that new networks have got, the oldest first."""
    entry = _load_facts()["defaults"][name]
    return [f"{entry['repository']}:{version}" for version in (*entry["earlier"], entry["version"])]


def list_unreviewed_defaults(today: date) -> dict[str, date]:
    """The defaults whose last review is more than six months old, each with its version and the day of that review."""
    return {
        f"{name} {entry['version']}": entry["reviewed"]
        for name, entry in _load_facts()["defaults"].items()
        if today - entry["reviewed"] > _REVIEW_LIFETIME
    }


def list_fork_faults(platform: str) -> list[tuple[str, Version, Version]]:
    """Triples (fork, first faulty version, first corrected version)."""
    faults = _load_facts()[platform].get("fork_faults", ())
    return [(fault["fork"], split_version(fault["first"]), split_version(fault["corrected"])) for fault in faults]


def list_advisories(network: Network) -> list[str]:
    """The names of the published advisories that apply to the version and the settings of a resolved network."""
    version = parse_version(network.platform.read_version())
    choices = {str(value) for _, value in network.platform}
    return [
        advisory["name"]
        for advisory in _load_facts().get(network.platform.type, {}).get("advisories", ())
        if version is not None and version < split_version(advisory["corrected"])
        if "only_with" not in advisory or not choices.isdisjoint(advisory["only_with"])
    ]


def describe_advisories(network: Network) -> str:
    """A sentence that names the advisories of a resolved network, and the way to a corrected version. Empty without any."""
    names = list_advisories(network)
    if not names:
        return ""
    title = _load_facts()[network.platform.type]["title"]
    current = read_current(network.platform.type)
    ended = _find_limit(network, split_version(current))
    way = f"Set platform.version to {current}, and deploy" if ended is None else f"No upgrade helps: {ended.reason}"
    return f"{title} {network.platform.read_version()} has security advisories, such as {', '.join(names)}. {way}."


@cache
def read_since(platform: str, change: str) -> Version:
    """The first version with a change."""
    return split_version(_load_facts()[platform]["since"][change])


@cache
def read_limits(platform: str) -> tuple[Limit, ...]:
    """The first and last versions that can start."""
    return tuple(
        Limit(limit["side"], split_version(limit["version"]), limit["reason"], limit.get("only_with"))
        for limit in _load_facts()[platform].get("limits", ())
    )


def read_programs() -> list[JsonView]:
    """The programs that keep data in volumes, for `data_versions`."""
    return [JsonView(program) for program in _load_facts()["programs"]]


def describe_maintenance(network: Network) -> Iterator[str]:
    """A note if the makers no longer maintain the version of a resolved network."""
    facts = _load_facts().get(network.platform.type, {})
    tag = network.platform.read_version()
    version = parse_version(tag)
    maintained = [split_version(text) for text in facts.get("maintained", ())]
    if version is None or not maintained:
        return
    same_line = [release for release in maintained if release[:2] == version[:2]]
    if version >= max(same_line or maintained):
        return
    successor = min(release for release in maintained if release > version)
    known = f"{facts['title']} {tag} is no longer maintained (as of {_load_facts()['as_of']})"
    ended = _find_limit(network, successor)
    if ended is None:
        yield f"{known}; platform.version: {format_version(successor)} has the corrections"
    else:
        yield f"{known}. {ended.reason}, so this network cannot use a version after {format_version(ended.version)}"


def _find_limit(network: Network, version: Version) -> Limit | None:
    """The strictest limit by which a choice of the network excludes a version."""
    choices = [str(value) for _, value in network.platform]
    limits = [limit for limit in read_limits(network.platform.type) if limit.only_with in choices]
    return min((limit for limit in limits if limit.excludes(version)), key=lambda limit: limit.version, default=None)
