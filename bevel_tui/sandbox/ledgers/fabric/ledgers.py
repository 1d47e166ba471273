"""Holds the state that simulated Fabric nodes share across all clusters: channels, chaincodes and volumes."""

from __future__ import annotations

import hashlib
import json
from collections import Counter, defaultdict
from collections.abc import Collection, Mapping, Sequence
from copy import deepcopy
from dataclasses import dataclass, field
from functools import lru_cache
from typing import Any

from cryptography import x509
from cryptography.hazmat.primitives.serialization import Encoding, PublicFormat

from bevel_tui.platforms.fabric.definitions.policies import DEFAULT_POLICIES, is_channel_policy_met
from bevel_tui.platforms.fabric.messages.block_format import hash_header
from bevel_tui.platforms.fabric.msp import Msp
from bevel_tui.sandbox.clock import timestamp

#: The fields of a `SimulatedChannel` that its blocks determine.
_LEDGER_STATE = (
    *("members", "consenters", "ordering", "authorities", "authority_keys", "administrators"),
    *("revocations", "partners", "policies", "sequence", "batch", "approvals", "committed", "initialized"),
    *("addresses", "is_in_maintenance", "packages"),
)


@dataclass(frozen=True, slots=True)
class SimulatedDefinition:
    """A chaincode definition that organizations must approve."""

    version: str
    sequence: int
    init_required: bool
    policy: str
    #: The contents of collections_config.json.
    collections: str = ""


@dataclass(frozen=True, slots=True)
class WrittenBlock:
    """A block with a single transaction (see `written_blocks`).

    `previous` and `data` are hashes, and `orderer` is the Base64-encoded metadata with the orderer's signature.
    """

    transaction: Mapping[str, Any]
    previous: bytes
    data: bytes
    orderer: str
    #: The transaction's validation code.
    code: int = 0
    #: The channel's configuration and chaincode definitions after this block.
    state: Mapping[str, Any] = field(default_factory=dict, compare=False)


@dataclass(frozen=True, slots=True)
class ChannelCopy:
    """One node's copy of a channel: the genesis block's data hash, the later blocks, and the last Raft term."""

    genesis: bytes
    blocks: tuple[WrittenBlock, ...] = ()
    term: int = 1

    @property
    def height(self) -> int:
        """The number of blocks, including the genesis block."""
        return 1 + len(self.blocks)

    def contains(self, other: ChannelCopy) -> bool:
        """Return whether this copy has all the blocks of another."""
        return self.genesis == other.genesis and self.blocks[: len(other.blocks)] == other.blocks

    def get_header(self, number: int) -> tuple[bytes, bytes]:
        """Return a block's previous hash and data hash."""
        return (self.blocks[number - 1].previous, self.blocks[number - 1].data) if number else (b"", self.genesis)

    def hash_block(self, number: int) -> str:
        """Return the hash of a block's header, in hex."""
        return hash_header(number, *self.get_header(number))


@dataclass(eq=False, slots=True)
class LedgerDisk:
    """The channels in a peer's or orderer's volume, by name."""

    is_orderer: bool
    copies: dict[str, ChannelCopy]
    #: The first block of each channel that a peer has validated against the wrong state (see `lost_state`).
    lost_states: dict[str, int] = field(default_factory=dict)


