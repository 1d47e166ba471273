"""Common parts for reading and writing a network.yaml: options, organizations, secrets, nodes and their names.

Reading records the line of every value, and which values were read, so that unused ones can be reported.
"""

from __future__ import annotations

import re
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from typing import Any

from pydantic import ValidationError

from bevel_tui.platforms.common.naming import NamedRelease
from bevel_tui.platforms.common.network_yaml.bevel_yaml_notes import Note, NoteKind
from bevel_tui.platforms.common.organizations import default_subject, domain_of, namespace_of, read_subject
from bevel_tui.platforms.names_and_ports import p2p_ports, releases
from bevel_tui.records.fields import SecretRef
from bevel_tui.records.network import Network, Organization, PlatformSettings
from bevel_tui.records.preset_problem import PresetProblem, YamlPath, format_path, warning
from bevel_tui.records.text.strict_yaml_parser import Tree

#: the registry of the images that Bevel builds
IMAGES = "ghcr.io/hyperledger"
#: keys of network.yaml that hold host[:port]
ADDRESSES = ("peerAddress", "gossipAddress", "gossippeeraddress", "uri", "ordererAddress")
#: Ansible's expression for fetching a value, the only form in which a network.yaml refers to a secret
_LOOKUP = re.compile(r"^\{\{\s*lookup\(\s*['\"](env|file)['\"]\s*,\s*['\"]([^'\"]+)['\"]\s*\)\s*\}\}$")
#: first keys of list items that have no value (``- organization:``)
MARKERS = frozenset(
    {
        "trustee",
        "endorser",
        "organization",
        "peer",
        "validator",
        "orderer",
        "channel",
        "steward",
        "notary",
        "service",
        "user",
    }
)


def parse_lookup(text: str) -> dict[str, str] | None:
    """The secret reference behind ``{{ lookup('env', 'NAME') }}``; None for anything else."""
    match = _LOOKUP.match(text)
    return {match[1]: match[2]} if match else None


def format_lookup(reference: dict[str, str]) -> str:
    """The inverse of `parse_lookup`: the expression for a secret in a network.yaml."""
    kind, name = next(iter(reference.items()))
    return f"{{{{ lookup('{kind}', '{name}') }}}}"


@dataclass(slots=True)
class YamlDocument:
    """A document: its tree and text, the values that were read, and the notes."""

    tree: Tree
    lines: list[str]
    notes: list[Note] = field(default_factory=list)
    used: set[YamlPath] = field(default_factory=set)

    @property
    def root(self) -> YamlValue:
        """The document."""
        return YamlValue(self, (), self.tree.data)

    def drop(self, node: YamlValue) -> None:
        """Remove the notes about a value and all values below it, because it is not in the result."""
        size = len(node.path)
        self.notes = [note for note in self.notes if note.about is None or note.about[:size] != node.path]

    def unread(self) -> Iterator[YamlPath]:
        """The values that were not read, without the values below them."""
        yield from self._find_unread((), self.tree.data)

    def _find_unread(self, path: YamlPath, data: object) -> Iterator[YamlPath]:
        for key, value in _list_entries(data):
            here = (*path, key)
            if here in self.used:
                yield from self._find_unread(here, value)
            elif not (key in MARKERS and value is None):
                yield here


@dataclass(frozen=True, slots=True)
class YamlValue:
    """One value of the document. Reading a key marks it as read. A missing value is a Node of None."""

    source: YamlDocument
    path: YamlPath
    data: Any

    def __bool__(self) -> bool:
        return self.data is not None

    @property
    def line(self) -> int:
        """The line, from 1. For a missing value, the line of its parent."""
        return self.source.tree.line(self.path)

    def get(self, *keys: str) -> YamlValue:
        """The value at this path of keys."""
        node = self
        for key in keys:
            path = (*node.path, key)
            self.source.used.add(path)
            node = YamlValue(self.source, path, node.data.get(key) if isinstance(node.data, dict) else None)
        return node

    def items(self, key: str) -> list[YamlValue]:
        """The items of a list under `key`; empty if there is none."""
        list_node = self.get(key)
        if not isinstance(list_node.data, tuple):
            return []
        entries = [YamlValue(self.source, (*list_node.path, i), value) for i, value in enumerate(list_node.data)]
        self.source.used.update(node.path for node in entries)
        return entries

    def items_or_one(self) -> list[YamlValue]:
        """The items of a list, or the value itself, because older files have single values for some lists. Empty for
        None."""
        if isinstance(self.data, tuple):
            return [YamlValue(self.source, (*self.path, i), value) for i, value in enumerate(self.data)]
        return [self] if self else []

    def text(self, key: str, default: str = "") -> str:
        """A scalar as text. Numbers keep their written form (4.10 is not 4.1)."""
        node = self.get(key)
        if isinstance(node.data, bool):
            return str(node.data).lower()
        if isinstance(node.data, int | float):
            return self.source.tree.texts.get(node.path, str(node.data))
        return node.data.strip() if isinstance(node.data, str) else default

    @property
    def whole_number(self) -> int | None:
        """The whole number, also from quoted text, like Ansible's `int`. None for anything else."""
        if isinstance(self.data, str) and re.fullmatch(r"\s*[0-9]{1,18}\s*", self.data):
            return int(self.data)
        return self.data if isinstance(self.data, int) and not isinstance(self.data, bool) else None

    def number(self, key: str) -> int | None:
        """The whole number under a key, or None."""
        return self.get(key).whole_number

    def on(self, key: str) -> bool:
        """Whether a switch is on: true, enabled, and the other words for true in YAML 1.1, which Ansible uses."""
        value = self.get(key).data
        return value is True or (isinstance(value, str) and value.lower() in ("true", "enabled", "yes", "on", "strict"))

    def whole(self, *keys: str) -> None:
        """Mark all values below as read."""
        node = self.get(*keys) if keys else self
        self.source.used.update(_list_paths(node.path, node.data))

    def note(self, kind: NoteKind, message: str) -> None:
        """Add a note about this value."""
        self.source.notes.append(Note(kind, format_path(self.path), message, (self.line,), self.path))


