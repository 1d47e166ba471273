"""Probes for Indy nodes. Both ports send a ZeroMQ greeting, and the client port also responds to requests."""

from __future__ import annotations

import asyncio
import json
import secrets
import time

import zmq
import zmq.asyncio

from bevel_tui.platforms.common.base58 import decode
from bevel_tui.platforms.indy.curve_keys import curve_public, z85
from bevel_tui.platforms.indy.names import LEDGERS
from bevel_tui.platforms.indy.pool_agreement import SIZE, read_facts
from bevel_tui.reachability.protocols.streams import ProbeError, ProbeResult, Target, connected

#: the ZMTP signature, which both sides send first [rfc.zeromq.org/spec/23, Greeting]
_SIGNATURE = 10
_FIRST = 0xFF
_LAST = 0x7F


async def probe_zmq_greeting(target: Target) -> ProbeResult:
    """Connect and wait for the ZeroMQ greeting, which Indy nodes send on both of their ports."""
    phases: dict[str, float] = {}
    place = f"port {target.port}"
    async with connected(target, phases) as (reader, _):
        try:
            first = await asyncio.wait_for(reader.readexactly(_SIGNATURE), target.timeout)
        except TimeoutError as error:
            message = f"{place} accepts the connection but does not respond, so it is not an Indy node"
            raise ProbeError("backend", message, evidence=target.route, phases=phases) from error
        except (OSError, asyncio.IncompleteReadError) as error:
            message = f"{place} accepts the connection but closes it immediately"
            raise ProbeError("backend", message, evidence=target.route, phases=phases) from error
    if (first[0], first[-1]) != (_FIRST, _LAST):
        message = f"the server at {place} is not an Indy node"
        raise ProbeError("answer", message, evidence=(*target.route, f"first bytes: {first.hex(' ')}"), phases=phases)
    return ProbeResult(f"an Indy node is responding at {place}", target.route, phases)


#: the GET_TXN request type [plenum: common/constants.py], and the DID for anonymous reads [indy-sdk: domain/did.rs]
_GET_TXN = "3"
_ANONYMOUS_DID = "LibindyDid111111111111"


async def probe_pool_member(target: Target, verkey: str) -> ProbeResult:
    """Probe a node by requesting the first transaction of its domain ledger.

    The response also includes the ledger's size and root hash. `verkey` is the node's key in the genesis.
    """
    greeted = await probe_zmq_greeting(target)
    asked_at = time.monotonic()
    response = await request_transaction(target, verkey, "domain", 1, greeted.phases)
    try:
        ledger_facts = read_facts(response, now=time.time(), asked=asked_at)
    except (KeyError, TypeError, ValueError, AttributeError) as error:
        message = f"the Indy node on port {target.port} did not return its ledger"
        evidence = (*target.route, f"response: {json.dumps(response)[:200]}")
        raise ProbeError("answer", message, evidence=evidence, phases=greeted.phases) from error
    phases = {**greeted.phases, "first-byte": time.monotonic() - asked_at}
    return ProbeResult(
        f"an Indy node with {ledger_facts[SIZE]} transactions is responding on port {target.port}",
        target.route,
        phases,
        facts=ledger_facts,
    )


async def request_transaction(
    target: Target, verkey: str, ledger: str, number: int, phases: dict[str, float]
) -> dict[str, object]:
    """Send GET_TXN to a node over an encrypted ZeroMQ connection with a one-off key, and return the response.

    Raise ProbeError, with `phases` attached, if the node rejects the request or does not respond.
    """
    operation = {"type": _GET_TXN, "data": number, "ledgerId": LEDGERS[ledger]}
    request = {
        "reqId": secrets.randbits(32),
        "identifier": _ANONYMOUS_DID,
        "protocolVersion": 2,
        "operation": operation,
    }
    address, port = target.dialer.route(target.via, target.port)
    with zmq.asyncio.Context() as context, context.socket(zmq.DEALER) as socket:
        socket.linger = 0
        public, secret = zmq.curve_keypair()
        socket.curve_publickey = public
        socket.curve_secretkey = secret
        # nodes ignore a socket identity that is not text [plenum: stp_zmq/zstack.py]
        socket.identity = public
        socket.curve_serverkey = z85(curve_public(decode(verkey))).encode()
        socket.connect(f"tcp://{address}:{port}")
        try:
            async with asyncio.timeout(target.timeout):
                await socket.send(json.dumps(request).encode())
                while True:
                    response = json.loads(await socket.recv())
                    if response.get("op") == "REPLY":
                        return dict(response["result"])
                    if response.get("op") in {"REQNACK", "REJECT"}:
                        message = f"the Indy node on port {target.port} rejected a request: {response.get('reason')}"
                        raise ProbeError("answer", message, evidence=target.route, phases=phases)
        except TimeoutError as error:
            message = (
                f"the Indy node on port {target.port} sends its greeting but does not respond to requests; either it "
                "has just started, or its key does not match the genesis"
            )
            raise ProbeError("answer", message, evidence=target.route, phases=phases) from error


def public_key(text: str, steward: str) -> str | None:
    """Find a steward's verification key in the pool genesis or in the steward's own Secret of public keys."""
    for line in text.splitlines():
        try:
            entry = json.loads(line)
            if "verification-key" in entry:
                return str(entry["verification-key"])
            if entry["txn"]["data"]["data"]["alias"] == steward:
                return str(entry["txn"]["data"]["dest"])
        except (ValueError, KeyError, TypeError):
            continue
    return None
