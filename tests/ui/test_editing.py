"""The settings of a running network, and keys that must not change an answer."""

from __future__ import annotations

from dataclasses import replace

import pytest

from bevel_tui import api
from bevel_tui.cli.demo import PRESET
from bevel_tui.network import shipped
from bevel_tui.network.load import parse
from bevel_tui.network.wizard import tables
from bevel_tui.network.wizard.answers import Draft
from bevel_tui.network.wizard.settings import find_lock, list_settings
from bevel_tui.ui.base import BaseScreen
from bevel_tui.ui.widgets.choice import ChoiceList
from bevel_tui.ui.widgets.copy_dialog import CopyDialog
from bevel_tui.ui.wizard import start
from bevel_tui.ui.wizard.step import create_step_screen
from bevel_tui.views.dashboard.network_list import summarize_networks
from tests.marks import repeat_except, repeated
from tests.ui.dashboard.sample_snapshots import healthy
from tests.ui.snapshot import SIZES, SIZES_WITH_WIDE_REPEATED, read_screen, run_app, settle, wait_for_text
from tests.ui.wizard import (
    DEAD,
    assert_shows,
    edit_running_network,
    get_current_step,
    open_row,
    open_setting,
    open_wizard,
    press,
    ready_context,
)


def find_row(app, label):
    return next(line for line in read_screen(app).splitlines() if label in line)


@pytest.mark.parametrize(
    ("preset", "locked", "free"),
    [
        (
            "besu-haproxy",
            {"platform.type", "name", "platform.chain_id", "platform.consensus"},
            {"platform.block_period"},
        ),
        (
            "fabric-two-clusters",
            {"platform.type", "clusters.0.domain"},
            {"platform.version", "organizations.0.fabric.peers"},
        ),
    ],
)
def test_the_rules_for_changes_lock_the_settings(preset, locked, free):
    draft = Draft.of(api.load(preset))
    fields = [setting.field for setting in list_settings(draft).values()]
    is_locked = {".".join(map(str, field.path)): bool(find_lock(draft, field)) for field in fields}
    assert {path: is_locked[path] for path in locked | free} == {path: path in locked for path in locked | free}


def test_an_internal_load_balancer_stays_with_its_cluster():
    draft = Draft()
    draft.pick(["oslo", "lima"])
    draft.set(("clusters", 1, "provider"), "aws")
    draft.set(("gateway", "type"), "haproxy")
    draft.set(("~", "scheme", 1), "internal")
    draft.pick(["lima"])
    assert "internal" in draft.document()["clusters"][0]["gateway_annotations"].values()
    draft.set(("clusters", 0, "gateway_annotations"), "half-typed")
    assert draft.evaluate().at(("clusters", 0, "gateway_annotations"))


def test_no_running_network_can_change_its_ledger():
    for name in {api.load(name).platform.type: name for name in shipped.names()}.values():
        draft = Draft.of(api.load(name))
        ledger_settings = [each.field for each in list_settings(draft).values() if each.section.id == "platform"]
        locks = {field.path: find_lock(draft, field) for field in ledger_settings}
        assert locks["platform", "type"], name


@pytest.mark.parametrize("size", SIZES_WITH_WIDE_REPEATED)
async def test_edits_show_their_effect_and_can_be_undone(size, snapshot, monkeypatch, tmp_path):
    app, setup = edit_running_network(monkeypatch, tmp_path)
    async with run_app(app, size) as pilot:
        app.push_screen(create_step_screen("review", setup))
        await settle(pilot)
        await open_row(pilot, "keys")
        assert get_current_step(pilot) == "review" and find_row(app, "Permanent and locked")
        await open_setting(pilot, "period")
        await press(pilot, "end", "backspace", "7", "enter")
        await wait_for_text(pilot, "→ 7", "4 validators of supplychain restart")
        await press(pilot, "down", "enter", "9", "9", "enter")
        await wait_for_text(pilot, "→ 99")
        await press(pilot, "backspace", "up", "enter", "3", "escape", "escape")
        await settle(pilot)
        snapshot(pilot, "settings")
        wanted = setup.draft.evaluate().network.platform
        assert (wanted.block_period, wanted.empty_block_period) == (
            7,
            api.load("besu-haproxy").platform.empty_block_period,
        )