@dataclass(slots=True)
class SimulatedChannel:
    """A channel with its genesis block and the nodes that have joined it, identified by public key hash (SHA-256).

    The current configuration consists of `members` (MSP to admin certificate hash), `consenters` (address to
    certificate) and `sequence`. An orderer that has joined but is not a consenter is a follower.
    """

    block: dict[str, Any]
    members: dict[str, str] = field(init=False)
    consenters: dict[str, str] = field(init=False)
    #: The Orderer group, in the same form as `members`.
    ordering: dict[str, str] = field(init=False)
    #: SHA-256 hashes of the configured CA certificates by MSP. `administrators` has those of the admin certificates.
    authorities: dict[str, str] = field(init=False)
    #: SHA-256 hashes of the CAs' public keys, which do not change on renewal.
    authority_keys: dict[str, str] = field(init=False)
    administrators: dict[str, set[str]] = field(default_factory=dict)
    #: Revocation lists (Base64-encoded PEM) by MSP.
    revocations: dict[str, set[str]] = field(default_factory=dict)
    #: The MSPs of outside organizations, by ID.
    partners: dict[str, Msp] = field(default_factory=dict)
    #: The Application group's policies, written as in configtx.yaml.
    policies: dict[str, str] = field(default_factory=lambda: dict(DEFAULT_POLICIES))
    sequence: int = 0
    #: The batch settings that the genesis block or an update has set, keyed by their names in the configuration.
    batch: dict[str, Any] = field(default_factory=dict)
    orderers: set[str] = field(default_factory=set)
    peers: set[str] = field(default_factory=set)
    #: The anchor peers and orderer endpoints, by keys such as ``Application/carrierMSP/AnchorPeers``.
    addresses: dict[str, list[str]] = field(init=False)
    is_in_maintenance: bool = False
    #: The definition that each MSP has approved, keyed by chaincode and sequence.
    approvals: dict[tuple[str, int], dict[str, SimulatedDefinition]] = field(default_factory=dict)
    #: The package ID of each approval, which may be empty, keyed by chaincode, sequence and MSP.
    packages: dict[tuple[str, int, str], str] = field(default_factory=dict)
    committed: dict[str, SimulatedDefinition] = field(default_factory=dict)
    #: Maps each initialized chaincode to the sequence of its definition.
    initialized: dict[str, int] = field(default_factory=dict)
    #: The blocks after the genesis block, according to the last leader. Each node has its own `ChannelCopy`.
    blocks: tuple[WrittenBlock, ...] = ()
    genesis: bytes = field(init=False)
    term: int = 2
    created: str = field(default_factory=timestamp)
    #: The orderers that started with another volume and have not caught up.
    replaced: set[str] = field(default_factory=set)
    #: The peers that hold an approval's private data, keyed by chaincode, sequence and MSP.
    private: dict[tuple[str, int, str], set[str]] = field(default_factory=dict)
    #: The last heights of nodes that joined an earlier channel with the same name but a different genesis block.
    outsiders: dict[str, int] = field(default_factory=dict)
    #: The leader term that has tracked each orderer's blocks. `returned` holds the orderers that have since lost those
    #: blocks (see the `orderers` module).
    progress: dict[str, tuple[str, float]] = field(default_factory=dict)
    returned: set[str] = field(default_factory=set)
    #: Orderers that rejoined with empty volumes while there was no leader. A majority of them recreates the channel.
    emptied: set[str] = field(default_factory=set)
    #: Removed consenters, which follow the channel for as long as they run.
    evicted: set[str] = field(default_factory=set)
    #: New consenters to which no other one has connected yet. They count towards the quorum, but cannot vote.
    uncontacted: set[str] = field(default_factory=set)
    #: The certificate of every orderer that has ever been a consenter, by address.
    known_orderers: dict[str, str] = field(init=False)
    #: The orderer endpoints that each peer's Gateway read when the peer started with this channel (see `submission`).
    cached_endpoints: dict[str, list[str]] = field(default_factory=dict)

    def __post_init__(self) -> None:
        self.genesis = hashlib.sha256(json.dumps(self.block, sort_keys=True).encode()).digest()
        known = self.block.get("organizations") or {}
        self.consenters = {f"{c['host']}:{c['port']}": c["certificate"] for c in self.block["consenters"]}
        self.known_orderers = dict(self.consenters)
        self.ordering = {name: known.get(name, {}).get("admin", "") for name in self.block["orderer"]}
        self.batch = dict(self.block.get("batch", {}))
        self.addresses = {}
        for consenter, address in zip(self.block["consenters"], self.consenters, strict=False):
            self.addresses.setdefault(f"Orderer/{consenter.get('msp')}/Endpoints", []).append(address)
        self.authorities = {name: str(one.get("ca") or "") for name, one in known.items()}
        self.authority_keys = {name: str(one.get("authority") or "") for name, one in known.items()}
        self.members = {name: known.get(name, {}).get("admin", "") for name in self.block["application"]}

    @property
    def height(self) -> int:
        """The number of blocks, including the genesis block."""
        return 1 + len(self.blocks)

    @property
    def name(self) -> str:
        """The channel's name."""
        return str(self.block["channel"])

    @property
    def anchors(self) -> set[str]:
        """The hosts of all anchor peers."""
        lists = (addresses for key, addresses in self.addresses.items() if key.endswith("/AnchorPeers"))
        return {address.partition(":")[0] for addresses in lists for address in addresses}

    @property
    def endpoints(self) -> list[str]:
        """The addresses at which clients and followers look for the orderers."""
        return [one for key, addresses in self.addresses.items() if key.endswith("/Endpoints") for one in addresses]

    def read_version(self, path: str) -> int:
        """Return the version of a configuration value such as ``Orderer/BatchTimeout``, which each change raises."""
        return sum(path in block.transaction.get("changed", ()) for block in self.blocks)

    def has_organization(self, msp: str) -> bool:
        """Return whether either group has the MSP, which lets it read blocks."""
        return msp in self.members or msp in self.ordering

    def define(self, msp: str) -> dict[str, Any]:
        """Return the current definition of an MSP that is in either group."""
        return {
            "admin": self.members.get(msp) or self.ordering.get(msp, ""),
            "authority": self.authority_keys.get(msp, ""),
            "ca": self.authorities.get(msp, ""),
            "revocations": sorted(self.revocations.get(msp, ())),
        }

    def agrees_with(self, msp: str, definition: Mapping[str, Any]) -> bool:
        """Return whether a definition can be added to a group, which requires the other group to have none or the same."""
        return not self.has_organization(msp) or self.define(msp).items() <= definition.items()

    def admit(self, group: dict[str, str], msp: str, definition: Mapping[str, Any]) -> None:
        """Add an MSP to `members` or to `ordering`."""
        group[msp] = definition["admin"]
        self.authority_keys[msp] = definition["authority"]
        self.authorities[msp] = definition["ca"]

    def expel(self, group: dict[str, str], msp: str) -> None:
        """Remove an MSP from `members` or from `ordering`."""
        del group[msp]
        if not self.has_organization(msp):
            self.revocations.pop(msp, None)
            self.authority_keys.pop(msp, None)

    def is_served_by(self, orderer: str) -> bool:
        """Return whether an orderer delivers blocks and accepts transactions. A follower does neither."""
        return orderer in self.orderers and orderer in self.consenters.values()

    @property
    def head(self) -> ChannelCopy:
        """The copy of a node that is up to date."""
        return ChannelCopy(self.genesis, self.blocks, self.term)

    def save_state(self) -> dict[str, Any]:
        """Return a copy of the configuration and the chaincode definitions."""
        return deepcopy({name: getattr(self, name) for name in _LEDGER_STATE})

    def read_at(self, number: int) -> SimulatedChannel:
        """Return the channel as it was after a block, for reading only."""
        view = SimulatedChannel(self.block, created=self.created, blocks=self.blocks[:number])
        for name, value in self.blocks[number - 1].state.items() if number else ():
            setattr(view, name, value)
        return view

    def continue_from(self, copy: ChannelCopy) -> None:
        """Start a new term at a copy's last block, which undoes the changes in all other blocks."""
        state = copy.blocks[-1].state if copy.blocks else SimulatedChannel(self.block).save_state()
        for name, value in deepcopy(state).items():
            setattr(self, name, value)
        self.blocks = copy.blocks
        self.term += 1

    def trusts(self, member: str, authority: bytes) -> bool:
        """Return whether the channel trusts the PEM CA certificate `authority` for the MSP `member`.

        A renewed certificate is trusted if it has the same key as the configured one.
        """
        known = self.authority_keys.get(member)
        return not known or known == digest(authority)

    def allows(self, policy: str, signers: Collection[str]) -> bool:
        """Return whether the MSPs in `signers` satisfy one of the `policies`."""
        return is_channel_policy_met(self.policies[policy], signers, self.members, as_admins=policy == "Admins")

    def choose_leader(self, connected_consenters: Sequence[str]) -> str | None:
        """Return the Raft leader among the connected consenters, or None if they are not a majority."""
        return connected_consenters[0] if 2 * len(connected_consenters) > len(self.consenters) else None

    @property
    def led(self) -> bool:
        """Whether the channel can have a Raft leader, which requires more than half of the consenters to have joined
        it.
        """
        return sum(one in self.orderers for one in self.consenters.values()) * 2 > len(self.consenters)


