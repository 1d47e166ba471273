"""Ask this operator's nodes whether another operator's allowlist lets them download the ledger.

Any organization that has the ledger can provide it, so the question is whether blocks arrive, not who has sent them.
"""

from __future__ import annotations

import asyncio
from collections.abc import Sequence
from contextlib import suppress
from functools import partial

from bevel_tui.platforms.common.access.contract_access import ContractAccess
from bevel_tui.platforms.common.access.ledger_access import LedgerUnreadable
from bevel_tui.platforms.common.ledger_questions import LedgerQuestion
from bevel_tui.platforms.ethereum.node_clients import LIMIT
from bevel_tui.platforms.ethereum.rpc_interfaces import ADMINISTRATION_PORT, HTTP_PORT
from bevel_tui.reachability.protocols.json_rpc import RpcClient, parse_quantity
from bevel_tui.reachability.protocols.streams import ProbeError
from bevel_tui.records.network import Network
from bevel_tui.records.objects import JsonView
from bevel_tui.records.operator_waits import OperatorWait
from bevel_tui.records.steps import Endpoint, ReleaseStep, Step
from bevel_tui.system.tasks import gather_all
from bevel_tui.text.enumerations import join_names

_ADMISSION = "admit-nodes"
#: how many seconds a node that has just started or learned its peers may need to connect to one
_CONNECTION_SECONDS = 20.0


def find_question(network: Network, steps: Sequence[Step], awaited: Step) -> LedgerQuestion | None:
    """Return the question about another operator's ``admit-nodes``, or None for any other step."""
    if not isinstance(awaited, ReleaseStep) or awaited.release != _ADMISSION:
        return None
    own_steps = [step for step in steps if isinstance(step, ReleaseStep) and step.managed]
    endpoints = [endpoint for step in own_steps for endpoint in step.endpoints if endpoint.probe == "json-rpc"]
    return LedgerQuestion(
        partial(_find_wait, network, str(awaited.organization), endpoints),
        after=tuple(step.id for step in own_steps if step.endpoints or step.release == _ADMISSION),
        settles_within=_CONNECTION_SECONDS,
    )


async def _find_wait(
    network: Network, organization: str, endpoints: Sequence[Endpoint], access: ContractAccess
) -> OperatorWait | None:
    reachable = [endpoint for endpoint in endpoints if endpoint.cluster in access.clusters]
    answers = await gather_all(_can_get_blocks(network, access, endpoint) for endpoint in reachable)
    isolated = [str(endpoint.release) for endpoint, answer in zip(reachable, answers, strict=True) if answer is False]
    if isolated:
        subject = f"admission of {join_names(isolated, most=3)} to the network"
        return OperatorWait(organizations=(organization,), subject=subject, source="ledger")
    if not any(answers):
        raise LedgerUnreadable("none of the nodes reported its latest block")
    return None


async def _can_get_blocks(network: Network, access: ContractAccess, endpoint: Endpoint) -> bool | None:
    """Return whether a node or one of its peers has more than the genesis block, or None if it does not respond."""
    port = ADMINISTRATION_PORT if endpoint.administration else HTTP_PORT
    with suppress(ProbeError, LedgerUnreadable, OSError, LookupError, TypeError, ValueError):
        async with asyncio.timeout(network.probe.timeout), access.forward_port(endpoint, endpoint.pod, port) as target:
            client = RpcClient(target, limit=LIMIT)
            block = await client.call("eth_getBlockByNumber", "latest", False)
            if parse_quantity(block["number"]):
                return True
            heads = {JsonView(peer).text("protocols", "eth", "head") for peer in await client.call("admin_peers")}
            return bool(heads - {block["hash"], "", "0x"})
    return None
