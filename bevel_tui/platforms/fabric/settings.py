"""Preset settings for a Fabric network and its organizations."""

from __future__ import annotations

import hashlib
import pathlib
import re
from collections.abc import Mapping
from dataclasses import dataclass, field
from typing import Annotated, ClassVar, Literal

from pydantic import BeforeValidator, Field, PrivateAttr, field_validator, model_validator

from bevel_tui.platforms.common.service_names import ServiceNames
from bevel_tui.platforms.fabric import images
from bevel_tui.platforms.fabric.organization_file import OrganizationFile, is_address
from bevel_tui.records.fields import EmptyMeans, Model, Name, SecretRef
from bevel_tui.records.network import Network, PlatformSettings
from bevel_tui.records.variables import Variables

DEFAULT_CHANNEL = "allchannel"
#: Bevel's charts use the release name as the channel name, and add up to 18 characters to it in labels
ChannelName = Annotated[str, Field(max_length=40, pattern=r"^[a-z]([a-z0-9-]*[a-z0-9])?$")]
#: a URL component that is inserted into a script, so it must not contain characters that are special in shells or URLs
Word = Annotated[str, Field(max_length=255, pattern=r"^[A-Za-z0-9._~-]+$")]
Path = Annotated[str, Field(max_length=255, pattern=r"^[A-Za-z0-9._/-]+$")]
#: a host with an optional port, followed by the path that precedes the image name
REGISTRY = r"^[a-z0-9][a-z0-9.-]*(:[0-9]{1,5})?(/[a-z0-9]+([._-]+[a-z0-9]+)*)*$"
#: the folder with the CouchDB indexes in a chaincode's source and package, and the pattern for file paths inside it
INDEX_FOLDER = "META-INF/statedb/couchdb/"
INDEX_PATH = r"^(collections/[A-Za-z0-9_-]{1,100}/)?indexes/[A-Za-z0-9._-]{1,95}\.json$"


def _strip_operator_spaces(policy: object) -> object:
    """Remove the spaces in ``AND (``, which is how Fabric's documentation writes policies."""
    if not isinstance(policy, str):
        return policy
    operator, parenthesis, rest = policy.partition("(")
    return f"{operator.rstrip(' ')}{parenthesis}{rest}"


SignaturePolicy = Annotated[
    str, Field(max_length=512, pattern=r"^[A-Za-z]+\([A-Za-z0-9.,'() -]+\)$"), BeforeValidator(_strip_operator_spaces)
]


#: what a channel has until a preset sets something else [fabric-genesis/files/configtx_2_5.tpl]
INITIAL_BATCH = {"timeout": "2s", "max_messages": 10, "preferred_kib": 1024}


class Batch(Model):
    """Settings that control when the orderers cut a block. Omitted fields keep their current value in the channel."""

    timeout: Annotated[str, Field(pattern=r"^[1-9][0-9]{0,4}(ms|s|m)$", examples=["500ms"])] | None = Field(
        None, description="Maximum time to wait for more transactions. New channels start with 2s."
    )
    max_messages: Annotated[int, Field(ge=1, le=100_000)] | None = Field(
        None, description="Maximum number of transactions in a block. New channels start with 10."
    )
    preferred_kib: Annotated[int, Field(ge=1, le=98 * 1024)] | None = Field(
        None, description="Block size in KiB at which the orderers cut a block. New channels start with 1024."
    )


class Channel(Model):
    """A Fabric channel."""

    name: ChannelName = Field(description="Name of the channel. You cannot change it later.")
    participants: Annotated[tuple[Name, ...], EmptyMeans("every organization with peers")] = Field(
        (),
        description="Organizations that join the channel. Default: all organizations with peers, except external ones.",
        max_length=100,
    )
    creator: Name | None = Field(
        None,
        description="Participant whose peer creates the channel (Fabric 2.2 only). Default: the first participant.",
    )
    batch: Batch | None = Field(None, description="Controls when the orderers cut a block. You can change it later.")


