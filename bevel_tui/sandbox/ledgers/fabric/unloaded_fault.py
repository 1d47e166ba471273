"""Declares the fault that takes a channel's peers off that channel. See `unloaded_channels`."""

from __future__ import annotations

from collections.abc import Awaitable, Callable

from bevel_tui.sandbox.ledgers.fabric.outside_changes import change_when_deployed
from bevel_tui.sandbox.ledgers.fabric.unloaded_channels import accept_values, refuse_value
from bevel_tui.sandbox.workloads.fault import Fault
from bevel_tui.sandbox.workloads.shared_state import World


async def _unload_channels(world: World, target: str) -> Callable[[], Awaitable[None]]:
    cancel = await change_when_deployed(refuse_value, world, target)

    async def heal() -> None:
        await cancel()
        accept_values(world)

    return heal


UNLOADED_CHANNEL = Fault(
    "channel-unloaded",
    "LEDGER-LOAD",
    "a Fabric channel's peers restart without it",
    scope="ledger",
    script=_unload_channels,
)
