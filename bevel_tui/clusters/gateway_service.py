"""The Service of a gateway. A team that owns only its namespaces cannot read it, and states its address in the preset."""

from __future__ import annotations

from collections.abc import Awaitable, Callable
from typing import Any

from bevel_tui.records.steps import AddressStep, ObjectRef


async def read_gateway_service(
    get: Callable[[ObjectRef], Awaitable[dict[str, Any] | None]], step: AddressStep
) -> dict[str, Any] | None:
    """Return the Service, or None if it does not exist. Raises the errors of `get`.

    For a stated address, the result has this address and the planned ports. The checks find out whether they are open.
    """
    if step.address is None:
        return await get(step.service)
    return {
        "metadata": {"name": step.service.name, "namespace": step.service.namespace},
        "spec": {"externalIPs": [step.address], "ports": [{"port": port} for port in step.ports]},
    }