class Repository(Model):
    """Git repository that contains a chaincode's source code. A Job in each organization reads it over HTTPS."""

    url: Annotated[str, Field(max_length=255, pattern=r"^[A-Za-z0-9.-]+(:[0-9]{1,5})?(/[A-Za-z0-9._~-]+)+$")] = Field(
        description="Host and path without https://, for example github.com/hyperledger/bevel-samples.git."
    )
    branch: Path = Field("main", description="Branch or tag.")
    path: Path = Field(".", description="Folder in the repository that contains the chaincodes.")
    username: Word | None = Field(None, description="Username, if the repository is private.")
    password: SecretRef | None = Field(
        None,
        description=(
            "Password or token. Only letters, digits and .~_- are allowed, because a script inserts the value into a URL."
        ),
    )

    @model_validator(mode="after")
    def _require_both(self) -> Repository:
        if (self.username is None) != (self.password is None):
            raise ValueError("username and password must be set together")
        return self


class ExternalChaincode(Model):
    """A chaincode that runs as a server. Set either `image` or `address`."""

    image: Annotated[str, Field(max_length=255, pattern=r"^[a-z0-9][A-Za-z0-9._/:@-]*$")] | None = Field(
        None,
        description="Container image for the chaincode server. The server runs alongside each organization's peers, on port "
        "9999. The peers create no CouchDB indexes for it. Another image under the same `version` only replaces "
        "the servers' pods. An `export` does not pin a tag, so add the digest there.",
    )
    address: Annotated[str, Field(max_length=255, pattern=r"^[A-Za-z0-9.-]+:[0-9]{1,5}$")] | None = Field(
        None,
        description=(
            "Address (host:port) of a running chaincode server that does not use TLS. Every organization's peers must be able to reach this address."
        ),
    )

    @model_validator(mode="after")
    def _require_one(self) -> ExternalChaincode:
        if (self.image is None) == (self.address is None):
            raise ValueError("exactly one of image and address must be specified")
        return self


class Collection(Model):
    """A private data collection. Only the listed organizations' peers store the data; the channel only stores hashes."""

    name: Annotated[str, Field(max_length=100, pattern=r"^[A-Za-z0-9-][A-Za-z0-9_-]*$")] = Field(
        description="Name of the collection, as used in the chaincode."
    )
    organizations: tuple[Name, ...] = Field(
        description="Organizations whose peers store the data.", min_length=1, max_length=100
    )
    required_peers: Annotated[int, Field(ge=0, le=100)] | None = Field(
        None,
        description="Number of other peers that must receive the data before a peer endorses the transaction. Default: 1 if "
        "two peers can store it, or else 0; a running collection keeps its number. Writes stop while too few of "
        "those peers are running.",
    )
    max_peers: Annotated[int, Field(ge=0, le=100)] = Field(
        3, description="Number of other peers to which an endorsing peer sends the data. The rest fetch it later."
    )
    blocks_to_live: Annotated[int, Field(ge=0, le=10**15)] = Field(
        0,
        description="Number of blocks after which the peers delete the data. 0 means never. You cannot change it later.",
    )
    member_only_read: bool = Field(True, description="Whether only clients of these organizations can read the data.")
    member_only_write: bool = Field(True, description="Whether only clients of these organizations can write the data.")
    endorsement: SignaturePolicy | None = Field(
        None, description="Signature policy for writing the data. Default: the chaincode's policy."
    )

    @property
    def required_count(self) -> int:
        """`required_peers` in a resolved network or a record, where an omitted value means 0."""
        return self.required_peers or 0

    @model_validator(mode="after")
    def _check_counts(self) -> Collection:
        if self.required_count > self.max_peers:
            raise ValueError("required_peers must not be greater than max_peers")
        return self


@dataclass(frozen=True, slots=True)
class SourceSummary:
    """What a chaincode's folder contains. See `definitions.source_versions`."""

    #: the version that a new network gives to these files
    version: str
    #: a short hash of each file, or of each subfolder if there are many files
    files: Mapping[str, str]
    #: the hashes of other checkouts of the same code, which are not recorded
    aliases: frozenset[str] = field(default=frozenset(), compare=False)


@dataclass(frozen=True, slots=True)
class _Origin:
    """The folder that a preset was loaded from, and what was read from `source`.

    It is ignored in comparisons, so identical presets remain equal.
    """

    folder: pathlib.Path | None = field(default=None, compare=False)
    summary: SourceSummary | None = field(default=None, compare=False)


