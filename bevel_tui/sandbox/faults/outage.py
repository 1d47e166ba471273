"""Simulates the loss of a whole cluster: its API server and its gateway stay silent, and its pods reach no other cluster.

Nothing is refused, so every client has to wait for its own timeout. A user starts an outage by creating a ConfigMap in
the cluster. It says how long the outage lasts, because nobody can reach the cluster to end it.
"""

from __future__ import annotations

import asyncio
from collections.abc import Mapping
from functools import partial

from aiohttp import web

from bevel_tui.records.objects import KubeObject
from bevel_tui.sandbox.apiserver.cluster import SimulatedCluster
from bevel_tui.sandbox.faults.cluster_faults import intercept_requests
from bevel_tui.sandbox.faults.namespace_faults import Heal, chain_healers
from bevel_tui.sandbox.faults.partition import set_firewall
from bevel_tui.sandbox.faults.path_faults import break_hop
from bevel_tui.sandbox.gateway.broken_hops import OUTAGE
from bevel_tui.sandbox.workloads.fake_probe_pod import INSIDE_NAMESPACE, InClusterFaults
from bevel_tui.sandbox.workloads.shared_state import World

#: real seconds, regardless of the sandbox's speed
_DEFAULT_SECONDS = 180


def silence_api_server(server: SimulatedCluster) -> Heal:
    """Leave the user's requests unanswered. The cluster's pods are not affected."""
    has_returned = asyncio.Event()

    async def swallow(request: web.BaseRequest) -> None:
        await has_returned.wait()
        if request.transport is None or request.transport.is_closing():  # an abandoned write must not take effect
            raise ConnectionResetError

    stop_intercepting = intercept_requests(server, swallow)

    async def heal() -> None:
        await stop_intercepting()
        has_returned.set()

    return heal


async def cut_off_cluster(world: World, servers: Mapping[str, SimulatedCluster], context: str) -> Heal:
    """Drop all traffic to and from a cluster, and return the function that reconnects it."""
    clients = {name: site.client for name, site in world.sites.items()}

    async def reconnect_pods() -> None:
        await set_firewall(clients, context, is_cut=False)
        for name, site in world.sites.items():  # overlapping outages share the rules between their clusters
            if name != context and InClusterFaults(site).has(OUTAGE):
                await set_firewall(clients, name, is_cut=True)

    await set_firewall(clients, context, is_cut=True)
    reconnect_gateway = await break_hop(world.sites[context], OUTAGE)
    return chain_healers([reconnect_gateway, reconnect_pods, silence_api_server(servers[context])])


async def serve_outage_requests(world: World, servers: Mapping[str, SimulatedCluster], context: str) -> None:
    """Cut off a cluster whenever the ConfigMap ``outage`` appears in it, for its ``seconds``. Runs until cancelled."""
    site = world.sites[context]
    find_request = partial(site.view.get, "ConfigMap", INSIDE_NAMESPACE, OUTAGE)
    while True:
        request = KubeObject(await site.view.until(["ConfigMap"], find_request))
        seconds = request.data.get("seconds", "")
        heal = await cut_off_cluster(world, servers, context)
        await site.client.delete(request.ref)
        await site.view.until(["ConfigMap"], lambda: find_request() is None)
        await asyncio.sleep(float(seconds) if seconds.isdecimal() else _DEFAULT_SECONDS)
        await heal()
