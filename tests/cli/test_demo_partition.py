"""The demo's board marks the cluster that was cut off, and no other, whenever the user presses the key."""

from __future__ import annotations

import asyncio
from dataclasses import replace

import pytest

from bevel_tui import api
from bevel_tui.cli.demo import start_demo
from tests.ui.served_sandbox import start_sandbox
from tests.views.situation.marks import build_snapshot_board, list_marks
from tests.virtual_clock import in_virtual_time

#: Seconds between a healthy board and the cut. The nodes are queried every 10 s, so after the later cuts, the next
#: reading has the lost peers but no overdue block yet.
DELAYS = (0.0, 7.5, 9.9)
NORTH = ("north", "bank")


async def follow_marks(snapshots, is_done) -> set[str]:
    """Return everything that the board marks until `is_done` accepts its verdict and its marks."""
    seen: set[str] = set()
    async with asyncio.timeout(40):
        async for snapshot in snapshots:
            board = build_snapshot_board(snapshot)
            marks = list_marks(board)
            seen.update(marks)
            if is_done(board.verdict.sign, marks):
                break
    return seen


@pytest.mark.sandbox
@in_virtual_time
async def test_only_the_isolated_cluster_is_marked(monkeypatch):
    monkeypatch.setattr("bevel_tui.sandbox.process.start", start_sandbox)
    async with start_demo() as demo, demo.open_clusters(demo.network) as (network, kubeconfig):
        events = [event async for event in api.deploy(network, replace(demo.options, kubeconfig=kubeconfig))]
        assert events[-1].exit_code == 0
        await demo.start_client()
        async with demo.watch() as watching:
            snapshots = watching.snapshots()
            for delay in DELAYS:
                await follow_marks(snapshots, lambda state, marks: state == "ok" and not marks)
                await asyncio.sleep(delay)
                await demo.set_partition(is_cut=True)
                marks = await follow_marks(snapshots, lambda state, marks: state != "ok" and marks)
                assert [mark for mark in marks if not mark.startswith(NORTH)] == [], delay
                await demo.set_partition(is_cut=False)