def hash_text(data: bytes) -> str:
    """Return the SHA-256 hash of a file, such as a certificate, ignoring surrounding whitespace."""
    return hashlib.sha256(data.strip()).hexdigest()


@lru_cache(maxsize=1024)
def digest(pem: bytes) -> str:
    """Return the hash of a certificate's public key, which identifies a component even after a renewal.

    See hyperledger/fabric: common/crypto/expiration.go.
    """
    try:
        key = x509.load_pem_x509_certificate(pem).public_key()
    except ValueError:
        return hash_text(pem)
    return hashlib.sha256(key.public_bytes(Encoding.DER, PublicFormat.SubjectPublicKeyInfo)).hexdigest()


@dataclass(frozen=True, slots=True)
class InstalledPackage:
    """An installed chaincode package.

    `address` is the chaincode server's address, or None if the peer builds the code.
    """

    id: str
    address: str | None = None

    @property
    def label(self) -> str:
        """The part of the ID before the hash."""
        return self.id.partition(":")[0]


@dataclass(slots=True)
class Ledgers:
    """The state of all simulated Fabric networks.

    `channels` is keyed by name. `installed` holds the chaincode packages, keyed by peer certificate digest and then by
    package ID.
    """

    channels: dict[str, SimulatedChannel] = field(default_factory=dict)
    installed: dict[str, dict[str, InstalledPackage]] = field(default_factory=dict)
    #: The volume with which each node last started, keyed by certificate digest.
    volumes: dict[str, LedgerDisk] = field(default_factory=dict)
    #: The cluster, namespace and name of the pod in which each node was last seen running, keyed by certificate digest.
    last_pods: dict[str, tuple[str, str, str]] = field(default_factory=dict)
    #: The UID of each CA's volume claim, keyed by certificate digest.
    ca_claims: dict[str, str] = field(default_factory=dict)
    #: All volumes that nodes have used, keyed by cluster and volume name.
    disks: dict[tuple[str, str], LedgerDisk] = field(default_factory=dict)
    #: The copy behind each block file and WAL that has been read from a volume, keyed by the file's contents.
    saved: dict[bytes, ChannelCopy] = field(default_factory=dict)
    #: The TLS certificates (PEM) in channel configurations, keyed by their `digest`.
    certificates: dict[str, bytes] = field(default_factory=dict)
    #: Each peer's startup settings and metric counters, keyed by pod UID. Counters are keyed by metric name and labels.
    settings: dict[str, Mapping[str, str]] = field(default_factory=dict)
    counters: dict[str, Counter[str]] = field(default_factory=lambda: defaultdict(Counter))

    def get_copies(self, node: str) -> dict[str, ChannelCopy]:
        """Return the channels in a node's volume. Changing the result changes the volume."""
        return self.volumes[node].copies if node in self.volumes else {}

    def store_certificate(self, pem: bytes) -> str:
        """Store a consenter's or a CA's certificate, and return the digest that identifies it in channel configurations."""
        self.certificates[digest(pem)] = pem
        return digest(pem)
