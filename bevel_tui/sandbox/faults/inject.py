"""Activation and removal of faults in a running sandbox."""

from __future__ import annotations

import fnmatch
from collections.abc import Mapping
from functools import partial

from bevel_tui.records.errors import BevelError, Code
from bevel_tui.sandbox.apiserver.cluster import SimulatedCluster
from bevel_tui.sandbox.faults.catalogue import BY_NAME
from bevel_tui.sandbox.faults.cluster_faults import SCRIPTS
from bevel_tui.sandbox.faults.machine_faults import MACHINE_SCRIPTS
from bevel_tui.sandbox.faults.namespace_faults import SPACES, Heal, heal_in_turn, heal_with
from bevel_tui.sandbox.faults.partition import set_firewall
from bevel_tui.sandbox.workloads.fault import Fault
from bevel_tui.sandbox.workloads.shared_state import World


def parse_fault(text: str) -> tuple[Fault, str]:
    """Parse ``NAME[:TARGET]``. Raises BevelError(usage) for an unknown name."""
    name, _, target = text.partition(":")
    if name not in BY_NAME:
        raise BevelError(Code.USAGE, f"There is no fault {name!r}.", remedy="`bevel-tui sandbox faults` lists them.")
    return BY_NAME[name], target or BY_NAME[name].target


async def activate_fault(world: World, servers: Mapping[str, SimulatedCluster], text: str) -> Heal:
    """Activate a fault. Returns a function that removes it. For faults of whole clusters the target may name a
    cluster (``CLUSTER``, or ``CLUSTER/NAMESPACE`` for faults of namespaces). Raises BevelError(usage)."""
    fault, target = parse_fault(text)
    if fault.trouble is not None:
        world.active_faults.strike(text, fault.trouble, target)
        heal = heal_with(world.active_faults.heal, text)
        script = MACHINE_SCRIPTS.get(fault.script)
        return heal_in_turn([heal, await script(world, servers, target)]) if script else heal
    if fault.script in {"partition", "one_way"} and fnmatch.filter(world.sites, target):
        clients = {name: site.client for name, site in world.sites.items()}
        switch = partial(set_firewall, clients, target, is_one_way=fault.script == "one_way")
        await switch(is_cut=True)
        return partial(switch, is_cut=False)
    healers = []
    cluster, slash, object_pattern = target.partition("/")
    for name, site in world.sites.items():
        if fault.script in SPACES and not slash:
            cluster = "*"
            object_pattern = target
        if fnmatch.fnmatch(name, cluster):
            change = SPACES.get(fault.script) or SCRIPTS[fault.script]
            healers.append(await change(site, servers.get(name), object_pattern or "*"))
    if not healers:
        message = f"There is no cluster {cluster!r} for fault {fault.name}."
        raise BevelError(Code.USAGE, message, remedy=f"Use one of these: {', '.join(world.sites)}.")
    return heal_in_turn(healers)
