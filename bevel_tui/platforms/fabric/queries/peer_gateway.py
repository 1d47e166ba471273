"""Call chaincodes through a peer's Gateway service, which selects the endorsers just as it does for Fabric's SDKs.

Requests are signed locally, with a key that is read from the cluster and only held in memory. Running Fabric's `peer`
command in a pod would expose transient data in the pod's arguments and private results in its log.
"""

from __future__ import annotations

import base64
import secrets
import time
from collections.abc import AsyncIterator
from contextlib import AsyncExitStack, asynccontextmanager
from dataclasses import dataclass, replace

from bevel_tui.platforms.common.access.contract_access import ContractAccess
from bevel_tui.platforms.common.access.ledger_access import LedgerUnreadable, NodeAccess
from bevel_tui.platforms.common.organizations import namespace_of
from bevel_tui.platforms.common.shared_names import untruncated_name
from bevel_tui.platforms.fabric import chart_names
from bevel_tui.platforms.fabric.definitions.ledger_messages import LedgerDefinition, read_definitions
from bevel_tui.platforms.fabric.messages import gateway_messages as messages
from bevel_tui.platforms.fabric.messages.block_format import VALIDATION_CODES
from bevel_tui.platforms.fabric.messages.discovery_messages import NO_DEFINITION
from bevel_tui.platforms.fabric.messages.gateway_messages import ChaincodeProposal, Endorsed, Signer
from bevel_tui.platforms.fabric.msp import MspPart
from bevel_tui.platforms.fabric.names import fabric_roles
from bevel_tui.platforms.fabric.steps.release_builder import FabricView, msp_id
from bevel_tui.reachability.protocols.grpc_call import GrpcConnection, GrpcError, Status, connect_grpc
from bevel_tui.reachability.protocols.protobuf import read_bytes, read_number
from bevel_tui.reachability.protocols.streams import ProbeError
from bevel_tui.records.commands import CHECK, DEPLOY, DIAGNOSE, STATUS, next_command
from bevel_tui.records.errors import BevelError, Code
from bevel_tui.records.network import Network, Organization
from bevel_tui.records.objects import KubeObject
from bevel_tui.records.remedy import Remedy, advise
from bevel_tui.records.steps import ObjectRef
from bevel_tui.text.enumerations import join_names
from bevel_tui.text.printable import printable

ADMINISTRATOR = "admin"
PEER_PORT = 7051
#: what a peer says if it cannot connect to a chaincode's server
NOT_LAUNCHED = "could not launch chaincode"
#: timeouts for an endorsement, which a peer aborts after 30 s, and for a commit, which waits for the channel's batch
#: timeout
_CALL_SECONDS = 70
_COMMIT_SECONDS = 180
#: the errors that the gateway returns until the peers have learned through gossip who has a new definition
_NO_ENDORSERS = ("no combination of peers", "no peers available", "failed to find any endorsing peers")
_NOT_DISCOVERED = (*_NO_ENDORSERS, NO_DEFINITION)
_DISCOVERY_SECONDS = 15
#: remedies, keyed by a substring of the gateway's error or by a validation code
_REMEDIES: dict[str, str | Remedy] = {
    "to protect transient data": "The policy requires an organization that is not allowed to store this data. If it may see the data, "
    "list every endorser with --endorser. Otherwise, give the collection its own `endorsement` policy.",
    NOT_LAUNCHED: advise("To find out why the chaincode server is not responding, run `", DIAGNOSE, "`."),
    "ProposalResponsePayloads do not match": "The peers computed different results. A chaincode must not depend on clocks, random numbers or map order.",
    "ENDORSEMENT_POLICY_FAILURE": "No ledger data was changed. Omit --endorser, or list organizations that satisfy the policy.",
    "READ_CONFLICT": "Another transaction changed the same keys first. Send the transaction again.",
    # This comes first, because the same error also says that no combination of peers was found.
    NO_DEFINITION: advise(
        "The chaincode is not committed yet. To see what its deployment waits for, run `", STATUS, "`."
    ),
    **dict.fromkeys(
        _NO_ENDORSERS,
        advise("Each endorsing organization needs a running peer. To see which is down, run `", CHECK, "`."),
    ),
}


@dataclass(frozen=True, slots=True)
class Committed:
    """A transaction that was committed to a block and marked as valid."""

    transaction: str
    block: int
    endorsed: Endorsed


