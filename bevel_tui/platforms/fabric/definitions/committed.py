"""The definitions of chaincodes that the channels have committed. Pure.

Fabric counts definitions on each channel from 1, but a chaincode has one `sequence` in the preset. A channel that gets the chaincode
later therefore has lower numbers. A channel never forgets a definition, so the record also keeps those that left the preset.
"""

from __future__ import annotations

import base64
from collections.abc import Iterator, Mapping
from dataclasses import dataclass, field, replace
from typing import Any

from bevel_tui.platforms.common.permanent_facts import Installed
from bevel_tui.platforms.fabric.channel_members import State
from bevel_tui.platforms.fabric.definitions.collections import parse_collections
from bevel_tui.platforms.fabric.names import chaincodes, split_by_channel
from bevel_tui.platforms.fabric.settings import Chaincode, Collection
from bevel_tui.records.network import Network


@dataclass(frozen=True, slots=True)
class Definition:
    """A chaincode on one channel. Until it is done, it keeps the definition that it `replaces`.

    `sequence` and `first` are the preset's numbers now and at the channel's first definition. `sequence` is 0 with
    `source`, whose Jobs ask the ledger. `version` is empty if only the numbers are known. `package` says from what the
    peers installed this version, and `init` is the first call that was made; both are empty if unknown.
    """

    sequence: int
    first: int = 1
    version: str = ""
    endorsement: str | None = None
    collections: tuple[Collection, ...] = ()
    needs_init: bool = False
    organizations: tuple[str, ...] = ()
    package: str = ""
    init: tuple[str, ...] = ()
    state: State = field(default="planned", compare=False)
    replaces: Definition | None = field(default=None, compare=False, repr=False)

    @property
    def content(self) -> tuple[object, ...]:
        """What the channel stores. Each change needs a new sequence."""
        return self.sequence, self.version, (self.endorsement or "").replace(" ", ""), self.collections, self.needs_init

    @property
    def committed(self) -> Definition | None:
        """The last definition that is known to be committed."""
        return self if self.state == "done" else self.replaces and self.replaces.committed


#: by ``chaincode/channel``
Definitions = Mapping[str, Definition]


def list_places(network: Network) -> Iterator[tuple[str, Chaincode]]:
    """Each chaincode on each of its channels, with its key in `Definitions`."""
    for chaincode in chaincodes(network):
        for on_channel in split_by_channel(network, chaincode):
            yield f"{chaincode.name}/{on_channel.channel}", on_channel


def define(chaincode: Chaincode, first: int = 1) -> Definition:
    """The definition for one of `list_places`."""
    return Definition(
        chaincode.sequence if chaincode.source is None else 0,
        min(first, chaincode.sequence),
        chaincode.version,
        chaincode.endorsement,
        chaincode.collections,
        chaincode.init is not None,
        chaincode.organizations,
        _describe_package(chaincode),
        chaincode.init or (),
    )


def _describe_package(chaincode: Chaincode) -> str:
    code = chaincode.repository
    if code is not None:
        return f"{code.url} {code.branch} {code.path} {chaincode.lang} {chaincode.main_directory}"
    return (chaincode.external and chaincode.external.address) or "a server in the cluster"


def plan_definitions(recorded: Definitions, network: Network) -> dict[str, Definition]:
    """The record for a deployment of `network`."""
    counted_names = {place.partition("/")[0] for place, known in recorded.items() if known.sequence}
    definitions = dict(recorded)
    for place, chaincode in list_places(network):
        known = recorded.get(place)
        if known is None:
            definitions[place] = define(chaincode, chaincode.sequence if chaincode.name in counted_names else 1)
            continue
        wanted = define(chaincode, known.first)
        if wanted.content == known.content:
            definitions[place] = replace(wanted, state=known.state, replaces=known.replaces)
        else:
            definitions[place] = replace(wanted, replaces=known)
    return definitions


def presume_definitions(numbers: Definitions, applied: Network) -> dict[str, Definition]:
    """The record of an earlier version, which stored only `numbers` beside the preset that it tried."""
    definitions = dict(numbers)
    for place, chaincode in list_places(applied):
        known = numbers.get(place)
        if known is None or known.sequence == chaincode.sequence:
            definitions[place] = define(chaincode, known.first if known else 1)
    return definitions


def settle_definition(tried: Definition, commit: Installed, stated_ids: Mapping[str, str]) -> Definition | None:
    """What the record contains after an incomplete run. `commit` is the release that commits it."""
    if commit.progress == "absent":
        return tried if tried.state == "unknown" else tried.replaces
    installed = _read_values(commit.values, tried, stated_ids)
    if installed is None:
        return replace(tried, state="unknown")
    if (installed.sequence, installed.version) == (tried.sequence, tried.version or installed.version):
        is_done = commit.progress == "done"
        return replace(tried, state="done", replaces=None) if is_done else replace(tried, state="unknown")
    if tried.state == "unknown":
        return tried
    return tried.replaces or replace(installed, state="done" if commit.progress == "done" else "unknown")


def _read_values(values: Mapping[str, Any], tried: Definition, stated_ids: Mapping[str, str]) -> Definition | None:
    """The definition in the values of a commit release. None if they cannot be read."""
    try:
        stated = values["chaincode"]
        encoded = stated["pdc"].get("collectionsconfig")
        collections = parse_collections(base64.b64decode(encoded).decode(), stated_ids) if encoded else []
        return replace(
            tried,
            sequence=tried.sequence and int(stated["sequence"]) + tried.first - 1,
            version=str(stated["version"]),
            endorsement=stated["endorsementpolicies"].strip('\\"') or None,
            collections=tuple(Collection(**entry) for entry in collections),
            needs_init=bool(stated["initrequired"]),
            package="",
            init=(),
        )
    except (KeyError, TypeError, ValueError, AttributeError):
        return None


def dump_definition(definition: Definition) -> dict[str, object]:
    """The definition as data for JSON. It names each field, so that a new one does not change the stored format."""
    return {
        "sequence": definition.sequence,
        "first": definition.first,
        "version": definition.version,
        "endorsement": definition.endorsement,
        "collections": [one.model_dump(mode="json", exclude_defaults=True) for one in definition.collections],
        "needs_init": definition.needs_init,
        "organizations": definition.organizations,
        "package": definition.package,
        "init": definition.init,
        "state": definition.state,
        "replaces": definition.replaces and dump_definition(definition.replaces),
    }


def load_definition(data: Mapping[str, Any]) -> Definition:
    """Read the result of `dump_definition`. Raises ValueError, KeyError or TypeError for invalid data."""
    collections = (Collection(**{**one, "organizations": tuple(one["organizations"])}) for one in data["collections"])
    nested = {
        "collections": tuple(collections),
        "organizations": tuple(data["organizations"]),
        "init": tuple(data["init"]),
        "replaces": data["replaces"] and load_definition(data["replaces"]),
    }
    return Definition(**{**data, **nested})
