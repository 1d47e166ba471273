"""The shared state of simulated Fabric nodes in all clusters: channels, chaincodes and volumes."""

from __future__ import annotations

import hashlib
from collections import Counter, defaultdict
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from typing import Any

from cryptography import x509
from cryptography.hazmat.primitives.serialization import Encoding, PublicFormat

from bevel_tui.sandbox.clock import timestamp


@dataclass(frozen=True, slots=True)
class SimulatedDefinition:
    """A chaincode definition that organizations must approve."""

    version: str
    sequence: int
    init_required: bool
    policy: str
    #: the content of collections_config.json
    collections: str = ""


@dataclass(frozen=True, slots=True)
class WrittenBlock:
    """A block with one transaction (`written_blocks`). `previous` and `data` are hashes; `orderer` is the metadata with its
    signature, in Base64."""

    transaction: Mapping[str, Any]
    previous: bytes
    data: bytes
    orderer: str
    #: the validation code of the transaction
    code: int = 0


@dataclass(slots=True)
class SimulatedChannel:
    """A channel: its genesis block, and the public keys (SHA-256) of joined components.

    `members` (MSPs, each with the hash of its administrator's certificate), `consenters` (address -> certificate) and
    `sequence` are its present configuration. An orderer that joined and is not a consenter is a follower.
    """

    block: dict[str, Any]
    members: dict[str, str] = field(init=False)
    consenters: dict[str, str] = field(init=False)
    #: the organizations (MSPs) that have left the orderers of the genesis block
    former_ordering: set[str] = field(default_factory=set)
    #: the certificates (SHA-256) in the configuration, by organization (MSP): those of its CA and its administrators
    authorities: dict[str, str] = field(init=False)
    #: the public keys (SHA-256) of the organizations' CAs, which stay the same after a renewal
    authority_keys: dict[str, str] = field(init=False)
    administrators: dict[str, set[str]] = field(default_factory=dict)
    #: revocation lists (PEM in Base64), by organization (MSP)
    revocations: dict[str, set[str]] = field(default_factory=dict)
    sequence: int = 0
    #: the batch settings that updates have set, by their names in the configuration
    batch: dict[str, Any] = field(default_factory=dict)
    orderers: set[str] = field(default_factory=set)
    peers: set[str] = field(default_factory=set)
    anchors: set[str] = field(default_factory=set)
    #: approvals by organizations (MSPs), by chaincode and sequence
    approvals: dict[tuple[str, int], dict[str, SimulatedDefinition]] = field(default_factory=dict)
    committed: dict[str, SimulatedDefinition] = field(default_factory=dict)
    #: initialized chaincodes, with the sequence of their definition
    initialized: dict[str, int] = field(default_factory=dict)
    #: all blocks after the first one
    blocks: list[WrittenBlock] = field(default_factory=list)
    created: str = field(default_factory=timestamp)
    #: the block height of each peer
    heights: dict[str, int] = field(default_factory=dict)
    #: the peers with the content of an approval, by chaincode, sequence and organization (MSP)
    private: dict[tuple[str, int, str], set[str]] = field(default_factory=dict)
    #: nodes of an earlier channel with the same name and another first block, with their last heights
    outsiders: dict[str, int] = field(default_factory=dict)
    #: the leadership that knows the blocks of each orderer, and orderers that have lost these blocks (`orderers`)
    progress: dict[str, tuple[str, float]] = field(default_factory=dict)
    returned: set[str] = field(default_factory=set)
    #: orderers that joined again with empty volumes while the channel had no leader; most of them begin it anew
    emptied: set[str] = field(default_factory=set)

    def __post_init__(self) -> None:
        known = self.block.get("organizations") or {}
        self.consenters = {f"{c['host']}:{c['port']}": c["certificate"] for c in self.block["consenters"]}
        self.authorities = {name: str(one.get("ca") or "") for name, one in known.items()}
        self.authority_keys = {name: str(one.get("authority") or "") for name, one in known.items()}
        self.members = {name: known.get(name, {}).get("admin", "") for name in self.block["application"]}

    @property
    def height(self) -> int:
        """The number of blocks."""
        return 1 + len(self.blocks)

    def trusts(self, member: str, authority: bytes) -> bool:
        """Whether the configuration contains this CA certificate (PEM), or an earlier one with the same key, for an
        organization (MSP)."""
        known = self.authority_keys.get(member)
        return not known or known == digest(authority)

    def choose_leader(self, connected_consenters: Sequence[str]) -> str | None:
        """The Raft leader among consenters. None if they are no majority."""
        return connected_consenters[0] if 2 * len(connected_consenters) > len(self.consenters) else None

    @property
    def led(self) -> bool:
        """Whether more than half of the consenters run, so that Raft has a leader."""
        return sum(one in self.orderers for one in self.consenters.values()) * 2 > len(self.consenters)


def hash_text(data: bytes) -> str:
    """The SHA-256 of a file, such as a certificate, without the white space around it."""
    return hashlib.sha256(data.strip()).hexdigest()


def digest(pem: bytes) -> str:
    """Identifies a component by the hash of its public key, which stays the same after a renewal (hyperledger/fabric:
    common/crypto/expiration.go)."""
    try:
        key = x509.load_pem_x509_certificate(pem).public_key()
    except ValueError:
        return hash_text(pem)
    return hashlib.sha256(key.public_bytes(Encoding.DER, PublicFormat.SubjectPublicKeyInfo)).hexdigest()


@dataclass(frozen=True, slots=True)
class InstalledPackage:
    """An installed package. `address` is its server's; None if the peer builds the chaincode."""

    id: str
    address: str | None = None


@dataclass(slots=True)
class Ledgers:
    """`channels` by name. `installed`: chaincode packages by the certificate (SHA-256) of their peer, then by label."""

    channels: dict[str, SimulatedChannel] = field(default_factory=dict)
    installed: dict[str, dict[str, InstalledPackage]] = field(default_factory=dict)
    #: the claim (UID) of each node's volume, by the node's certificate
    volumes: dict[str, str] = field(default_factory=dict)
    #: the TLS certificates (PEM) that configurations contain, by their `digest`
    certificates: dict[str, bytes] = field(default_factory=dict)
    #: by the uid of a peer's pod: its settings at its start, and its counters by their line in the metrics
    settings: dict[str, Mapping[str, str]] = field(default_factory=dict)
    counters: dict[str, Counter[str]] = field(default_factory=lambda: defaultdict(Counter))

    def keep_certificate(self, pem: bytes) -> str:
        """Store a consenter's certificate, and return the digest under which a configuration names it."""
        self.certificates[digest(pem)] = pem
        return digest(pem)
