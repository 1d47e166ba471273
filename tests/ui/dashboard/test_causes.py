"""The dashboard lists all causes, starts at the one that restores the ledger, and explains its marks once."""

from dataclasses import replace

import pytest

from bevel_tui.diagnosis.explanation import explain
from tests.marks import repeated
from tests.ui.dashboard.dashboard_driver import click_text, get_topic, open_dashboard, press, wait_until_drawn
from tests.ui.dashboard.sample_snapshots import (
    FakeWatch,
    healthy,
    scaled_to_zero,
    two_lost_endorsers,
    with_missing_image,
)
from tests.ui.snapshot import read_screen, wait_for_text


async def test_all_causes_stay_listed_wherever_the_cursor_is():
    causes = ("✗ 1  bank/peer0 was scaled to 0.", "✗ 2  carrier/peer0: Service peer0 does not select any pods")
    async with open_dashboard(FakeWatch(two_lost_endorsers()), (80, 24)) as (pilot, _):
        await wait_for_text(pilot, "2 causes", *causes, "Repairing either one restores the quorum.")
        await wait_for_text(pilot, "Undo manual changes, which repairs both causes", "a Repair")
        await press(pilot, "5")
        await wait_for_text(pilot, "Cluster east", *causes)
        assert "a Repair" not in read_screen(pilot.app)
        await click_text(pilot, "Service peer0")
        assert get_topic(pilot).number == 2


@pytest.mark.parametrize("enough", [repeated(1), 2])
async def test_the_cursor_prefers_the_cause_whose_repair_is_enough(enough, monkeypatch):
    add_effects = explain.add_effects

    def judge(explanation, health):
        judged = add_effects(explanation, health)
        answers = ("yes" if number == enough else "no" for number in range(1, len(judged.causes) + 1))
        causes = (replace(cause, is_enough=answer) for cause, answer in zip(judged.causes, answers, strict=True))
        return replace(judged, causes=tuple(causes))

    monkeypatch.setattr(explain, "add_effects", judge)
    async with open_dashboard(FakeWatch(two_lost_endorsers()), (80, 24)) as (pilot, _):
        assert get_topic(pilot).number == enough


async def test_a_later_and_lesser_fault_does_not_take_the_cursor_from_the_outage():
    outage = scaled_to_zero("validator-1", "validator-2")
    fake_watch = FakeWatch(outage)
    async with open_dashboard(fake_watch, (80, 24)) as (pilot, source):
        fake_watch.queue.put_nowait(with_missing_image(outage))
        await wait_until_drawn(pilot, source, 2)
        await wait_for_text(pilot, "2 causes")
        assert get_topic(pilot).finding.code == "WL-ZERO"


async def test_a_new_symptom_at_a_repaired_node_gets_no_fix_of_its_own():
    fake_watch = FakeWatch(scaled_to_zero("member-supplychain-1"))
    async with open_dashboard(fake_watch, (80, 24)) as (pilot, source):
        roots = source.diagnosis.roots
        source.follow_repair(source.describe_repair(source.actions(roots[0])[:1], roots))
        fake_watch.queue.put_nowait(with_missing_image())
        await wait_until_drawn(pilot, source, 3)
        await wait_for_text(pilot, "cannot be pulled", "Fix  The repair was applied. Wait for the nodes to recover.")


async def test_the_help_gives_each_mark_one_meaning():
    async with open_dashboard(FakeWatch(healthy()), (120, 36)) as (pilot, _):
        await press(pilot, "question_mark")
        shown = read_screen(pilot.app)
    assert (shown.count("○"), shown.count("◐")) == (1, 1)
    assert "○    suffers from a cause elsewhere" in shown
