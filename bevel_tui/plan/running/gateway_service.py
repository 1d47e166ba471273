"""The Service of a gateway. A stated address and a Gateway are read in the form of a Service, so that rules need no cases."""

from __future__ import annotations

from bevel_tui.plan.running.running import Running
from bevel_tui.records.gateways.external_dns_annotations import ANNOTATIONS, announced, list_names
from bevel_tui.records.objects import Object
from bevel_tui.records.steps import AddressStep, DnsStep


def find_gateway_service(running: Running, step: AddressStep) -> Object | None:
    """Return the Service, or None if it does not exist. For a stated address, it has this address and the planned ports."""
    service = _read_service(running, step)
    if service is None or step.names_service is None:
        return service
    names = running.get(step.cluster, step.names_service)
    return {**service, "metadata": names["metadata"]} if names else service


def _read_service(running: Running, step: AddressStep) -> Object | None:
    """A Gateway becomes a Service with its addresses and the ports of its listeners."""
    if step.address is not None:
        return {
            "metadata": {"name": step.service.name, "namespace": step.service.namespace},
            "spec": {"externalIPs": [step.address], "ports": [{"port": port} for port in step.ports]},
        }
    gateway = running.view(step.cluster, step.service)
    if gateway.kind != "Gateway":
        return gateway.json or None
    addresses = [entry["value"] for entry in gateway.status.parts("addresses")]
    return {"metadata": gateway["metadata"], "spec": {"externalIPs": addresses, "ports": gateway.spec["listeners"]}}


def find_missing_names(step: DnsStep, service: Object | None) -> tuple[str, ...]:
    """Return the names of a domain that the Service does not announce to external-dns."""
    announced_names = [{name.strip(".") for name in announced(service, annotation)} for annotation in ANNOTATIONS]
    wanted_names = list_names(step.domain, step.hosts)
    return tuple(name for name in wanted_names if not all(name in names for names in announced_names))
