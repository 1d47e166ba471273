"""Data types for the names of releases and hosts, and the platform properties that determine those names."""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from dataclasses import dataclass, field
from functools import cache
from importlib import import_module
from types import ModuleType
from typing import Literal, Protocol, cast

from bevel_tui.records.network import Network, Organization

#: (cluster, namespace, release) -> p2p port
PortMap = dict[tuple[str, str, str], int]

#: names of the modules that the core loads, most of which are optional
ModuleName = Literal[
    "names",
    "rules",
    "planner",
    "changes",
    "change_rules",
    "members",
    "member_reader",
    "peer_reader",
    "orderer_trial",
    "hash_reader",
    "private_data_reader",
    "peer_lists",
    "visible_steps",
    "history",
    "early_starts",
    "keys",
    "checks",
    "certificates",
    "enrolment",
    "stored_chains",
    "sources",
    "partners",
]

ReleaseRole = Literal[
    "genesis",
    "validator",
    "member",
    "ca",
    "orderer",
    "peer",
    "channel",
    "join",
    "console",
    "chaincode",
    "keys",
    "steward",
    "identity",
    "init",
    "network-service",
    "network-map",
    "notary",
    "node",
    "route",
    "ipfs",
]


@dataclass(frozen=True, slots=True)
class NamedRelease:
    """One of an organization's ledger releases.

    `peer`, `channel` and `chaincode` identify what it belongs to, if anything.
    """

    name: str
    role: ReleaseRole
    chart: str
    #: zero-based index among the releases with the same role
    index: int = 0
    #: whether the chart always renders the StorageClass `storage_class(name)`
    owns_storage_class: bool = False
    peer: str | None = None
    channel: str | None = None
    chaincode: str | None = None
    #: path of the preset field that determines the release's name; None means the organization's name
    declared_at: tuple[str | int, ...] | None = field(default=None, compare=False)


@dataclass(frozen=True, slots=True)
class NamedHost:
    """A DNS name under a cluster's domain, with its backend port and its purpose."""

    host: str
    port: int
    purpose: Literal[
        "rpc",
        "ws",
        "p2p",
        "tessera",
        "ca",
        "grpc",
        "grpc-web",
        "operations",
        "console",
        "doorman",
        "network-map",
        "node",
    ]


class Names(Protocol):
    """The `names` module, which determines the names of releases and hosts. All methods are pure."""

    def releases(self, network: Network, organization: Organization) -> tuple[NamedRelease, ...]:
        """Return an organization's releases in installation order."""
        ...

    def hosts(
        self, network: Network, organization: Organization, release: NamedRelease, ports: PortMap
    ) -> tuple[NamedHost, ...]:
        """Return the DNS names under which the gateway exposes a release."""
        ...

    def object_names(self, network: Network, release: NamedRelease) -> Iterator[tuple[str, str, int]]:
        """Yield (kind, name, maximum length) for each object that the charts name after a release."""
        ...


#: cached because planning looks up some modules a million times
import_once = cache(import_module)


def import_optional(name: str | None) -> ModuleType | None:
    """Import one of a platform's modules, or return None if the platform names none."""
    return import_once(name) if name else None


@dataclass(frozen=True, slots=True, kw_only=True)
class PlatformNaming:
    """The part of a platform's record that determines names."""

    name: str
    """The value of `platform.type` in a preset."""
    namespace_suffix: str
    """Bevel's suffix for an organization's namespace."""
    ports_per_chart: Mapping[str, int] = field(default_factory=dict)
    """Chart -> number of TCP ports that a node needs at its gateway."""
    modules: Mapping[ModuleName, str]
    """Dotted names of the modules that the core loads. They are imported on first use."""

    def names(self) -> Names:
        """Return the platform's `names` module."""
        return cast("Names", import_once(self.modules["names"]))


def read_served_chaincode(release: str) -> str:
    """Return the Fabric chaincode of which a release is a server, in any version, or "" if it is no server."""
    return release.partition("--")[0].removeprefix("cc-") if release.startswith("cc-") else ""


def is_server_of(release: str, chaincode: str) -> bool:
    """Return whether a release is a server of any version of a Fabric chaincode."""
    return bool(chaincode) and read_served_chaincode(release) == chaincode
