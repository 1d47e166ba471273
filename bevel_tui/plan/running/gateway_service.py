"""The Service of a gateway. A stated address and a Gateway are read in the form of a Service, so that rules need no cases."""

from __future__ import annotations

from typing import Any

from bevel_tui.plan.running.running import Running
from bevel_tui.records.objects import (
    Object,
    get_spec,
    get_status,
)
from bevel_tui.records.steps import (
    AddressStep,
)


def find_gateway_service(running: Running, step: AddressStep) -> Object | None:
    """Return the Service, or None if it does not exist. For a stated address, it has this address and the planned ports."""
    service = (
        describe_stated(step)
        if step.address is not None
        else convert_to_service(running.get(step.cluster, step.service))
    )
    if (
        service is not None
        and step.names_service is not None
        and (names := running.get(step.cluster, step.names_service))
    ):
        return {**service, "metadata": names["metadata"]}
    return service


def convert_to_service(gateway: Object | None) -> dict[str, Any] | None:
    """Return a Service as it is, and a Gateway as a Service with its addresses and the ports of its listeners."""
    if gateway is None or gateway.get("kind") != "Gateway":
        return None if gateway is None else dict(gateway)
    addresses = [entry["value"] for entry in get_status(gateway).get("addresses") or ()]
    return {
        "metadata": gateway["metadata"],
        "spec": {"externalIPs": addresses, "ports": get_spec(gateway)["listeners"]},
    }


def describe_stated(step: AddressStep) -> dict[str, Any]:
    """Return the Service of a gateway whose address the preset states."""
    return {
        "metadata": {"name": step.service.name, "namespace": step.service.namespace},
        "spec": {"externalIPs": [step.address], "ports": [{"port": port} for port in step.ports]},
    }
