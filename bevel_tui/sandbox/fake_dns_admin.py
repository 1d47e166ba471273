"""A simulated DNS administrator, who creates the records for a gateway's address by hand.

The wanted records follow from the inventory that a run stores in each cluster (ConfigMap ``bevel-tui-<network>`` in
namespace ``bevel-tui``, key ``network.yaml``: the applied Network). The administrator handles only domains in manual
mode, because external-dns and dynamic updates create their own records. Records change with the address, but a record
that was deleted on purpose is not restored.
"""

from __future__ import annotations

import logging
from functools import lru_cache

import yaml
from pydantic import ValidationError

from bevel_tui.network.model import Cluster, Network
from bevel_tui.records.objects import MutableObject
from bevel_tui.records.text import address_names
from bevel_tui.sandbox.gateway.forwarder import list_public_addresses, resolve_public_name
from bevel_tui.sandbox.gateway.routes import gateway_services
from bevel_tui.sandbox.workloads.services import balancer_addresses
from bevel_tui.sandbox.workloads.shared_state import Site, World

log = logging.getLogger(__name__)

INVENTORY_NAMESPACE = "bevel-tui"
INVENTORY_PREFIX = "bevel-tui-"
INVENTORY_KEY = "network.yaml"
#: seconds between the appearance of an address and the creation of its records
TYPING_SECONDS = 3.0


@lru_cache(maxsize=32)
def _parse_network(text: str) -> Network:
    """Parse a network in an inventory, which is read after each change of an address."""
    return Network.model_validate(yaml.safe_load(text))


def networks_in(site: Site) -> list[tuple[Network, Cluster]]:
    """The networks that include this cluster, each with its entry for the cluster. The context may have another name
    in a user's kubeconfig."""
    network_entries = []
    for obj in site.view.read_all("ConfigMap", INVENTORY_NAMESPACE):
        text = obj.data.get(INVENTORY_KEY)
        cluster_name = obj.data.get("cluster")
        if not text or not obj.name.startswith(INVENTORY_PREFIX):
            continue
        try:
            network = _parse_network(text)
        except (yaml.YAMLError, ValidationError) as error:
            log.warning("%s: the inventory cannot be read: %s", obj.name, error)
            continue
        network_entries += [
            (network, cluster)
            for cluster in network.clusters
            if (cluster.name == cluster_name if cluster_name else cluster.context == site.name)
        ]
    return network_entries


class DnsAdministrator:
    """The DNS administrator of all clusters."""

    def __init__(self, world: World) -> None:
        self.world = world
        self._typed: dict[tuple[str, str], tuple[str, ...]] = {}
        #: the network whose gateway a domain leads to. Another network with this domain does not change the records
        self._owners: dict[tuple[str, str], str] = {}

    def watch(self, site: Site) -> None:
        """Create the records for a cluster's domain."""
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
            if change != "DELETED":
                self.update_records(site)

    def update_records(self, site: Site) -> None:
        """Schedule new records if a cluster's gateway address has changed."""
        entries = networks_in(site)
        names = {network.name for network, _ in entries}
        for network, cluster in entries:
            if not cluster.domain or network.gateway.type == "none" or network.dns_mode(cluster) != "manual":
                continue
            key = (site.name, cluster.domain)
            if self._owners.get(key) not in names:
                self._owners[key] = network.name
            if self._owners[key] != network.name:
                continue
            gateway_addresses = self._find_gateway_addresses(site, cluster, network.gateway.type)
            if gateway_addresses and self._typed.get(key) != gateway_addresses:
                self._typed[key] = gateway_addresses
                site.background_tasks.start(self._type_records(cluster.domain, gateway_addresses, network.dns.ttl))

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
        )

    async def _type_records(self, domain: str, gateway_addresses: tuple[str, ...], ttl: int) -> None:
        await self.world.clock.sleep(TYPING_SECONDS)
        while (trouble := self.world.active_faults.typing(domain)) is not None:
            for name in (domain, f"*.{domain}") if trouble.address else ():
                self.world.names.set(name, "A", (trouble.address,), ttl=ttl)
            await self.world.clock.sleep(TYPING_SECONDS)
        for name in (domain, f"*.{domain}"):
            self.world.names.set(name, "A", gateway_addresses, ttl=ttl)
