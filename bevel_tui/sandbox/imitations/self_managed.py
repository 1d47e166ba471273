"""Imitates self-managed clusters: common distributions, and clusters that are missing features a cloud would provide."""

from __future__ import annotations

import json
from collections.abc import Sequence
from dataclasses import replace

from bevel_tui.sandbox.apiserver.admission.defaults import DEFAULT_CLASS
from bevel_tui.sandbox.apiserver.cluster import SimulatedCluster
from bevel_tui.sandbox.imitations.imitation import Imitation
from bevel_tui.sandbox.imitations.service_lb import ServiceLb, build_host_port_daemon
from bevel_tui.sandbox.kubeconfig import KubeconfigEntry
from bevel_tui.sandbox.ledger_certificates import self_signed
from bevel_tui.sandbox.workloads.active_faults import NO_LOAD_BALANCER
from bevel_tui.sandbox.workloads.shared_state import Site, World
from bevel_tui.sandbox.workloads.volumes import NO_PROVISIONER
from bevel_tui.sandbox.workloads.watch_cache import build_object, object_ref

_WEB_PORTS = (80, 443)


async def remove_load_balancer(world: World, site: Site, server: SimulatedCluster) -> None:
    """Leave LoadBalancer Services pending, without recording any event."""
    world.active_faults.activate(f"no-load-balancer:{site.name}", NO_LOAD_BALANCER, f"{site.name}/*")


async def _run_service_lb(world: World, site: Site, server: SimulatedCluster, distribution: str, *options: str) -> None:
    await remove_load_balancer(world, site, server)
    metadata = {"annotations": {f"{distribution}.io/node-args": json.dumps(["server", *options])}}
    for node in site.view.read_all("Node"):
        await site.cluster_writer.update(node, metadata=metadata, spec={"providerID": f"{distribution}://{node.name}"})
    site.background_tasks.start(ServiceLb(world, site).run())


async def _wait_for_host_ports(site: Site) -> None:
    def is_on_every_node() -> bool | None:
        used_nodes = {pod.spec.text("nodeName") for pod in site.view.read_all("Pod", "kube-system")}
        return all(node.name in used_nodes for node in site.view.read_all("Node")) or None

    await site.view.until(["Pod"], is_on_every_node)


async def imitate_k3s(world: World, site: Site, server: SimulatedCluster) -> None:
    """Imitate k3s by running ServiceLB and exposing Traefik through it.

    Deleting Traefik's Service is equivalent to ``--disable traefik``.
    """
    await _run_service_lb(world, site, server, "k3s")
    spec = {"type": "LoadBalancer", "ports": [{"name": f"tcp-{port}", "port": port} for port in _WEB_PORTS]}
    await site.cluster_writer.create(build_object("Service", "kube-system", "traefik", spec=spec))
    await _wait_for_host_ports(site)


async def imitate_rke2(world: World, site: Site, server: SimulatedCluster) -> None:
    """Imitate RKE2 by running ServiceLB, and ingress-nginx on host ports."""
    await _run_service_lb(world, site, server, "rke2", "--enable-servicelb")
    name = "rke2-ingress-nginx-controller"
    image = "rancher/nginx-ingress-controller:v1.12.1-hardened3"
    await site.cluster_writer.create(build_host_port_daemon(name, image, _WEB_PORTS, {"app": name}))
    await _wait_for_host_ports(site)


async def remove_provisioner(world: World, site: Site, server: SimulatedCluster) -> None:
    """Replace the default StorageClass with one for manually created volumes."""
    await site.client.delete(object_ref("StorageClass", None, "standard"))
    metadata = {"annotations": {DEFAULT_CLASS: "true"}}
    await site.cluster_writer.create(build_object("StorageClass", None, "local", metadata, provisioner=NO_PROVISIONER))


async def assign_ipv6_ranges(world: World, site: Site, server: SimulatedCluster) -> None:
    """Give the nodes IPv6-only pod CIDRs. The simulated pods still use IPv4 on loopback."""
    for number, node in enumerate(site.view.read_all("Node")):
        cidr = f"fd00:10:244:{number}::/64"
        await site.cluster_writer.update(node, spec={"podCIDR": cidr, "podCIDRs": [cidr]})


def point_to_first_cluster(entry: KubeconfigEntry, entries: Sequence[KubeconfigEntry]) -> KubeconfigEntry:
    """Point a context to the first cluster, as happens when kubeconfig files with identical cluster names are merged."""
    return replace(entries[0], context=entry.context)


def expire_certificate(entry: KubeconfigEntry, entries: Sequence[KubeconfigEntry]) -> KubeconfigEntry:
    """Replace the token with a one-year client certificate that expired three days ago, so the API server returns 401."""
    return replace(entry, token="", client_certificate=self_signed("admin", age=368))


IMITATIONS = (
    Imitation("k3s", "a default k3s: Traefik uses ports 80 and 443 through ServiceLB", imitate_k3s),
    Imitation("rke2", "RKE2 with ServiceLB: ingress-nginx uses host ports 80 and 443", imitate_rke2),
    Imitation("no-load-balancer", "bare metal: Services of type LoadBalancer stay pending", remove_load_balancer),
    Imitation("no-provisioner", "the default StorageClass has no provisioner and no volumes", remove_provisioner),
    Imitation("ipv6-only", "the nodes have IPv6-only pod CIDRs", assign_ipv6_ranges),
    Imitation("same-cluster", "the context points to the first cluster", edit_entry=point_to_first_cluster),
    Imitation("expired-certificate", "the context's client certificate has expired", edit_entry=expire_certificate),
)
