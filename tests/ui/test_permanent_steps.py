"""Neither a key nor the mouse leads past a permanent question that the user has not seen."""

from __future__ import annotations

import pytest

from bevel_tui.network.wizard.permanent_questions import list_permanent_questions
from bevel_tui.platforms.registry import PLATFORMS
from bevel_tui.ui.wizard.session import Hooks
from tests.ui.snapshot import picture, running
from tests.ui.wizard import Deployed, go_to_review, here, press, ready, ready_now, shows, wizard

CLUSTERS = (ready("east", simulated=True), ready("west", simulated=True))


async def open_ledger_step(pilot):
    await ready_now(pilot)
    await press(pilot, "enter", "space", "down", "space", "ctrl+n")


@pytest.mark.parametrize("key", ["ctrl+n", pytest.param("ctrl+r", marks=pytest.mark.repeated)])
async def test_a_choice_that_adds_a_question_stays_on_its_step(key, monkeypatch, tmp_path):
    app, setup = wizard(monkeypatch, tmp_path, CLUSTERS)
    async with running(app, (80, 24)) as pilot:
        await open_ledger_step(pilot)
        await press(pilot, "down", key)
        assert (here(pilot), setup.draft.platform) == ("platform", "fabric")
        shows(pilot, "This choice is permanent.")
        await press(pilot, key)
        assert here(pilot) == "gateway"


@pytest.mark.parametrize(
    "ledger", [pytest.param(name, marks=[pytest.mark.repeated] * (name != "fabric")) for name in PLATFORMS]
)
async def test_a_click_on_the_review_stops_at_each_permanent_question(ledger, monkeypatch, tmp_path):
    app, setup = wizard(monkeypatch, tmp_path, CLUSTERS)
    async with running(app, (80, 24)) as pilot:
        await open_ledger_step(pilot)
        setup.draft.set(("platform", "type"), ledger)
        visited = []
        while here(pilot) != "review" and len(visited) < 6:
            visited.append(here(pilot))
            assert "optional" not in picture(app)
            await pilot.click(offset=(picture(app).splitlines()[1].index("Review"), 1))
            await ready_now(pilot)
        asked = [each for each in list_permanent_questions(setup.draft) if not each.field.advanced]
        assert (here(pilot), set(visited)) == ("review", {each.section.id for each in asked})


async def test_deploying_first_shows_a_question_that_a_late_change_has_added(monkeypatch, tmp_path):
    deployed = Deployed()
    app, setup = wizard(monkeypatch, tmp_path, CLUSTERS, hooks=Hooks(deploy=deployed))
    async with running(app, (80, 24)) as pilot:
        await open_ledger_step(pilot)
        await go_to_review(pilot)
        setup.draft.set(("platform", "type"), "fabric")
        await press(pilot, "ctrl+n")
        assert (here(pilot), deployed.calls) == ("platform", [])
