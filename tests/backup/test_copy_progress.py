"""The progress and the time limit of a long copy, in virtual time."""

import asyncio
from types import SimpleNamespace

import pytest

from bevel_tui.clusters.kube.exec_streams import SILENT, ExecStream, StreamCut
from bevel_tui.operations.volumes.copy_progress import CopyProgress
from tests import virtual_clock


async def copy(total, seconds):
    """Copy 2 MB in each second, and return the reports."""
    reports = []
    progress = CopyProgress(total, reports.append)
    for _ in range(seconds):
        await asyncio.sleep(1)
        progress.add(2_000_000)
    return reports


def test_a_long_copy_reports_bytes_and_time_left_twice_a_minute():
    reports = virtual_clock.run_in_virtual_time(copy(1_200_000_000, 600))
    assert reports[0] == "10.0 MB of 1.2 GB, about 10 minutes left"
    assert 20 <= len(reports) <= 24


def test_a_short_copy_reports_nothing():
    assert virtual_clock.run_in_virtual_time(copy(8_000_000, 4)) == []


def test_a_copy_of_unknown_size_promises_no_time():
    assert virtual_clock.run_in_virtual_time(copy(0, 5)) == ["10.0 MB so far"]


def test_an_upload_only_times_out_once_its_data_stops_flowing():
    async def receive(timeout):
        await asyncio.sleep(timeout)
        raise TimeoutError

    async def produce(write):
        for _ in range(3):
            await asyncio.sleep(SILENT - 1)
            await write(bytes(1 << 20))

    async def upload():
        socket = SimpleNamespace(receive=receive, send_bytes=lambda data: asyncio.sleep(0))
        started = asyncio.get_running_loop().time()
        with pytest.raises(StreamCut):
            await ExecStream(socket, stdin=True).send(produce)
        return asyncio.get_running_loop().time() - started

    assert virtual_clock.run_in_virtual_time(upload()) == pytest.approx(4 * SILENT - 3, abs=1)
