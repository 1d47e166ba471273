"""What the program says on an operating system that it does not support."""

import sys

import pytest

from bevel_tui import launch


def test_windows_gets_one_sentence_that_names_wsl(monkeypatch, capsys):
    monkeypatch.setattr(sys, "argv", ["bevel-tui", "demo"])
    with monkeypatch.context() as patch, pytest.raises(SystemExit) as ended:
        patch.setattr(sys, "platform", "win32")
        launch.main()
    (line,) = capsys.readouterr().err.splitlines()
    assert (ended.value.code, "WSL" in line) == (2, True)
