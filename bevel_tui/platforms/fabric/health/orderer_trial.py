"""Find out whether a peer's Gateway service still sends transactions to an orderer that has left a channel.

A peer does not report which orderers it uses, so it is given envelopes to forward that no orderer puts in a block. Each
goes to a random one of those that the peer reaches [fabric: internal/pkg/gateway/submit.go]. A consenter rejects the
envelope for its type, and a former consenter for its channel [orderer/common/multichannel/registrar.go].
"""

from __future__ import annotations

from bevel_tui.platforms.common.node_questions import NotAskedError, QuestionSession
from bevel_tui.platforms.fabric.channel_members import list_orderers
from bevel_tui.platforms.fabric.messages.gateway_messages import SUBMIT, make_trial_submit_request
from bevel_tui.platforms.fabric.names import channels
from bevel_tui.platforms.fabric.queries.node_client import connect_node, read_signer
from bevel_tui.reachability.protocols.grpc_call import GrpcError
from bevel_tui.reachability.protocols.streams import ProbeError

_FROM_CONSENTER = "message is of type that cannot be processed directly"
#: With this many envelopes per orderer, a former consenter is missed once in 20,000 trials at most.
_ENVELOPES_PER_ORDERER = 10


async def uses_only_consenters(session: QuestionSession) -> bool:
    """See `OrdererTrial`."""
    joined = [one.name for one in channels(session.network) if session.node.organization in one.participants]
    count = _ENVELOPES_PER_ORDERER * (len(list_orderers(session.network)) + 1)
    try:
        signer = await read_signer(session, session.node.release)
        for channel in joined:
            request = make_trial_submit_request(channel, signer)
            for _ in range(count):
                if not await _reaches_consenter(session, request):
                    return False
    except (NotAskedError, ProbeError, OSError):
        return False
    return True


async def _reaches_consenter(session: QuestionSession, request: bytes) -> bool:
    connection = await connect_node(session)
    try:
        await connection.call(SUBMIT, request, session.seconds)
    except GrpcError as error:
        return _FROM_CONSENTER in error.message
    return False
