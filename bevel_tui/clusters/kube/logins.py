"""Runs credential plugins and caches their credentials. Requests, watches, streams and Helm all get them here.

There is no way to know in advance whether a plugin will wait for a person, so that is inferred from its duration and its output.

- A login is *attended* if the user has chosen its context. Such logins run one at a time, and the plugin's output is shown.
  Without a screen, the plugin gets the terminal as with kubectl. A screen is only suspended when the plugin waits or fails.
- A *listing* queries contexts that nobody has chosen. It does not wait for a person, and once a plugin has needed one, it does
  not run that plugin for further users.
"""

from __future__ import annotations

import asyncio
import contextlib
import contextvars
import logging
import os
import time
from collections.abc import AsyncIterator, Iterator
from dataclasses import dataclass, field
from weakref import WeakKeyDictionary

from bevel_tui.clusters.kube.api_errors import AccessError
from bevel_tui.clusters.kube.exec_plugins import Credential, Plugin, PluginRun
from bevel_tui.clusters.terminal import Suspend, get_terminal_user, keep_terminal
from bevel_tui.debug_log import log_duration
from bevel_tui.records.errors import Code
from bevel_tui.tasks import run_tasks

log = logging.getLogger(__name__)

#: seconds after which a plugin is assumed to be waiting for a person, without and with output
SLOW = 10.0
SLOW_WITH_TEXT = 2.0
#: seconds for a login without a terminal, and with one; device codes are valid for 15 minutes
UNATTENDED_LIMIT = 120.0
TERMINAL_LIMIT = 900.0
#: seconds before the expiry at which a credential is renewed
EARLY = 60.0
#: seconds until a plugin runs again: after a quick failure; after a credential that no server has accepted; after an
#: unfinished login. The last doubles each time, so that a night opens few browser tabs.
AFTER_FAILURE = 2.0
AFTER_REFUSAL = 30.0
AFTER_UNFINISHED = 120.0
#: most runs of one program at a time, after it has answered without a person
_RUNS_AT_ONCE = 4
FINISH_LOGIN = (
    "Run the command again in a terminal, and finish the login. On a screen, press Ctrl+P and choose Log in again."
)

is_listing = contextvars.ContextVar("is_listing", default=False)


@contextlib.contextmanager
def listing() -> Iterator[None]:
    """Mark the connections of this context and of its new tasks as a listing. The current context counts as chosen."""
    token = is_listing.set(True)
    try:
        yield
    finally:
        is_listing.reset(token)


@dataclass(slots=True)
class _LoopState:
    """What the logins of one event loop share."""

    person: asyncio.Lock = field(default_factory=asyncio.Lock)
    #: the turns of each program, and their number
    turns: dict[str, asyncio.Semaphore] = field(default_factory=dict)
    widths: dict[str, int] = field(default_factory=dict)
    waiters: int = 0
    #: each time limit, with the seconds that it had left when the first waiter came
    limits: dict[asyncio.Timeout, float | None] = field(default_factory=dict)

    def stop_limits(self) -> None:
        for limit in self.limits:
            when = limit.when()
            if when is not None and not limit.expired():
                self.limits[limit] = when - asyncio.get_running_loop().time()
                limit.reschedule(None)

    def resume_limits(self) -> None:
        for limit, seconds in self.limits.items():
            if seconds is not None and not limit.expired():
                limit.reschedule(asyncio.get_running_loop().time() + seconds)


_loop_states: WeakKeyDictionary[asyncio.AbstractEventLoop, _LoopState] = WeakKeyDictionary()


def _get_loop_state() -> _LoopState:
    return _loop_states.setdefault(asyncio.get_running_loop(), _LoopState())


@contextlib.asynccontextmanager
async def time_limit(seconds: float | None) -> AsyncIterator[asyncio.Timeout]:
    """Like `asyncio.timeout`, but the clock stops while anything is waiting for a login."""
    state = _get_loop_state()
    async with asyncio.timeout(None if state.waiters else seconds) as limit:
        state.limits[limit] = seconds
        try:
            yield limit
        finally:
            del state.limits[limit]


@contextlib.contextmanager
def _stop_time_limits() -> Iterator[None]:
    state = _get_loop_state()
    state.waiters += 1
    state.stop_limits()
    try:
        yield
    finally:
        state.waiters -= 1
        if not state.waiters:
            state.resume_limits()


