"""Faults on the path from a cluster's public address to its nodes. No Kubernetes object reveals them.

Each is a key in the ConfigMap that describes the cluster's internal network; `gateway/broken_hops` applies them.
"""

from __future__ import annotations

from functools import partial

from bevel_tui.records.steps import ObjectRef
from bevel_tui.sandbox.faults.namespace_faults import Heal
from bevel_tui.sandbox.workloads.fake_probe_pod import INSIDE, INSIDE_NAMESPACE
from bevel_tui.sandbox.workloads.shared_state import Site
from bevel_tui.sandbox.workloads.watch_cache import build_object


async def break_hop(site: Site, fault: str) -> Heal:
    """Activate one of these faults in a cluster."""
    await site.client.apply(build_object("ConfigMap", INSIDE_NAMESPACE, INSIDE, data={fault: "true"}), manager=fault)
    return partial(site.client.patch, ObjectRef("v1", "ConfigMap", INSIDE, INSIDE_NAMESPACE), {"data": {fault: None}})
