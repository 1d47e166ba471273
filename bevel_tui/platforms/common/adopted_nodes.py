"""What the descriptions of several ledgers read from their releases in the same way. Pure."""

from __future__ import annotations

from collections.abc import Iterable, Sequence

from bevel_tui.platforms.common.adoption_records import AdoptedNamespace, InstalledRelease, given_names, natural_key


def list_installed(places: Sequence[AdoptedNamespace], chart: str) -> list[InstalledRelease]:
    """The releases of a chart in all places."""
    return [release for place in places for release in place.of(chart)]


def find_founder(places: Sequence[AdoptedNamespace], chart: str) -> AdoptedNamespace | None:
    """The first place with a release of this chart that is no copy of another organization's genesis."""
    for place in places:
        if not all(release.on("settings.secondaryGenesis") for release in place.of(chart)):
            return place
    return None


def put_first(founder: AdoptedNamespace, places: Sequence[AdoptedNamespace]) -> list[AdoptedNamespace]:
    """The founder's place, then the others."""
    return [founder, *(place for place in places if place is not founder)]


def choose_version(
    nodes: Iterable[InstalledRelease], path: str, words: str = "nodes are running"
) -> tuple[dict[str, object], list[tuple[str, str]]]:
    """The setting `version` with the latest tag at `path`, and an entry for `Description.unknown` if the nodes differ."""
    tags = sorted({node.text(path) for node in nodes} - {""}, key=natural_key)
    several = ("platform.version", f"{words} {', '.join(tags)}; the preset uses the latest of these")
    return {"version": tags[-1]} if tags else {}, [several] if len(tags) > 1 else []


def name_single(planned: str, releases: Sequence[InstalledRelease]) -> dict[str, str]:
    """The entry of `release_names` for a chart that an organization installs once. Empty if it has the planned name."""
    return given_names([planned], [release.name for release in releases[:1]])


def name_numbered(prefix: str, releases: Sequence[InstalledRelease], first: int = 1) -> dict[str, str]:
    """The entries of `release_names` for nodes whose planned names are ``<prefix>-<number>``."""
    planned = [f"{prefix}-{first + index}" for index in range(len(releases))]
    return given_names(planned, [release.name for release in releases])
