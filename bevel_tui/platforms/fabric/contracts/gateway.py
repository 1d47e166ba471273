"""Calls through the Gateway service of an organization's peer, which chooses the endorsers as it does for Fabric's SDKs.

This machine signs, with a key that it reads from the cluster and keeps only in memory. A pod with Fabric's `peer` command would need
transient data in its arguments, and would write private results to its log.
"""

from __future__ import annotations

import base64
import secrets
import time
from collections.abc import AsyncIterator
from contextlib import AsyncExitStack, asynccontextmanager
from dataclasses import dataclass

from bevel_tui.platforms.common.access.contract_access import ContractAccess
from bevel_tui.platforms.common.access.ledger_access import LedgerUnreadable, NodeAccess
from bevel_tui.platforms.common.organizations import namespace_of
from bevel_tui.platforms.common.shared_names import whole_name
from bevel_tui.platforms.fabric import gateway_messages as messages
from bevel_tui.platforms.fabric.gateway_messages import ChaincodeProposal, Endorsed, Signer
from bevel_tui.platforms.fabric.ledger.ledger_blocks import VALIDATION_CODES
from bevel_tui.platforms.fabric.names import fabric_roles
from bevel_tui.platforms.fabric.steps.release_builder import FabricView, msp_id
from bevel_tui.protobuf import read_bytes, read_number
from bevel_tui.reachability.protocols.dialer import Dialer
from bevel_tui.reachability.protocols.grpc_call import GrpcConnection, GrpcError, Status, connect_grpc
from bevel_tui.reachability.protocols.streams import ProbeError, Target
from bevel_tui.records.errors import BevelError, Code
from bevel_tui.records.network import Network, Organization
from bevel_tui.records.objects import KubeObject
from bevel_tui.records.preset_problem import printable
from bevel_tui.records.steps import ObjectRef

ADMINISTRATOR = "admin"
PEER_PORT = 7051
#: seconds for an endorsement, which a peer ends after 30 s, and for a commit, which waits for the channel's batch timeout
_CALL_SECONDS = 70
_COMMIT_SECONDS = 180
#: Peers learn by gossip who has a new definition. Until then, the gateway answers with one of these texts
_NOT_DISCOVERED = (
    "no combination of peers",
    "no peers available",
    "failed to find any endorsing peers",
    "No metadata was found",
)
_DISCOVERY_SECONDS = 15
#: a text in the gateway's refusal, or a validation code -> the remedy
_REMEDIES = {
    "to protect transient data": "The policy needs an organization that may not store this data. If it may see the data, name each "
    "endorsing organization with --endorser. Otherwise, give the collection an `endorsement` of its own.",
    "could not launch chaincode": "To find out why the chaincode's server does not respond, run `bevel-tui diagnose`.",
    "ProposalResponsePayloads do not match": "The peers computed different results. A chaincode must not use clocks, random numbers or the order of a map.",
    "ENDORSEMENT_POLICY_FAILURE": "The ledger's data is unchanged. Omit --endorser, or name organizations that satisfy the policy.",
    "READ_CONFLICT": "Another transaction changed the same keys first. Send the transaction again.",
    **dict.fromkeys(
        _NOT_DISCOVERED,
        "Each endorsing organization needs a running peer. To find a missing one, run `bevel-tui check`.",
    ),
}


@dataclass(frozen=True, slots=True)
class Committed:
    """A valid transaction in a block."""

    transaction: str
    block: int
    endorsed: Endorsed


@dataclass(frozen=True, slots=True)
class PeerGateway:
    """A connection to a peer, and the user who signs. `peer` names it in messages. All calls raise BevelError."""

    connection: GrpcConnection
    signer: Signer
    peer: str
    access: ContractAccess

    async def evaluate(self, proposal: ChaincodeProposal) -> bytes:
        """What the function returns, without a transaction."""
        _, response = await self._propose(messages.EVALUATE, proposal)
        return read_bytes(response, 1, 3)

    async def submit(self, proposal: ChaincodeProposal) -> Committed:
        """Collect the endorsements, send the transaction to the orderers, and wait until the peer has committed it."""
        transaction, response = await self._propose(messages.ENDORSE, proposal)
        endorsed = messages.read_endorsed(response)
        channel = proposal.channel
        try:
            request = messages.make_submit_request(transaction, channel, endorsed, self.signer)
            await self.connection.call(messages.SUBMIT, request, _CALL_SECONDS)
            request = messages.make_status_request(transaction, channel, self.signer)
            status = await self.connection.call(messages.COMMIT_STATUS, request, _COMMIT_SECONDS)
        except GrpcError as error:
            # an orderer may have taken the transaction before the call failed
            raise BevelError(
                Code.TIMEOUT if error.status == Status.DEADLINE_EXCEEDED else Code.LEDGER_UNREACHABLE,
                f"Transaction {transaction} was endorsed, but {self.peer} has not confirmed its commit.",
                details=_describe_refusal(error),
                remedy=f"Before you send it again, check whether the ledger has it: bevel-tui ledger {transaction}",
            ) from None
        code = read_number(status, 1)
        block = read_number(status, 2)
        if code:
            reason = VALIDATION_CODES.get(code, f"code {code}")
            raise BevelError(
                Code.CONTRACT_REFUSED,
                f"The peers marked transaction {transaction} in block {block} as invalid: {reason}.",
                details=(f"endorsed by {', '.join(endorsed.endorsers)}",),
                remedy=_find_remedy(reason),
            )
        return Committed(transaction, block, endorsed)

    async def _propose(self, path: str, proposal: ChaincodeProposal) -> tuple[str, bytes]:
        """The transaction's id and the response. A proposal changes nothing, so it can be repeated."""
        waited_seconds = 0
        while True:
            transaction, request = messages.make_proposal_request(
                proposal, self.signer, secrets.token_bytes(24), int(time.time())
            )
            try:
                return transaction, await self.connection.call(path, request, _CALL_SECONDS)
            except GrpcError as error:
                if waited_seconds >= _DISCOVERY_SECONDS or not any(text in error.message for text in _NOT_DISCOVERED):
                    raise self._make_error(proposal, error) from None
            await self.access.pause(1)
            waited_seconds += 1

    def _make_error(self, proposal: ChaincodeProposal, error: GrpcError) -> BevelError:
        details = _describe_refusal(error)
        function = proposal.arguments[0]
        subject = f"{printable(function) if isinstance(function, str) else 'a function'} of {proposal.chaincode} on channel {proposal.channel}"
        if error.status in (Status.UNAVAILABLE, Status.DEADLINE_EXCEEDED):
            return BevelError(
                Code.LEDGER_UNREACHABLE, f"The call of {subject} through {self.peer} got no answer.", details=details
            )
        return BevelError(
            Code.CONTRACT_REFUSED,
            f"The call of {subject} was refused.",
            details=details,
            remedy=_find_remedy(" ".join(details)),
        )


