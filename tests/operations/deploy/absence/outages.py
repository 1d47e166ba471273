"""Edit and deploy a running network while one of its simulated clusters is away."""

import asyncio
from contextlib import asynccontextmanager
from dataclasses import replace
from pathlib import Path

import yaml

from bevel_tui import api
from bevel_tui.network.ownership import seen_by
from bevel_tui.network.save import dump
from bevel_tui.operations.deploy.plan_diff import preview_deployment
from bevel_tui.sandbox.faults.outage import cut_off_cluster
from tests.network.documents import build_network

#: the README's layout, with a chaincode
TRADE = str(Path(__file__).with_name("trade.yaml"))


@asynccontextmanager
async def simulate_outage(deployed, cluster):
    """Drop all traffic to and from a cluster, and give the other nodes time to notice both its loss and its return."""
    sandbox = deployed.sandbox
    heal = await cut_off_cluster(sandbox.runtime.world, sandbox.clusters, deployed.network.cluster(cluster).context)
    await asyncio.sleep(20)
    try:
        yield
    finally:
        await heal()
    await asyncio.sleep(20)


def edit(original, *changes):
    return build_network(yaml.safe_load(dump(original)), *changes)


async def deploy(deployed, wanted, *selected, **options):
    """Return the events of a deployment for the `selected` organizations, or for all."""
    run_options = replace(deployed.options, **options)
    return [event async for event in api.deploy(seen_by(wanted, selected), run_options)]


async def deploy_successfully(deployed, wanted, *selected, **options):
    """Deploy, and return the steps that changed something and the organizations that have pending changes."""
    events = await deploy(deployed, wanted, *selected, **options)
    assert events[-1].exit_code == 0, (events[-1].error, events[-1].remedy)
    finished = [event for event in events if event.type == "step-finished" and event.kind == "release"]
    pending = [event.text for event in events if event.type == "notice" and event.code == "changes-pending"]
    return {event.step for event in finished if event.outcome == "ok"}, pending


async def expect_refusal(deployed, wanted, *selected, **options):
    """Return the last event of a deployment that must end before its first step."""
    events = await deploy(deployed, wanted, *selected, **options)
    assert events[-1].exit_code != 0
    assert not [event for event in events if event.type == "step-started"], events[-1].error
    return events[-1]


async def preview(deployed, wanted):
    return await preview_deployment(wanted, options=deployed.options)


async def stop(deployed, network, *selected, exit_code=0, **options):
    run_options = replace(deployed.options, **options)
    events = [event async for event in api.destroy(seen_by(network, selected), run_options)]
    assert events[-1].exit_code == exit_code, events[-1].error
    return events[-1]