async def test_only_a_new_organization_can_be_named_in_a_running_network(monkeypatch, tmp_path):
    app, setup = edit_running_network(monkeypatch, tmp_path)
    async with run_app(app, (80, 24)) as pilot:
        app.push_screen(create_step_screen("organizations", setup, editing=True))
        await press(pilot, "minus", "shift+down", "down")
        assert "name" not in {row.field.path[-1] for row in app.screen.query("FieldRow")}
        await press(pilot, "plus", *"carriers")
        assert setup.draft.list_names("organizations") == ["supplychain", "carrier", "carriers"]


async def test_an_emptied_advanced_field_stays(monkeypatch, tmp_path):
    app, setup = edit_running_network(monkeypatch, tmp_path)
    setup.draft.set(("dns", "ttl"), 45)
    async with run_app(app, (120, 40)) as pilot:
        app.push_screen(create_step_screen("dns", setup, focus=("dns", "ttl")))
        await press(pilot, "end", "backspace", "backspace", "9", "0")
        assert setup.draft.get(("dns", "ttl")) == 90


@pytest.mark.parametrize("step", repeat_except(["platform", "gateway", "access"], "gateway"))
async def test_moving_through_a_step_changes_no_answer(step, monkeypatch, tmp_path):
    app, setup = edit_running_network(monkeypatch, tmp_path)
    setup.running = None
    before = setup.draft.document()
    async with run_app(app, (80, 24)) as pilot:
        app.push_screen(create_step_screen(step, setup))
        await press(pilot, "space", "space", "left")
        await pilot.press(*["down"] * 9, "up")
        assert setup.draft.document() == before


async def test_advanced_settings_come_into_view(monkeypatch, tmp_path):
    app, setup = open_wizard(monkeypatch, tmp_path, [ready_context("lab")])
    async with run_app(app, (80, 24)) as pilot:
        await press(pilot, "enter", "ctrl+n")
        assert setup.draft.contexts == ("lab",) and "untested" not in read_screen(app)
        await press(pilot, "ctrl+e")
        await settle(pilot)
        assert_shows(pilot, "Chain ID")


async def test_the_error_of_another_row_stays_on_the_screen(monkeypatch, tmp_path):
    app, setup = open_wizard(monkeypatch, tmp_path)
    setup.draft.pick(["a", "b"])
    setup.draft.set(("organizations", 1, "name"), "No Name")
    async with run_app(app, (80, 24)) as pilot:
        app.push_screen(create_step_screen("organizations", setup))
        await settle(pilot)
        assert "✗ No Name: " in read_screen(app) and "Move up" not in read_screen(app)


async def test_dialogs_follow_the_terminal_to_any_size(monkeypatch, tmp_path):
    app, setup = edit_running_network(monkeypatch, tmp_path, "besu-haproxy")
    setup.draft.set(("organizations", 1, "name"), "No Name")
    async with run_app(app, (160, 24)) as pilot:
        app.push_screen(create_step_screen("review", setup))
        await press(pilot, "f1")
        await pilot.resize_terminal(80, 24)
        await settle(pilot)
        assert app.screen.query_one("#help").region.right <= 80
        app.push_screen(ChoiceList(["a long entry"], ""))
        for width in range(12, 3, -1):
            await pilot.resize_terminal(width, 5)


async def test_a_message_does_not_cover_the_next_step(monkeypatch, tmp_path):
    app, _ = open_wizard(monkeypatch, tmp_path, [ready_context("lab"), ready_context("other")])
    async with run_app(app, (80, 24)) as pilot:
        await press(pilot, "enter", "ctrl+n")
        assert app._notifications
        await press(pilot, "space", "ctrl+n")
        assert app.screen.section_id == "platform" and not app._notifications


async def test_the_demo_has_a_size_and_no_warning(monkeypatch, tmp_path):
    app, setup = open_wizard(
        monkeypatch, tmp_path, [ready_context("bevel-east"), ready_context("bevel-west"), ready_context("bevel-north")]
    )
    setup.begin(parse(PRESET))
    async with run_app(app, (120, 40)) as pilot:
        app.push_screen(create_step_screen("size", setup))
        await settle(pilot)
        assert app.screen.query_one("#field-pods-size").value == "small"
        assert not setup.draft.evaluate().problems


def test_a_new_organization_leaves_the_others_their_validators():
    draft = Draft()
    draft.pick(["a", "b"])
    paths = [("organizations", index, "besu", "validators") for index in range(len(draft.organizations))]
    before = [draft.get(path) for path in paths]
    tables.add_entry(draft, tables.ORGANIZATIONS)
    assert [draft.get(path) for path in paths] == before == [2, 2]


