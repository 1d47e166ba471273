"""Neither a key nor the mouse leads past a permanent question that the user has not seen."""

from __future__ import annotations

import pytest

from bevel_tui.network.wizard.permanent_questions import list_permanent_questions
from bevel_tui.platforms.registry import PLATFORMS
from bevel_tui.ui.wizard.session import Hooks
from tests.ui.snapshot import read_screen, run_app
from tests.ui.wizard import (
    DeployRequests,
    assert_shows,
    get_current_step,
    go_to_review,
    open_wizard,
    press,
    ready_context,
    wait_until_idle,
)

CLUSTERS = (ready_context("east", simulated=True), ready_context("west", simulated=True))


async def open_ledger_step(pilot):
    await wait_until_idle(pilot)
    await press(pilot, "enter", "space", "down", "space", "ctrl+n")


@pytest.mark.parametrize("key", ["ctrl+n", pytest.param("ctrl+r", marks=pytest.mark.repeated)])
async def test_a_choice_that_adds_a_question_stays_on_its_step(key, monkeypatch, tmp_path):
    app, setup = open_wizard(monkeypatch, tmp_path, CLUSTERS)
    async with run_app(app, (80, 24)) as pilot:
        await open_ledger_step(pilot)
        await press(pilot, "down", key)
        assert (get_current_step(pilot), setup.draft.platform) == ("platform", "fabric")
        assert_shows(pilot, "This choice is permanent.")
        await press(pilot, key)
        assert get_current_step(pilot) == "gateway"


@pytest.mark.parametrize(
    "ledger", [pytest.param(name, marks=[pytest.mark.repeated] * (name != "fabric")) for name in PLATFORMS]
)
async def test_a_click_on_the_review_stops_at_each_permanent_question(ledger, monkeypatch, tmp_path):
    app, setup = open_wizard(monkeypatch, tmp_path, CLUSTERS)
    async with run_app(app, (80, 24)) as pilot:
        await open_ledger_step(pilot)
        setup.draft.set(("platform", "type"), ledger)
        visited = []
        while get_current_step(pilot) != "review" and len(visited) < 6:
            visited.append(get_current_step(pilot))
            assert "optional" not in read_screen(app)
            await pilot.click(offset=(read_screen(app).splitlines()[1].index("Review"), 1))
            await wait_until_idle(pilot)
        asked = [each for each in list_permanent_questions(setup.draft) if not each.field.advanced]
        assert (get_current_step(pilot), set(visited)) == ("review", {each.section.id for each in asked})


async def test_deploying_first_shows_a_question_that_a_late_change_has_added(monkeypatch, tmp_path):
    deployed = DeployRequests()
    app, setup = open_wizard(monkeypatch, tmp_path, CLUSTERS, hooks=Hooks(deploy=deployed))
    async with run_app(app, (80, 24)) as pilot:
        await open_ledger_step(pilot)
        await go_to_review(pilot)
        setup.draft.set(("platform", "type"), "fabric")
        await press(pilot, "ctrl+n")
        assert (get_current_step(pilot), deployed.calls) == ("platform", [])
