"""Simulates a firewall between clusters. The local machine can still reach all of them.

The rules are stored as lines in the ConfigMap that describes each cluster's internal network, so another process can
toggle them too.
"""

from __future__ import annotations

import fnmatch
from collections.abc import Mapping

from bevel_tui.clusters.kube.client import KubeClient
from bevel_tui.records.objects import KubeObject
from bevel_tui.records.steps import ObjectRef
from bevel_tui.sandbox.workloads.fake_probe_pod import INSIDE, INSIDE_NAMESPACE
from bevel_tui.sandbox.workloads.watch_cache import build_object


async def set_firewall(
    clients: Mapping[str, KubeClient], pattern: str, *, is_cut: bool, is_one_way: bool = False
) -> None:
    """Block or unblock all traffic between the clusters that match a shell pattern and every other cluster.

    With `is_one_way`, only outgoing connections from the matching clusters are affected.

    `clients` is keyed by context and must be in the sandbox's order, because a cluster's position determines its
    addresses.
    """
    for name, client in clients.items():
        rules = [
            f"127.10[12].{number}.*:* timeout"  # load balancers and nodes
            for number, other in enumerate(clients, start=1)
            if other != name and fnmatch.filter((name,) if is_one_way else (name, other), pattern)
        ]
        config_map = KubeObject(await client.get(ObjectRef("v1", "ConfigMap", INSIDE, INSIDE_NAMESPACE)))
        lines = [line for line in config_map.data.get("paths", "").splitlines() if line not in rules]
        data = {"paths": "\n".join(lines + rules if is_cut else lines)}
        await client.apply(build_object("ConfigMap", INSIDE_NAMESPACE, INSIDE, data=data), force=True)
