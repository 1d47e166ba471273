"""The Service of a gateway. A team that owns only its namespaces cannot read it, and states its address in the preset.

A stated address and a Gateway are both read in the form of a Service, so that their readers need no cases.
"""

from __future__ import annotations

from collections.abc import Awaitable, Callable

from bevel_tui.records.objects import KubeObject, MutableObject
from bevel_tui.records.steps import AddressStep, ObjectRef


async def read_gateway_service(
    get: Callable[[ObjectRef], Awaitable[MutableObject | None]], step: AddressStep
) -> MutableObject | None:
    """Return the Service, or None if it does not exist. Raises the errors of `get`.

    For a stated address, the result has this address and the planned ports. The checks find out whether they are open.
    """
    service = convert_to_service(await get(step.service)) if step.address is None else _describe_stated(step)
    if service is not None and step.names_service is not None and (names := await get(step.names_service)):
        return {**service, "metadata": names["metadata"]}
    return service


def convert_to_service(obj: MutableObject | None) -> MutableObject | None:
    """Return a Service as it is, and a Gateway as a Service with its addresses and the ports of its listeners."""
    gateway = KubeObject(obj)
    if gateway.kind != "Gateway":
        return obj
    addresses = [entry["value"] for entry in gateway.status.parts("addresses")]
    return {"metadata": gateway["metadata"], "spec": {"externalIPs": addresses, "ports": gateway.spec["listeners"]}}


def _describe_stated(step: AddressStep) -> MutableObject:
    return {
        "metadata": {"name": step.service.name, "namespace": step.service.namespace},
        "spec": {"externalIPs": [step.address], "ports": [{"port": port} for port in step.ports]},
    }
