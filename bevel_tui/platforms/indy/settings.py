"""Preset settings for an Indy network and its organizations."""

from __future__ import annotations

from typing import Annotated, Literal

from pydantic import Field

from bevel_tui.records.fields import Model
from bevel_tui.records.network import PlatformSettings


class Indy(PlatformSettings):
    """Hyperledger Indy."""

    type: Literal["indy"]
    version: Literal["1.11.0", "1.12.1", "1.12.6"] = Field("1.12.6", description="Tag of Bevel's Indy images.")


class IndyRoles(Model):
    """An organization's Indy identities: its stewards, and at most one trustee and one endorser."""

    trustee: bool = Field(
        False,
        description="Whether the organization has a trustee, who approves other identities. The first organization must have a trustee.",
    )
    endorser: bool = Field(
        False, description="Whether the organization has an endorser, who writes to the ledger on behalf of others."
    )
    stewards: Annotated[int, Field(ge=0, le=50)] = Field(
        0,
        description=(
            "Number of nodes that store the ledger. The network needs at least 4 stewards in total. A network with 4 "
            "stewards tolerates the failure of one steward."
        ),
    )


def count_needed_stewards(total: int) -> int:
    """Return the quorum of a pool with `total` nodes. A pool of 3f + 1 nodes tolerates f failures."""
    return total - (total - 1) // 3
