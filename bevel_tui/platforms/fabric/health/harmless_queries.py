"""The queries that test a chaincode or a channel without knowing its functions, and the peer's errors for them."""

from __future__ import annotations

from collections.abc import Sequence

from bevel_tui.platforms.fabric.messages.gateway_messages import ChaincodeProposal

#: The contract API has this function in every language. Any other chaincode responds with an error of its own.
GET_METADATA = ("org.hyperledger.fabric:GetMetadata",)
#: Only a channel's writers may make this query, so it stands in for the chaincodes that the preset does not list.
LIST_DEFINITIONS = ("QueryChaincodeDefinitions", "")
#: the peer's errors for a chaincode that is not installed in an organization, and for one that is not initialized yet
#: [hyperledger/fabric: internal/pkg/gateway/registry.go, core/chaincode/chaincode_support.go]
NOT_INSTALLED = "no peers available to evaluate"
NOT_INITIALIZED = "has not been initialized"


def propose_query(channel: str, chaincode: str, endorsers: Sequence[str]) -> ChaincodeProposal:
    """Return a query for the chaincode, or for the channel's definitions if `chaincode` is empty."""
    if chaincode:
        return ChaincodeProposal(channel, chaincode, GET_METADATA, endorsers=endorsers)
    return ChaincodeProposal(channel, "_lifecycle", LIST_DEFINITIONS, endorsers=endorsers)
