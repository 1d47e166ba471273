"""A user who presses keys, clicks, types and resizes at random, and what must hold after each action.

The monkey types no absolute path and no address, so it stays in its folder and on this machine.
"""

from __future__ import annotations

import asyncio
import re
from collections.abc import Iterator
from random import Random

from textual import events
from textual.geometry import Size
from textual.screen import ModalScreen
from textual.widgets import DataTable, Input

from bevel_tui.ui.dashboard.ledger_screen import LedgerScreen
from bevel_tui.ui.deployment.run_screen import DeployScreen
from bevel_tui.ui.widgets.footer import KeyFooter
from bevel_tui.ui.widgets.lines import Lines
from bevel_tui.views.deployment.run_problems import list_failed_checks, list_run_problems
from tests.ui.snapshot import _busy, is_too_wide, read_screen

MOVES = ("up", "down", "down", "tab", "shift+tab", "pageup", "pagedown")
OTHER_KEYS = ("enter", "enter", "enter", "space", "escape", "left", "right", "home", "end", "backspace", "delete")
WORDS = (
    "7",
    "0",
    "-3",
    "acme",
    "peer",
    "a b",
    "Zürich",
    "東京",
    "[b]x[",
    "it's",
    "9" * 25,
    "w" * 70,
    "a=b,c",
    "!x",
    "$y",
)
SIZES = (
    (80, 24),
    (80, 24),
    (100, 30),
    (120, 40),
    (140, 40),
    (200, 55),
    (99, 29),
    (81, 45),
    (160, 24),
    (50, 15),
    (12, 5),
)
#: the application handles them itself, and they would end most walks early
_RARE_ACTIONS = ("quit", "interrupt", "command_palette")
_GOOD_BADGE = re.compile(r"✓ (HEALTHY|Ready to deploy)|  Healthy$", re.MULTILINE)
_BAD_BADGE = re.compile(r"✗ (DOWN|ACTION NEEDED)|! DEGRADED|  (Down|Degraded)( for .*)?$", re.MULTILINE)