class Chaincode(Model):
    """A chaincode, which Bevel's Jobs install, approve and commit.

    If `init` is set, they also invoke it once. Set exactly one of `source` (bevel-tui builds a server), `external` (you
    provide a server) or `repository` (the peers build the chaincode).
    """

    # the Job name installchaincode-peer19-<name>-<version> must fit in a label
    name: Annotated[str, Field(max_length=28, pattern=r"^[a-z]([a-z0-9]|-[a-z0-9])*$")] = Field(
        description="Name of the chaincode."
    )
    version: Annotated[str, Field(max_length=10, pattern=r"^[a-z0-9]([a-z0-9]|[.-][a-z0-9])*$")] = Field(
        "1",
        description="Package version, in quotes. Change it when the code changes. Omit it with `source`.",
    )
    sequence: Annotated[int, Field(ge=1, le=9999)] = Field(
        1,
        description="Optional, because the sequence number comes from the ledger. If you set it, `deploy` refuses "
        "presets with a lower one.",
    )
    channel: ChannelName | None = Field(
        None,
        description="Channel that the chaincode runs on. Default: the first channel; a running chaincode keeps its channel.",
    )
    channels: Annotated[tuple[ChannelName, ...], EmptyMeans("the chaincode's default channel")] = Field(
        (),
        description="Channels that the chaincode runs on. Use instead of `channel` for more than one.",
        max_length=50,
    )
    organizations: Annotated[tuple[Name, ...], EmptyMeans("all participants")] = Field(
        (),
        description=(
            "Organizations that install and approve the chaincode. The list must satisfy the "
            "channel's policies, by default a majority of its participants. Default: all participants, except external ones."
        ),
        max_length=100,
    )
    lang: Literal["golang", "java", "node"] = Field("golang", description="Programming language.")
    main_directory: Path = Field("cmd", description="Path to the main package, relative to the chaincode's folder.")
    source: Annotated[str, Field(min_length=1, max_length=1024, pattern=r"^[^\x00-\x1f]+$")] | None = Field(
        None,
        description="Folder with the Go, Node.js or Java code, relative to the preset file. `deploy` builds an image from it. "
        "It needs a `Dockerfile`, `go.mod` (Go 1.26, without cgo), `package.json` (Node.js 22), `pom.xml` or a "
        "Gradle file with `shadowJar` (Java 21). The image is built for the most common architecture of your "
        "Kubernetes nodes, without hidden files and local build output. CouchDB indexes go under "
        "`META-INF/statedb/couchdb`.",
    )
    registry: Annotated[str, Field(max_length=200, pattern=REGISTRY)] | None = Field(
        None,
        description="Where `deploy` pushes the image built from `source`, for example registry.example.com/team. Default: `registry.server`.",
    )
    repository: Repository | None = Field(None, description="Git repository that contains the source code.")
    external: ExternalChaincode | None = Field(
        None, description="Settings for running the chaincode as a server (Fabric 2.5 and later)."
    )
    env: Variables = Field(
        {},
        description="Environment variables for the chaincode server, as strings or secret references. They override those "
        "of the `chaincode` role. Changing them restarts the server, but needs no new version.",
    )
    endorsement: SignaturePolicy | None = Field(
        None,
        description=(
            "Signature policy, such as OR('supplychainMSP.peer','carrierMSP.peer'). Default: the channel's policy. "
            "You can combine AND, OR and OutOf with the roles `peer` and `member`. MSP IDs are case-sensitive."
        ),
    )
    collections: tuple[Collection, ...] = Field((), description="Private data collections.", max_length=100)
    indexes: dict[Annotated[str, Field(pattern=INDEX_PATH)], str] = Field(
        {}, description="CouchDB indexes. Omit this field: `deploy` reads them from the `META-INF` folder in `source`."
    )
    versioned_server: bool = Field(
        False,
        description="Whether the names of the servers end with the version. Omit this field: `deploy` sets it with the "
        "first upgrade, so that the new servers can start beside the previous ones.",
    )
    init: tuple[Annotated[str, Field(max_length=4096)], ...] | None = Field(
        None,
        description="Function and arguments for the first invocation. Omit this field if the chaincode does not require initialization.",
    )
    check: tuple[Annotated[str, Field(max_length=4096)], ...] | None = Field(
        None,
        description=(
            "Function and arguments for the transaction that tests the ledger after the first deployment and when you run "
            "`check --transaction`. Default: a transaction that changes nothing."
        ),
    )

    _origin: _Origin = PrivateAttr(_Origin())

    def model_post_init(self, context: object, /) -> None:
        """Remember the preset's folder, which `network.load` passes as the validation context."""
        if isinstance(context, pathlib.Path):
            self._origin = _Origin(context)

    @property
    def preset_folder(self) -> pathlib.Path | None:
        """The folder of the preset that defines the chaincode, or None if it came from a record or was built in code."""
        return self._origin.folder

    @property
    def source_summary(self) -> SourceSummary | None:
        """What the folder in `source` contains, or None if it has not been read."""
        return self._origin.summary

    def with_source_version(
        self, version: str, indexes: dict[str, str], summary: SourceSummary | None = None
    ) -> Chaincode:
        """Return a copy with the given version and indexes from the source folder.

        The copy always has a `preset_folder`, so that it is not mistaken for a chaincode loaded from a record.
        """
        chaincode = self.model_copy(update={"version": version, "indexes": indexes})
        chaincode._origin = _Origin(self.preset_folder or pathlib.Path(), summary)
        return chaincode

    @property
    def has_sequence(self) -> bool:
        """Whether the preset states `sequence`."""
        return self.sequence != 1 or "sequence" in self.model_fields_set

    @property
    def has_source_version(self) -> bool:
        """Whether `version` looks like a hash that a deployment computed from `source`."""
        return re.fullmatch(r"h[0-9a-f]{9}", self.version) is not None

    @property
    def server_image(self) -> str | None:
        """The image of the chaincode server that bevel-tui runs.

        With `source`, it is only set by `names.chaincodes`.
        """
        return self.external.image if self.external else None

    @model_validator(mode="after")
    def _check_code(self) -> Chaincode:
        if [self.source, self.repository, self.external].count(None) != 2:
            raise ValueError("exactly one of source, repository and external must be specified")
        if self.channel and self.channels:
            raise ValueError("specify either channel or channels, not both")
        if self.env and self.source is None and not self.server_image:
            raise ValueError(
                "env requires source or external.image, because it only applies to servers that bevel-tui runs"
            )
        if self.source is None and self.registry is not None:
            raise ValueError("registry can only be used together with source")
        if self.source is not None and (self.sequence != 1 or not (self.version == "1" or self.has_source_version)):
            raise ValueError("omit version and sequence: with source, they are set automatically")
        if self.indexes and not (self.source and self.has_source_version):
            raise ValueError("omit indexes: they are read from META-INF/statedb/couchdb in the source folder")
        return self

    @model_validator(mode="after")
    def _check_calls(self) -> Chaincode:
        if self.init == ():
            raise ValueError(
                "init needs a function name; omit the field if the chaincode does not require initialization"
            )
        if self.check == ():
            raise ValueError("check needs a function name; omit the field to use a transaction that changes nothing")
        return self


