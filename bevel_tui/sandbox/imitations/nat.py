"""Imitates a router without hairpin NAT.

A router with hairpin NAT needs no imitation, because the sandbox forwards every `gateway_address` by default.
"""

from __future__ import annotations

from bevel_tui.sandbox.apiserver.cluster import SimulatedCluster
from bevel_tui.sandbox.gateway.forwarder import list_public_addresses
from bevel_tui.sandbox.imitations.imitation import Imitation
from bevel_tui.sandbox.workloads.fake_probe_pod import INSIDE, INSIDE_NAMESPACE
from bevel_tui.sandbox.workloads.shared_state import Site, World
from bevel_tui.sandbox.workloads.watch_cache import build_object


async def remove_hairpin(world: World, site: Site, server: SimulatedCluster) -> None:
    """Drop connections from a cluster's pods to the public addresses of its own gateways."""

    def drop_own_traffic(*_: object) -> None:
        addresses = [each for service in site.view.all("Service") for each in list_public_addresses(site, service)]
        lines = site.view.read("ConfigMap", INSIDE_NAMESPACE, INSIDE).data.get("paths", "").splitlines()
        wanted = [f"{address}:* timeout" for address in addresses]
        missing = [rule for rule in wanted if rule not in lines]
        if missing:
            rules = build_object("ConfigMap", INSIDE_NAMESPACE, INSIDE, data={"paths": "\n".join(lines + missing)})
            site.background_tasks.start(site.client.apply(rules, force=True))

    site.view.listen(["Service"], drop_own_traffic)


IMITATIONS = (Imitation("no-hairpin", "NAT: pods cannot reach their own cluster's gateway_address", remove_hairpin),)
