"""Reads a gateway from its cluster. A team that owns only its namespaces cannot, and states the address in the preset."""

from __future__ import annotations

from collections.abc import Awaitable, Callable

from bevel_tui.records.gateways.gateway_service import convert_to_service
from bevel_tui.records.objects import MutableObject
from bevel_tui.records.steps import AddressStep, ObjectRef


async def read_gateway_service(
    get: Callable[[ObjectRef], Awaitable[MutableObject | None]], step: AddressStep
) -> MutableObject | None:
    """Return the gateway as `convert_to_service` describes it. Raises the errors of `get`."""
    gateway = await get(step.service) if step.address is None else None
    names = await get(step.names_service) if step.names_service else None
    return convert_to_service(step, gateway, names)
