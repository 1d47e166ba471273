"""Charts of a Helm repository. Each archive is checked against the digest in the repository's index.yaml."""

from __future__ import annotations

import re
from functools import partial
from urllib.parse import urljoin

import yaml

from bevel_tui.clusters.helm.download import Cache, FetchError, OnceInThreads, get, hide_credentials, sha256
from bevel_tui.clusters.helm.subcharts import Dependency, gather
from bevel_tui.records.chart_files import Tree, read_archive
from bevel_tui.records.objects import JsonView
from bevel_tui.records.text.bounded_parsers import load_yaml

_HEX = re.compile(r"^(?:sha256:)?([0-9a-f]{64})$")


class RepositorySource:
    """One Helm repository. All methods block; call them in a thread. Several threads may call them at once."""

    def __init__(self, url: str, *, cache: Cache) -> None:
        self.url = url.rstrip("/") + "/"
        self._cache = cache
        self._read_index = OnceInThreads(self._download_index)
        self.label = f"repo:{hide_credentials(self.url).rstrip('/')}"

    def read(self, name: str, version: str) -> Tree:
        """Return the chart.

        Raises LookupError if the index does not list it, FetchError, ValueError for a damaged archive.
        """
        entry = self._find_entry(name, version)
        urls = entry.texts("urls")
        if not urls:
            raise ValueError(f"the index of {hide_credentials(self.url)} has no URL for {name} {version}")
        url = urljoin(self.url, urls[0])
        stated = _HEX.match(entry.text("digest"))
        data = self._cache.fetch(stated[1], partial(get, url)) if stated else get(url)
        if stated and sha256(data) != stated[1]:
            raise ValueError(
                f"{hide_credentials(url)} has digest sha256:{sha256(data)}, but the repository's index lists sha256:{stated[1]}"
            )
        return read_package(data, hide_credentials(url))

    def _find_entry(self, name: str, version: str) -> JsonView:
        versions = self._read_index().parts(name)
        for entry in versions:
            if entry.text("version").removeprefix("v") == version.removeprefix("v"):
                return entry
        if versions:
            other_versions = ", ".join(entry.text("version") for entry in versions[:8])
            raise LookupError(f"{hide_credentials(self.url)} has other versions of {name}: {other_versions}")
        raise LookupError(f"{hide_credentials(self.url)} has no chart {name}")

    def _download_index(self) -> JsonView:
        text = get(self.url + "index.yaml")
        try:
            document = load_yaml(text, max_values=2_000_000)
        except (yaml.YAMLError, ValueError) as error:
            raise FetchError(f"{hide_credentials(self.url)}index.yaml is not valid YAML: {error}") from None
        entries = document.get("entries") if isinstance(document, dict) else None
        if not isinstance(entries, dict):
            raise FetchError(f"{hide_credentials(self.url)}index.yaml is not a Helm repository index")
        return JsonView(entries)


def read_package(data: bytes, title: str) -> Tree:
    """Return a packaged chart. Raises LookupError if it lacks a dependency, and ValueError with the `title`."""
    try:
        return gather(read_archive(data), _refuse_dependency)
    except ValueError as error:
        raise ValueError(f"{title}: {error}") from None


def _refuse_dependency(dependency: Dependency) -> Tree:
    raise LookupError(f"the archive does not contain its dependency {dependency.name}")
