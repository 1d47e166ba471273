"""Simulates external-dns, which creates DNS records for the hostnames on LoadBalancer Services.

Each hostname gets an A record and a TXT ownership record.

In a cluster where external-dns is or will be installed, the simulation only runs while external-dns has a ready pod,
and it honours that pod's arguments. In every other cluster, the sandbox assumes that someone else runs external-dns,
because Bevel itself only sets the annotation.

Like the real controller, the simulation reconciles in rounds and only changes records that the TXT registry assigns to
its owner ID. With the sync policy, it deletes records that no longer have a Service, including those created by another
controller with the same owner ID. If the rfc2136 provider is configured without a port, the controller stays ready but
logs an error in every round. `tests/gateways/external_dns` checks the real controller against the same expectations.
"""

from __future__ import annotations

import asyncio
from datetime import UTC, datetime

from bevel_tui.gateways.external_dns import find_settings
from bevel_tui.reachability.dns.external_dns import ExternalDnsController, find_controllers, owner_of
from bevel_tui.records.gateways.external_dns_annotations import TARGETS, announced
from bevel_tui.records.objects import KubeService, MutableObject
from bevel_tui.sandbox.fake_dns_admin import networks_in
from bevel_tui.sandbox.workloads.services import balancer_addresses
from bevel_tui.sandbox.workloads.shared_state import Site, World

TTL_ANNOTATION = "external-dns.alpha.kubernetes.io/ttl"
#: simulated seconds between a change and the round that handles it
ROUND_SECONDS = 2.0


