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
#: - ``wallet``: the node responds to the calls that a wallet makes before it sends a transaction.
#: - ``call``: the contract responds to a call, in the client's own organization if that has the contract.
TrialStage = Literal["channel", "plan", "wallet", "call"]
#: ``unasked``: the request was not sent, or the response says nothing about other clients
TrialOutcome = Literal["accepted", "refused", "unasked"]

#: The reasons for which a Fabric peer refuses. It does not serve the channel:
NO_CHANNEL = "no-channel"
#: the channel accepts no identity of the organization, not even the peer's own
NOT_MEMBER = "not-member"
#: the channel does not accept a client's certificate, although it is neither expired nor revoked
UNKNOWN_CLIENT = "unknown-client"
#: the channel's Writers policy excludes the client
NOT_WRITER = "not-writer"
#: no combination of the known peers satisfies the endorsement policy
NO_PLAN = "no-plan"
#: the organization's peers cannot connect to the chaincode, or a call to it gets no response in time
NO_RESPONSE = "no-response"
TIMED_OUT = "timed-out"
#: no refusal that we know: the node has failed a call twice with another error, so it may fail its clients too
UNEXPLAINED = "unexplained"
#: no refusal: the chaincode's definition is not committed, for example because another operator has yet to approve it
NOT_COMMITTED = "not-committed"
#: the logger with which a Fabric peer reports a channel that it cannot load [hyperledger/fabric: core/peer/peer.go]
CHANNEL_LOGGER = "[peer]"


@with_config(_STRICT)
@dataclass(frozen=True, slots=True)
class KnownPeer:
    """A peer that the queried peer knows in a channel. `has_contract` means that it can run the current definition."""

    organization: str
    endpoint: str
    has_contract: bool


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
    - `collection`: the private data collection that the plan is for, or empty if it is for the contract.
    - `height`: the number of the node's latest block in the channel, if it told us.
    - `layouts`: the combinations of endorsers in an accepted plan, with an organization's name for each signature. It
      is empty if there are too many.
    - `peers`: the peers that the node knew when it refused a plan. `participants` are the organizations that the
      preset puts into the channel, including external ones.
    - `log`: the errors about a missing channel that the node logged when it started. With an `address`, they are
      its latest reports that the endorsers' results differ.
    - `address`: set if the request took the route that `connect` gives to applications, or was meant to. The other
      requests use a forwarded port.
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
    collection: str = ""
    height: int | None = None
    layouts: tuple[tuple[str, ...], ...] = ()
    peers: tuple[KnownPeer, ...] = ()
    participants: tuple[str, ...] = ()
    log: tuple[str, ...] = ()
    address: str = ""

    @property
    def subject(self) -> tuple[str, str, str, str, str]:
        """What was asked, which identifies the same trial in another round."""
        return self.stage, self.channel, self.contract, self.collection, self.request
