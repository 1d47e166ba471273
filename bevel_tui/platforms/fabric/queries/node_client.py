"""The connection and the identities that all questions for a peer or orderer share. See `QuestionSession`."""

from __future__ import annotations

import secrets
import ssl
from collections.abc import AsyncIterator, Sequence
from contextlib import asynccontextmanager, suppress
from dataclasses import replace
from typing import NamedTuple

from bevel_tui.platforms.common.node_questions import NotAskedError, QuestionSession
from bevel_tui.platforms.fabric.messages.gateway_messages import ChaincodeProposal, Signer, sign_proposal
from bevel_tui.platforms.fabric.names import find_msp_id, list_custom_msp_ids
from bevel_tui.platforms.fabric.node_identity import AUTHORITIES
from bevel_tui.reachability.protocols.client_certificate import create_client_context
from bevel_tui.reachability.protocols.grpc_call import GrpcConnection, open_grpc
from bevel_tui.reachability.protocols.protobuf import read_bytes, read_number, read_text
from bevel_tui.reachability.protocols.streams import ProbeError
from bevel_tui.system.tasks import gather_or_stop

ADMIN = "admin"
PROCESS_PROPOSAL = "/protos.Endorser/ProcessProposal"
_PORTS = {"peer": 7051, "orderer": 7050}


class ProposalResponse(NamedTuple):
    """A peer's response to a proposal. `status` is 200 on success; otherwise, `message` has the error."""

    status: int
    message: str
    payload: bytes


async def connect_node(session: QuestionSession) -> GrpcConnection:
    """Return the round's connection to the node. Raise NotAskedError, ProbeError or OSError."""
    return await session.share(_open_connection)


async def read_signer(session: QuestionSession, identity: str) -> Signer:
    """Return an identity of the node's organization: `ADMIN`, a user, or a node's release. Raise NotAskedError."""
    name = f"{identity}-msp"
    secret = await session.read_secret(name)
    msp = find_msp_id(list_custom_msp_ids(session.network), session.node.organization)
    signer = Signer(msp, secret.get("signcerts", b""), secret.get("keystore", b""))
    if not signer.certificate or not signer.has_usable_key:
        detail = f"Secret {name} in namespace {session.node.namespace} has no usable certificate and key"
        raise NotAskedError("unusable", detail)
    return signer


async def query_peer(
    session: QuestionSession, signer: Signer, channel: str, chaincode: str, arguments: Sequence[str | bytes]
) -> ProposalResponse:
    """Send a proposal to this very peer, without submitting it. Raise GrpcError, or an error of `connect_node`."""
    connection = await connect_node(session)
    await session.read_figures()  # in the metrics, a proposal in progress would look like a client that is waiting
    proposal = ChaincodeProposal(channel, chaincode, arguments)
    _, request = sign_proposal(proposal, signer, secrets.token_bytes(24), int(session.read_time()))
    response = read_bytes(await connection.call(PROCESS_PROPOSAL, request, session.seconds), 4)
    return ProposalResponse(read_number(response, 1), read_text(response, 2), read_bytes(response, 3))


@asynccontextmanager
async def _open_connection(session: QuestionSession) -> AsyncIterator[GrpcConnection]:
    node = session.node
    target, roots = await gather_or_stop(session.forward_port(_PORTS[node.role]), _read_roots(session))
    try:
        context = create_client_context(roots)
    except (ssl.SSLError, ValueError) as error:
        raise ProbeError("trust", "the CA certificate used for verification is not a PEM certificate") from error
    # a name in the node's certificate
    async with open_grpc(replace(target, host=f"{node.release}.{node.namespace}"), context) as connection:
        connection.send_preface()  # a node waits only 5 s for it, and the first call may come later
        yield connection


async def _read_roots(session: QuestionSession) -> str:
    """Return the organization's TLS roots, or else those in the node's own Secret."""
    roots = []
    for name, key in AUTHORITIES:
        with suppress(NotAskedError):
            roots.append((await session.read_secret(name)).get(key, b""))
    roots = [root for root in roots if b"BEGIN CERTIFICATE" in root]
    if not roots:
        own_secret = await session.read_secret(f"{session.node.release}-msp")
        roots = [own_secret.get("tlscacerts", b"")]
    return b"\n".join(dict.fromkeys(roots)).decode(errors="replace")
