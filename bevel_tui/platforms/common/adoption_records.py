"""Facts about a ledger that bevel-tui did not deploy, from its clusters, and its description by the platform.

Values of releases can contain passwords, so no `repr` shows them, and they are never written to files.
"""

from __future__ import annotations

import re
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass, field, replace
from typing import Any

from bevel_tui.platforms.common.chart_values import ValueReader
from bevel_tui.platforms.folders import RECORDS
from bevel_tui.records.steps import Endpoint, ReleaseStep


@dataclass(frozen=True, slots=True, kw_only=True)
class InstalledRelease(ValueReader):
    """A Helm release. `values` are the user's values, merged over the chart's `defaults`."""

    name: str
    chart: str
    chart_version: str = ""
    values: Mapping[str, Any] = field(default_factory=dict, repr=False)
    defaults: Mapping[str, Any] = field(default_factory=dict, repr=False)
    #: the program that applies it from a Git repository, for example ``Flux``; empty if none is known
    manager: str = ""
    #: its objects and hooks as YAML; empty without a record of Helm
    manifest: str = field(default="", repr=False)


@dataclass(frozen=True, slots=True, kw_only=True)
class AdoptedNamespace:
    """A namespace with releases of one ledger, in natural order of their names. `config_maps`: name -> data."""

    cluster: str
    namespace: str
    releases: Sequence[InstalledRelease]
    config_maps: Mapping[str, Mapping[str, str]] = field(default_factory=dict, repr=False)

    def of(self, *charts: str) -> list[InstalledRelease]:
        """The releases of these charts."""
        return [release for release in self.releases if release.chart in charts]

    def data(self, config_map: str, key: str) -> str:
        """A text from a ConfigMap; empty if it is missing."""
        return self.config_maps.get(config_map, {}).get(key, "")

    @property
    def organization(self) -> str:
        """The organization's name, if its releases do not define one: the namespace without Bevel's suffix."""
        endings = tuple(f"-{record.namespace_suffix}" for record in RECORDS.values())
        ending = next((candidate for candidate in endings if self.namespace.endswith(candidate)), "")
        return self.namespace.removesuffix(ending)[:30].strip("-")

    def __str__(self) -> str:
        return f"{self.cluster}/{self.namespace}"


@dataclass(frozen=True, slots=True, kw_only=True)
class AdoptedMember:
    """An organization. `nodes` are its nodes as in a preset. `names` and `ports` are its `release_names` and
    `release_ports`. `more` are further keys."""

    place: AdoptedNamespace
    name: str
    nodes: Mapping[str, Any]
    names: Mapping[str, str] = field(default_factory=dict)
    ports: Mapping[str, int] = field(default_factory=dict)
    more: Mapping[str, object] = field(default_factory=dict)


@dataclass(frozen=True, slots=True, kw_only=True)
class Description:
    """A network. `platform` is the preset's section without `type`. The first of `members` is the founder.

    `unknown`: facts that the cluster does not contain, one sentence for each place in the preset.
    """

    platform: Mapping[str, object]
    members: Sequence[AdoptedMember]
    unknown: Sequence[tuple[str, str]] = ()
    #: further keys of clusters in the preset, by context
    clusters: Mapping[str, Mapping[str, object]] = field(default_factory=dict)

    def with_settings(self, **settings: object) -> Description:
        """The description with more settings of the platform."""
        return replace(self, platform={**self.platform, **settings})


def as_planned(step: ReleaseStep) -> tuple[Endpoint, ...]:
    """The planned endpoints, for platforms whose charts need no patches for them (see `Adoption.endpoints`)."""
    return step.endpoints


def natural_key(name: str) -> list[tuple[int, str]]:
    """A sort key that puts ``node-2`` before ``node-10``."""
    return [(int(part), "") if part.isdigit() else (-1, part) for part in re.split(r"(\d+)", name) if part]


def given_names(planned: Iterable[str], found: Iterable[str]) -> dict[str, str]:
    """The preset's `release_names`: planned names and existing ones in pairs, if they differ.

    A release with a planned name keeps it.
    """
    planned_names = list(planned)
    existing_names = list(found)
    unchanged_names = set(planned_names) & set(existing_names)
    renamed_names = [name for name in existing_names if name not in unchanged_names]
    return dict(zip([name for name in planned_names if name not in unchanged_names], renamed_names, strict=False))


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
