"""The outcomes of the requests that bevel-tui makes as a client of the ledger.

A trial is the part of a transaction that writes nothing. Its outcome is the ledger's own answer, so it holds with or
without traffic, but only for its stage.
"""

from __future__ import annotations

from dataclasses import dataclass
from typing import Literal

from pydantic import ConfigDict, with_config

_STRICT = ConfigDict(extra="forbid")

#: - ``channel``: the node serves the channel, and accepts the client's identity in it.
#: - ``plan``: the node finds the peers that can endorse a call to the contract.
#: - ``ordering``: an orderer accepts the client as a writer.
#: - ``wallet``: the node responds to the calls that a wallet makes before it sends a transaction.
TrialStage = Literal["channel", "plan", "ordering", "wallet"]
#: ``unasked``: the request was not sent, or the response says nothing about other clients
TrialOutcome = Literal["accepted", "refused", "unasked"]


@with_config(_STRICT)
@dataclass(frozen=True, slots=True)
class ClientTrial:
    """The outcome of one request to one node.

    - `detail`: the node's error if it refused, or else why it was not asked.
    - `reason`: a code for `detail`, such as ``forbidden``. Each platform defines its own.
    - `request`: the name of the call, if the stage has several.
    - `signer`: the identity or account that the request was made for.
    - `asked`: the time of the request, in seconds since the epoch.
    - `refusals`: how many times in a row the node has refused the request.
    """

    stage: TrialStage
    outcome: TrialOutcome
    channel: str = ""
    contract: str = ""
    detail: str = ""
    reason: str = ""
    request: str = ""
    signer: str = ""
    asked: float = 0.0
    refusals: int = 0