def _describe_refusal(error: GrpcError) -> tuple[str, ...]:
    return tuple(printable(line, 2000) for line in messages.read_refusals(error.details) or [error.message])


def _find_remedy(reason: str) -> str | None:
    return next((remedy for text, remedy in _REMEDIES.items() if text in reason), None)


async def read_signer(network: Network, access: ContractAccess, organization: Organization, user: str) -> Signer:
    """The identity of a user in the preset, or of the administrator if `user` is empty. Raises BevelError."""
    users = (ADMINISTRATOR, *(one.name for one in fabric_roles(organization).users))
    if user and user not in users:
        remedy = f"Use one of: {', '.join(users)}. To get another user, add it to `fabric.users` of the organization, and deploy."
        raise BevelError(Code.USAGE, f"{organization.name} has no user named {printable(user)}.", remedy=remedy)
    ref = ObjectRef("v1", "Secret", f"{user or ADMINISTRATOR}-msp", namespace_of(network, organization))
    certificate, key = await _read_secret(access, organization.cluster, ref, "signcerts", "keystore")
    signer = Signer(msp_id(organization), certificate, key)
    try:
        signer.sign(b"")
    except (ValueError, TypeError):
        message = f"Secret {ref.namespace}/{ref.name} contains no ECDSA key."
        raise BevelError(Code.USAGE, message, remedy="Restore the Secret from a backup, or use another user.") from None
    return signer


async def _read_secret(access: ContractAccess, cluster: str, ref: ObjectRef, *keys: str) -> list[bytes]:
    if cluster not in access.clusters:
        raise BevelError(Code.CLUSTER_UNREACHABLE, f"Cluster {cluster} cannot be read.")
    data = KubeObject(await access.get_object(cluster, ref)).data
    if not all(data.get(key) for key in keys):
        message = f"Cluster {cluster} has no Secret {ref.namespace}/{ref.name} with {' and '.join(keys)}."
        raise BevelError(Code.USAGE, message, remedy="Deploy the preset first: bevel-tui deploy --preset FILE")
    return [base64.b64decode(data[key]) for key in keys]


async def list_peers(network: Network, access: ContractAccess, organization: Organization) -> list[NodeAccess]:
    """The peers of an organization."""
    names = {release.name for release in FabricView(network).of_role(organization, "peer")}
    nodes = await access.nodes("fabric-grpc")
    return [
        node for node in nodes if node.endpoint.organization == organization.name and node.endpoint.release in names
    ]


async def read_authority(access: ContractAccess, peer: NodeAccess) -> str:
    """The certificate (PEM) of the CA that has issued a peer's TLS certificate. Raises BevelError."""
    if peer.trust is not None or peer.endpoint.trust is None:
        return peer.trust.pem if peer.trust else ""
    (certificate,) = await _read_secret(access, peer.endpoint.cluster, *peer.endpoint.trust)
    return certificate.decode(errors="replace")


def name_pod(peer: NodeAccess) -> str:
    """The name of a peer's pod."""
    return f"{whole_name('fabric-peernode', peer.endpoint.release)}-0"


@asynccontextmanager
async def open_gateway(
    network: Network, access: ContractAccess, organization: Organization, user: str = ""
) -> AsyncIterator[PeerGateway]:
    """Connect to the first peer that answers: by its public name, or else through the API server. Raises BevelError."""
    signer = await read_signer(network, access, organization, user)
    peers = await list_peers(network, access, organization)
    ways = [(peer, peer.target) for peer in peers if peer.target is not None] + [(peer, None) for peer in peers]
    reasons = []
    for peer, public_target in ways:
        async with AsyncExitStack() as stack:
            endpoint = peer.endpoint
            try:
                target = public_target
                if target is None:
                    namespace = namespace_of(network, organization)
                    forwarding = access.forward_port(endpoint.cluster, namespace, name_pod(peer), PEER_PORT)
                    port = await stack.enter_async_context(forwarding)
                    target = Target(endpoint.host, port, "127.0.0.1", Dialer(), network.probe.timeout)
                connection = await stack.enter_async_context(connect_grpc(target, await read_authority(access, peer)))
            except (ProbeError, LedgerUnreadable) as error:
                reasons.append(f"{endpoint.host if public_target else f'pod {name_pod(peer)}'}: {error}")
                continue
            yield PeerGateway(connection, signer, f"{endpoint.release} of {organization.name}", access)
            return
    raise BevelError(Code.LEDGER_UNREACHABLE, f"No peer of {organization.name} responds.", details=tuple(reasons))
