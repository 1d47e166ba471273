"""Deploys a network, watches it, and waits for an expected health status or root cause."""

from __future__ import annotations

import asyncio
from contextlib import asynccontextmanager

from bevel_tui import api
from bevel_tui.clusters.options import RunOptions
from bevel_tui.operations.watch.checks import query_nodes_once
from bevel_tui.sandbox.process import ClusterSpec, serve


@asynccontextmanager
async def deploy_and_watch(network, tmp_path):
    specs = [ClusterSpec(cluster.context) for cluster in network.clusters]
    async with serve(specs, speed=30, state_dir=tmp_path) as running:
        options = RunOptions(kubeconfig=str(running.kubeconfig), journal=False, timeout=300)
        events = [event async for event in api.deploy(network, options)]
        assert events[-1].outcome == "ok", events[-1].error
        assert (find_line(events).status, find_line(events).facts["answer"]) == ("ok", "yes"), find_line(events)
        async with api.watch([network], kubeconfig=options.kubeconfig) as watching:
            await watching.probe()
            assert api.diagnose(watching.now()).findings == ()
            assert all(figures.height is not None and figures.peers for figures in watching.now().ledgers)
            yield running, watching, options


def find_line(events):
    return next(event.result for event in events if event.type == "check-done" and event.result.id == "ledger-works")


async def wait_for_health(watching, is_reached):
    async with asyncio.timeout(120):
        while True:
            if is_reached(health := await query_nodes_once(watching, watching.now().networks[0].name)):
                return health
            await asyncio.sleep(0.5)


async def wait_for_roots(watching, is_reached):
    await wait_for_health(watching, is_reached)
    await watching.investigate(30.0)
    return [(root.code, root.name) for root in api.diagnose(watching.now()).roots]
