"""The log viewer follows new lines, merges containers by time, and starts no threads."""

from contextlib import asynccontextmanager

import pytest
from textual.app import App

from bevel_tui.ui.dashboard.log_box import LogBox
from tests.ui.snapshot import read_log, run_app, settle

NODE, SIDECAR = ("peer0-0", "peer"), ("peer0-0", "couchdb")


@asynccontextmanager
async def log_box(*sources):
    class Viewer(App):
        def compose(self):
            yield LogBox(id="log")

    async with run_app(Viewer(), (60, 10)) as pilot:
        box = pilot.app.query_one(LogBox)
        box.sources = sources
        yield pilot, box


async def receive_lines(pilot, box, count):
    for number in range(count):
        box.receive(NODE, f"line {number}")
    await settle(pilot)


async def test_new_lines_start_no_worker_that_could_outlive_the_screen(monkeypatch):
    async with log_box(NODE) as (pilot, box):
        workers = []
        monkeypatch.setattr(pilot.app.workers, "add_worker", lambda worker, **_: workers.append(worker))
        box.restart()
        box.receive(NODE, "started")
        box.redraw()
        assert read_log(box) == ["started"]
        assert workers == []


async def test_the_view_follows_the_end_unless_the_user_has_scrolled_up():
    async with log_box(NODE) as (pilot, box):
        await receive_lines(pilot, box, 30)
        assert box.scroll_y == box.max_scroll_y > 0

        await pilot.press("up")
        await settle(pilot)
        position = box.scroll_y
        await receive_lines(pilot, box, 5)
        assert box.scroll_y == position == box.max_scroll_y - 6

        await pilot.press("end")
        await settle(pilot)
        await receive_lines(pilot, box, 5)
        assert box.scroll_y == box.max_scroll_y == position + 11


async def test_containers_are_merged_by_time(monkeypatch):
    async with log_box(NODE, SIDECAR) as (_, box):
        timers = []
        monkeypatch.setattr(box, "set_timer", lambda _delay, callback: timers.append(callback))
        for source, second in ((NODE, 1), (NODE, 4), (SIDECAR, 2), (SIDECAR, 3)):
            box.receive(source, f"2026-11-27T05:00:0{second}.123456789Z step-{second}")
        (sort,) = timers
        sort()
        assert [line.split()[-1] for line in read_log(box)] == ["step-1", "step-2", "step-3", "step-4"]


@pytest.mark.parametrize(
    ("sources", "line"),
    [
        ((NODE,), "started"),
        ((NODE, SIDECAR), "[peer] started"),
        ((("gateway-5d8f7-x2k4q", "envoy"), ("gateway-5d8f7-b76ed", "envoy")), "[x2k4q/envoy] started"),
    ],
    ids=["one-container", "one-pod", "two-pods"],
)
async def test_a_prefix_has_only_what_tells_the_sources_apart(sources, line):
    async with log_box(*sources) as (_, box):
        box.receive(sources[0], "started")
        assert read_log(box) == [line]
