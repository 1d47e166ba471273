"""Terminals that send unexpected bytes, lack UTF-8, or close without a signal."""

from __future__ import annotations

import os
import pty
import select
import signal
import subprocess
import sys
from pathlib import Path

import pytest
from textual import events

from bevel_tui.ui.app import BevelApp
from bevel_tui.ui.base import BaseScreen
from bevel_tui.ui.textual_internals import InputReader
from bevel_tui.ui.typed_path import read_typed_path
from tests.ui.pseudo_terminal import run_in_pseudo_terminal
from tests.ui.terminal import TIMEOUT_SECONDS, environment


@pytest.mark.parametrize(
    "chunks",
    [
        [b"a\x1b[M#\xa7\x2bb"],
        [b"a\x1b[MD\xc3\xa9b"],  # the position is valid UTF-8
        [b"a\x1b[", b"M ", b"qDb"],
        [b"a\xfe\xe4b"],
        [b"a", b"\x1b[9999999999u", b"b"],
    ],
)
def test_stray_bytes_press_no_key(chunks):
    reader = InputReader()
    keys = [event.key for chunk in chunks for event in reader.read(chunk) if isinstance(event, events.Key)]
    assert keys == ["a", "b"]


def test_a_character_and_a_key_may_arrive_in_parts():
    reader = InputReader()
    chunks = (b"\xc3", b"\xbc\x1b[", b"B")
    assert [event.key for chunk in chunks for event in reader.read(chunk)] == ["ü", "down"]


def test_a_terminal_that_closes_without_signal_ends_the_program(tmp_path):
    master, slave = pty.openpty()
    program = subprocess.Popen(
        [sys.executable, "-m", "bevel_tui"],
        env=environment(tmp_path),
        stdin=slave,
        stdout=slave,
        stderr=slave,
        start_new_session=True,  # without a controlling terminal, the kernel sends no SIGHUP
    )
    try:
        os.close(slave)
        written = b""
        while b"Quit" not in written:
            assert select.select([master], [], [], TIMEOUT_SECONDS)[0]
            written += os.read(master, 65536)
        os.close(master)
        assert program.wait(TIMEOUT_SECONDS) == 128 + signal.SIGINT
    finally:
        program.kill()


def test_a_terminal_without_utf8_gets_the_plain_wizard(tmp_path):
    with run_in_pseudo_terminal(tmp_path, PYTHONIOENCODING="iso8859-15") as program:
        program.wait("UTF-8", "What do you want to do?")
        assert "\\u" not in program.written


@pytest.mark.usefixtures("expects_bug")
async def test_a_crash_is_a_failure_and_shows_no_variables(capsys):
    class Broken(BaseScreen):
        def on_mount(self):
            passphrase = "hunter" + str(2)
            raise KeyError(len(passphrase))

    assert await BevelApp(Broken()).run_async(headless=True) == 1
    shown = capsys.readouterr().err
    assert "KeyError" in shown and "hunter2" not in shown


@pytest.mark.parametrize(
    "typed", ["q3 plans/a.yml", '"q3 plans/a.yml" ', r"q3\ plans/a.yml", "file://{}/q3%20plans/a.yml"]
)
def test_a_dropped_file_is_found(typed, tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    assert read_typed_path(typed.format(tmp_path)).absolute() == tmp_path / "q3 plans" / "a.yml"


@pytest.mark.parametrize("name", ["ann's.yaml", "~nobody-at-all/x", "x" * 5000])
def test_an_unusual_name_stays_as_typed(name):
    assert read_typed_path(name) == Path(name)
