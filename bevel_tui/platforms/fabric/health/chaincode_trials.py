"""Call each chaincode as an application does: at its peer's address, through the Gateway service, and as a user.

A transaction is first endorsed in the client's own organization, and fails if that does, whatever the other
organizations could endorse. The call therefore names that organization, unless it does not have the chaincode. It is an
Evaluate call, which has the same proposal endorsed, but stays out of the counters that show how real clients fare.
[hyperledger/fabric: internal/pkg/gateway/endorse.go, evaluate.go]
"""

from __future__ import annotations

import secrets
import time
from collections.abc import Iterator
from dataclasses import replace

from bevel_tui.platforms.common.client_routes import ClientRoute
from bevel_tui.platforms.common.node_questions import NotAskedError, QuestionSession
from bevel_tui.platforms.fabric.health.client_identities import list_client_names, read_valid_signer
from bevel_tui.platforms.fabric.health.harmless_queries import NOT_INITIALIZED, NOT_INSTALLED, propose_query
from bevel_tui.platforms.fabric.messages import gateway_messages as messages
from bevel_tui.platforms.fabric.messages.gateway_messages import ChaincodeProposal, Signer
from bevel_tui.platforms.fabric.names import chaincodes, channels, has_system_channel
from bevel_tui.reachability.protocols import grpc
from bevel_tui.reachability.protocols.grpc_call import GrpcConnection, GrpcError, Status, connect_grpc
from bevel_tui.records.client_trials import NO_RESPONSE, NOT_WRITER, TIMED_OUT, UNEXPLAINED, ClientTrial
from bevel_tui.system.tasks import gather_or_stop

#: a call gets a multiple of the timeout, because the peer may have to start the chaincode first
_CALL_TIMEOUTS = 3
_REPEAT_SECONDS = 1.0
#: how the Gateway service quotes a chaincode's own error. A peer's limit on concurrent requests has the same status.
_CHAINCODE_RESPONSE = "chaincode response "
#: [hyperledger/fabric: core/aclmgmt]
_DENIED_BY_POLICY = "failed evaluating policy"


async def call_chaincodes(session: QuestionSession, route: ClientRoute) -> list[ClientTrial]:
    """Return a trial for each chaincode on the organization's channels. Raise NotAskedError, ProbeError or OSError."""
    if has_system_channel(session.network):
        raise NotAskedError("disabled", "Fabric 2.2 peers have no Gateway service")
    if route.trust is None:
        raise NotAskedError("unusable", "the CA certificate of the peer could not be read")
    async with connect_grpc(route.target, route.trust.pem) as connection:
        connection.send_preface()  # a peer waits only 5 s for it, and the identities have yet to be read
        blanks = _list_blank_trials(session)
        return list(await gather_or_stop(*(_try_repeatedly(session, connection, blank) for blank in blanks)))


def _list_blank_trials(session: QuestionSession) -> Iterator[ClientTrial]:
    """Leave out the chaincodes for which the peer has just made no plan, because that is reported already."""
    plans = (trial for trial in session.earlier.trials if trial.stage == "plan" and not trial.collection)
    unplanned = {(trial.channel, trial.contract) for trial in plans if trial.outcome != "accepted"}
    for channel in channels(session.network):
        if session.node.organization in channel.participants:
            names = [one.name for one in chaincodes(session.network) if channel.name in one.channels]
            names = [name for name in names if (channel.name, name) not in unplanned]
            yield from (ClientTrial("call", "unasked", channel.name, name) for name in names or [""])


async def _try_repeatedly(session: QuestionSession, connection: GrpcConnection, blank: ClientTrial) -> ClientTrial:
    """Repeat a failed call once, unless it has timed out: a peer commits no block while a call is waiting."""
    name, signer = await _choose_signer(session, blank.channel)
    blank = replace(blank, signer=name, asked=time.time())
    trial = await _try_once(session, connection, blank, signer)
    if trial.reason not in (NOT_WRITER, NO_RESPONSE, UNEXPLAINED):
        return trial
    await session.pause(_REPEAT_SECONDS)
    trial = await _try_once(session, connection, blank, signer)
    return replace(trial, refusals=2) if trial.outcome == "refused" else trial


async def _choose_signer(session: QuestionSession, channel: str) -> tuple[str, Signer]:
    """Return the identity that the channel has just accepted, or else the first valid one. Raise NotAskedError."""
    accepted = (trial for trial in session.earlier.trials if (trial.stage, trial.outcome) == ("channel", "accepted"))
    *preferred, last = [trial.signer for trial in accepted if trial.channel == channel] or list_client_names(session)
    for name in preferred:
        try:
            return name, await read_valid_signer(session, name)
        except NotAskedError as error:
            if error.reason == "cluster-error":
                raise
    return last, await read_valid_signer(session, last)


async def _try_once(
    session: QuestionSession, connection: GrpcConnection, blank: ClientTrial, signer: Signer
) -> ClientTrial:
    proposal = propose_query(blank.channel, blank.contract, [signer.msp])
    error = await _evaluate(session, connection, proposal, signer)
    is_own = error is None or NOT_INSTALLED not in error.message
    if not is_own:
        error = await _evaluate(session, connection, replace(proposal, endorsers=()), signer)
    if error is None or (error.status == Status.UNKNOWN and _CHAINCODE_RESPONSE in error.message):
        return replace(blank, outcome="accepted")
    detail = next(iter(messages.read_refusals(error.details)), error.message)
    if _DENIED_BY_POLICY in detail:
        return replace(blank, outcome="refused", reason=NOT_WRITER, detail=detail, refusals=1)
    if error.status == Status.DEADLINE_EXCEEDED and not await _is_responding(session, connection):
        return replace(blank, reason="unreachable", detail="the connection from this machine to the peer has stalled")
    if is_own and blank.contract and error.status == Status.DEADLINE_EXCEEDED:
        return replace(blank, outcome="refused", reason=TIMED_OUT, detail=detail, refusals=1)
    if is_own and blank.contract and error.status == Status.ABORTED and NOT_INITIALIZED not in detail:
        return replace(blank, outcome="refused", reason=NO_RESPONSE, detail=detail, refusals=1)
    if error.status == Status.UNIMPLEMENTED:
        return replace(blank, reason="disabled", detail="the peer's Gateway service is disabled")
    return replace(blank, reason=UNEXPLAINED, detail=f"a call on channel {blank.channel} failed ({detail})")


async def _is_responding(session: QuestionSession, connection: GrpcConnection) -> bool:
    """Return whether the peer responds to a request that no chaincode can hold up. An error is a response too."""
    (result,) = await connection.call_all(grpc.PATH, [b""], session.seconds)
    return not isinstance(result, GrpcError) or result.status not in (Status.DEADLINE_EXCEEDED, Status.UNAVAILABLE)


async def _evaluate(
    session: QuestionSession, connection: GrpcConnection, proposal: ChaincodeProposal, signer: Signer
) -> GrpcError | None:
    _, request = messages.make_proposal_request(proposal, signer, secrets.token_bytes(24), int(session.read_time()))
    (result,) = await connection.call_all(messages.EVALUATE, [request], _CALL_TIMEOUTS * session.seconds)
    return result if isinstance(result, GrpcError) else None
