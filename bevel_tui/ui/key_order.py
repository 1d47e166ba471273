"""Delivers each key to the widget that has the focus at that point of the input, however fast the keys arrive.

Textual sends each key to the focused widget at once, but handles bindings such as Tab later. If Tab and text arrive
together, the text would go to the previous field. So each key waits until the previous one has been handled.
"""

from __future__ import annotations

import asyncio
from collections import deque
from dataclasses import dataclass
from typing import ClassVar

from textual import events
from textual.binding import Binding, BindingType
from textual.message import Message
from textual.widget import Widget
from textual.widgets import Input

from bevel_tui.ui.textual_internals import GuardedApp

#: seconds until we test whether the widget still exists. A removed widget reports nothing
PATIENCE = 0.5
#: how often a busy machine gets more time before the next key is handled anyway
_EXTENSIONS = 4
#: rounds to wait: a key may cause messages that cause others. Enter submits a field, then the form moves the focus
_ROUNDS = 2


@dataclass
class KeyHandled(Message):
    """Posted after a key. When the application receives it, the key has been handled."""

    number: int
    rounds: int


class OrderedKeys(GuardedApp):
    """An application that handles one key after the other. Outside text fields, j and k stand for Down and Up."""

    BINDINGS: ClassVar[list[BindingType]] = [
        Binding("j", "act_like('down')", "Down", show=False, id="down"),
        Binding("k", "act_like('up')", "Up", show=False, id="up"),
    ]

    _number = 0
    #: the number of the key that is being handled; 0 if there is none
    _handling = 0
    _later: asyncio.TimerHandle | None = None
    #: the widget that reports when the key has been handled
    _asked: Widget | None = None

    def __init__(self) -> None:
        super().__init__()
        self._keys: deque[events.Event] = deque()

    async def on_event(self, event: events.Event) -> None:
        """Handle a key now, or queue it until the previous one is done."""
        if not isinstance(event, events.Key | events.Paste) or event.is_forwarded:
            await super().on_event(event)
        elif self._handling:
            self._keys.append(event)
        else:
            await self._handle_input(event)

    async def _handle_input(self, event: events.Key | events.Paste) -> None:
        if isinstance(event, events.Key) and event.key == "ctrl+j" and event.key not in self.active_bindings:
            # Until the application starts, the terminal turns Enter into a line feed, which is Ctrl+J.
            event = events.Key("enter", "\r")
        is_typed = (isinstance(event, events.Paste) or event.is_printable) and isinstance(self.focused, Input)
        await super().on_event(event)
        if self.is_running and not is_typed:  # typing into a field does not move the focus
            self._handling = self._number = self._number + 1
            self._start_timer(self._number, _EXTENSIONS)
            self._follow(self._number, _ROUNDS)

    async def action_act_like(self, key: str) -> None:
        """Run the action of another key at once. A simulated key would wait behind those that the user has typed since."""
        active = self.active_bindings.get(key)
        if active is not None:
            await self.run_action(active.binding.action, active.node)

    def _follow(self, number: int, rounds: int) -> None:
        self._asked = self.focused or self.screen
        if not self._asked.post_message(KeyHandled(number, rounds)):
            self.call_later(self._release, number)

    def _start_timer(self, number: int, extensions: int) -> None:
        self._later = asyncio.get_running_loop().call_later(PATIENCE, self._handle_timeout, number, extensions)

    def _handle_timeout(self, number: int, extensions: int) -> None:
        if number != self._handling:
            return
        if extensions and self._asked is not None and self._is_there(self._asked):
            self._start_timer(number, extensions - 1)
        else:
            self.call_later(self._release, number)

    def _is_there(self, widget: Widget) -> bool:
        is_on_screen = any(screen is widget or screen in widget.ancestors for screen in self.screen_stack)
        return is_on_screen and widget.is_running

    def on_key_handled(self, message: KeyHandled) -> None:
        """Continue with the next key, after callbacks that may move the focus."""
        message.stop()
        if message.rounds > 1:
            self.call_later(self._follow, message.number, message.rounds - 1)
        else:
            self.call_later(self._release, message.number)

    async def _release(self, number: int) -> None:
        if number != self._handling:
            return
        self._handling = 0
        if self._later is not None:
            self._later.cancel()
        while self._keys and not self._handling:
            await self.on_event(self._keys.popleft())
