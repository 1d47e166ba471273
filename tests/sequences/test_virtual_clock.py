"""The virtual clock does not depend on how busy the machine is."""

import asyncio
import selectors
import sys
import time

import pytest

from tests.virtual import play

pytestmark = pytest.mark.skipif(sys.platform != "linux", reason="needs /proc")


async def measure_child(*command: str) -> float:
    began = time.monotonic()
    async with asyncio.timeout(1000):
        process = await asyncio.create_subprocess_exec(*command, stdout=asyncio.subprocess.PIPE)
        await process.communicate()
    return time.monotonic() - began


def test_clock_stops_until_the_loop_notices_that_a_child_has_exited():
    # asyncio reports the exit only when the pipe closes
    assert play(measure_child("sh", "-c", "sleep 0.5 &")) < 5


def test_waiting_for_a_core_does_not_advance_the_clock(monkeypatch):
    select = selectors.DefaultSelector.select

    def select_on_busy_machine(self, timeout=None):
        time.sleep(0.1 if timeout else 0)
        return select(self, timeout)

    monkeypatch.setattr(selectors.DefaultSelector, "select", select_on_busy_machine)
    assert play(measure_child("sleep", "0.5")) < 5
