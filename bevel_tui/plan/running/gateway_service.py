"""The Service of a gateway. A stated address and a Gateway are read in the form of a Service, so that rules need no cases."""

from __future__ import annotations

from bevel_tui.plan.running.running import Running
from bevel_tui.records.objects import Object
from bevel_tui.records.steps import AddressStep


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
