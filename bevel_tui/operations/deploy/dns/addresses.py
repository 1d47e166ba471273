"""Look up the gateway and node addresses that a run's steps refer to, in a cluster or in an imported bundle."""

from __future__ import annotations

from dataclasses import replace

from bevel_tui.clusters.cluster_values import AddressOf
from bevel_tui.clusters.endpoint_addresses import ADDRESS_REMEDY, find_address
from bevel_tui.operations.deploy.run.run_context import RunContext
from bevel_tui.records.errors import BevelError, Code
from bevel_tui.records.steps import ClusterFact


def make_address_lookup(ctx: RunContext, here: str) -> AddressOf:
    """Return a function that looks up addresses for the steps in cluster `here`."""

    async def address_of(fact: ClusterFact) -> str:
        name = fact.cluster or here
        if name in ctx.clusters:
            return await find_address(fact, name, ctx.clusters[name].client, ctx.plan)
        received = ctx.tools.inbox.received.address(replace(fact, cluster=name))
        if received is not None:
            return received
        message = f"this run needs the address of cluster {name}, but cannot read it"
        raise BevelError(Code.STEP_FAILED, message, remedy=ADDRESS_REMEDY)

    return address_of
