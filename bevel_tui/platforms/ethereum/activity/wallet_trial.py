"""Make a wallet's calls as an application does: at its node's address, and with its organization's token."""

from __future__ import annotations

import time
from dataclasses import replace

from bevel_tui.platforms.common.chain_id import is_chain_id_omitted
from bevel_tui.platforms.common.client_routes import ClientRoute
from bevel_tui.platforms.common.node_questions import NotAskedError, QuestionSession
from bevel_tui.platforms.ethereum.activity.wallet_calls import ACCOUNT, REQUIRED_CALLS, judge_replies
from bevel_tui.platforms.ethereum.settings import read_settings
from bevel_tui.reachability.protocols.json_rpc import RpcClient
from bevel_tui.records.client_trials import ClientTrial

_ATTEMPTS = 2


async def call_as_wallet(session: QuestionSession, route: ClientRoute) -> list[ClientTrial]:
    """Return the trial, which is repeated once if it is refused. Raise NotAskedError or ProbeError."""
    if route.endpoint.token is not None and (route.trust is None or not route.trust.token):
        raise NotAskedError("unusable", f"the token in namespace {session.node.namespace} could not be read")
    client = RpcClient(route.target, route.trust, over_tls=route.endpoint.over_tls)
    chain_id = None if is_chain_id_omitted(session.network) else read_settings(session.network).chain_id
    methods = [method for method, _ in REQUIRED_CALLS]
    asked = time.time()
    for _ in range(_ATTEMPTS):
        replies = dict(zip(methods, await client.send(REQUIRED_CALLS), strict=True))
        trial = replace(judge_replies(replies, chain_id, serves_clients=True), signer=ACCOUNT, asked=asked)
        if trial.outcome != "refused":
            return [trial]
    return [replace(trial, refusals=_ATTEMPTS)]
