"""Ask a peer what a client needs before it sends a transaction: its channel, and an endorsement plan per chaincode.

A healthy channel costs two requests, which write nothing and start no chaincode. The discovery service hides why it
refuses, so the height is read first: that tells a missing channel and an invalid identity from a client that is not a
writer. Only after a refusal is the peer asked which peers it knows, and which of them can run the chaincode.
[hyperledger/fabric: core/endorser/endorser.go, discovery/service.go]
"""

from __future__ import annotations

import time
from collections.abc import Sequence
from dataclasses import dataclass, replace
from itertools import chain

from bevel_tui.masking.redaction import mask_text
from bevel_tui.platforms.common.node_questions import NodeReply, NotAskedError, QuestionSession
from bevel_tui.platforms.fabric.health.client_identities import (
    is_in_good_standing,
    list_client_names,
    read_valid_signer,
)
from bevel_tui.platforms.fabric.messages import discovery_messages
from bevel_tui.platforms.fabric.messages.gateway_messages import Signer
from bevel_tui.platforms.fabric.names import (
    chaincodes,
    channels,
    find_msp_owner,
    list_all_participants,
    list_custom_msp_ids,
    split_by_channel,
)
from bevel_tui.platforms.fabric.queries.node_client import connect_node, query_peer
from bevel_tui.reachability.protocols.client_certificate import hash_client_certificate
from bevel_tui.reachability.protocols.grpc_call import GrpcError, Status
from bevel_tui.reachability.protocols.protobuf import read_number
from bevel_tui.reachability.protocols.streams import ProbeError
from bevel_tui.records.client_trials import (
    CHANNEL_LOGGER,
    NO_CHANNEL,
    NO_PLAN,
    NOT_COMMITTED,
    NOT_MEMBER,
    NOT_WRITER,
    UNKNOWN_CLIENT,
    ClientTrial,
    KnownPeer,
)
from bevel_tui.records.errors import describe_exception
from bevel_tui.system.tasks import gather_or_stop

#: seconds before a refused request is repeated, which is enough to finish a join or a commit
_REPEAT_SECONDS = 1.0
_MAX_LOG_LINES = 5
_MAX_LINE_LENGTH = 1000
#: [hyperledger/fabric: core/endorser/msgvalidation.go, discovery/service.go, discovery/endorsement/endorsement.go]
_INVALID_IDENTITY = "access denied: channel ["
_NO_DESCRIPTOR = "failed constructing descriptor"
_FAILURES = (NotAskedError, GrpcError, ProbeError, OSError)


async def ask_as_client(session: QuestionSession) -> NodeReply:
    """Return the trials for each channel of the peer's organization."""
    names = [one.name for one in channels(session.network) if session.node.organization in one.participants]
    trials = await gather_or_stop(*(_ChannelClient(session, name).try_repeatedly() for name in names))
    return NodeReply(tuple(chain(*trials)))