@pytest.mark.parametrize(("size", "least"), [((80, 24), 15), ((140, 40), 16)])
async def test_many_contexts_get_room_and_dead_ones_come_last(size, least, monkeypatch, tmp_path):
    rows = [replace(DEAD, context=f"gone-{n}") if n % 2 else ready_context(f"live-{n}") for n in range(1, 51)]
    app, _ = open_wizard(monkeypatch, tmp_path, rows)
    async with run_app(app, size) as pilot:
        await press(pilot, "enter")
        await settle(pilot)
        assert read_screen(app).count("]  live-") >= least and "gone-" not in read_screen(app)
        assert_shows(pilot, "/ Filter")


@pytest.mark.parametrize("keys", [("left", "space"), repeated(("left",)), repeated(("space",))])
async def test_space_confirms_the_answer_that_an_arrow_key_has_chosen(keys, monkeypatch, tmp_path):
    app, setup = edit_running_network(monkeypatch, tmp_path, "fabric-two-clusters")
    async with run_app(app, (80, 24)) as pilot:
        app.push_screen(create_step_screen("review", setup))
        await settle(pilot)
        await open_setting(pilot, "fabric.cli")
        await press(pilot, *keys)
        assert read_screen(app).count("Whether to run a pod") == 1
        await press(pilot, "enter")
        await wait_for_text(pilot, "no → yes")


async def test_going_back_skips_the_screens_of_replaced_answers(monkeypatch, tmp_path):
    app, setup = edit_running_network(monkeypatch, tmp_path)
    async with run_app(app, (80, 24)) as pilot:
        app.push_screen(create_step_screen("review", setup))
        await settle(pilot)
        await press(pilot, "enter")
        await app.push_screen(BaseScreen())
        setup.begin()
        await press(pilot, "escape")
        assert len(app.screen_stack) == 1


async def test_turning_pages_keeps_a_selection_and_needs_no_room(monkeypatch, tmp_path):
    app, _ = edit_running_network(monkeypatch, tmp_path)
    async with run_app(app, (140, 40)) as pilot:
        await press(pilot, "down", "pageup")
        assert app.focused.highlighted is not None
        app.push_screen(CopyDialog(("One", "1"), ("Two", "2")))
        await settle(pilot)
        await pilot.resize_terminal(12, 5)
        await press(pilot, "pageup", "pagedown")
        assert not app.focused.scrollable_content_region


async def test_the_footer_offers_no_search_while_a_field_takes_its_key(monkeypatch, tmp_path):
    app, setup = edit_running_network(monkeypatch, tmp_path)
    async with run_app(app, (80, 24)) as pilot:
        app.push_screen(create_step_screen("review", setup))
        await press(pilot, "slash")
        await settle(pilot)
        assert "/ Search" not in read_screen(app)


@pytest.mark.parametrize("size", SIZES)
async def test_the_home_screen_shows_no_old_state_on_return(size, monkeypatch, tmp_path):
    app, setup = edit_running_network(monkeypatch, tmp_path)
    recorded = healthy()
    monkeypatch.setattr(start, "_STATE_MAX_AGE", 0)
    monkeypatch.setattr(start.StartScreen, "_watch_networks", lambda *_: None)
    setup.hooks = setup.hooks._replace(watch=print)
    async with run_app(app, size) as pilot:
        await settle(pilot)
        app.screen._show_networks(summarize_networks(recorded, api.diagnose(recorded)))
        await app.push_screen(BaseScreen())
        await press(pilot, "escape", "home")
        assert "Reading the clusters" in read_screen(app) and "nodes ·" not in read_screen(app)


async def test_the_editor_spreads_the_orderers_with_one_key(monkeypatch, tmp_path):
    app, setup = edit_running_network(monkeypatch, tmp_path, "fabric-three-clusters")
    paths = [("organizations", index, "fabric", "orderers") for index in range(3)]
    for path, count in zip(paths, (3, 0, 0), strict=True):
        setup.draft.set(path, count)
    async with run_app(app, (120, 40)) as pilot:
        app.push_screen(create_step_screen("organizations", setup))
        await settle(pilot)
        await press(pilot, "V")
        assert [setup.draft.get(path) for path in paths] == [1, 1, 1]