class FakeExternalDns:
    """Simulates the external-dns controllers of all clusters."""

    def __init__(self, world: World) -> None:
        self.world = world
        #: owner ID -> the names for which it has created records
        self._created_names: dict[str, set[str]] = {}
        #: clusters in which external-dns has been installed
        self._installed: set[str] = set()
        self._rounds: dict[str, asyncio.Task[None]] = {}
        self._needs_another_round: set[str] = set()

    def watch(self, site: Site) -> None:
        """Watch a cluster's Services and its external-dns Deployment."""
        site.view.listen(["Service"], lambda _change, _kind, _service: self._schedule_round(site))
        site.view.listen(["Deployment"], lambda _change, _kind, deployment: self._handle_deployment(site, deployment))

    def changed(self) -> None:
        """Schedule a reconciliation round in every cluster."""
        for site in self.world.sites.values():
            self._schedule_round(site)

    def _handle_deployment(self, site: Site, deployment: MutableObject) -> None:
        if find_controllers([deployment]):
            self._installed.add(site.name)
            self._schedule_round(site)

    def _schedule_round(self, site: Site) -> None:
        if site.name in self._rounds and not self._rounds[site.name].done():
            self._needs_another_round.add(site.name)
            return
        self._rounds[site.name] = asyncio.create_task(self._run_rounds(site), name="external-dns")

    async def _run_rounds(self, site: Site) -> None:
        while True:
            self._needs_another_round.discard(site.name)
            await self.world.clock.sleep(ROUND_SECONDS)
            await self._log_failures(site)
            if not self._run_round(site) and site.name not in self._needs_another_round:
                return

    async def _log_failures(self, site: Site) -> None:
        for controller in filter(_has_no_port, self._find_active_controllers(site)):
            host = next(iter(controller.option("rfc2136-host")), "")
            line = (
                f'time="{datetime.now(UTC):%Y-%m-%dT%H:%M:%SZ}" level=error msg="Failed to do run once: soft error\\n'
                f"failed to fetch records via AXFR: failed to connect for transfer: dial tcp {host}:0: connect: "
                'connection refused (consecutive soft errors: 1)"'
            )
            for pod in site.view.read_all("Pod", controller.namespace):
                if pod.name.startswith(f"{controller.name}-"):
                    await site.logs(
                        controller.namespace, pod.name, controller.container, [line], restart=False, end=False
                    )

    def _run_round(self, site: Site) -> bool:
        """Reconcile a cluster's records once.

        Return True if an injected fault blocked a write and a retry is needed.
        """
        is_blocked = False
        for controller in self._find_active_controllers(site):
            if _has_no_port(controller):
                continue
            services_by_name = {
                name: service
                for service in site.view.all("Service")
                for name in _announced_names(controller, service)
                if controller.manages_domain(name.removeprefix("*."))
                and not controller.find_exclusion_reason(_service_key(service))
            }
            created_names = self._created_names.setdefault(controller.owner, set())
            should_delete = "sync" in (controller.option("policy") or ("sync",)) and not controller.blind
            for name in sorted(created_names - services_by_name.keys()) if should_delete else ():
                self.world.names.remove(name, "A")
                self.world.names.remove(_registry_name(controller, name), "TXT")
                created_names.discard(name)
            for name, service in services_by_name.items():
                is_blocked = self._write_records(controller, name, service) or is_blocked
        return is_blocked

    def _find_active_controllers(self, site: Site) -> list[ExternalDnsController]:
        if site.name in self._installed or _will_install_external_dns(site):
            controllers = find_controllers(site.view.all("Deployment"))
            return [controller for controller in controllers if controller.ready]
        if self.world.active_faults.is_external_dns_disabled(site.name):
            return []
        arguments = ("--source=service", f"--txt-owner-id=sandbox-{site.name}")
        return [ExternalDnsController("", "external-dns", True, arguments, "")]

    def _write_records(self, controller: ExternalDnsController, name: str, service: MutableObject) -> bool:
        """Point a DNS name to a Service, unless the name belongs to another owner.

        Return whether an injected fault blocked the write.
        """
        names = self.world.names
        created_names = self._created_names[controller.owner]
        registry = _registry_name(controller, name)
        owners = {owner_of(text) for text in names.values(registry, "TXT")}
        if (names.values(name, "A") and name not in created_names) or owners - {controller.owner, None}:
            return False
        ttl = _record_ttl(service)
        fault_effect = self.world.active_faults.find_dns_effect(name.removeprefix("*."))
        if fault_effect is not None:
            if fault_effect.address:
                names.set(name, "A", (fault_effect.address,), ttl=ttl)
                created_names.add(name)
            return True
        resource = f"service/{_service_key(service)}"
        text = f'"heritage=external-dns,external-dns/owner={controller.owner},external-dns/resource={resource}"'
        service_addresses = _list_targets(service)
        if names.values(name, "A") != set(service_addresses):
            names.set(name, "A", service_addresses, ttl=ttl)
        if names.values(registry, "TXT") != {text}:
            names.set(registry, "TXT", (text,), ttl=ttl)
        created_names.add(name)
        return False


def _has_no_port(controller: ExternalDnsController) -> bool:
    """Return whether a controller sends its rfc2136 updates to port 0, the default [pkg/apis/externaldns/types.go]."""
    return controller.option("provider") == ("rfc2136",) and controller.option("rfc2136-port") in ((), ("0",))


def _will_install_external_dns(site: Site) -> bool:
    """Return whether any network installs external-dns in this cluster, which may happen after the gateway is up."""
    return any(find_settings(network, cluster) is not None for network, cluster in networks_in(site))


def _service_key(service: MutableObject) -> str:
    return f"{service['metadata']['namespace']}/{service['metadata']['name']}"


def _registry_name(controller: ExternalDnsController, name: str) -> str:
    return controller.registry_names(name, ("a",))[0]


def _list_targets(service: MutableObject) -> tuple[str, ...]:
    own_addresses = balancer_addresses(service) if service["spec"].get("type") == "LoadBalancer" else ()
    return announced(service, *TARGETS) or tuple(own_addresses)


def _announced_names(controller: ExternalDnsController, service: MutableObject) -> list[str]:
    if not _list_targets(service):
        return []
    return [name.rstrip(".") for name in announced(service, *controller.annotations)]


def _record_ttl(service: MutableObject) -> int:
    text = KubeService(service).annotations.get(TTL_ANNOTATION, "")
    return int(text) if text.isdigit() else 300