@dataclass(frozen=True, slots=True)
class _ChannelClient:
    """Makes the trials for one channel at one peer."""

    session: QuestionSession
    channel: str

    async def try_repeatedly(self) -> list[ClientTrial]:
        """Make the trials, and repeat them if one is refused for the first time."""
        trials = _count_refusals(await self._try_once(), self.session.earlier.trials)
        if any(trial.refusals == 1 for trial in trials):
            await self.session.pause(_REPEAT_SECONDS)
            trials = _count_refusals(await self._try_once(), trials)
        if trials[0].reason == NO_CHANNEL:
            trials[0] = replace(trials[0], log=await self._read_startup_errors())
        return [replace(trial, detail=mask_text(trial.detail)) for trial in trials]

    async def _try_once(self) -> list[ClientTrial]:
        try:
            access, signer = await self._try_identities()
        except _FAILURES as error:
            return [_explain_failure(ClientTrial("channel", "unasked", self.channel, asked=time.time()), error)]
        blanks = self._list_plan_trials(access.signer) if access.outcome == "accepted" else []
        try:
            return [access, *await self._try_plans(blanks, signer)]
        except _FAILURES as error:
            return [access, *(_explain_failure(blank, error) for blank in blanks)]

    async def _try_identities(self) -> tuple[ClientTrial, Signer]:
        """Read the channel's height as the first client identity that the channel accepts. Raise NotAskedError."""
        obstacles: list[NotAskedError] = []
        denials: list[tuple[ClientTrial, Signer]] = []
        for name in list_client_names(self.session):
            try:
                signer = await read_valid_signer(self.session, name)
            except NotAskedError as error:
                if error.reason == "cluster-error":
                    raise
                obstacles.append(error)
                continue
            trial = await self._read_height(name, signer)
            if trial.reason != UNKNOWN_CLIENT:
                return await self._find_wrongly_denied(denials, signer) or (trial, signer)
            denials.append((trial, signer))
        if not denials:
            raise obstacles[-1]
        return await self._explain_denials(denials)

    async def _explain_denials(self, denials: Sequence[tuple[ClientTrial, Signer]]) -> tuple[ClientTrial, Signer]:
        """Use the peer's own identity to tell whether the channel denies these clients or their whole organization."""
        trial, signer = denials[0]
        peer = self.session.node.release
        witness = await read_valid_signer(self.session, peer)
        if (await self._read_height(peer, witness)).reason == UNKNOWN_CLIENT:
            return replace(trial, reason=NOT_MEMBER), signer
        denial = await self._find_wrongly_denied(denials, witness)
        if denial is None:
            detail = f"channel {self.channel} does not accept the certificate of {trial.signer}, which may be revoked"
            raise NotAskedError("unusable", detail)
        return denial

    async def _find_wrongly_denied(
        self, denials: Sequence[tuple[ClientTrial, Signer]], witness: Signer
    ) -> tuple[ClientTrial, Signer] | None:
        """Return the first denial of an identity that has nothing wrong with it."""
        if not denials:
            return None
        (result,) = await self._discover([discovery_messages.make_members_query(self.channel)], witness)
        revocations = discovery_messages.read_revocation_lists(result, witness.msp)
        for trial, signer in denials:
            if revocations is not None and is_in_good_standing(signer, witness, revocations):
                return trial, signer
        return None

    async def _read_height(self, name: str, signer: Signer) -> ClientTrial:
        trial = ClientTrial("channel", "accepted", self.channel, signer=name, asked=time.time())
        try:
            response = await query_peer(self.session, signer, self.channel, "qscc", ("GetChainInfo", self.channel))
        except GrpcError as error:
            if _INVALID_IDENTITY not in error.message:
                raise
            return replace(trial, outcome="refused", reason=UNKNOWN_CLIENT, detail=error.message)
        if response.message == f"channel '{self.channel}' not found":
            return replace(trial, outcome="refused", reason=NO_CHANNEL, detail=response.message)
        # An ACL may reserve this query for others, but even that error shows a working channel and a valid identity.
        length = read_number(response.payload, 1) if response.status == 200 else 0
        return replace(trial, height=length - 1 if length else None)

    def _list_plan_trials(self, signer: str) -> list[ClientTrial]:
        """Return a blank trial for each chaincode, and for each of its collections that has its own policy."""
        network = self.session.network
        blank = ClientTrial("plan", "unasked", self.channel, signer=signer, asked=time.time())
        trials = []
        for definition in chain(*(split_by_channel(network, chaincode) for chaincode in chaincodes(network))):
            if definition.channel == self.channel:
                collections = [one.name for one in definition.collections if one.endorsement]
                trials += [replace(blank, contract=definition.name, collection=name) for name in ("", *collections)]
        return trials

    async def _try_plans(self, blanks: Sequence[ClientTrial], signer: Signer) -> list[ClientTrial]:
        if not blanks:
            return []
        queries = [discovery_messages.make_plan_query(self.channel, one.contract, one.collection) for one in blanks]
        trials = list(map(self._read_plan, blanks, await self._discover(queries, signer)))
        unplanned = list(dict.fromkeys(trial.contract for trial in trials if trial.reason == NO_PLAN))
        if not unplanned:
            return trials
        queries = [discovery_messages.make_peers_query(self.channel, contract) for contract in ("", *unplanned)]
        everyone, *others = await self._discover(queries, signer)
        endorsers = dict(zip(unplanned, others, strict=True))
        return [
            self._add_known_peers(trial, everyone, endorsers[trial.contract]) if trial.reason == NO_PLAN else trial
            for trial in trials
        ]

    def _read_plan(self, blank: ClientTrial, result: bytes) -> ClientTrial:
        error = discovery_messages.read_error(result)
        if error == discovery_messages.ACCESS_DENIED:
            return replace(blank, outcome="refused", reason=NOT_WRITER, detail=error)
        if error.startswith(_NO_DESCRIPTOR):
            return replace(blank, outcome="refused", reason=NO_PLAN, detail=error)
        layouts = discovery_messages.read_layouts(result)
        if not layouts:
            return replace(blank, reason="unexpected", detail=f"the peer responded with: {error or 'an empty plan'}")
        ids = list_custom_msp_ids(self.session.network)
        kept_layouts = layouts if len(layouts) <= discovery_messages.MAX_LAYOUTS else []
        named = tuple(tuple(find_msp_owner(ids, msp) for msp in layout) for layout in kept_layouts)
        return replace(blank, outcome="accepted", layouts=named)

    def _add_known_peers(self, trial: ClientTrial, everyone: bytes, endorsers: bytes) -> ClientTrial:
        if discovery_messages.read_error(endorsers).startswith(discovery_messages.NO_DEFINITION):
            detail = f"chaincode {trial.contract} is not committed in channel {self.channel}"
            return replace(trial, outcome="unasked", reason=NOT_COMMITTED, detail=detail)
        ids = list_custom_msp_ids(self.session.network)
        capable = discovery_messages.read_peers(endorsers)
        peers = discovery_messages.read_peers(everyone)
        known = (KnownPeer(find_msp_owner(ids, peer.msp), peer.endpoint, peer in capable) for peer in peers)
        channel = next(one for one in channels(self.session.network) if one.name == self.channel)
        return replace(trial, peers=tuple(known), participants=list_all_participants(self.session.network, channel))

    async def _discover(self, queries: Sequence[bytes], signer: Signer) -> list[bytes]:
        connection = await connect_node(self.session)
        request = discovery_messages.make_request(queries, signer, hash_client_certificate())
        response = await connection.call(discovery_messages.DISCOVER, request, self.session.seconds)
        results = discovery_messages.list_results(response)
        if len(results) != len(queries):
            raise NotAskedError("unexpected", "the peer's discovery service sent an incomplete response")
        return results

    async def _read_startup_errors(self) -> tuple[str, ...]:
        """Return the first errors that the peer logged about the channel. Later ones would push them out of a tail."""
        for trial in self.session.earlier.trials:
            if trial.channel == self.channel and trial.log:
                return trial.log
        lines = await self.session.read_startup_log(self.session.node.release)
        errors = [line for line in lines if " ERRO" in line and CHANNEL_LOGGER in line and self.channel in line]
        return tuple(mask_text(line[:_MAX_LINE_LENGTH]) for line in errors[:_MAX_LOG_LINES])


def _explain_failure(blank: ClientTrial, error: Exception) -> ClientTrial:
    """Record a failure that says nothing about other clients, such as a timeout or a wrong clock."""
    if isinstance(error, NotAskedError):
        return replace(blank, reason=error.reason, detail=str(error))
    if isinstance(error, GrpcError) and error.status == Status.UNIMPLEMENTED:
        return replace(blank, reason="disabled", detail="the peer's discovery service is disabled")
    return replace(blank, reason="unreachable", detail=f"the request to the peer failed ({describe_exception(error)})")


def _count_refusals(trials: Sequence[ClientTrial], earlier: Sequence[ClientTrial]) -> list[ClientTrial]:
    counts = {trial.subject: trial.refusals for trial in earlier}
    return [
        replace(trial, refusals=counts.get(trial.subject, 0) + 1) if trial.outcome == "refused" else trial
        for trial in trials
    ]