def _list_paths(path: YamlPath, data: object) -> Iterator[YamlPath]:
    yield path
    for key, value in _list_entries(data):
        yield from _list_paths((*path, key), value)


def _list_entries(data: object) -> Iterable[tuple[str | int, object]]:
    """The values directly below a list or a mapping, each with its position or key."""
    if isinstance(data, tuple):
        return enumerate(data)
    return data.items() if isinstance(data, dict) else ()


_SUBJECT = re.compile(r"^[A-Za-z]+=[^,=]+(,[A-Za-z]+=[^,=]+)*$")
#: placeholders for names in Bevel's samples
PLACEHOLDER = re.compile(r"[<>{}]|^[A-Z][A-Z0-9]*(_[A-Z0-9]+)+$|\s")


@dataclass(frozen=True, slots=True)
class Options:
    """The user's options for an import.

    - `contexts`: organization -> kubeconfig context, replacing those in the file.
    - `as_new`: treat existing organizations as new.
    - `without_vault`: store keys in Kubernetes Secrets.
    - `name`: the Network's name if the file has none.
    - `exists`: whether a kubeconfig path in the file exists on this machine.
    - `read_file`: the text of another file that the file names, or None if it cannot be read.
    """

    name: str | None = None
    contexts: Mapping[str, str] = field(default_factory=dict)
    as_new: bool = False
    without_vault: bool = False
    exists: Callable[[str], bool] = lambda _: True
    read_file: Callable[[str], str | None] = lambda _: None


@dataclass(slots=True)
class ImportedPlatform:
    """The result of a platform's module: the preset's `platform`, and node counts and subjects by organization.

    `founds` is the first organization of the preset, if the file has another order.
    """

    platform: dict[str, Any]
    roles_field: str
    roles: dict[str, dict[str, Any]]
    subjects: dict[str, str] = field(default_factory=dict)
    founds: Callable[[YamlValue], bool] = lambda _: True
    #: preset path in `platform` or in an organization's roles -> its source in the file
    origins: dict[YamlPath, YamlValue] = field(default_factory=dict)
    #: the permanent addresses of clusters, by organization (Indy)
    addresses: dict[str, YamlValue] = field(default_factory=dict)
    #: the nodes' p2p ports in the file: (organization, role, index) -> source
    ports: dict[tuple[str, str, int], YamlValue] = field(default_factory=dict)
    #: the nodes' release names in the file, with the same keys
    names: dict[tuple[str, str, int], YamlValue] = field(default_factory=dict)


@dataclass(slots=True)
class YamlReading:
    """A network.yaml that is being converted to a Network."""

    source: YamlDocument
    options: Options
    #: the first problem of a rejected setting, in the words of a preset's errors
    describe_rejection: Callable[[ValidationError], str]

    @property
    def network(self) -> YamlValue:
        """The single key of the document, which contains everything else."""
        return self.source.root.get("network")

    @property
    def organizations(self) -> list[YamlValue]:
        """The organizations, in the file's order."""
        return [item for item in self.network.items("organizations") if isinstance(item.data, dict)]

    @property
    def gateway(self) -> str:
        """network.env.proxy."""
        return self.network.get("env").text("proxy", "none")

    def secret(self, node: YamlValue, variable: str) -> dict[str, str] | None:
        """The reference for a secret. Ansible's own expression is kept; a plain value is replaced by the environment
        variable `variable`."""
        if node.data is None or node.data == "":
            return None
        secret_reference = parse_lookup(node.data) if isinstance(node.data, str) else None
        if secret_reference:
            return secret_reference
        node.note("secret", f"the value is not imported; the preset reads the environment variable {variable}")
        return {"env": variable}

    def subject(self, node: YamlValue, name: str) -> str | None:
        """An X.509 subject in the preset's format. None if there is none, or if it equals the default one."""
        text = node.data if isinstance(node.data, str) else ""
        tidy = re.sub(r"\s*,\s*", ",", text.strip())
        if not tidy or tidy == default_subject(name):
            return None
        if not _SUBJECT.match(tidy) or len(tidy) > 256:
            node.note("changed", f"is not an X.509 subject (K=value,K=value); the preset uses {default_subject(name)}")
            return None
        return tidy


