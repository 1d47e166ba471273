"""Nodes catch up or rebuild their index for longer than bevel-tui's limits, which only count time without progress."""

from __future__ import annotations

import io
from pathlib import Path

import pytest

from bevel_tui.cli.output.lines import NODE_LINE_INTERVAL, LineRenderer
from bevel_tui.clusters.options import IdleTimeout
from bevel_tui.sandbox.ledgers.common.download_speed import DownloadSpeed
from bevel_tui.sandbox.ledgers.fabric.slow_nodes import IndexRebuilds
from tests.deployed import SPEED, with_deployed_copy
from tests.faults.disaster import DisasterTestbed
from tests.sandbox.older_volumes import write_blocks

pytestmark = pytest.mark.timeout(900)

SPREAD = str(Path(__file__).with_name("spread_orderers.yaml"))
SHORT_LIMITS = {"timeout": IdleTimeout(80.0), "budgets": {"release": 60.0, "check": 60.0}}


def limit_downloads(testbed, blocks_per_second):
    testbed.world.ledger(DownloadSpeed).blocks_per_second = blocks_per_second / SPEED


def slow_down_index(testbed, seconds, *namespaces):
    testbed.world.ledgers[IndexRebuilds] = IndexRebuilds(set(namespaces), seconds=seconds * SPEED)


def list_progress(events, activity="catching-up"):
    nodes = [node for event in events if event.type == "step-waiting" for node in event.nodes]
    return [node for node in nodes if node.activity == activity]


def list_errors(events):
    findings = [
        event.finding.cause for event in events if event.type == "finding-raised" and event.finding.severity == "error"
    ]
    return findings + [
        event.result.summary for event in events if event.type == "check-done" and event.result.status == "failed"
    ]


def list_stalls(events):
    return [event.text for event in events if event.type == "notice" and event.code == "node-stalled"]


def render(events):
    output = io.StringIO()
    renderer = LineRenderer(output)
    for event in events:
        renderer.handle(event)
    return output.getvalue()


async def restore_old_backup(testbed, count, *clusters):
    """Restore the clusters from a backup that is `count` blocks old."""
    nightly = await testbed.back_up("nightly", *clusters)
    write_blocks(testbed.world, count)
    await testbed.lose(*clusters)
    for cluster in clusters:
        await testbed.restore(*nightly[cluster])


@with_deployed_copy(SPREAD)
async def test_recovery_outlasts_its_limits_while_nodes_progress(deployed, tmp_path):
    testbed = DisasterTestbed(deployed, tmp_path)
    await restore_old_backup(testbed, 50, "west")
    slow_down_index(testbed, 100, "bakery-net")
    limit_downloads(testbed, 0.25)
    events = await testbed.recover(**SHORT_LIMITS)
    assert (list_errors(events), list_stalls(events)) == ([], [])
    assert {node.target for node in list_progress(events, "rebuilding-index")} == {50_000}
    estimated = [node for node in list_progress(events) if node.seconds_left]
    assert {node.node for node in estimated} == {"bakery/peer0"}
    middle = estimated[len(estimated) // 2]
    assert middle.seconds_left == pytest.approx((middle.target - middle.block) / 0.25, rel=0.3)
    lines = render(events).count(f"bakery/peer0 to catch up on {middle.channel}")
    assert 2 <= lines <= events[-1].duration / NODE_LINE_INTERVAL + 1
    testbed.read_channels()
