"""Repeating a failed run does not change whether the network counts as deployed."""

from dataclasses import replace
from pathlib import Path

from bevel_tui import api
from bevel_tui.sandbox.faults.inject import activate_fault
from tests.deployed import with_deployed_copy
from tests.sequences.changes import edit_network

TINY = str(Path(__file__).parents[2] / "faults" / "tiny.yaml")


async def fail_deployment(deployed, network, **options):
    finished = [event async for event in api.deploy(network, replace(deployed.options, **options))][-1]
    assert (finished.outcome, finished.code) == ("failed", None), finished
    return finished.was_deployed


async def destroy(deployed, network, **options):
    events = [event async for event in api.destroy(network, replace(deployed.options, **options))]
    assert events[-1].outcome == "ok"


@with_deployed_copy(TINY)
async def test_a_network_that_never_ran_is_not_still_deployed(deployed):
    await destroy(deployed, deployed.network, purge_data=True)
    await activate_fault(deployed.sandbox.runtime.world, deployed.sandbox.clusters, "image-missing:*:26.11.99")
    missing = edit_network(deployed.network, {"platform.version": "26.11.99"})
    assert [await fail_deployment(deployed, missing, check=False) for _ in range(3)] == [False, False, False]
    corrected = edit_network(deployed.network, {"platform.version": "26.11.2"})
    runs = [[event async for event in api.deploy(corrected, deployed.options)][-1] for _ in range(2)]
    assert [(run.outcome, run.was_deployed, bool(run.open_items)) for run in runs] == [
        ("ok", False, True),
        ("ok", True, False),
    ]
