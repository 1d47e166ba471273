"""Track which chaincode definitions have been committed on each channel.

Fabric numbers the definitions on each channel from 1, whereas a chaincode has a single `sequence` in the preset. A
channel that gets the chaincode later therefore has lower numbers. Definitions can never be removed from a channel, so
the record also includes those that are no longer in the preset. This module does no I/O.
"""

from __future__ import annotations

import base64
from collections.abc import Container, Iterator, Mapping
from dataclasses import dataclass, field, replace
from typing import Any, Literal

from bevel_tui.platforms.common.permanent_facts import Installed
from bevel_tui.platforms.fabric.definitions.collections import parse_collections
from bevel_tui.platforms.fabric.names import chaincodes, split_by_channel
from bevel_tui.platforms.fabric.settings import Chaincode, Collection
from bevel_tui.records.network import Network

#: ``planned``: the current run makes the change. ``prepared``: some of its releases exist, but the ledger is unchanged
State = Literal["planned", "prepared", "unknown", "done"]


@dataclass(frozen=True, slots=True)
class Definition:
    """The definition of a chaincode on one channel. Until it is committed, `replaces` holds the previous definition.

    - `sequence`: the preset's current sequence number, or 0 for a chaincode with `source`, whose Jobs query the ledger
      for it.
    - `first`: the preset's sequence number that corresponds to the channel's number 1. It decreases with each definition
      that was committed without bevel-tui.
    - `version`: empty if only the sequence numbers are known.
    - `package`: what the peers installed this version from, or empty if unknown.
    - `init`: the initialization call that was made, or empty if unknown.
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
        """The fields that are stored on the channel. Changing any of them requires a new sequence number."""
        return self.sequence, self.version, (self.endorsement or "").replace(" ", ""), self.collections, self.needs_init

    @property
    def ledger_sequence(self) -> int:
        """The definition's number on its channel, or 0 if its Jobs query the ledger for it."""
        if not self.sequence and self.first == 1:
            return 0
        return (self.sequence or 1) - self.first + 1

    @property
    def committed(self) -> Definition | None:
        """The most recent definition that is known to be committed."""
        return self if self.state == "done" else self.replaces and self.replaces.committed


#: keyed by ``chaincode/channel``
Definitions = Mapping[str, Definition]


def list_places(network: Network) -> Iterator[tuple[str, Chaincode]]:
    """Yield (key in `Definitions`, chaincode) for each chaincode on each of its channels."""
    for chaincode in chaincodes(network):
        for on_channel in split_by_channel(network, chaincode):
            yield f"{chaincode.name}/{on_channel.channel}", on_channel


def define(chaincode: Chaincode, first: int = 1) -> Definition:
    """Return the definition of a chaincode on a single channel, as yielded by `list_places`."""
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


def plan_definitions(
    recorded: Definitions, network: Network, sequences: Mapping[str, int], absent: Container[str] = ()
) -> dict[str, Definition]:
    """Return the definitions to record for a deployment of `network`.

    `sequences` holds the numbers that the ledger requires where they don't follow from the record.
    """
    counted_names = {place.partition("/")[0] for place, known in recorded.items() if known.sequence}
    definitions = dict(recorded)
    for place, chaincode in list_places(network):
        known = recorded.get(place)
        if known is None:
            definitions[place] = define(chaincode, chaincode.sequence if chaincode.name in counted_names else 1)
            continue
        wanted = define(chaincode, known.first)
        if place in sequences:
            definitions[place] = replace(wanted, first=chaincode.sequence - sequences[place] + 1, replaces=known)
        elif wanted.content == known.content:
            definitions[place] = replace(wanted, state=known.state, replaces=known.replaces)
        else:
            is_counted = wanted.sequence and known.sequence  # with `source`, an offset only applies to one revert
            definitions[place] = replace(wanted, first=wanted.first if is_counted else 1, replaces=known)
    return definitions


def reconstruct_definitions(numbers: Definitions, applied: Network) -> dict[str, Definition]:
    """Reconstruct the definitions from an older record, which only has the sequence `numbers` and the applied preset."""
    definitions = dict(numbers)
    for place, chaincode in list_places(applied):
        known = numbers.get(place)
        if known is None or known.sequence == chaincode.sequence:
            definitions[place] = define(chaincode, known.first if known else 1)
    return definitions


def settle_definition(tried: Definition, commit: Installed, stated_ids: Mapping[str, str]) -> Definition | None:
    """Return the definition to record after an incomplete run, based on the state of its `commit` release."""
    if commit.progress == "absent":
        return tried if tried.state == "unknown" else tried.replaces
    installed = _read_values(commit.values, tried, stated_ids)
    if installed is None:
        return replace(tried, state="unknown")
    # the release of a reverted definition from `source` differs only in the channel's number
    has_same_number = (installed.sequence, installed.first) == (tried.sequence, tried.first)
    if has_same_number and installed.version == (tried.version or installed.version):
        is_done = commit.progress == "done"
        return replace(tried, state="done", replaces=None) if is_done else replace(tried, state="unknown")
    if tried.state == "unknown":
        return tried
    return tried.replaces or replace(installed, state="done" if commit.progress == "done" else "unknown")


def _read_values(values: Mapping[str, Any], tried: Definition, stated_ids: Mapping[str, str]) -> Definition | None:
    """Return the definition in a commit release's values, or None if the values cannot be parsed."""
    try:
        chaincode_values = values["chaincode"]
        encoded = chaincode_values["pdc"].get("collectionsconfig")
        collections = parse_collections(base64.b64decode(encoded).decode(), stated_ids) if encoded else []
        return replace(
            tried,
            sequence=tried.sequence and int(chaincode_values["sequence"]) + tried.first - 1,
            first=tried.first if tried.sequence else 2 - int(chaincode_values["sequence"]),
            version=str(chaincode_values["version"]),
            endorsement=chaincode_values["endorsementpolicies"].strip('\\"') or None,
            collections=tuple(Collection(**entry) for entry in collections),
            needs_init=bool(chaincode_values["initrequired"]),
            package="",
            init=(),
        )
    except (KeyError, TypeError, ValueError, AttributeError):
        return None


def dump_definition(definition: Definition) -> dict[str, object]:
    """Serialize a definition to JSON data.

    Fields are listed explicitly, so that adding one doesn't change the format.
    """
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
    """Deserialize the output of `dump_definition`. Raise ValueError, KeyError or TypeError if the data is invalid."""
    collections = (Collection(**{**one, "organizations": tuple(one["organizations"])}) for one in data["collections"])
    nested = {
        "collections": tuple(collections),
        "organizations": tuple(data["organizations"]),
        "init": tuple(data["init"]),
        "replaces": data["replaces"] and load_definition(data["replaces"]),
    }
    return Definition(**{**data, **nested})


def dump_sequences(definitions: Definitions) -> dict[str, tuple[int, int]]:
    """Serialize the numbers in the oldest record format: the preset's sequence for the channel's first and last one."""
    return {place: (one.first, one.sequence) for place, one in definitions.items() if one.sequence > 1}


def load_sequences(data: Mapping[str, tuple[int, int]]) -> dict[str, Definition]:
    """Deserialize the output of `dump_sequences`."""
    return {place: Definition(last, first) for place, (first, last) in data.items()}


def has_history(definitions: Definitions) -> bool:
    """Return whether the definitions differ from those that the preset would give a new network."""
    return any(definition.first != 1 for definition in definitions.values())
