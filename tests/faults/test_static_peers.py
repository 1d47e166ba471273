"""Besu and GoQuorum resolve their static peers once, at start: a fresh network connects without a restart."""

from __future__ import annotations

import asyncio
from typing import Any

import pytest

from bevel_tui.sandbox.workloads.active_faults import FaultEffect
from tests.faults.fault_testbed import FaultTestbed, read_outcome

pytestmark = [pytest.mark.sandbox, pytest.mark.timeout(300)]


@pytest.mark.repeated
@pytest.mark.parametrize("testbed", ["besu-two-clusters"], indirect=True)
async def test_peers_connect_though_records_come_late(testbed: FaultTestbed) -> None:
    troubles = testbed.world.active_faults
    troubles.activate("late", FaultEffect("type"), "*")

    def create_records_late(event: Any) -> None:
        # long after the validators would have started if they did not wait for the names
        if event.type == "step-finished" and event.step.endswith("/genesis"):
            asyncio.get_running_loop().call_later(15, troubles.heal, "late")

    # Otherwise the link test would hold back the genesis until the records exist.
    events = await testbed.deploy(when=create_records_late, ignore_links=True)
    assert read_outcome(events)[0] == 0, read_outcome(events)
    ledger = testbed.ledger
    assert {len(ledger.peers(node)) for node in ledger.nodes()} == {5}
    assert not [e for e in events if e.type == "notice" and "could not check" in e.text.lower()]
