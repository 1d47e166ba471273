"""Watches a deployed network, and waits for an expected health status or root cause."""

from __future__ import annotations

import asyncio
from contextlib import asynccontextmanager

from bevel_tui import api
from bevel_tui.operations.watch.checks import query_nodes_once


@asynccontextmanager
async def watch_healthy_network(deployed):
    line = find_line(deployed.events)
    assert (line.status, line.facts["answer"]) == ("ok", "yes"), line
    async with api.watch([deployed.network], kubeconfig=deployed.options.kubeconfig) as watching:
        await watching.probe()
        assert api.diagnose(watching.now()).findings == ()
        assert all(figures.height is not None and figures.peers for figures in watching.now().ledgers)
        yield watching


def find_line(events):
    return next(event.result for event in events if event.type == "check-done" and event.result.id == "ledger-works")


async def wait_for_health(watching, is_reached):
    async with asyncio.timeout(120):
        while True:
            if is_reached(health := await query_nodes_once(watching, watching.now().networks[0].name)):
                return health
            await asyncio.sleep(2)


async def wait_for_roots(watching, is_reached):
    await wait_for_health(watching, is_reached)
    await watching.investigate(30.0)
    return [(root.code, root.name) for root in api.diagnose(watching.now()).roots]
