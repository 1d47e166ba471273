"""Releases whose pods look up names once wait until pods of their cluster resolve them."""

from __future__ import annotations

import asyncio
from typing import Any

import looptime  # noqa: F401 - its marker makes time virtual
import pytest

from bevel_tui.records.steps import StepNeed

World = Any
VALIDATOR = "east/alpha/validator-1"
PEER = "validator-0.east.example.com"

pytestmark = pytest.mark.looptime(start=0)


def with_names(world: World) -> None:
    step = world.release("east", "alpha", "validator-1")
    needs = (*step.needs, "east/dns")
    world.plan = world.plan.changed(VALIDATOR, needs=needs, waits=(StepNeed("east/dns", "resolved", names=(PEER,)),))
    order = {step.id: step for step in world.plan.steps}
    first = [s for s in world.plan.steps if s.id.startswith("east/gateway-ns") or s.id in ("east/address", "east/dns")]
    rest = [s for s in order.values() if s not in first]
    world.plan = type(world.plan)((*first, *rest), world.plan.network_name, "plan-names")


def times(events: list[Any]) -> dict[str, float]:
    return {e.step: e.duration for e in events if e.type == "step-finished"}


async def test_a_release_starts_when_pods_resolve_its_peers(world: World) -> None:
    with_names(world)
    world.reach.unknown = {PEER}
    asyncio.get_running_loop().call_later(60, world.reach.unknown.clear)
    events = await world.run()
    assert events[-1].exit_code == 0
    told = [e.waiting_for for e in events if e.type == "step-waiting" and e.step == VALIDATOR]
    assert any(PEER in reason and "east" in reason for reasons in told for reason in reasons)
    assert 55 < times(events)[VALIDATOR] < 90


async def test_names_that_never_resolve_inside_end_the_step(world: World) -> None:
    with_names(world)
    world.reach.unknown = {PEER}
    events = await world.run()
    (end,) = [e for e in events if e.type == "step-finished" and e.step == VALIDATOR]
    assert end.outcome == "failed"
    assert f"cannot resolve {PEER}" in end.reason
    assert "getent hosts" in end.remedy
    assert not any(obj[1:] == ("StatefulSet", "alpha", "validator-1") for obj in world.clusters["east"].objects)


async def test_an_unchanged_release_asks_no_pod(world: World) -> None:
    with_names(world)
    await world.run()
    world.reach.resolving.clear()
    assert (await world.run())[-1].exit_code == 0
    assert world.reach.resolving == []


async def test_names_are_queried_before_the_release_can_start(world: World) -> None:
    with_names(world)
    world.clusters["east"].failing.add("genesis-init")
    events = await world.run()
    assert VALIDATOR not in [e.step for e in events if e.type == "step-started"]
    assert world.reach.resolving == [("east", (PEER,))]
