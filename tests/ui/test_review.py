"""The review edits every value, and deploys no permanent one that has not been on the screen."""

import pytest

from bevel_tui import api
from bevel_tui.records.errors import BevelError, Code
from bevel_tui.ui.widgets.dialog import Dialog
from bevel_tui.ui.widgets.form import Form
from bevel_tui.ui.wizard.session import Hooks
from bevel_tui.ui.wizard.step import create_step_screen
from tests.marks import repeated
from tests.ui.snapshot import read_screen, run_app, settle
from tests.ui.wizard import (
    DeployRequests,
    assert_shows,
    edit_running_network,
    get_current_step,
    open_setting,
    open_wizard,
    press,
    ready_context,
    type_text,
    wait_until_idle,
)

CONTEXTS = ("east", "west", "north")


@pytest.fixture
def wizard(monkeypatch, tmp_path):
    """The wizard with the proposals for Fabric on three simulated clusters."""
    app, setup = open_wizard(monkeypatch, tmp_path, hooks=Hooks(deploy=DeployRequests()))
    setup.record_simulated_contexts(CONTEXTS)
    setup.draft.pick(CONTEXTS)
    setup.draft.set(("platform", "type"), "fabric")
    return app, setup


async def open_review(pilot, setup):
    await pilot.app.push_screen(create_step_screen("review", setup))
    await wait_until_idle(pilot)
    await settle(pilot)


@pytest.mark.parametrize("to_ledger", [repeated(()), ("down",)], ids=["besu", "fabric"])
async def test_enter_accepts_every_page_and_all_fit(to_ledger, monkeypatch, tmp_path):
    app, setup = open_wizard(monkeypatch, tmp_path, map(ready_context, CONTEXTS))
    async with run_app(app, (80, 24)) as pilot:

        async def expect(step):
            await settle(pilot)
            assert (get_current_step(pilot), app.screen.query_one(Form).max_scroll_y) == (step, 0)

        await press(pilot, "enter", "space", "down", "space", "down", "space", "enter")
        await expect("platform")
        await press(pilot, *to_ledger, "enter")
        await expect("gateway")
        await press(pilot, "enter", "enter", "enter", "enter")
        await expect("names")
        await type_text(pilot, "east.acme.org")
        await press(pilot, *["enter"] * 8)
        await expect("access")
        await press(pilot, "enter")
        await settle(pilot)
        assert (setup.draft.document()["access"], app.screen.query_one("#answers").max_scroll_y) == ("members", 0)


async def test_deploying_first_scrolls_through_the_permanent_values(wizard):
    app, setup = wizard
    async with run_app(app, (80, 11)) as pilot:
        await open_review(pilot, setup)
        screens = []
        while not isinstance(app.screen, Dialog) and len(screens) < 6:
            screens.append(read_screen(app))
            await press(pilot, "ctrl+n")
            await settle(pilot)
        assert isinstance(app.screen, Dialog) and "north.example.test" not in screens[0]
        for value in ("CouchDB", "east (founder)", "north.example.test", "Kubernetes Secrets"):
            assert value in "".join(screens)


@pytest.mark.parametrize("keys", [("1",), repeated(("slash", "z", "enter"))], ids=["tab", "search"])
async def test_a_value_that_changed_out_of_sight_is_shown_before_deploying(keys, wizard):
    app, setup = wizard
    async with run_app(app, (80, 24)) as pilot:
        await open_review(pilot, setup)
        await press(pilot, *keys)
        setup.draft.set(("platform", "state_database"), "leveldb")
        await press(pilot, "ctrl+n")
        await settle(pilot)
        assert get_current_step(pilot) == "review"
        assert_shows(pilot, "State database LevelDB")
        await press(pilot, "ctrl+n")
        assert isinstance(app.screen, Dialog)


async def test_escape_cancels_an_unfinished_edit(wizard):
    app, setup = wizard
    before = setup.draft.document()
    async with run_app(app, (80, 24)) as pilot:
        await open_review(pilot, setup)
        await open_setting(pilot, "vault")
        await press(pilot, "down", "enter")
        await settle(pilot)
        assert app.focused.id == "field-vault-address"
        await press(pilot, "escape")
        assert (get_current_step(pilot), setup.draft.document()) == ("review", before)


async def test_names_that_change_behind_the_confirmation_are_not_deployed(wizard):
    app, setup = wizard
    async with run_app(app, (80, 24)) as pilot:
        await open_review(pilot, setup)
        await press(pilot, "ctrl+n")
        setup.record_survey_row(ready_context("east", simulated=True, organizations=("west",)))
        await press(pilot, "y")
        assert (get_current_step(pilot), setup.hooks.deploy.calls) == ("review", [])


async def test_the_open_access_of_a_trial_does_not_move_to_real_clusters(wizard):
    _, setup = wizard
    setup.source = "simulated"
    setup.submit(setup.draft.evaluate().network)
    await setup.choose_source("own", ["oslo", "lima"])
    assert setup.draft.document()["access"] == "members"


def open_real_wizard(monkeypatch, folder, contexts):
    app, setup = open_wizard(monkeypatch, folder, hooks=Hooks(deploy=DeployRequests()))
    for context in contexts:
        setup.record_survey_row(ready_context(context))
    setup.draft.pick(contexts)
    setup.draft.set(("clusters", 0, "domain"), "east.acme.org")
    return app, setup


async def test_the_tasks_are_beside_the_answers_or_else_named_beside_their_tab(monkeypatch, tmp_path):
    app, setup = open_real_wizard(monkeypatch, tmp_path, CONTEXTS[:2])
    async with run_app(app, (120, 36)) as pilot:
        await open_review(pilot, setup)
        assert_shows(pilot, "1 Open inbound TCP 443", "*.west.acme.org")
        assert read_screen(app).count("stops") == 1, "the review says each fact once"
        await pilot.resize_terminal(80, 24)
        await settle(pilot)
        assert_shows(pilot, "3 Summary To do: open ports, create DNS records")
        await press(pilot, "3")
        assert_shows(pilot, "1 Open inbound TCP 443", "*.west.acme.org")


async def test_the_confirmation_names_each_context_without_scrolling(monkeypatch, tmp_path):
    app, setup = open_real_wizard(monkeypatch, tmp_path, CONTEXTS)
    async with run_app(app, (80, 24)) as pilot:
        await open_review(pilot, setup)
        await press(pilot, "ctrl+n")
        await settle(pilot)
        assert_shows(pilot, *(f"{name} {name}-bes 2 validators, 1 member" for name in CONTEXTS), "without saving")
        assert app.screen.query_one(".told").max_scroll_y == 0


async def test_a_running_network_that_cannot_be_previewed_is_not_called_new(monkeypatch, tmp_path):
    app, setup = edit_running_network(monkeypatch, tmp_path)
    setup.hooks = Hooks(deploy=DeployRequests())

    async def refuse(_network, _options):
        raise BevelError(Code.KUBECONFIG, "The login has expired.")

    monkeypatch.setattr(api, "preview", refuse)
    async with run_app(app, (80, 24)) as pilot:
        await open_review(pilot, setup)
        await press(pilot, "ctrl+n")
        await settle(pilot)
        assert_shows(pilot, "This changes network besu-haproxy in bevel-east and bevel-west:", "The login has expired.")
