"""Imitates a cluster whose domain is not ``cluster.local``.

The simulated resolver reads the domain from the Corefile.
"""

from __future__ import annotations

from bevel_tui.kubernetes_objects.cluster_dns import COREDNS
from bevel_tui.sandbox.apiserver.cluster import SimulatedCluster
from bevel_tui.sandbox.imitations.imitation import Imitation
from bevel_tui.sandbox.workloads.shared_state import Site, World

DOMAIN = "k8s.example.test"
_COREFILE = f""".:53 {{
    kubernetes {DOMAIN} in-addr.arpa ip6.arpa {{
        fallthrough in-addr.arpa ip6.arpa
    }}
    forward . /etc/resolv.conf
}}
"""


async def change_cluster_domain(world: World, site: Site, server: SimulatedCluster) -> None:
    """Configure CoreDNS to resolve Service names only under `DOMAIN`."""
    metadata = {"name": COREDNS.name, "namespace": COREDNS.namespace}
    config_map = {"apiVersion": "v1", "kind": "ConfigMap", "metadata": metadata, "data": {"Corefile": _COREFILE}}
    await site.client.apply(config_map, force=True)


IMITATIONS = (Imitation("other-domain", f"the cluster domain is {DOMAIN}, not cluster.local", change_cluster_domain),)
