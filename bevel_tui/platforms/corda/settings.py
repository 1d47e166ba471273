"""Preset settings for Corda and Corda Enterprise networks and their organizations."""

from __future__ import annotations

from typing import Annotated, ClassVar, Literal

from pydantic import Field

from bevel_tui.platforms.common.versions.image_tags import ImageTag
from bevel_tui.records.fields import Model, SecretRef
from bevel_tui.records.network import PlatformSettings


class CordApps(Model):
    """Applications that every node downloads when it starts. A username and password are required, even if the server
    does not require authentication.
    """

    jars: Annotated[
        tuple[Annotated[str, Field(pattern=r"^https?://[^\s'\"]+$", max_length=1024)], ...], Field(min_length=1)
    ] = Field(description="URLs of the JAR files.")
    username: SecretRef = Field(description="Username for the server that hosts the files.")
    password: SecretRef = Field(description="Password or token for this user.")


class Corda(PlatformSettings):
    """R3 Corda open source."""

    type: Literal["corda"]
    version: ImageTag = Field("4.9", description="Tag of Bevel's Corda image.")
    validating: bool = Field(
        True,
        description="Whether notaries validate transactions. A validating notary can read the contents of the transactions.",
    )
    password: SecretRef | None = Field(
        None,
        description=(
            "Shared password for keystores, databases, the network map's administrator and the nodes' RPC user."
            " It must consist of at least 6 letters and digits. Default: each organization gets random passwords."
        ),
    )
    cordapps: CordApps | None = Field(None, description="Applications (CorDapps) to install on all nodes.")

    own_fields: ClassVar[tuple[str, ...]] = ("platform.password", "platform.cordapps")


class CordaEnterprise(PlatformSettings):
    """R3 Corda Enterprise. Its images require a licence from R3."""

    type: Literal["corda-enterprise"]
    version: ImageTag = Field("4.10.3-zulu-openjdk8-alpine", description="Image tag for the node.")
    cenm_version: ImageTag = Field("1.5.9-zulu-openjdk8u382", description="Image tag for the network manager (CENM).")
    images: Annotated[str, Field(pattern=r"^[a-z0-9][a-z0-9._/:-]*[a-z0-9]$", max_length=200)] = Field(
        "corda", description="Registry and path of R3's images."
    )
    validating: bool = Field(
        True,
        description="Whether notaries validate transactions. A validating notary can read the contents of the transactions.",
    )
    password: SecretRef | None = Field(
        None,
        description=(
            "Shared password for the nodes' keystores, databases and RPC users. It must consist of at least 6 letters and digits. "
            "Default: each organization gets random passwords. Bevel's charts hard-code the network manager's own passwords."
        ),
    )
    cordapps: CordApps | None = Field(None, description="Applications (CorDapps) to install on all nodes.")

    own_fields: ClassVar[tuple[str, ...]] = ("platform.password", "platform.cordapps")


class CordaRoles(Model):
    """An organization's nodes in a Corda or Corda Enterprise network.

    The first organization also runs the network services. `subject` is the legal name of the first node, and must
    include the O, L and C attributes. For the other nodes, an OU attribute is added.
    """

    notaries: Annotated[int, Field(ge=0, le=9)] = Field(
        0, description="Number of notaries. With Corda Enterprise, only the first organization can have notaries."
    )
    nodes: Annotated[int, Field(ge=0, le=20)] = Field(1, description="Number of nodes that serve applications.")