@dataclass(frozen=True, slots=True)
class PeerGateway:
    """A connection to a peer's Gateway service, with the identity that signs the requests.

    `peer` is the peer's name for use in messages. All calls raise BevelError on failure.
    """

    connection: GrpcConnection
    signer: Signer
    peer: str
    access: ContractAccess

    async def evaluate(self, proposal: ChaincodeProposal) -> bytes:
        """Return the result of a chaincode function without sending a transaction."""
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
            # an orderer may have accepted the transaction before the call failed
            raise BevelError(
                Code.TIMEOUT if error.status == Status.DEADLINE_EXCEEDED else Code.LEDGER_UNREACHABLE,
                f"Transaction {transaction} was endorsed, but {self.peer} did not confirm that it was committed.",
                details=_describe_rejection(error),
                remedy=advise(
                    "Before resending it, check whether it is on the ledger: ", next_command(f"ledger {transaction}")
                ),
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
        """Send a proposal and return the transaction ID and the response.

        Proposals change nothing, so retrying is safe.
        """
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
        details = _describe_rejection(error)
        function = proposal.arguments[0]
        function_name = printable(function) if isinstance(function, str) else "a function"
        subject = f"{function_name} in {proposal.chaincode} on channel {proposal.channel}"
        if error.status in (Status.UNAVAILABLE, Status.DEADLINE_EXCEEDED):
            return BevelError(
                Code.LEDGER_UNREACHABLE, f"The call to {subject} through {self.peer} got no response.", details=details
            )
        return BevelError(
            Code.CONTRACT_REFUSED,
            f"The call to {subject} was rejected.",
            details=details,
            remedy=_find_remedy(" ".join(details)),
        )


async def query_definitions(gateway: PeerGateway, channel: str) -> list[LedgerDefinition]:
    """Return a channel's committed chaincodes. Raise BevelError if the peer refuses."""
    return read_definitions(
        await gateway.evaluate(ChaincodeProposal(channel, "_lifecycle", ("QueryChaincodeDefinitions", b"")))
    )


def _describe_rejection(error: GrpcError) -> tuple[str, ...]:
    return tuple(printable(line, 2000) for line in messages.read_refusals(error.details) or [error.message])


def _find_remedy(reason: str) -> str | Remedy | None:
    return next((remedy for text, remedy in _REMEDIES.items() if text in reason), None)


async def read_signer(network: Network, access: ContractAccess, organization: Organization, user: str) -> Signer:
    """Return the signing identity of a user in the preset, or of the administrator if `user` is empty.

    Raise BevelError if the user is unknown or the key cannot be read.
    """
    users = (ADMINISTRATOR, *(one.name for one in fabric_roles(organization).users))
    if user and user not in users:
        remedy = (
            f"Use one of: {', '.join(users)}. To create a user, add it to the organization's `fabric.users` and deploy."
        )
        raise BevelError(Code.USAGE, f"{organization.name} has no user named {printable(user)}.", remedy=remedy)
    ref = ObjectRef("v1", "Secret", f"{user or ADMINISTRATOR}-msp", namespace_of(network, organization))
    certificate, key = await _read_secret(access, organization.cluster, ref, "signcerts", "keystore")
    signer = Signer(msp_id(organization), certificate, key)
    try:
        signer.sign(b"")
    except (ValueError, TypeError):
        message = f"Secret {ref.namespace}/{ref.name} does not contain an ECDSA key."
        raise BevelError(Code.USAGE, message, remedy="Restore the Secret from a backup, or use another user.") from None
    return signer


async def read_authority(network: Network, access: ContractAccess, organization: Organization, part: MspPart) -> str:
    """Return a CA certificate from an organization's MSP. Raise BevelError if it cannot be read."""
    ref = ObjectRef("v1", "Secret", f"{ADMINISTRATOR}-msp", namespace_of(network, organization))
    (certificate,) = await _read_secret(access, organization.cluster, ref, part.folder)
    return f"{certificate.decode(errors='replace').strip()}\n"


async def _read_secret(access: ContractAccess, cluster: str, ref: ObjectRef, *keys: str) -> list[bytes]:
    if cluster not in access.clusters:
        raise BevelError(Code.CLUSTER_UNREACHABLE, f"Cannot read from cluster {cluster}.")
    data = KubeObject(await access.get_object(cluster, ref)).data
    if not all(data.get(key) for key in keys):
        message = f"Cluster {cluster} has no Secret {ref.namespace}/{ref.name} with {join_names(keys)}."
        raise BevelError(Code.USAGE, message, remedy=advise("Deploy the preset first: ", DEPLOY))
    return [base64.b64decode(data[key]) for key in keys]


async def list_peers(network: Network, access: ContractAccess, organization: Organization) -> list[NodeAccess]:
    """Return the peers of an organization."""
    names = {release.name for release in FabricView(network).of_role(organization, "peer")}
    nodes = await access.nodes("fabric-grpc")
    return [
        node for node in nodes if node.endpoint.organization == organization.name and node.endpoint.release in names
    ]


async def read_ca_certificate(access: ContractAccess, peer: NodeAccess) -> str:
    """Return the PEM certificate of the CA that issued a peer's TLS certificate.

    Raise BevelError if it cannot be read.
    """
    if peer.trust is not None or peer.endpoint.trust is None:
        return peer.trust.pem if peer.trust else ""
    (certificate,) = await _read_secret(access, peer.endpoint.cluster, *peer.endpoint.trust)
    return certificate.decode(errors="replace")


def get_peer_pod_name(peer: NodeAccess) -> str:
    """Return the name of a peer's pod."""
    return f"{untruncated_name(chart_names.PEER, peer.endpoint.release)}-0"


@asynccontextmanager
async def open_gateway(
    network: Network, access: ContractAccess, organization: Organization, user: str = ""
) -> AsyncIterator[PeerGateway]:
    """Connect to the first of the organization's peers that responds, and raise BevelError if none does.

    The peers' public hostnames are tried first, then port forwarding through the API server.
    """
    signer = await read_signer(network, access, organization, user)
    peers = await list_peers(network, access, organization)
    routes = [(peer, peer.target) for peer in peers if peer.target is not None] + [(peer, None) for peer in peers]
    reasons = []
    for peer, public_target in routes:
        async with AsyncExitStack() as stack:
            endpoint = peer.endpoint
            try:
                target = public_target
                if target is None:
                    forwarding = access.forward_port(endpoint, get_peer_pod_name(peer), PEER_PORT)
                    target = replace(await stack.enter_async_context(forwarding), host=endpoint.host)
                connection = await stack.enter_async_context(
                    connect_grpc(target, await read_ca_certificate(access, peer))
                )
            except (ProbeError, LedgerUnreadable) as error:
                address = endpoint.host if public_target else f"pod {get_peer_pod_name(peer)}"
                reasons.append(f"{address}: {error}")
                continue
            yield PeerGateway(connection, signer, f"{organization.name}/{endpoint.release}", access)
            return
    raise BevelError(Code.LEDGER_UNREACHABLE, f"None of {organization.name}'s peers responded.", details=tuple(reasons))