class Login:
    """The credential of one user entry, and the plugin that renews it. Get it with `find_login`."""

    def __init__(self, plugin: Plugin) -> None:
        self._plugin = plugin
        self._credential: Credential | None = None
        #: time at which the plugin must run again; before `_trusted_until`, a refusal does not change that
        self._due = self._trusted_until = 0.0
        self._failure: AccessError | None = None
        self._pause = AFTER_UNFINISHED
        #: whether the last run took as long as a person does, or used a browser
        self._needs_person = False
        #: whether the plugin has had the terminal since its last success
        self._was_handed_over = False
        self._attempt: _Attempt | None = None
        self._attending: asyncio.Task[None] | None = None

    @property
    def due(self) -> float:
        """The time at which the credential is renewed, in seconds since the epoch."""
        return self._due

    async def get(self, *, is_chosen: bool) -> Credential:
        """Return a valid credential. Only a caller without one waits for the plugin. Raises AccessError."""
        is_due = time.time() >= self._due
        if self._credential is not None and time.time() < self._credential.expires:
            if is_due and not self._is_running():
                self._renew_in_background(is_chosen=is_chosen)
            return self._credential
        is_second_try = self._failure is not None and self._is_running()
        if is_due or is_second_try:
            with _stop_time_limits():
                await (self._join_attending(is_asked=False) if is_chosen else self._ask_quietly())
        if self._credential is not None and (self._failure is None or time.time() < self._credential.expires):
            return self._credential
        raise (self._failure or self._describe_unfinished()).with_traceback(None)

    def refuse(self, credential: Credential) -> None:
        """Note that a server has refused a credential, so that `get` renews it."""
        if credential is self._credential and (credential.is_accepted or time.time() >= self._trusted_until):
            self._credential = None
            self._trusted_until = time.time() + AFTER_REFUSAL
            self._due = self._due if self._failure else 0.0

    async def log_in(self) -> None:
        """Run the plugin on the terminal now, because the user asks for it. Raises AccessError."""
        with _stop_time_limits():
            await self._join_attending(is_asked=True)
        if self._failure is not None:
            raise self._failure

    def _is_running(self) -> bool:
        tasks = (self._attending, self._attempt.task if self._attempt else None)
        return any(task is not None and not task.done() for task in tasks)

    def _renew_in_background(self, *, is_chosen: bool) -> None:
        """Start the plugin without waiting for it, so that a slow login cannot delay a request such as a Lease's renewal."""
        if is_chosen:
            self._attending = asyncio.create_task(self._attend(is_asked=False), name="login")
        elif self._plugin.mode != "Always":
            self._attempt = self._start(has_terminal=False, is_chosen=False)

    async def _ask_quietly(self) -> None:
        if self._attempt is None or self._attempt.task.done():
            if self._plugin.mode == "Always":
                self._failure = self._describe_unfinished("It needs your input.")
                return
            self._attempt = self._start(has_terminal=False, is_chosen=False)
        await self._attempt.slow.wait()
        if not self._attempt.task.done():  # it goes on, because the user may have the browser's tab before them
            raise self._describe_unfinished(*self._attempt.run.list_last_lines())

    async def _join_attending(self, *, is_asked: bool) -> None:
        if self._attending is None or self._attending.done():
            self._attending = asyncio.create_task(self._attend(is_asked=is_asked), name="login")
        await asyncio.shield(self._attending)

    async def _attend(self, *, is_asked: bool) -> None:
        async with _get_loop_state().person:
            user = get_terminal_user()
            if self._attempt is not None and not self._attempt.task.done():
                await self._show(self._attempt, user.suspend or keep_terminal)
            elif time.time() < self._due and not is_asked:
                return  # a listing was faster
            elif is_asked:  # without `suspend`, the caller has freed the terminal
                await self._hand_over(user.suspend or keep_terminal)
            elif user.suspend is None:
                await self._show(self._start(has_terminal=False), keep_terminal)
            elif not user.is_full_screen or self._plugin.mode == "Always":
                await self._hand_over(user.suspend)
            else:
                await self._show(self._start(has_terminal=False), user.suspend)
                if self._failure and self._failure.state == "plugin-failed" and not self._was_handed_over:
                    await self._hand_over(user.suspend)  # it may have wanted to ask something

    async def _hand_over(self, suspend: Suspend) -> None:
        """Run the plugin with the terminal."""
        attempt = self._start(has_terminal=True)
        self._was_handed_over = True
        with suspend(attempt.give_up):
            await asyncio.wait([attempt.task])

    async def _show(self, attempt: _Attempt, suspend: Suspend) -> None:
        """Wait for a run without the terminal. Show its text if it takes long."""
        attempt.is_chosen = True
        await asyncio.wait([attempt.task], timeout=SLOW_WITH_TEXT)
        async with run_tasks(attempt.run.spoke.wait(), attempt.slow.wait()) as signs:
            await asyncio.wait(signs, return_when=asyncio.FIRST_COMPLETED)
        if not attempt.task.done():
            with suspend(attempt.give_up):
                attempt.run.show_text()
                await asyncio.wait([attempt.task])

    def _start(self, *, has_terminal: bool, is_chosen: bool = True) -> _Attempt:
        self._attempt = attempt = _Attempt(PluginRun(self._plugin, has_terminal=has_terminal), is_chosen)
        attempt.task = asyncio.create_task(self._run(attempt), name="credential plugin")
        attempt.task.add_done_callback(lambda _: attempt.slow.set())
        return attempt

    async def _run(self, attempt: _Attempt) -> None:
        """Run the plugin in its turn, and store the result."""
        state = _get_loop_state()
        program = self._plugin.command
        turns = state.turns.setdefault(program, asyncio.Semaphore(1))
        if not attempt.is_chosen:
            await asyncio.sleep(0.05)  # the current context goes first
        async with turns:
            if not attempt.is_chosen and self._is_held_back():
                self._failure = self._describe_unfinished("It has not begun, because it may open another browser tab.")
                return
            running = asyncio.create_task(self._store_result(attempt), name="credential plugin")
            await asyncio.wait([running], timeout=SLOW)
            is_slow = not running.done() or attempt.slow.is_set()
            self._needs_person = is_slow or (self._failure is None and attempt.run.has_named_browser())
        if is_slow:
            attempt.slow.set()
        elif not self._needs_person and self._failure is None and state.widths.setdefault(program, 1) < _RUNS_AT_ONCE:
            state.widths[program] += 1
            turns.release()
        await running

    def _is_held_back(self) -> bool:
        """Whether another entry of the program shows that this one would open one more browser tab."""
        is_new = self._due == self._trusted_until == 0.0  # it has never run
        return any(
            other._needs_person and (is_new or other._is_running() or other._failure is not None)
            for other in _logins.values()
            if other is not self and other._plugin.command == self._plugin.command
        )

    async def _store_result(self, attempt: _Attempt) -> None:
        seconds = TERMINAL_LIMIT if os.isatty(0) else UNATTENDED_LIMIT
        try:
            async with asyncio.timeout(seconds) as attempt.limit:
                with log_duration(log, f"Credential plugin {self._plugin.command}"):
                    self._keep(await attempt.run.run())
        except TimeoutError:
            self._note_failure(self._describe_unfinished(*attempt.run.list_last_lines()))
        except AccessError as error:
            self._note_failure(self._describe_unfinished(*error.details) if attempt.slow.is_set() else error)

    def _keep(self, credential: Credential) -> None:
        now = time.time()
        former = self._credential
        if credential.expires <= now:  # the clocks differ, so only the server can tell
            credential.expires = now + SLOW
        # a plugin with a cache repeats its credential until the very end
        is_repeated = former is not None and (former.token, former.pair) == (credential.token, credential.pair)
        self._due = credential.expires - (0.0 if is_repeated else min(EARLY, (credential.expires - now) / 4))
        self._credential = credential
        self._failure = None
        self._pause = AFTER_UNFINISHED
        self._was_handed_over = False
        if former is not None:  # no refusal has led to this one
            self._trusted_until = 0.0

    def _note_failure(self, error: AccessError) -> None:
        self._failure = error
        self._due = time.time() + AFTER_FAILURE
        if error.state == "login":
            self._due, self._pause = time.time() + self._pause, self._pause * 2

    def _describe_unfinished(self, *details: str) -> AccessError:
        message = f"The login with the credential plugin {self._plugin.command!r} is not finished."
        return AccessError(Code.ACCESS_DENIED, "login", message, details=details, remedy=FINISH_LOGIN)


@dataclass(slots=True)
class _Attempt:
    """A run of a plugin, from its wait for a turn to its result."""

    run: PluginRun
    is_chosen: bool
    task: asyncio.Task[None] = field(init=False)
    limit: asyncio.Timeout | None = None
    #: set when it has ended, or seems to wait for a person
    slow: asyncio.Event = field(default_factory=asyncio.Event)

    def give_up(self) -> None:
        """End the login as unfinished."""
        self.slow.set()
        if self.limit is not None:
            with contextlib.suppress(RuntimeError):  # it has just ended
                self.limit.reschedule(0)


_logins: dict[str, Login] = {}


def find_login(plugin: Plugin) -> Login:
    """Return the one login of this process for a plugin."""
    return _logins.setdefault(plugin.key, Login(plugin))


async def wait_for_logins() -> None:
    """Wait for the attended logins that have begun. The end of the event loop would kill them, and the next one would ask again."""
    async with _get_loop_state().person:
        pass


async def repeat_unfinished_logins() -> int:
    """Begin again each login that has failed or still waits, and return their number. Raises AccessError."""
    logins = [login for login in _logins.values() if login._failure is not None or login._is_running()]
    for login in logins:
        await login.log_in()
    return len(logins)
