"""The stop rule compares the peers' states until it has an answer."""

import asyncio

import pytest

from bevel_tui.clusters.nodes.outvoted_peers import OutvotedPeers
from bevel_tui.platforms.common.quorums import LedgerNode
from tests.virtual_clock import run_in_virtual_time

BANK, *OTHERS = (LedgerNode(name, "east", name, "peer0", "peer") for name in ("bank", "maker", "carrier"))


@pytest.mark.parametrize(
    ("outcomes", "is_outvoted"),
    [
        (["same"], [False, False, False]),
        (["unknown", "wrong"], [True, True, True]),
        (["unknown", "unknown", "wrong"], [False, False, True]),
        (["differs", "unknown", "same"], [True, True, False]),
    ],
)
def test_an_inconclusive_comparison_is_repeated_at_once_and_a_minute_later(outcomes, is_outvoted):
    remaining = list(outcomes)

    async def compare(peers):
        return {peer: {"orders": remaining.pop(0) if peer == BANK else "same"} for peer in peers}

    async def ask_before_each_stop():
        outvoted = OutvotedPeers(compare)
        for expected in is_outvoted:
            assert await outvoted.find_channels({BANK, *OTHERS}) == ({BANK: ("orders",)} if expected else {})
            await asyncio.sleep(40)

    run_in_virtual_time(ask_before_each_stop())
    assert remaining == []


async def test_a_retry_for_another_peer_does_not_clear_a_wrong_state():
    rounds = [("wrong", "same", "unknown"), ("same", "same", "same")]

    async def compare(_peers):
        return {peer: {"orders": outcome} for peer, outcome in zip((BANK, *OTHERS), rounds.pop(0), strict=True)}

    assert (await OutvotedPeers(compare).find_channels({BANK, *OTHERS}), rounds) == ({BANK: ("orders",)}, [])
