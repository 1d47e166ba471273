"""While bevel-tui's own process is held up, neither an API server nor a block gets the blame."""

import asyncio
import contextlib
import time
from email.utils import formatdate
from types import SimpleNamespace

import pytest

from bevel_tui.clusters.nodes import query_process
from bevel_tui.clusters.nodes.node_queries import NO_ANSWERS, sample_nodes
from bevel_tui.diagnosis.relations.ledger_nodes import list_node_states
from bevel_tui.operations.watch.api_access import measure_access
from tests.diagnosis.ledger_snapshots import BESU, describe_network, take_snapshot


@pytest.fixture
def hold_up(monkeypatch):
    """A function that moves the clocks ahead without letting the event loop run."""
    lost = []
    read_time, read_monotonic = time.time, time.monotonic
    monkeypatch.setattr(time, "time", lambda: read_time() + sum(lost))
    monkeypatch.setattr(time, "monotonic", lambda: read_monotonic() + sum(lost))
    return lost.append


class Response(contextlib.nullcontext):
    status = 204

    def __init__(self, server_time):
        super().__init__(self)
        self.headers = {"Date": formatdate(server_time, usegmt=True)}

    async def read(self):
        return b""


@pytest.mark.parametrize("offset", [0, -600, 600])
async def test_a_late_reading_is_neither_latency_nor_a_wrong_clock(offset, hold_up):
    async def send(*_, **__):
        response = Response(time.time() + offset)
        hold_up(100)
        return response

    async def return_nothing(*_):
        await asyncio.sleep(0)

    access = await measure_access(SimpleNamespace(open=send, authorize=return_nothing, get=return_nothing, server=""))
    assert access.latency < 10
    assert access.skew == pytest.approx({0: 0, -600: -600, 600: 500}[offset], abs=10)


@pytest.mark.parametrize(("lead", "age"), [(0, 0), (600, -600)])
async def test_a_block_made_during_a_request_is_not_from_the_future(lead, age, hold_up, monkeypatch):
    async def send_request(*_):
        hold_up(100)
        timestamp = (time.time() + lead) / 1e9
        return f"ethereum_blockchain_height 23.0\nbesu_blockchain_chain_head_timestamp {timestamp:.9f}E9\n"

    monkeypatch.setattr(query_process, "_send_request", send_request)
    network = describe_network(*BESU)
    state = list_node_states(take_snapshot(network, lambda _: ""), network)[0]
    client = SimpleNamespace(forward_port=lambda *_: contextlib.nullcontext(1))
    (figures,) = (await sample_nodes([state], network, {state.cluster: client}, NO_ANSWERS)).figures
    assert figures.block_age == pytest.approx(age, abs=10)
