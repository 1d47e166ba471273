"""The preset's settings for a Fabric network and its organizations."""

from __future__ import annotations

from typing import Annotated, Literal

from pydantic import Field, field_validator, model_validator

from bevel_tui.platforms.fabric import images
from bevel_tui.records.fields import Model, Name, SecretRef
from bevel_tui.records.network import Network, PlatformSettings

ChannelName = Annotated[str, Field(max_length=11, pattern=r"^[a-z]([a-z0-9-]*[a-z0-9])?$")]
#: a part of a URL in a script: without characters that have a meaning in shells or URLs
Word = Annotated[str, Field(max_length=255, pattern=r"^[A-Za-z0-9._~-]+$")]
Path = Annotated[str, Field(max_length=255, pattern=r"^[A-Za-z0-9._/-]+$")]


class Channel(Model):
    """A Fabric channel."""

    name: ChannelName = Field(description="Name of the channel and of its Helm release.")
    participants: tuple[Name, ...] = Field(
        (), description="Organizations that join the channel. Default: all organizations with peers.", max_length=100
    )
    creator: Name | None = Field(
        None,
        description="Participant whose peer creates the channel (Fabric 2.2 only). Default: the first participant.",
    )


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
        description="Container image for the chaincode server. The server runs alongside each organization's peers, on port 9999.",
    )
    address: Annotated[str, Field(max_length=255, pattern=r"^[A-Za-z0-9.-]+:[0-9]{1,5}$")] | None = Field(
        None,
        description=(
            "Address (host:port) of a running chaincode server that does not use TLS. Every organization's peers must be able to reach this address."
        ),
    )

    @model_validator(mode="after")
    def _one(self) -> ExternalChaincode:
        if (self.image is None) == (self.address is None):
            raise ValueError("exactly one of image and address must be specified")
        return self


class Chaincode(Model):
    """A chaincode. Bevel's Jobs install, approve and commit it. If `init` is set, they also invoke it once. Set either
    `repository` (the peers build the chaincode) or `external` (the chaincode runs as a server).
    """

    name: Annotated[str, Field(max_length=20, pattern=r"^[a-z]([a-z0-9]|-[a-z0-9])*$")] = Field(
        description="Name of the chaincode."
    )
    version: Annotated[str, Field(max_length=10, pattern=r"^[a-z0-9]([a-z0-9]|[.-][a-z0-9])*$")] = Field(
        "1", description="Package version, in quotes. When the code changes, increase both `version` and `sequence`."
    )
    sequence: Annotated[int, Field(ge=1, le=9999)] = Field(
        1,
        description="Sequence number of the chaincode definition on the channel. Increase it by one for every change.",
    )
    channel: ChannelName | None = Field(
        None, description="Channel that the chaincode runs on. Default: the first channel."
    )
    organizations: tuple[Name, ...] = Field(
        (),
        description=(
            "Organizations that install and approve the chaincode. The first organization in the list commits the chaincode. The list must include a "
            "majority of the channel's participants. Default: all participants."
        ),
        max_length=100,
    )
    lang: Literal["golang", "java", "node"] = Field("golang", description="Programming language.")
    main_directory: Path = Field("cmd", description="Path to the main package, relative to the chaincode's folder.")
    repository: Repository | None = Field(None, description="Git repository that contains the source code.")
    external: ExternalChaincode | None = Field(
        None, description="Settings for running the chaincode as a server (Fabric 2.5 only)."
    )
    endorsement: Annotated[str, Field(max_length=512, pattern=r"^[A-Za-z]+\([A-Za-z0-9.,'() -]+\)$")] | None = Field(
        None,
        description=(
            "Signature policy, such as OR('supplychainMSP.peer','carrierMSP.peer'). Default: the channel's policy."
        ),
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

    @model_validator(mode="after")
    def _one(self) -> Chaincode:
        if (self.repository is None) == (self.external is None):
            raise ValueError("exactly one of repository and external must be specified")
        if self.init is not None and not self.init:
            raise ValueError(
                "init needs a function name; omit the field if the chaincode does not require initialization"
            )
        if self.check is not None and not self.check:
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


class Fabric(PlatformSettings):
    """Hyperledger Fabric."""

    type: Literal["fabric"]
    version: str = Field(
        "2.5.4",
        description=f"Version of the orderers and peers: {images.SUPPORTED_VERSIONS}. "
        "Default: a new network gets the latest release of 2.5, and a running one keeps its version.",
    )
    state_database: Literal["couchdb", "leveldb"] = Field(
        "couchdb",
        description="The peers' database. `couchdb` lets chaincodes query JSON. `leveldb` is faster and needs no container. "
        "A running network cannot change it.",
    )
    channels: tuple[Channel, ...] = Field(
        (),
        description="Channels to create. Default: a single channel named `allchannel` that includes all organizations.",
        max_length=50,
    )
    chaincodes: tuple[Chaincode, ...] = Field((), description="Chaincodes to install.", max_length=50)

    @field_validator("version")
    @classmethod
    def _check_version(cls, version: str) -> str:
        if not images.is_supported(version):
            raise ValueError(f"must be {images.SUPPORTED_VERSIONS}, for example {images.CURRENT_VERSION}")
        return version

    def choose_probe_image(self, network: Network) -> str | None:
        return images.FABRIC_TOOLS_IMAGE if images.has_makers_tools(network) else None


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
    cli: bool = Field(False, description="Whether to run a pod with Fabric's command-line tools.")
    console: bool = Field(
        False,
        description="Whether to run Hyperledger's operations console at <organization>console.<namespace>.<domain>.",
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
