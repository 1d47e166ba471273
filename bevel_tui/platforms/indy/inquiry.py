"""Ask a steward when the pool last signed its state, and where the other stewards are, through a forwarded port."""

from __future__ import annotations

import json
import time
from contextlib import suppress
from dataclasses import replace

from bevel_tui.platforms.common.node_inquiry import BlockPace, NodeInquiry
from bevel_tui.platforms.common.node_questions import NotAskedError, QuestionSession
from bevel_tui.platforms.indy.expected_objects import GENESIS
from bevel_tui.platforms.indy.names import INNER_PORTS, indy_roles
from bevel_tui.platforms.indy.pool_agreement import SIGNED, SIGNING_SECONDS, STALE_SECONDS
from bevel_tui.platforms.indy.probes import probe_pool_member, public_key, request_transaction
from bevel_tui.platforms.names_and_ports import p2p_ports
from bevel_tui.reachability.ledger_facts import UNNAMED
from bevel_tui.reachability.protocols.streams import Target
from bevel_tui.records.objects import JsonView
from bevel_tui.records.snapshot import LedgerMetrics

#: how many transactions of the pool ledger are read after those of the genesis
_MAX_LATER_TRANSACTIONS = 50


async def _read_genesis(session: QuestionSession) -> str:
    return (await session.read_config_map("ptg")).get(GENESIS["ptg"], "")


async def _open_client_port(session: QuestionSession, genesis: str) -> tuple[Target, str]:
    """Return the steward's client port and its key. A steward that joined later is not in the genesis."""
    node = session.node
    verkey = public_key(genesis, node.release)
    if verkey is None:
        secret = await session.read_secret(f"{node.release}-node-public-verif-keys")
        verkey = public_key(secret.get("value", b"").decode(errors="replace"), node.release)
    if verkey is None:
        raise NotAskedError("unusable", "its public key cannot be read")
    port = INNER_PORTS["client"]
    if session.network.gateway.type == "none":  # it listens on its second node port
        port = p2p_ports(session.network)[node.cluster, node.namespace, node.release] + 1
    return await session.forward_port(port), verkey


async def _ask_steward(session: QuestionSession) -> LedgerMetrics | None:
    facts = (await probe_pool_member(*await _open_client_port(session, await _read_genesis(session)))).facts
    asked = time.time()
    return replace(UNNAMED, asked=asked, block_age=asked - int(facts[SIGNED])) if SIGNED in facts else None


async def _list_addresses(session: QuestionSession) -> dict[str, tuple[str, int]]:
    """Return the addresses in the pool ledger, because those are the ones that the stewards use."""
    genesis = await _read_genesis(session)
    lines = list(filter(str.strip, genesis.splitlines()))
    addresses: dict[str, tuple[str, int]] = {}
    for line in lines:
        with suppress(ValueError):
            addresses |= _read_address(json.loads(line))
    stewards = sum(indy_roles(organization).stewards for organization in session.network.organizations)
    for number in range(len(lines) + 1, len(lines) + 1 + _MAX_LATER_TRANSACTIONS):
        if len(addresses) >= stewards:
            break
        target, verkey = await _open_client_port(session, genesis)
        transaction = (await request_transaction(target, verkey, "pool", number, {})).get("data")
        if not transaction:
            break
        addresses |= _read_address(transaction)
    return addresses


def _read_address(transaction: object) -> dict[str, tuple[str, int]]:
    data = JsonView(transaction if isinstance(transaction, dict) else {}).part("txn", "data", "data")
    port = str(data.get("node_port"))
    return {data.text("alias"): (data.text("node_ip"), int(port))} if port.isdigit() else {}


INQUIRY = NodeInquiry(
    ask=_ask_steward,
    find_pace=lambda network: BlockPace(SIGNING_SECONDS, STALE_SECONDS, "signed state"),
    list_addresses=_list_addresses,
)
