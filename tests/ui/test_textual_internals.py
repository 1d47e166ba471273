"""`ui/textual_internals.py` relies on private names of Textual. These tests notice when a release changes them."""

from __future__ import annotations

import asyncio
import inspect
import pkgutil
from importlib import import_module

import pytest
from textual.app import App
from textual.drivers.linux_driver import LinuxDriver
from textual.screen import Screen
from textual.widgets import DataTable, Label
from textual.worker import WorkerState

import bevel_tui.ui
from bevel_tui.ui import textual_internals


def list_private_overrides(module):
    """(our method, Textual's) for each private method of Textual that a class of the module replaces."""
    for own_class in vars(module).values():
        if inspect.isclass(own_class) and own_class.__module__ == module.__name__:
            bases = [base for base in own_class.__mro__ if base.__module__.startswith("textual.")]
            for name, method in vars(own_class).items():
                if inspect.isfunction(method) and name.startswith("_") and not name.startswith("__"):
                    yield from ((method, vars(base)[name]) for base in bases if name in vars(base))


def test_no_other_module_overrides_a_private_method():
    names = [module.name for module in pkgutil.walk_packages(bevel_tui.ui.__path__, "bevel_tui.ui.")]
    modules = [import_module(name) for name in names if name != textual_internals.__name__]
    assert [ours.__qualname__ for module in modules for ours, _ in list_private_overrides(module)] == []


def test_textual_still_has_the_overridden_methods():
    overrides = dict(list_private_overrides(textual_internals))
    assert {ours.__name__ for ours in overrides} == {"_handle_exception", "_fatal_error", "_screen_resized"}
    for ours, theirs in overrides.items():
        assert list(inspect.signature(ours).parameters) == list(inspect.signature(theirs).parameters)


@pytest.mark.parametrize(
    ("owner", "use"),
    [
        (App, "self._handle_exception("),
        (App._handle_exception, "self._fatal_error()"),
        (App.exit, "self._exit = True"),
        (App, "._pruning = True"),
        (App, "._screen_resized("),
        (Screen.__init__, "self._compositor = "),
        (DataTable.clear, "self._clear_caches()"),
        (LinuxDriver.stop_application_mode, "self.attrs_before"),
        (LinuxDriver, "self.run_input_thread()"),
        (LinuxDriver.start_application_mode, "WriterThread(self._file)"),
        (LinuxDriver.start_application_mode, "self._enable_mouse_support()"),
    ],
)
def test_textual_still_uses_the_private_names(owner, use):
    assert use in inspect.getsource(owner)


async def test_a_worker_of_a_closing_screen_does_not_crash_the_app():
    is_closing, has_searched = asyncio.Event(), asyncio.Event()

    class SlowLabel(Label):
        async def on_unmount(self):
            is_closing.set()
            await has_searched.wait()

    async def search():
        await is_closing.wait()
        has_searched.set()
        screen.query_one("#removed")

    app, screen = textual_internals.GuardedApp(), Screen()
    async with app.run_test():
        await app.push_screen(screen)
        await screen.mount(SlowLabel())
        worker = screen.run_worker(search())
        await app.pop_screen()
        assert (worker.state, app.return_code) == (WorkerState.ERROR, None)
