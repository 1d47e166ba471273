"""When a command samples a peer's request counters again. A server on loopback has the peer's metrics."""

import contextlib
import time
from dataclasses import replace
from types import SimpleNamespace

import pytest

from bevel_tui.clusters.nodes.node_queries import NodeAnswers, recount_requests
from bevel_tui.system import locations
from tests.diagnosis.ledger_snapshots import HEALTHY, TWO_CLUSTER_FABRIC, describe_network, take_snapshot
from tests.diagnosis.request_counters import add_request_counts, write_calls
from tests.http_server import LoopbackServer

ONE_ERROR = write_calls("Submit", OK=50, Unavailable=1)


@pytest.fixture
def recount(monkeypatch, tmp_path):
    """A function that recounts after a first sample, and returns the further samples' delays and the new counts."""
    monkeypatch.setenv("XDG_CACHE_HOME", str(tmp_path))
    monkeypatch.setattr("bevel_tui.clusters.nodes.node_polls._SAMPLE_INTERVAL", 0.3)
    server = LoopbackServer()

    @contextlib.asynccontextmanager
    async def forward_port(*_):
        yield server.server.server_port

    async def run(first, *later):
        pages = iter(later)
        delays = []
        began = time.time()

        def respond(_):
            delays.append(time.time() - began)
            return 200, {}, next(pages, later[-1] if later else first).encode()

        server.pages["/metrics"] = respond
        snapshot = take_snapshot(describe_network(*TWO_CLUSTER_FABRIC), HEALTHY)
        snapshot = add_request_counts(snapshot, "carrier/peer0", first)
        answers = [
            replace(one, requests=tuple(replace(counts, asked=began) for counts in one.requests))
            for one in snapshot.answers
        ]
        clients = {"west": SimpleNamespace(forward_port=forward_port)}
        nodes = await recount_requests(snapshot, snapshot.networks[0], clients, NodeAnswers(tuple(answers)))
        (counts,) = (counts for one in nodes.answers for counts in one.requests if counts.step == "ordering")
        return delays, counts

    yield run
    server.close()


async def test_an_old_error_is_only_waited_for_once(recount):
    (delay,), _ = await recount(ONE_ERROR)
    assert delay >= 0.29
    assert (await recount(write_calls("Submit", OK=80, Unavailable=1)))[0] == []


async def test_errors_that_start_later_are_seen(recount):
    await recount(ONE_ERROR)
    failing = [write_calls("Submit", OK=50, Unavailable=count) for count in (2, 4)]
    _, counts = await recount(*failing, write_calls("Submit", OK=51, Unavailable=4))
    assert (counts.failed, counts.is_passing) == (4, True)


async def test_errors_that_were_still_occurring_are_not_remembered(recount, monkeypatch):
    monkeypatch.setattr("bevel_tui.clusters.nodes.node_polls._MAX_SAMPLING_SECONDS", 0.1)
    failed = write_calls("Submit", OK=50, Unavailable=3)
    assert (await recount(ONE_ERROR, failed))[1].recent_failed == 2
    assert (await recount(failed))[0]


async def test_frequent_errors_are_always_sampled(recount):
    frequent = [write_calls("Submit", OK=count, Unavailable=5) for count in (2, 3)]
    await recount(*frequent)
    assert (await recount(*frequent))[0]


async def test_a_pending_request_is_looked_at_again_without_a_pause(recount, monkeypatch):
    monkeypatch.setattr("bevel_tui.clusters.nodes.node_polls._SAMPLE_INTERVAL", 30.0)
    (delay,), counts = await recount(write_calls("Submit", 1, OK=50), write_calls("Submit", OK=51))
    assert (delay < 15.0, counts.is_passing) == (True, True)


@pytest.mark.parametrize("damage", ["bytes", "file in place of the folder"])
async def test_a_damaged_cache_only_costs_the_wait(recount, damage):
    await recount(ONE_ERROR)
    (path,) = (locations.cache() / "request-errors").iterdir()
    path.write_bytes(b"\xff\x00")
    if damage != "bytes":
        path.unlink()
        path.parent.rmdir()
        path.parent.write_text("")
    assert len((await recount(ONE_ERROR))[0]) == 1
