"""Simulates how the join Job chooses the configuration block for an orderer (see platforms/fabric/join_orderers.sh)."""

from __future__ import annotations

from collections.abc import Collection, Mapping
from typing import Any

from bevel_tui.sandbox.ledgers.fabric import blocks, replication
from bevel_tui.sandbox.ledgers.fabric.ledgers import ChannelCopy, Ledgers, digest
from bevel_tui.sandbox.ledgers.fabric.orderer_client import list_added_roots
from bevel_tui.sandbox.workloads.fake_containers import ContainerFailed, PodContext


def list_founders(block: Mapping[str, Any]) -> dict[str, str]:
    """Return the consenters in a genesis block, as certificate digests by address."""
    return {f"{one['host']}:{one['port']}": one["certificate"] for one in block["consenters"]}


async def fetch_join_block(
    context: PodContext, block: Mapping[str, Any], members: Collection[str]
) -> ChannelCopy | None:
    """Return the chain up to the highest configuration block that an orderer sends, or None to use the genesis `block`.

    `members` are the Job's own orderers that have the channel. Raise ContainerFailed if neither block will do.
    """
    changed = context.env.get("CONSENTERS", "").split()
    founders = list_founders(block)
    chains = []
    is_absent = not members and founders.keys() <= set(changed)
    for address in changed or founders:
        try:
            chain = await _fetch_chain(context, block, address)
        except ContainerFailed as error:
            context.log(f"{address} did not send a block: {error.message}")
            is_absent = False
            continue
        if chain is None:
            context.log(f"{address} does not serve channel {block['channel']}.")
        else:
            context.log(f"The latest configuration block of {address} is block {chain.height - 1}.")
            chains.append(chain)
    if chains or not changed or is_absent:
        return max(chains, key=lambda chain: chain.height, default=None)
    raise context.fail(
        f"Error: no orderer sent the latest configuration block of channel {block['channel']}, "
        "whose consenters have changed"
    )


async def _fetch_chain(context: PodContext, block: Mapping[str, Any], address: str) -> ChannelCopy | None:
    """Return an orderer's blocks up to its last configuration block, or None if it responds with NOT_FOUND."""
    ledgers = context.world.ledger(Ledgers)
    founding = (ledgers.certificates[block["organizations"][msp]["authority"]] for msp in block["orderer"])
    roots = b"\n".join((*founding, *list_added_roots(context)))
    failure = f"failed to create deliver client for orderer: orderer client failed to connect to {address}"
    orderer = digest(await context.connect(address, roots, failure, blocks.ORDERER_PORT))
    channel = ledgers.channels.get(block["channel"])
    if channel is None or channel.block != block or orderer not in channel.orderers:
        return None
    if orderer not in replication.read_channel(context.world, channel, orderer).consenters.values():
        return None  # Followers serve no blocks.
    if not replication.read_channel(context.world, channel, orderer).has_organization(
        context.env["CORE_PEER_LOCALMSPID"]
    ):
        raise context.fail("can't read the block: &{FORBIDDEN}")
    written = replication.read_copy(context.world, channel, orderer).blocks
    numbers = [number for number, one in enumerate(written, start=1) if "changed" in one.transaction]
    return ChannelCopy(channel.genesis, written[: max(numbers, default=0)])
