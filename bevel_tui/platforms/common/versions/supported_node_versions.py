"""Versions of a node that Bevel's chart can start. `versions.toml` has the limits of each platform.

A node ends at once when it gets an option that it does not have.
"""

from __future__ import annotations

import re
from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from typing import Literal
from urllib.parse import urlsplit

from bevel_tui.records.network import Network
from bevel_tui.records.preset_problem import PresetProblem, error, warning

Version = tuple[int, ...]

#: the code of the problem. A network that runs already may keep such a version
CANNOT_START = "version-cannot-start"
#: hosts of Bevel's own Helm repositories
PUBLIC_HOSTS = ("hyperledger-bevel.github.io", "hyperledger.github.io")


@dataclass(frozen=True, slots=True)
class Limit:
    """The first or the last version that a chart can start. `only_with`: a choice of the preset without which the limit
    does not apply, such as ``tessera``. The last version (4, 11) includes 4.11.3."""

    side: Literal["first", "last"]
    version: Version
    reason: str
    only_with: str | None = None

    def excludes(self, version: Version) -> bool:
        """Whether the chart cannot start this version."""
        return version < self.version if self.side == "first" else version[: len(self.version)] > self.version


@dataclass(frozen=True, slots=True)
class VersionLimit:
    """Why a version does not start, and the versions that do. `side` says which end of them it exceeds."""

    side: Literal["first", "last"]
    reason: str
    usable: str

    def __str__(self) -> str:
        return f"{self.reason}. Use {self.usable}"


def find_obstacle(limits: Sequence[Limit], tag: str, *choices: str) -> VersionLimit | None:
    """The reason why a chart does not start an image tag. None if it does, and for tags that are no version, about which
    nothing is known. `choices` are the preset's choices that `Limit.only_with` names."""
    version = parse_version(tag)
    if version is None:
        return None
    valid_limits = [limit for limit in limits if limit.only_with is None or limit.only_with in choices]
    broken_limits = [limit for limit in valid_limits if limit.excludes(version)]
    if not broken_limits:
        return None
    side = broken_limits[0].side
    strictest = (max if side == "first" else min)(broken_limits, key=lambda limit: limit.version)
    return VersionLimit(side, strictest.reason, _describe_usable(valid_limits))


def _describe_usable(limits: Sequence[Limit]) -> str:
    first = max((limit.version for limit in limits if limit.side == "first"), default=None)
    last = min((limit.version for limit in limits if limit.side == "last"), default=None)
    if first and last:
        return f"a version from {format_version(first)} to {format_version(last)}"
    return f"{format_version(first)} or later" if first else f"{format_version(last or ())} or earlier"


def has_own_charts(network: Network) -> bool:
    """Whether the preset names ledger charts other than those in Bevel's repositories. They may start other versions."""
    source = network.charts.ledger
    return source is not None and urlsplit(source.repository or "").hostname not in PUBLIC_HOSTS


def report_obstacle(network: Network, title: str, obstacle: VersionLimit | None) -> Iterator[PresetProblem]:
    """The problem of a version that does not start: an error, or a warning if the charts are the user's own or the nodes
    were deployed by others and run."""
    if obstacle is None:
        return
    version = network.platform.read_version()
    path = ("platform", "version")
    if has_own_charts(network):
        yield warning(
            CANNOT_START, path, f"with Bevel's own charts, nodes do not start with {title} {version}: {obstacle.reason}"
        )
    elif any(organization.state == "existing" for organization in network.organizations):
        yield warning(CANNOT_START, path, f"new nodes do not start with {title} {version}: {obstacle}")
    elif obstacle.side == "first":  # earlier versions of `import` wrote such presets, which must stay readable
        yield warning(CANNOT_START, path, f"nodes do not start with {title} {version}: {obstacle}")
    else:
        yield error(
            CANNOT_START,
            path,
            f"nodes do not start with {title} {version}: {obstacle}, or specify your own chart in charts.ledger",
        )


def parse_version(tag: str) -> Version | None:
    """The numbers of a release's tag; a missing third one is 0, and what follows a hyphen does not count. None for other
    tags."""
    match = re.fullmatch(r"v?(\d+)\.(\d+)(?:\.(\d+))?(?:-.*)?", tag)
    return tuple(int(number or 0) for number in match.groups()) if match else None


def format_version(version: Version) -> str:
    """A version as in an image tag."""
    return ".".join(map(str, version))
