"""Imitates a new GKE Autopilot cluster, which has no nodes until a pod that is not part of a DaemonSet needs one."""

from __future__ import annotations

from collections.abc import Sequence

from bevel_tui.records.objects import KubeObject, MutableObject, Pod
from bevel_tui.sandbox.apiserver.cluster import SimulatedCluster
from bevel_tui.sandbox.imitations.imitation import Imitation
from bevel_tui.sandbox.workloads.shared_state import Site, World
from bevel_tui.sandbox.workloads.watch_cache import build_object

_PROVISIONING_SECONDS = 60.0


async def scale_to_zero(world: World, site: Site, server: SimulatedCluster) -> None:
    """Delete all nodes, and recreate them when the first pod is pending."""
    nodes = site.view.read_all("Node")
    for node in nodes:
        await site.client.delete(node.ref)
    await site.view.until(["Node"], lambda: not site.view.all("Node") or None)
    site.background_tasks.start(_scale_up(world, site, nodes))


async def _scale_up(world: World, site: Site, nodes: Sequence[KubeObject]) -> None:
    def find_pending_pod() -> MutableObject | None:
        return next((pod for pod in site.view.all("Pod") if Pod(pod).owner.kind != "DaemonSet"), None)

    pod = await site.view.until(["Pod"], find_pending_pod)
    site.cluster_writer.event(pod, "Normal", "TriggeredScaleUp", "pod triggered scale-up", "cluster-autoscaler")
    await world.clock.sleep(_PROVISIONING_SECONDS)
    for old_node in nodes:
        node = build_object("Node", None, f"gk3-{old_node.name}", {"labels": dict(old_node.labels)}, spec={})
        await site.cluster_writer.create(node)
        await site.cluster_writer.update_status(node, **old_node.json["status"])


IMITATIONS = (Imitation("empty-autopilot", "GKE Autopilot with no nodes until a pod needs one", scale_to_zero),)
