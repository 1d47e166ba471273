"""Read a gateway from its cluster.

Teams with access to only their own namespaces cannot read the gateway, so they set its address in the preset instead.
"""

from __future__ import annotations

from collections.abc import Awaitable, Callable

from bevel_tui.records.gateways.gateway_service import convert_to_service
from bevel_tui.records.objects import MutableObject
from bevel_tui.records.steps import AddressStep, ObjectRef


async def read_gateway_service(
    get: Callable[[ObjectRef], Awaitable[MutableObject | None]], step: AddressStep
) -> MutableObject | None:
    """Read the gateway and return it in the form of a Service (see `convert_to_service`).

    Errors from `get` propagate.
    """
    gateway = await get(step.service) if step.address is None else None
    names = await get(step.names_service) if step.names_service else None
    return convert_to_service(step, gateway, names)
