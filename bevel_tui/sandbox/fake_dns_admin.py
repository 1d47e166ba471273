"""Simulates a DNS administrator who manually creates the records that point to a gateway.

The required records are derived from the inventory that a run stores in each cluster: the applied Network, under the
key ``network.yaml`` of ConfigMap ``bevel-tui-<network>`` in namespace ``bevel-tui``. The administrator only handles
domains in manual mode, because external-dns and dynamic updates create their own records. Records are updated when the
address changes, but a record that was deleted on purpose is not restored.
"""

from __future__ import annotations

import logging
from functools import lru_cache

import yaml
from pydantic import ValidationError

from bevel_tui.network.model import Cluster, Network
from bevel_tui.reachability.gateway_addresses import is_publishable
from bevel_tui.records.labels import RESTORED
from bevel_tui.records.objects import MutableObject
from bevel_tui.sandbox.gateway.forwarder import list_public_addresses, resolve_public_name
from bevel_tui.sandbox.gateway.routes import gateway_services
from bevel_tui.sandbox.workloads.services import balancer_addresses
from bevel_tui.sandbox.workloads.shared_state import Site, World
from bevel_tui.text import address_names

log = logging.getLogger(__name__)

INVENTORY_NAMESPACE = "bevel-tui"
INVENTORY_PREFIX = "bevel-tui-"
INVENTORY_KEY = "network.yaml"
#: seconds from when a gateway gets an address until its records are created
RECORD_DELAY_SECONDS = 3.0


@lru_cache(maxsize=32)
def _parse_network(text: str) -> Network:
    """Parse the network in an inventory. This is cached because inventories are reread after every address change."""
    return Network.model_validate(yaml.safe_load(text))


def networks_in(site: Site) -> list[tuple[Network, Cluster]]:
    """Return each network that includes this cluster, together with the network's `Cluster` entry for it.

    The entry is matched by cluster name where possible, because the context may have a different name in the user's
    kubeconfig.
    """
    network_entries = []
    for obj in site.view.read_all("ConfigMap", INVENTORY_NAMESPACE):
        text = obj.data.get(INVENTORY_KEY)
        cluster_name = obj.data.get("cluster")
        if not text or not obj.name.startswith(INVENTORY_PREFIX):
            continue
        try:
            network = _parse_network(text)
        except (yaml.YAMLError, ValidationError) as error:
            log.warning("%s: cannot read the inventory: %s", obj.name, error)
            continue
        network_entries += [
            (network, cluster)
            for cluster in network.clusters
            if (cluster.name == cluster_name if cluster_name else cluster.context == site.name)
        ]
    return network_entries


def _list_organization_domains(network: Network, cluster: Cluster) -> list[str]:
    """Return the domains of a cluster's organizations that no cluster's wildcard record covers."""
    covered = tuple(f".{each.domain}" for each in network.clusters if each.domain)
    domains = [each.domain for each in network.organizations if each.cluster == cluster.name]
    return [domain for domain in domains if domain and not f".{domain}".endswith(covered)]


class DnsAdministrator:
    """A simulated DNS administrator who manages the records for all clusters."""

    def __init__(self, world: World) -> None:
        self.world = world
        self._published_addresses: dict[tuple[str, str], tuple[str, ...]] = {}
        #: the network whose gateway each domain points to; other networks with the same domain do not change its
        #: records
        self._owners: dict[tuple[str, str], str] = {}

    def watch(self, site: Site) -> None:
        """Watch a cluster and keep the records for its domain up to date."""
        site.view.listen(["ConfigMap"], lambda change, _kind, obj: self._handle_inventory(change, site, obj))
        site.view.listen(["Service", "EndpointSlice"], lambda _change, _kind, _obj: self.update_records(site))

    def _handle_inventory(self, change: str, site: Site, obj: MutableObject) -> None:
        meta = obj["metadata"]
        if meta.get("namespace") == INVENTORY_NAMESPACE and meta["name"].startswith(INVENTORY_PREFIX):
            for network, cluster in networks_in(site):
                if network.has_address_names(cluster):
                    self.world.names.add_address_zone(network.dns.service)
                elif cluster.domain and network.gateway.type != "none":
                    self.world.names.add_zone(cluster.domain)
                name = cluster.gateway_address
                if name and not address_names.is_ipv4(name):
                    self.world.names.add_zone(name)
                    self.world.names.set(name, "A", (resolve_public_name(site),))
            if RESTORED in meta.get("annotations", {}):  # the network may be moving back to its former address
                self._published_addresses = {
                    key: each for key, each in self._published_addresses.items() if key[0] != site.name
                }
            elif change != "DELETED":
                self.update_records(site)

    def update_records(self, site: Site) -> None:
        """Schedule a record update if a cluster's gateway address has changed."""
        entries = networks_in(site)
        names = {network.name for network, _ in entries}
        for network, cluster in entries:
            if not cluster.domain or network.gateway.type == "none" or network.dns_mode(cluster) != "manual":
                continue
            for domain in (cluster.domain, *_list_organization_domains(network, cluster)):
                key = (site.name, domain)
                if self._owners.get(key) not in names:
                    self._owners[key] = network.name
                if self._owners[key] != network.name:
                    continue
                gateway_addresses = self._find_gateway_addresses(site, cluster, network.gateway.type)
                if gateway_addresses and self._published_addresses.get(key) != gateway_addresses:
                    self._published_addresses[key] = gateway_addresses
                    site.background_tasks.start(self._create_records(domain, gateway_addresses, network.dns.ttl))

    def _find_gateway_addresses(self, site: Site, cluster: Cluster, kind: str) -> tuple[str, ...]:
        if cluster.existing_gateway:
            gateway = cluster.existing_gateway
            service = site.view.get("Service", gateway.namespace, str(gateway.service or gateway.name))
            services = [service] if service else []
        else:
            services = gateway_services(site, kind)
        return tuple(
            address
            for service in services
            for address in list_public_addresses(site, service) or balancer_addresses(service)
            if is_publishable(address)
        )

    async def _create_records(self, domain: str, gateway_addresses: tuple[str, ...], ttl: int) -> None:
        await self.world.clock.sleep(RECORD_DELAY_SECONDS)
        while (fault_effect := self.world.active_faults.find_dns_effect(domain)) is not None:
            for name in (domain, f"*.{domain}") if fault_effect.address else ():
                self.world.names.set(name, "A", (fault_effect.address,), ttl=ttl)
            await self.world.clock.sleep(RECORD_DELAY_SECONDS)
        for name in (domain, f"*.{domain}"):
            self.world.names.set(name, "A", gateway_addresses, ttl=ttl)
