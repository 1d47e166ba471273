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


def with_names(harness: World) -> None:
    step = harness.release("east", "alpha", "validator-1")
    needs = (*step.needs, "east/dns")
    harness.plan = harness.plan.changed(
        VALIDATOR, needs=needs, waits=(StepNeed("east/dns", "resolved", names=(PEER,)),)
    )
    order = {step.id: step for step in harness.plan.steps}
    first = [
        s for s in harness.plan.steps if s.id.startswith("east/gateway-ns") or s.id in ("east/address", "east/dns")
    ]
    rest = [s for s in order.values() if s not in first]
    harness.plan = type(harness.plan)((*first, *rest), harness.plan.network_name, "plan-names")


def times(events: list[Any]) -> dict[str, float]:
    return {e.step: e.duration for e in events if e.type == "step-finished"}


async def test_a_release_starts_when_pods_resolve_its_peers(harness: World) -> None:
    with_names(harness)
    harness.reach.unknown = {PEER}
    asyncio.get_running_loop().call_later(60, harness.reach.unknown.clear)
    events = await harness.run()
    assert events[-1].exit_code == 0
    told = [e.waiting_for for e in events if e.type == "step-waiting" and e.step == VALIDATOR]
    assert any(PEER in reason and "east" in reason for reasons in told for reason in reasons)
    assert 55 < times(events)[VALIDATOR] < 90


async def test_names_that_never_resolve_inside_end_the_step(harness: World) -> None:
    with_names(harness)
    harness.reach.unknown = {PEER}
    events = await harness.run()
    (end,) = [e for e in events if e.type == "step-finished" and e.step == VALIDATOR]
    assert end.outcome == "failed"
    assert f"cannot resolve {PEER}" in end.reason
    assert "getent hosts" in end.remedy
    assert not any(obj[1:] == ("StatefulSet", "alpha", "validator-1") for obj in harness.clusters["east"].objects)


async def test_an_unchanged_release_asks_no_pod(harness: World) -> None:
    with_names(harness)
    await harness.run()
    harness.reach.resolving.clear()
    assert (await harness.run())[-1].exit_code == 0
    assert harness.reach.resolving == []
