"""Preset settings for a GoQuorum network and its organizations."""

from __future__ import annotations

from typing import Annotated, ClassVar, Literal

from pydantic import Field

from bevel_tui.platforms.common.versions.image_tags import ImageTag
from bevel_tui.records.fields import Model, SecretRef
from bevel_tui.records.network import PlatformSettings


class Quorum(PlatformSettings):
    """GoQuorum."""

    type: Literal["quorum"]
    version: ImageTag = Field(
        "24.4.1",
        description="Image tag for quorumengineering/quorum. The charts default to the `latest` tag, which changes over time.",
    )
    consensus: Literal["qbft", "ibft", "raft"] = Field(
        "qbft",
        description="Consensus protocol that the validators use. Bevel's charts cannot start a network that uses `raft`.",
    )
    chain_id: Annotated[int, Field(ge=1, le=4503599627370476)] = Field(
        1337,
        description="Chain ID, used by wallets and in signed transactions. If omitted, a running network keeps its ID, and a new one "
        "gets a random ID.",
    )
    network_id: Annotated[int, Field(ge=1, le=4503599627370476)] = Field(
        10, description="Network ID. Nodes only connect to nodes with the same ID."
    )
    block_period: Annotated[int, Field(ge=1, le=3600)] = Field(10, description="Time between blocks, in seconds.")
    transaction_manager: Literal["none", "tessera"] = Field(
        "none",
        description="Set to `tessera` to enable private transactions. Each member node then has its own Tessera node.",
    )
    account_password: SecretRef | None = Field(
        None,
        description="Password for the nodes' accounts and for Tessera's keys, without spaces or special shell characters. Default: random passwords.",
    )

    own_fields: ClassVar[tuple[str, ...]] = ("platform.account_password",)


class QuorumRoles(Model):
    """An organization's GoQuorum nodes. Only the first organization has validators."""

    validators: Annotated[int, Field(ge=0, le=100)] = Field(
        0,
        description="Number of nodes that create blocks (at least 4). A network with 4 validators tolerates the failure of one validator.",
    )
    members: Annotated[int, Field(ge=0, le=100)] = Field(
        1,
        description="Number of nodes that serve applications. These nodes do not create blocks. If you use Tessera, the maximum is 10.",
    )
