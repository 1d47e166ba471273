"""Loads the shipped presets and lists the distinct releases that they install."""

from __future__ import annotations

from collections.abc import Hashable, Iterator, Mapping
from pathlib import Path

import yaml

from bevel_tui.network.model import Network
from bevel_tui.plan.build import build
from bevel_tui.records.steps import ReleaseStep

PRESETS = sorted((Path(__file__).parents[2] / "presets").glob("*.yaml"))
#: the keys whose texts select a part of a template
_SWITCHES = ("type", "provider", "version", "consensus")


def read_preset(path: Path, *, with_everything: bool = False, exposure: str | None = None) -> Network:
    document = yaml.safe_load(path.read_text())
    platform, reference = document["platform"], {"env": "PASSWORD"}
    for organization in document["organizations"]:
        organization["exposure"] = exposure
    if with_everything:
        document["vault"] = {"address": "http://vault.example:8200", "token": reference}
        document["registry"] = {"server": "registry.example", "username": reference, "password": reference}
        if platform["type"] in ("besu", "quorum"):
            platform["account_password"] = reference
            if document["gateway"]["type"] != "haproxy":  # it has no routes for Tessera
                platform["transaction_manager"] = "tessera"
        elif platform["type"] == "fabric":
            for organization in document["organizations"]:
                organization["fabric"] |= {"ca_admin": reference, "cli": bool(organization["fabric"].get("peers"))}
        elif platform["type"].startswith("corda"):
            apps = {"jars": ["https://apps.example/one.jar"], "username": reference, "password": reference}
            platform |= {"password": reference, "cordapps": apps}
        if platform["type"] == "corda":
            document["organizations"][-1]["corda"]["notaries"] = 1
    return Network.model_validate(document)


def list_releases(network: Network) -> list[ReleaseStep]:
    """The first and the last release of each chart, set of patches and role. The others differ only in names."""
    groups: dict[tuple[object, ...], list[ReleaseStep]] = {}
    for step in build(network).steps:
        if isinstance(step, ReleaseStep) and step.organization is not None:
            groups.setdefault((step.chart, step.patches, step.release.partition("-")[0]), []).append(step)
    return list({step.id: step for group in groups.values() for step in (group[0], group[-1])}.values())


def describe_shape(step: ReleaseStep) -> Hashable:
    """Return a key that is equal for releases that differ only in texts, such as names and addresses."""
    return step.chart, step.patches, frozenset(_list_settings(step.values, ()))


def _list_settings(value: object, path: tuple[str, ...]) -> Iterator[Hashable]:
    if isinstance(value, Mapping):
        for key, item in value.items():
            yield from _list_settings(item, (*path, key))
    elif isinstance(value, list | tuple):
        for item in value:
            yield from _list_settings(item, path)
    elif isinstance(value, int | float) or str(value).isdigit() or path[-1] in _SWITCHES:
        yield path, str(value)
    else:
        yield path, type(value), bool(value)