@dataclass(slots=True)
class YamlWriting:
    """A Network that is being converted to a network.yaml."""

    network: Network
    lost: list[PresetProblem] = field(default_factory=list)
    _ports: dict[tuple[str, str, str], int] | None = None

    def lose(self, path: YamlPath, why: str) -> None:
        """Record a setting that the network.yaml cannot hold, so that an import would give another Network."""
        self.lost.append(warning("not-in-network-yaml", path, why))

    def add_note(self, path: YamlPath, what: str) -> None:
        """Record a difference between Bevel's playbooks and bevel-tui for a setting that the file can hold."""
        self.lost.append(warning("playbooks", path, what))

    def ref(self, reference: SecretRef) -> dict[str, str]:
        """A reference as plain data."""
        return {"env": reference.env} if reference.env else {"file": str(reference.file)}

    def named(self, organization: Organization, role: str) -> list[NamedRelease]:
        """The organization's releases of a role."""
        return [release for release in releases(self.network, organization) if release.role == role]

    def port(self, organization: Organization, release: NamedRelease) -> int:
        """The first p2p port of a node at its gateway. Without a gateway, the default of the founder's chart."""
        if self._ports is None:
            self._ports = p2p_ports(self.network)
        return self._ports.get((organization.cluster, namespace_of(self.network, organization), release.name), 15010)

    def host(self, organization: Organization) -> str:
        """The suffix of the organization's hosts, behind its gateway or inside its cluster."""
        domain = domain_of(self.network, organization)
        if self.network.gateway.type != "none" and domain:
            return domain
        return f"{namespace_of(self.network, organization)}.svc.cluster.local"

    def subject(self, organization: Organization) -> str:
        """The organization's subject as text."""
        return read_subject(organization)

    def place(self, organization: Organization) -> dict[str, str]:
        """Country, state and location from the subject. Bevel's schema requires them."""
        parts = {
            key.strip().upper(): value
            for key, _, value in (p.partition("=") for p in self.subject(organization).split(","))
        }
        town = parts.get("L", "London").rsplit("/", maxsplit=1)[-1]
        return {"country": parts.get("C", "GB"), "state": parts.get("ST", town), "location": town}


@dataclass(frozen=True, slots=True, kw_only=True)
class BevelYaml:
    """A platform's part of a network.yaml. Pure."""

    read: Callable[[YamlReading], ImportedPlatform]
    """Read the settings of the network."""
    network: Callable[[YamlWriting], dict[str, object]]
    """Write the version, and the keys below `network`."""
    organization: Callable[[YamlWriting, int], dict[str, object]]
    """Write the keys below an organization."""
    images: str = IMAGES
    """The registry for a written file if the preset has none."""
    own_images: str | None = None
    """The registry of the charts' images, if Bevel builds them; None: their vendors build them."""
    canonical: Callable[[Network], PlatformSettings] = lambda network: network.platform
    """The canonical form of the platform's settings."""
    urls: Callable[[YamlReading], list[YamlValue]] = lambda reading: []
    """Values that contain URLs of an organization's components."""
    contradictions: Sequence[Callable[[YamlReading], Iterator[Note]]] = ()
    """Check rules across fields that Bevel's schema does not have."""
    ignored: Mapping[tuple[str, ...], str] = field(default_factory=dict)
    """End of a path (* for list positions) -> reason for ignoring the key."""
    keys: frozenset[str] = frozenset()
    """More keys that only this platform's files have."""


def doubt_note(node: YamlValue, message: str) -> Note:
    """Add a note about a value that contradicts another one."""
    return Note("doubt", format_path(node.path), message, (node.line,))


def walk_values(node: YamlValue) -> Iterator[YamlValue]:
    """Every value below, without marking it as read."""
    if not isinstance(node.data, dict | tuple):
        yield node
    for key, value in _list_entries(node.data):
        yield from walk_values(YamlValue(node.source, (*node.path, key), value))
