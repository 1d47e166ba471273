"""What a user has chosen stays: a keymap wins over new default keys, and a theme lasts. Failures need no colour."""

from __future__ import annotations

import pytest
from textual.content import Content
from textual.widgets import Input, OptionList, Static

from bevel_tui import settings
from bevel_tui.records.key_bindings import NO_KEY, complete_keymap
from bevel_tui.ui.app import BevelApp
from bevel_tui.ui.base import BaseScreen
from bevel_tui.ui.help_screen import group_keys
from tests.ui.dashboard.dashboard_driver import open_dashboard
from tests.ui.dashboard.sample_snapshots import FakeWatch, with_missing_image
from tests.ui.snapshot import read_lines, read_screen, run_app, save_screenshot, settle


class Results(BaseScreen):
    def body(self):
        yield Static(Content.assemble(("✓ good", "$success"), " plain ", ("✗ bad", "$error")))


class Fields(BaseScreen):
    def body(self):
        yield OptionList("first", "second")
        yield Input("XYZ")
        yield Static("prose", id="prose")


def read_style(app, text):
    return next(segment.style for line in read_lines(app) for segment in line if text in segment.text)


async def test_q_quits():
    async with run_app(BevelApp(Results()), (80, 24)) as pilot:
        assert "q Quit" in read_screen(pilot.app)
        await pilot.press("q")
    assert pilot.app.return_value == 0


async def test_a_keymap_that_uses_q_keeps_its_meaning(tmp_path):
    (tmp_path / "settings.yaml").write_text('keymap: {back: "escape,q"}\n')
    app = BevelApp(Results(), keymap=settings.load(tmp_path / "settings.yaml").keymap)
    async with run_app(app, (80, 24)) as pilot:
        await app.push_screen(Results())
        await pilot.press("q", "q")
        await settle(pilot)
        assert app.is_running and app.return_value is None and len(app.screen_stack) == 1
        assert read_screen(app).splitlines()[-1].endswith("^q Quit")


@pytest.mark.parametrize(
    ("keymap", "action", "keys"),
    [
        ({"reach.again": "o"}, "reach.connect", NO_KEY),
        ({"dashboard.logs": "right"}, "hosts.right", NO_KEY),
        ({"run.retry": "w"}, "reach.watch", "w"),
        ({"leave": "Q"}, "leave", "Q"),
    ],
)
def test_defaults_give_way_on_their_own_screen(keymap, action, keys):
    assert complete_keymap(keymap)[action] == keys


def test_a_chosen_theme_stays_until_the_setting_changes():
    BevelApp(Results(), theme="nord").choose_theme("light")
    assert [BevelApp(Results(), theme=setting).theme for setting in ("nord", "dracula")] == ["light", "dracula"]


async def test_without_colour_only_a_failure_is_bold(monkeypatch):
    monkeypatch.setenv("NO_COLOR", "1")
    async with run_app(BevelApp(Results()), (80, 24)) as pilot:
        assert [read_style(pilot.app, text).bold for text in ("✓ good", "plain", "✗ bad")] == [False, False, True]


async def test_without_colour_cursors_and_selections_are_visible_and_the_mouse_works(monkeypatch):
    monkeypatch.setenv("NO_COLOR", "1")
    app = BevelApp(Fields())
    async with run_app(app, (80, 24)) as pilot:
        await pilot.click(OptionList, offset=(4, 2))
        await settle(pilot)
        assert [read_style(app, text).reverse for text in ("first", "second")] == [False, True]
        app.screen.query_one(Input).cursor_blink = False
        await pilot.press("tab", "home", "shift+right")
        await settle(pilot)
        assert [read_style(app, text).underline for text in ("first", "second")] == [False, True]
        assert [read_style(app, text).reverse for text in "XYZ"] == [True, True, False]
        assert [read_style(app, text).underline for text in "XY"] == [False, True]
        await pilot.triple_click("#prose")
        await settle(pilot)
        assert read_style(app, "prose").reverse


async def test_without_colour_no_page_or_dialog_of_the_dashboard_is_painted(monkeypatch):
    monkeypatch.setenv("NO_COLOR", "1")
    async with open_dashboard(FakeWatch(with_missing_image())) as (pilot, _):
        for key in ("1", "2", "3", "escape", "4", "escape", "5", "question_mark"):
            await pilot.press(key)
            await settle(pilot)
            save_screenshot(pilot.app, f"no-color-{key}")
            styles = {segment.style for line in read_lines(pilot.app) for segment in line if segment.style}
            assert {(style.color, style.bgcolor) for style in styles} == {(None, None)}


async def test_help_groups_the_keys_by_panel():
    async with open_dashboard(FakeWatch(with_missing_image())) as (pilot, _):
        groups = group_keys(pilot.app.screen)
    assert [row.keys for row in groups["Go to"]] == ["1", "2", "3", "H or 4", "5"]
    assert (next(iter(groups)), list(groups)[-1]) == ("Go to", "Everywhere")
