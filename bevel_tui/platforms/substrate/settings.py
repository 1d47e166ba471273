"""Preset settings for a Substrate network and its organizations."""

from __future__ import annotations

from typing import Annotated, Literal

from pydantic import Field

from bevel_tui.platforms.common.versions.image_tags import ImageTag
from bevel_tui.records.fields import Model
from bevel_tui.records.network import PlatformSettings


class Substrate(PlatformSettings):
    """Substrate, using the node implementation from the Inteli project. The genesis lists the nodes that are allowed to join the network."""

    type: Literal["substrate"]
    version: ImageTag = Field("v4.3.1", description="Image tag for ghcr.io/inteli-poc/dscp-node.")
    chain: Annotated[str, Field(pattern=r"^[a-z]([-a-z0-9]*[a-z0-9])?$", max_length=40)] = Field(
        "inteli", description="Name of the chain: lower-case letters, digits and hyphens, starting with a letter."
    )


class SubstrateRoles(Model):
    """An organization's Substrate nodes. All nodes connect to the first organization's first validator.

    An organization with validators or IPFS nodes also needs a member node.
    """

    validators: Annotated[int, Field(ge=0, le=100)] = Field(
        0,
        description=(
            "Number of nodes that create blocks. An organization with validators also needs a member node. A "
            "network with 4 validators in total tolerates the failure of one validator."
        ),
    )
    members: Annotated[int, Field(ge=0, le=100)] = Field(
        1, description="Number of nodes that have an account and serve applications. These nodes do not create blocks."
    )
    ipfs: Annotated[int, Field(ge=0, le=100)] = Field(
        0,
        description="Number of IPFS nodes, which store files. These nodes connect to the organization's first member node.",
    )


def count_needed_validators(total: int) -> int:
    """Return how many validators GRANDPA needs to finalize blocks, which is more than two thirds."""
    return 2 * total // 3 + 1
