"""Text fields behave like text fields: keys one by one and in bursts, as a paste or a slow line sends them."""

from __future__ import annotations

from collections.abc import Awaitable, Callable
from pathlib import Path
from typing import Any

import pytest
from textual import events
from textual.pilot import Pilot
from textual.widgets import Input

from bevel_tui.ui.widgets.form import Form, TypedField
from bevel_tui.ui.wizard.step import create_step_screen
from tests.marks import repeated
from tests.ui.snapshot import run_app, settle
from tests.ui.wizard import open_wizard, ready_context

Press = Callable[[Pilot[Any], tuple[str, ...]], Awaitable[None]]


async def one_by_one(pilot: Pilot[Any], keys: tuple[str, ...]) -> None:
    for key in keys:
        await pilot.press(key)
        await settle(pilot)


async def burst(pilot: Pilot[Any], keys: tuple[str, ...]) -> None:
    """All keys are there before the first one is handled."""
    for key in keys:
        pilot.app.post_message(events.Key(key, key if len(key) == 1 else None))
    await settle(pilot)
    await pilot.pause(0.1)
    await settle(pilot)


both = pytest.mark.parametrize("press", [repeated(one_by_one), burst])


async def at_clusters(pilot: Pilot[Any]) -> None:
    await pilot.press("enter")
    await settle(pilot)
    await pilot.press("space", "down", "space")
    await settle(pilot)


def value(pilot: Pilot[Any], name: str) -> str:
    return pilot.app.screen.query_one(f"#field-{name}", Input).value


@pytest.mark.parametrize("press", [repeated(one_by_one), burst])
async def test_an_emptied_field_takes_what_is_typed(press: Press, monkeypatch, tmp_path: Path) -> None:
    app, setup = open_wizard(monkeypatch, tmp_path, (ready_context("kind-a"), ready_context("kind-b")))
    async with run_app(app, (120, 40)) as pilot:
        await at_clusters(pilot)
        await one_by_one(pilot, ("ctrl+e", "shift+tab"))
        field = app.screen.query_one("#field-clusters-1-name", TypedField)
        assert (field.value, field.proposal) == ("", "b")
        await press(pilot, ("tab", *"prod", *["backspace"] * 4))
        assert field.has_focus
        assert (field.value, field.placeholder) == ("", "b")
        assert setup.draft.get(("clusters", 1, "name")) == "b"
        await press(pilot, tuple("alpha"))
        assert field.value == "alpha"
        assert setup.draft.get(("clusters", 1, "name")) == "alpha"


@both
async def test_tab_selects_and_typing_replaces(press: Press, monkeypatch, tmp_path: Path) -> None:
    app, setup = open_wizard(monkeypatch, tmp_path, (ready_context("kind-a"), ready_context("kind-b")))
    async with run_app(app, (120, 40)) as pilot:
        await at_clusters(pilot)
        await one_by_one(pilot, ("ctrl+n", "ctrl+n", "ctrl+n"))
        app.screen.query_one(Form).focus_first(("clusters", 0, "domain"))
        await press(pilot, (*"a.org", "down", *"west.acme.org", "shift+tab", "tab", *"b.org", "up", *"east.org"))
        assert value(pilot, "clusters-1-domain") == "b.org"
        await press(pilot, ("enter", "enter", "enter", *"acme.org"))
        assert value(pilot, "clusters-0-domain") == "east.org"
        assert setup.draft.get(("clusters", 1, "domain")) == "acme.org"


async def test_up_and_down_move_between_fields(monkeypatch, tmp_path: Path) -> None:
    app, setup = open_wizard(monkeypatch, tmp_path, (ready_context("kind-a"), ready_context("kind-b")))
    setup.draft.pick(("kind-a", "kind-b"))
    async with run_app(app, (80, 24)) as pilot:
        app.push_screen(create_step_screen("images", setup))
        await settle(pilot)
        await one_by_one(pilot, ("down", "right", "up", "x"))
        assert setup.draft.get(("~", "images")) == "private"
        assert setup.draft.get(("pods", "mirror")) == "x"


@both
async def test_right_takes_the_proposal_over(press: Press, monkeypatch, tmp_path: Path) -> None:
    app, _ = open_wizard(monkeypatch, tmp_path, (ready_context("kind-a"), ready_context("kind-west")))
    async with run_app(app, (120, 40)) as pilot:
        await at_clusters(pilot)
        await press(pilot, ("ctrl+e", "right", "minus" if press is one_by_one else "-", "2"))
        assert value(pilot, "clusters-1-name") == "west-2"


@both
async def test_a_new_organization_gets_the_name_typed(press: Press, monkeypatch, tmp_path: Path) -> None:
    app, setup = open_wizard(monkeypatch, tmp_path, (ready_context("kind-a"), ready_context("kind-b")))
    setup.draft.pick(("kind-a", "kind-b"))
    setup.draft.set(("clusters", 0, "domain"), "a.acme.org")
    async with run_app(app, (120, 40)) as pilot:
        app.push_screen(create_step_screen("organizations", setup))
        await settle(pilot)
        await press(pilot, ("plus", *"acme"))
        assert [setup.draft.get(("organizations", i, "name")) for i in range(3)] == ["orga", "orgb", "acme"]
        assert isinstance(app.focused, Input)
        assert app.focused.value == "acme"


def test_typing_a_cluster_name_does_not_move_other_organizations() -> None:
    from bevel_tui.network.wizard.answers import Draft

    draft = Draft()
    draft.pick(("kind-east", "kind-b"))
    draft.set(("organizations", 0, "cluster"), "east")
    draft.set(("organizations", 1, "cluster"), "b")
    for end in range(1, len("east-2") + 1):
        draft.set(("clusters", 1, "name"), "east-2"[:end])
    assert [draft.get(("organizations", i, "cluster")) for i in range(2)] == ["east", "east-2"]
    draft.set(("clusters", 1, "name"), None)
    assert draft.get(("organizations", 1, "cluster")) == "b"
