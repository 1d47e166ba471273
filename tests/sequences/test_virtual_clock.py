"""The virtual clock does not depend on how busy the machine is."""

import asyncio
import selectors
import sys
import time

import pytest
from cryptography import x509

from bevel_tui.sandbox.ledger_certificates import self_signed
from tests.virtual_clock import run_in_virtual_time

pytestmark = pytest.mark.skipif(sys.platform != "linux", reason="needs /proc")


async def measure_child(*command: str) -> float:
    began = time.monotonic()
    async with asyncio.timeout(1000):
        process = await asyncio.create_subprocess_exec(*command, stdout=asyncio.subprocess.PIPE)
        await process.communicate()
    return time.monotonic() - began


def test_clock_stops_until_the_loop_notices_that_a_child_has_exited():
    assert run_in_virtual_time(measure_child("sh", "-c", "sleep 0.5 &")) < 5


def test_clock_stops_for_a_child_that_exits_before_its_pipe_is_connected():
    async def measure_on_busy_machine():
        asyncio.get_running_loop().call_soon(time.sleep, 0.2)
        return await measure_child("sh", "-c", "sleep 1 &")

    assert run_in_virtual_time(measure_on_busy_machine()) < 5


def test_waiting_for_a_core_does_not_advance_the_clock(monkeypatch):
    select = selectors.DefaultSelector.select

    def select_on_busy_machine(self, timeout=None):
        time.sleep(0.1 if timeout else 0)
        return select(self, timeout)

    monkeypatch.setattr(selectors.DefaultSelector, "select", select_on_busy_machine)
    assert run_in_virtual_time(measure_child("sleep", "0.5")) < 5


@pytest.mark.parametrize("lead", [-3600, 3600])
def test_new_certificate_is_valid_on_both_clocks(lead):
    async def issue():
        asyncio.get_running_loop().passed += lead
        return self_signed("node")[0], time.time()

    pem, virtual_now = run_in_virtual_time(issue())
    assert x509.load_pem_x509_certificate(pem).not_valid_before_utc.timestamp() < min(virtual_now, time.time())