class Monkey:
    """`history` has its actions in words."""

    def __init__(self, pilot, seed):
        self.pilot, self.app, self.chance = pilot, pilot.app, Random(seed)
        self.history = []

    @property
    def has_left(self):
        return self.app._exit or not self.app.is_running or self.app._exception is not None

    async def act(self):
        """Do one thing. Returns the rules that are broken afterwards."""
        is_in_field = isinstance(self.app.focused, Input)
        weights = {
            self._move: 5,
            self._press_other_key: 5,
            self._press_bound_key: 4,
            self._press_footer_key: 3,
            self._click: 4,
            self._resize: 1,
            self._type: 6 if is_in_field else 0,
        }
        (action,) = self.chance.choices(list(weights), list(weights.values()))
        faults = await action() or []
        if not self.has_left and not await self._comes_true(lambda: not any(self._list_faults())):
            faults += self._list_faults()
        return faults

    async def settle(self):
        quiet = 0
        while quiet < 3 and not self.has_left:
            await asyncio.sleep(0.002)
            quiet = 0 if self.has_left or _busy(self.app) else quiet + 1
            if not self.has_left:
                self.app.screen._on_timer_update()

    async def _comes_true(self, is_true):
        """Screens draw on timers and work in threads, so a rule gets some time."""
        for pause in (0, 0.15, 0.5, 1.5, 3):
            await asyncio.sleep(pause)
            await self.settle()
            if self.has_left or is_true():
                return True
        return False

    # ------------------------------------------------------------ actions

    async def _press(self, key):
        self.history.append(key)
        if key in ("slash", "full_stop", "tilde") and isinstance(self.app.focused, Input):
            return
        self.app.post_message(events.Key(key, " " if key == "space" else key if len(key) == 1 else None))
        await self.settle()

    async def _move(self):
        answers = self._read_answers()
        await self._press(self.chance.choice(MOVES))
        if answers is not None and self._read_answers() not in (None, answers):
            return ["a move has changed an answer"]

    async def _press_other_key(self):
        await self._press(self.chance.choice(OTHER_KEYS))

    async def _press_bound_key(self):
        bindings = self.app.screen.active_bindings.values()
        keys = [each.binding.key for each in bindings if each.binding.action.rpartition(".")[2] not in _RARE_ACTIONS]
        await self._press(self.chance.choice(sorted(keys) * 3 + ["ctrl+p", "ctrl+q", *"dsknjyc"]))

    async def _press_footer_key(self):
        footers = self.app.screen.query(KeyFooter)
        keys = [key for footer in footers for _, key in footer._spans if key.enabled and key.action != "quit"]
        if not keys or not self._has_room:
            return None
        key, before = self.chance.choice(keys), self._observe()
        await self._press(key.key)
        if not await self._comes_true(lambda: self._observe() != before):
            return [f"the footer's key {key.shown} ({key.words}) does nothing"]

    async def _click(self):
        lines = read_screen(self.app).splitlines()
        places = [(word.start(), y) for y, line in enumerate(lines) for word in re.finditer(r"\w+|[○●▸]", line)]
        x, y = self.chance.choice(places or [(0, 0)])
        self.history.append(f"click {x},{y}")
        wheel = [events.MouseScrollDown], [events.MouseScrollUp]
        for kind in self.chance.choice([[events.MouseMove, events.MouseDown, events.MouseUp]] * 8 + [*wheel]):
            self.app.post_message(kind(None, x, y, 0, 0, int(kind is not events.MouseMove), False, False, False, x, y))
            await self.settle()

    async def _type(self):
        word, field = self.chance.choice(WORDS), self.app.focused
        self.history.append(f"type {word!r}")
        if len(word) > 8 or self.chance.random() < 0.3:
            self.app.post_message(events.Paste(word))
        else:
            for character in word:
                self.app.post_message(events.Key("space" if character == " " else character, character))

        def has_text():
            focused = self.app.focused
            return isinstance(focused, Input) and focused.id == field.id and word in focused.value

        if not await self._comes_true(has_text):
            return ["typed text is gone"]

    async def _resize(self):
        size, field = Size(*self.chance.choice(SIZES)), self.app.focused
        text = field.value if isinstance(field, Input) else None
        self.history.append(f"resize {size.width}x{size.height}")
        self.app._driver._size = tuple(size)
        self.app.post_message(events.Resize(size, size))
        await self._comes_true(lambda: self.app.screen.size == size)
        if text is not None and not self.has_left and (not field.is_attached or field.value != text):
            return ["typed text is gone after a resize"]

    # ------------------------------------------------------------ rules

    @property
    def _has_room(self):
        """Below the smallest supported size, nothing may crash, but texts may be cut."""
        return self.app.size.width >= 80 and self.app.size.height >= 24

    def _read_answers(self):
        """None outside the wizard, and while proposals wait for a cluster."""
        setup = None if self.has_left else getattr(self.app.screen, "setup", None)
        if setup is None or not setup.draft.clusters or not all(row.complete for row in setup.rows.values()):
            return None
        return setup.draft.document()

    def _observe(self):
        orders = [(len(run.orders), run.control.paused) for run in self.app.sessions if hasattr(run, "orders")]
        toasts = [toast.identity for toast in self.app._notifications]
        return self.app.screen, self.app.focused, read_screen(self.app), toasts, orders

    def _list_faults(self) -> Iterator[str]:
        screen = self.app.screen
        if not self._has_room:
            return
        yield from _list_cut_texts(screen)
        if isinstance(screen, ModalScreen) or self.app._notifications or screen.query("FilterLine"):
            return  # a part of the screen is hidden
        text = read_screen(self.app)
        rows = _BAD_BADGE.sub("", text)
        if _GOOD_BADGE.search(text) and "✗" in rows:
            yield "the badge is green, and a row is red"
        if _BAD_BADGE.search(text) and (not re.search("[✗!?]", rows) or "No problems" in rows):
            yield "the badge reports a problem, and no row does"
        is_scrolled = any(widget.scroll_y for widget in screen.query("*"))
        if not is_scrolled and not _shows_cause(screen, text):
            yield "something is red without its cause"


def _shows_cause(screen, text):
    if isinstance(screen, DeployScreen):
        view = screen.session.view
        problems = [*list_run_problems(view), *list_failed_checks(view)]
        is_elsewhere = screen._chose_tab  # the user has asked for events or logs in its place
        return "✗" not in text or is_elsewhere or any(problem.cause[:20] in text for problem in problems)
    if isinstance(screen, LedgerScreen) and screen._list_causes():
        return screen._list_causes()[0][:20] in text
    # the wizard's line of steps marks an error that another step shows
    lines = [line for line in text.splitlines() if "✗" in line and not re.search("[›─] +(. )?Options", line)]
    return not lines or bool(re.search(r"[✗!][^│\n]*?( +[^\s│]*[a-z]\S*){3}", text))  # a sentence, and not a label


def _list_cut_texts(screen) -> Iterator[str]:
    for widget in screen.query("*"):
        if not widget.region.area or not widget.display:
            continue
        if widget.region.right > screen.size.width:
            yield f"{type(widget).__name__} #{widget.id} reaches beyond the terminal"
        if isinstance(widget, DataTable) and widget.max_scroll_x > 1:  # the last cell is a margin
            yield f"the table #{widget.id} is cut without an ellipsis"
        if isinstance(widget, Lines):
            if is_too_wide(widget):
                yield f"a line of #{widget.id} is cut without an ellipsis"
            text = "".join(part for line in widget._shown for part, _ in line)
            if not text.count(")") <= text.count("(") <= text.count(")") + text.count("…"):
                yield f"#{widget.id} has half a bracket"
