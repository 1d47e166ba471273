"""Simulation of the pod that prints the blocks of channels (`platforms.fabric.ledger.ledger_script`)."""

from __future__ import annotations

import contextlib
import json
from typing import Any, NamedTuple

from bevel_tui.platforms.fabric.ledger.ledger_script import PEER_FAILURES, SEARCHED
from bevel_tui.sandbox.ledgers.fabric import blocks
from bevel_tui.sandbox.ledgers.fabric.ledgers import Ledgers, SimulatedChannel, digest
from bevel_tui.sandbox.ledgers.fabric.metrics import metrics_page
from bevel_tui.sandbox.ledgers.fabric.written_blocks import print_block
from bevel_tui.sandbox.workloads.fake_containers import ContainerFailed, PodContext
from bevel_tui.tasks import gather_or_stop

#: seconds between two looks at a channel, at a peer and at metrics
_PAUSE = 0.25
_PEER_PAUSE = 2.0
_METRICS_PAUSE = 5.0


async def simulate(context: PodContext) -> None:
    """Print the same lines as the script: one that follows channels, or one that searches `args`."""
    if context.arguments:
        await _find_block(context, context.arguments[0])
        return
    tasks = [_follow_channel(context, *entry.split("=")) for entry in context.env["CHANNELS"].split()]
    if context.env["METRICS"]:
        tasks.append(_print_metrics(context))
    await gather_or_stop(*tasks)


class _Answer(NamedTuple):
    """A channel, and its height at a peer (`node`)."""

    channel: SimulatedChannel
    height: int
    node: str


async def _read_height(context: PodContext, name: str, address: str) -> _Answer:
    """A peer's answer. Raises ContainerFailed."""
    trust = context.files.get("/keys/msp/tlscacerts/tlsca.crt", b"")
    if b"BEGIN" not in trust:
        raise context.fail("unable to load peer.tls.rootcert.file")
    purpose = f"error getting endorser client for channel: endorser client failed to connect to {address}"
    peer = digest(await context.connect(address, trust, purpose))
    channel = context.world.ledger(Ledgers).channels.get(name)
    running = blocks.running_nodes(context.world, blocks.PEER_PORT)
    if channel is None or peer not in channel.peers or peer not in running:
        raise context.fail(
            f"received bad response, status 500: access denied for [GetChainInfo][{name}]: channel not found"
        )
    orderers = blocks.running_nodes(context.world, blocks.ORDERER_PORT)
    return _Answer(channel, blocks.block_height(context.world, channel, peer, running[peer], orderers), address)


async def _ask_peers(context: PodContext, name: str) -> _Answer | None:
    """The answer of the first peer that answers. None, after a line about each peer, if none does."""
    for address in context.env["PEERS"].split():
        try:
            return await _read_height(context, name, address)
        except ContainerFailed as error:
            await context.log_and_flush(json.dumps({"channel": name, "node": address, "problem": error.message}))
    return None


async def _await_peer(context: PodContext, name: str) -> _Answer:
    """Ask until a peer answers. Raises ContainerFailed if that takes too long for a user who does not wait for blocks."""
    failures = 0
    while (answer := await _ask_peers(context, name)) is None:
        failures += len(context.env["PEERS"].split())
        if failures >= PEER_FAILURES and not context.env["FOLLOW"]:
            raise context.fail("")
        await context.world.clock.sleep(_PEER_PAUSE)
    return answer


async def _follow_channel(context: PodContext, name: str, first: str) -> None:
    with contextlib.suppress(ContainerFailed):
        await _print_blocks(context, name, first)


async def _print_blocks(context: PodContext, name: str, first: str) -> None:
    answer = await _await_peer(context, name)
    await _write_height(context, name, answer)
    newest = answer.height - 1
    number = int(first)
    if number < 0:
        number = max(0, answer.height + number)
        since = context.env["SINCE"]
        if since:
            times = [_read_transaction(name, answer.channel, i)["time"] for i in range(answer.height)]
            number = next((i for i, time in enumerate(times) if time >= since), answer.height)
    while True:
        while number < answer.height:
            await context.log_and_flush(print_block(name, answer.channel, number, answer.node))
            number += 1
        if not context.env["FOLLOW"] and number > newest:
            return
        # a peer that is behind gets its blocks later than the channel
        for _ in range(int(_PEER_PAUSE / _PAUSE)):
            await context.world.clock.sleep(_PAUSE)
            if answer.channel.height != answer.height:
                break
        answer = await _await_peer(context, name)


async def _write_height(context: PodContext, name: str, answer: _Answer) -> None:
    await context.log_and_flush(json.dumps({"channel": name, "node": answer.node, "height": answer.height}))


def _read_transaction(name: str, channel: SimulatedChannel, number: int) -> dict[str, Any]:
    transaction: dict[str, Any] = json.loads(print_block(name, channel, number))["transactions"][0]
    return transaction


async def _find_block(context: PodContext, searched: str) -> None:
    answers = {name: await _ask_peers(context, name) for name in context.env["CHANNELS"].split()}
    is_number = searched.isdigit() and len(searched) < 20
    for name, answer in answers.items():
        if answer is None:
            continue
        await _write_height(context, name, answer)
        for number in range(answer.height):
            names = str(number) if is_number else _read_transaction(name, answer.channel, number)["id"]
            if names == searched:
                await context.log_and_flush(print_block(name, answer.channel, number, answer.node))
                return
    for name, answer in answers.items():
        if answer is not None and len(searched) == 64:
            for number in range(answer.height - 1, max(-1, answer.height - 1 - SEARCHED), -1):
                await context.log_and_flush(print_block(name, answer.channel, number, answer.node))


async def _print_metrics(context: PodContext) -> None:
    last: dict[str, str] = {}
    while True:
        for node in context.env["METRICS"].split():
            component = context.find_component(node)
            page = (metrics_page(context.world, component) if component is not None else None) or ""
            text = "\n".join(line for line in page.splitlines() if line.startswith(("ledger_blockchain", "consensus_")))
            if last.get(node) != text:
                last[node] = text
                await context.log_and_flush(json.dumps({"node": node, "metrics": text}))
        if not context.env["FOLLOW"]:
            return
        await context.world.clock.sleep(_METRICS_PAUSE)
