"""A firewall between simulated clusters. This machine still reaches all of them.

The rules are lines in the ConfigMap that describes the inside of each cluster, so another process can switch them, too.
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
    """Drop, or pass again, all packets between the clusters that match a shell pattern and every other cluster.

    With `is_one_way`, only the connections that the matching clusters open are affected.
    `clients` are by context, in the sandbox's order, which gives each cluster the number in its addresses.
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
