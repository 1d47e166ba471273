"""The sandbox's simulated time."""

from __future__ import annotations

from bevel_tui.sandbox.clock import Clock


async def test_time_does_not_go_back_when_the_clock_slows_down():
    clock = Clock(100)
    before = clock.now()
    clock.speed = 10
    await clock.sleep(0.01)
    assert clock.now() > before