class FabricUser(Model):
    """A user that the organization's CA enrols. The user's credentials are stored in the Secrets <name>-msp and <name>-tls."""

    name: Annotated[str, Field(max_length=30, pattern=r"^[a-z]([-a-z0-9]*[a-z0-9])?$")] = Field(
        description="Name of the user."
    )
    attributes: dict[
        Annotated[str, Field(pattern=r"^[A-Za-z][A-Za-z0-9._-]*$", max_length=64)],
        Annotated[str, Field(pattern=r"^[A-Za-z0-9._:/@+-]*$", max_length=128)],
    ] = Field({}, description="Attributes to include in the user's certificate, for example `department: trade`.")


class ExternalOrganization(Model):
    """A partner that runs its own peers with other tools. It joins the channels that list it in `participants`."""

    name: Annotated[str, Field(max_length=30, pattern=r"^[a-z][a-z0-9]*$")] = Field(
        description="Name for the organization in this preset. Its MSP ID comes from the definition."
    )
    definition: OrganizationFile = Field(
        description="File with the output of `configtxgen -printOrg`, relative to the preset file."
    )
    anchor_peer: str | None = Field(
        None,
        description="Address (host:port) of one of its peers. Default: the anchor peers in the definition, if any.",
    )

    @field_validator("anchor_peer")
    @classmethod
    def _check_address(cls, address: str | None) -> str | None:
        if address is not None and not is_address(address):
            raise ValueError("must be a host and a port, such as peer0.bank.example:7051")
        return address

    @property
    def digest(self) -> str:
        """Identifies what an admission adds to a channel."""
        return hashlib.sha256(f"{self.definition.text} {self.anchor_peer}".encode()).hexdigest()[:16]


