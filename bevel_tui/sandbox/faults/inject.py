"""Injects faults into a running sandbox and removes them again."""

from __future__ import annotations

import fnmatch
from collections.abc import Mapping
from functools import partial

from bevel_tui.records.errors import BevelError, Code
from bevel_tui.sandbox.apiserver.cluster import SimulatedCluster
from bevel_tui.sandbox.faults.catalogue import BY_NAME
from bevel_tui.sandbox.faults.namespace_faults import Heal, chain_healers, make_undo
from bevel_tui.sandbox.faults.partition import set_firewall
from bevel_tui.sandbox.faults.path_faults import break_hop
from bevel_tui.sandbox.workloads.fault import Fault
from bevel_tui.sandbox.workloads.shared_state import World


def parse_fault(text: str) -> tuple[Fault, str]:
    """Parse ``NAME[:TARGET]`` into a fault and its target. Raise BevelError(USAGE) if the name is unknown."""
    name, _, target = text.partition(":")
    if name not in BY_NAME:
        raise BevelError(
            Code.USAGE, f"Unknown fault {name!r}.", remedy="List the faults with `bevel-tui sandbox faults`."
        )
    return BY_NAME[name], target or BY_NAME[name].target


async def activate_fault(world: World, servers: Mapping[str, SimulatedCluster], text: str) -> Heal:
    """Activate a fault and return a function that removes it.

    The target of a cluster-wide fault can be ``CLUSTER``, and that of a namespace fault can be ``CLUSTER/NAMESPACE``.
    Raise BevelError(USAGE) if the fault or the cluster is unknown.
    """
    fault, target = parse_fault(text)
    if fault.effect is not None:
        world.active_faults.activate(text, fault.effect, target)
        heal = make_undo(world.active_faults.heal, text)
        return chain_healers([heal, await fault.script(world, servers, target)]) if fault.script else heal
    if fault.scope == "ledger" and fault.script:
        return await fault.script(world, target)
    if fault.scope == "link" and fnmatch.filter(world.sites, target):
        clients = {name: site.client for name, site in world.sites.items()}
        update_firewall = partial(set_firewall, clients, target, is_one_way=fault.name == "one-way")
        await update_firewall(is_cut=True)
        return partial(update_firewall, is_cut=False)
    healers = []
    cluster, slash, object_pattern = target.partition("/")
    for name, site in world.sites.items():
        if fault.scope == "namespace" and not slash:
            cluster = "*"
            object_pattern = target
        if fault.scope == "hop" and fnmatch.fnmatch(name, cluster):
            healers.append(await break_hop(site, fault.name))
        elif fault.script and fnmatch.fnmatch(name, cluster):
            healers.append(await fault.script(site, servers.get(name), object_pattern or "*"))
    if not healers:
        message = f"No cluster matches {cluster!r} for the {fault.name} fault."
        raise BevelError(Code.USAGE, message, remedy=f"Use one of these: {', '.join(world.sites)}.")
    return chain_healers(healers)
