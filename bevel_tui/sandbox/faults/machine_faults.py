"""What a fault of pods does to their machines and containers, in addition to its `FaultEffect`."""

from __future__ import annotations

import asyncio
import time
from collections.abc import Awaitable, Callable, Iterator, Mapping
from functools import partial

from bevel_tui.reachability.ledger_judge import LATENESS
from bevel_tui.records.objects import Pod
from bevel_tui.sandbox.apiserver.cluster import SimulatedCluster
from bevel_tui.sandbox.faults.namespace_faults import Heal, heal_in_turn, heal_with
from bevel_tui.sandbox.workloads.active_faults import FaultEffect, target_matches
from bevel_tui.sandbox.workloads.shared_state import World
from bevel_tui.tasks import stop_tasks

Servers = Mapping[str, SimulatedCluster]
#: seconds since the last heartbeat of a lost machine: more than a missed one, and less than Kubernetes needs to notice
_LOST_FOR = 25.0


def _list_running_pods(world: World, target: str) -> Iterator[tuple[str, Pod]]:
    for name, site in world.sites.items():
        pods = (pod for pod in map(Pod, site.view.all("Pod")) if pod.phase == "Running")
        yield from ((name, pod) for pod in pods if target_matches(target, name, pod))


async def lose_machines(world: World, servers: Servers, target: str) -> Heal:
    """Cut the power of the matching pods' machines. Their Nodes stay Ready, as in the first minute of a real loss."""
    machines = {(cluster, pod.pod_spec.node_name) for cluster, pod in _list_running_pods(world, target)}
    healers = []
    for cluster, machine in machines:
        servers[cluster].kubelets.lost[machine] = time.time() - _LOST_FOR
        healers.append(heal_with(servers[cluster].kubelets.lost.pop, machine))
    for cluster, pod in _list_running_pods(world, "*"):
        if (cluster, pod.pod_spec.node_name) in machines:
            key = f"{cluster}/{pod.namespace}/{pod.name}"
            world.active_faults.strike(key, FaultEffect("answer"), key)
            healers.append(heal_with(world.active_faults.heal, key))
    return heal_in_turn(healers)


async def starve_pods(world: World, servers: Servers, target: str) -> Heal:
    """Let the containers of the matching pods use all the CPU that their limits allow."""
    return _mark_pods({name: server.kubelets.starved for name, server in servers.items()}, target)


async def fill_volumes(world: World, servers: Servers, target: str) -> Heal:
    """Let the kubelets report no free space for the matching pods, until their volumes are expanded."""
    return _mark_pods({name: server.kubelets.full for name, server in servers.items()}, target)


def _mark_pods(marks_by_cluster: Mapping[str, list[Callable[[Pod], bool]]], target: str) -> Heal:
    healers = []
    for cluster, marks in marks_by_cluster.items():
        matches = partial(target_matches, target, cluster)
        marks.append(matches)
        healers.append(heal_with(marks.remove, matches))
    return heal_in_turn(healers)


async def return_late(world: World, servers: Servers, target: str) -> Heal:
    """Restart the containers of the matching validators some time after the last block, as at the end of an outage."""

    async def restart() -> None:
        await asyncio.sleep(1.5 * LATENESS)
        for cluster, pod in _list_running_pods(world, target):
            for container in pod.pod_spec.containers:
                running = world.find_container(cluster, str(pod.namespace), pod.name, container.name)
                if running:
                    running.end(0)

    return partial(stop_tasks, asyncio.create_task(restart()))


MACHINE_SCRIPTS: dict[str, Callable[[World, Servers, str], Awaitable[Heal]]] = {
    function.__name__: function for function in (lose_machines, starve_pods, fill_volumes, return_late)
}
