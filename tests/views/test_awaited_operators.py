"""What `status` says between the turns of three operators: a wait is no fault, and hides none."""

from __future__ import annotations

import asyncio

import pytest

from bevel_tui import api
from bevel_tui.cli.output.diagnosis import describe_open_work
from bevel_tui.diagnosis import snapshot_file
from bevel_tui.records.objects import KubeObject
from bevel_tui.views.network_state import evaluate_networks
from tests.faults.operators.fabric_turns import NAMES, pair_with, start_turns
from tests.virtual_clock import in_virtual_time

pytestmark = [pytest.mark.sandbox, pytest.mark.timeout(900)]


async def read_status(turns, name):
    """Return the state, the codes of the errors and the open work, as they are read from a saved snapshot."""
    snapshot = await api.snapshot([turns.seen_by(name)], kubeconfig=turns.kubeconfig, probe=True)
    snapshot = snapshot_file.from_tree(snapshot_file.to_tree(snapshot))
    diagnosis = api.diagnose(snapshot)
    state = evaluate_networks(snapshot, diagnosis)["trade"]
    errors = {finding.code for finding in diagnosis.roots if finding.severity == "error"}
    return state.name, errors, describe_open_work(snapshot)


async def take_turn(turns, name):
    """Deploy, and check that `status` then shows the run's waits and no fault."""
    finished = (await turns.deploy(name, allow_destructive=("init/assets",)))[-1]
    if finished.outcome == "waiting":
        state, errors, open_work = await read_status(turns, name)
        assert (state, errors) == ("awaiting", set()), (name, finished.waits)
        assert open_work[0]["waits"] == [wait.model_dump(mode="json") for wait in finished.waits]
    for sender, receiver in pair_with("maker", NAMES):
        if sender == name:
            await turns.send_bundle(sender, receiver)
    return finished.outcome


@in_virtual_time
async def test_a_wait_is_no_fault_and_hides_no_outage(tmp_path):
    async with start_turns(tmp_path) as turns:
        outcomes = [await take_turn(turns, name) for name in NAMES * 3]
        assert (outcomes[:3], outcomes[-3:]) == (["waiting"] * 3, ["ok"] * 3)
        assert await read_status(turns, "maker") == ("running", set(), [])

        turns.document["platform"]["chaincodes"][0] |= {"version": "2", "external": {"image": "example.test/assets:2"}}
        assert await take_turn(turns, "maker") == "waiting"

        for cluster in ("west", "north"):
            client = turns.world.sites[f"bevel-{cluster}"].client
            for node in map(KubeObject, await client.list("apps/v1", "StatefulSet")):
                await client.patch(node.ref, {"spec": {"replicas": 0}})
        await asyncio.sleep(60)
        state, errors, open_work = await read_status(turns, "maker")
        assert (state, bool(errors), len(open_work)) == ("down", True, 1)
