"""Makes Textual cheaper to test, without changing what it lays out or draws.

Textual's pilot guesses from the CPU usage whether an app is idle, and sends a message to every widget to make sure. In
virtual time there is no need for either: the clock only advances when no task is ready and no thread is busy, so any
sleep ends with an idle app. Timers then also fire at the same points of a test, however fast the machine is.
A frame is only drawn when the pilot has waited for it, or when a test reads the screen.
"""

from __future__ import annotations

import asyncio
import time
from collections.abc import Iterator
from contextlib import contextmanager
from typing import Any

import pytest
import textual.app
import textual.command
import textual.pilot
from textual import _time
from textual._compositor import Compositor
from textual.css.model import RuleSet
from textual.css.stylesheet import Stylesheet

from bevel_tui.ui import activity
from bevel_tui.ui.deployment import run_screen
from bevel_tui.ui.widgets import dialog
from bevel_tui.ui.wizard import start
from tests.virtual_clock import VirtualLoop

#: a little longer than one of Textual's frames
FRAME_SECONDS = 0.02
#: They import `monotonic` by name, so they don't follow a patch of `time`.
_MODULES_WITH_CLOCK = (textual.command, activity, dialog, run_screen, start)

_REAL_CLOCK = time.time
_render_update = Compositor.render_update
_parse_rules = Stylesheet._parse_rules
_parsed_rules: dict[tuple[Any, ...], list[RuleSet]] = {}


@contextmanager
def speed_up_textual(app: textual.app.App[Any]) -> Iterator[None]:
    """Share parsed stylesheets between apps. In a `VirtualLoop`, also put the screens and the pilot on its clock."""
    loop = asyncio.get_running_loop()
    with pytest.MonkeyPatch.context() as monkeypatch:
        monkeypatch.setattr(Stylesheet, "_parse_rules", _parse_rules_once)
        if isinstance(loop, VirtualLoop):
            monkeypatch.setattr(_time, "get_time", loop.time)
            for module in _MODULES_WITH_CLOCK:
                monkeypatch.setattr(module, "monotonic", loop.time)
            if getattr(app, "clock", None) is _REAL_CLOCK:
                app.clock = loop.now
            for module in (textual.app, textual.pilot):
                monkeypatch.setattr(module, "wait_for_idle", _wait_for_frame)
            monkeypatch.setattr(textual.pilot.Pilot, "_wait_for_screen", _wait_and_draw)
            monkeypatch.setattr(Compositor, "render_update", _render_on_demand)
        yield


async def _wait_for_frame(*_: object) -> None:
    await asyncio.sleep(FRAME_SECONDS)


async def _wait_and_draw(pilot: textual.pilot.Pilot[Any]) -> None:
    await _wait_for_frame()
    app = pilot.app
    if app.is_running and app._exception is None and not app._exit:
        _render_update(app.screen._compositor, screen_stack=app._background_screens)


def _render_on_demand(compositor: Compositor, full: bool = False, **options: Any) -> Any:
    """Skip the frames that a screen sends to the headless driver. Their regions stay dirty until one is drawn."""
    return _render_update(compositor, full, **options) if full else None


def _parse_rules_once(stylesheet: Stylesheet, css: str, **options: Any) -> list[RuleSet]:
    key = (css, *options.items(), *stylesheet._variables.items())
    if key not in _parsed_rules:
        _parsed_rules[key] = _parse_rules(stylesheet, css, **options)
    return _parsed_rules[key]


# Textual's own method calls `id`, which runs the audit hooks of the tests for every rule and every widget.
RuleSet.__hash__ = object.__hash__