class Fabric(PlatformSettings):
    """Hyperledger Fabric."""

    type: Literal["fabric"]
    version: str = Field(
        "2.5.4",
        description=f"Version of the orderers and peers: {images.SUPPORTED_VERSIONS}. "
        "Default: the latest 2.5 release for a new network; a running network keeps its version.",
    )
    state_database: Literal["couchdb", "leveldb"] = Field(
        "couchdb",
        description="The peers' state database. `couchdb` supports JSON queries; `leveldb` is faster and needs no extra container. "
        "You cannot change it later.",
    )
    channels: Annotated[tuple[Channel, ...], EmptyMeans("one channel for every organization with peers")] = Field(
        (),
        description="Channels to create. Default: a single channel named `allchannel` that includes all organizations.",
        max_length=50,
    )
    chaincodes: tuple[Chaincode, ...] = Field((), description="Chaincodes to install.", max_length=50)
    external_organizations: tuple[ExternalOrganization, ...] = Field(
        (), description="Partners that run their own peers with other tools.", max_length=20
    )
    service_names: ServiceNames = "full"

    kept_if_omitted: ClassVar[tuple[str, ...]] = ("platform.channels.batch",)
    derived_fields: ClassVar[tuple[str, ...]] = ("platform.chaincodes.versioned_server",)
    own_fields: ClassVar[tuple[str, ...]] = (
        *(f"platform.chaincodes.{name}" for name in ("source", "registry", "external", "env", "check")),
        *(f"platform.chaincodes.{name}" for name in ("versioned_server", "repository.username", "repository.password")),
        *(f"organizations.fabric.{name}" for name in ("users", "cli", "console", "ca_admin")),
    )
    unshared_lists: ClassVar[tuple[str, ...]] = ("platform.chaincodes",)

    @field_validator("version")
    @classmethod
    def _check_version(cls, version: str) -> str:
        if not images.is_supported(version):
            raise ValueError(f"must be {images.SUPPORTED_VERSIONS}")
        return version

    def with_implicit_entries(self) -> Fabric:
        return self if self.channels else self.model_copy(update={"channels": (Channel(name=DEFAULT_CHANNEL),)})

    def choose_probe_image(self, network: Network) -> str | None:
        return images.FABRIC_TOOLS_IMAGE if images.has_upstream_tools(network) else None


class FabricRoles(Model):
    """An organization's Fabric nodes."""

    orderers: Annotated[int, Field(ge=0, le=9)] = Field(
        0,
        description=(
            "Number of Raft orderers. The first organization needs at least one orderer. Use a total of 3 or 5 orderers in the network, or 1 for testing."
        ),
    )
    peers: Annotated[int, Field(ge=0, le=20)] = Field(
        1, description="Number of peers. The first peer is the anchor peer."
    )
    # Bevel's anchor peer Job uses the ID as an unquoted key in a jq path
    # [fabric-channel-join/templates/anchorpeer.yaml]
    msp_id: Annotated[str, Field(max_length=64, pattern=r"^[A-Za-z][A-Za-z0-9]*$", examples=["Org1MSP"])] | None = (
        Field(
            None,
            description="The organization's ID in channels, policies and chaincodes, such as `Org1MSP`. "
            "Default: its name followed by `MSP`. You cannot change it later.",
        )
    )
    cli: bool = Field(False, description="Whether to run a pod with Fabric's command-line tools.")
    console: bool = Field(
        False,
        description="Whether to run Hyperledger's operations console at <organization>console.<namespace>.<domain>. It runs "
        "only on amd64, and its proxy's image has only a `latest` tag. Adding the first console restarts all "
        "orderers and peers.",
    )
    users: tuple[FabricUser, ...] = Field(
        (),
        description="Users that the CA enrols, in addition to the administrator. An organization with users must have at least one peer.",
        max_length=50,
    )
    ca_admin: SecretRef | None = Field(
        None,
        description=(
            "Password for the CA administrator. Only letters, digits and .~_- are allowed, because scripts "
            "insert the password into a URL. Default: a random password in the Secret fabric-passwords."
        ),
    )
