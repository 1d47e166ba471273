"""The table in docs/reference/scripting.md matches the exit codes in the source."""

from __future__ import annotations

import re
from pathlib import Path

from bevel_tui.records.errors import ExitCode

PAGE = (Path(__file__).parents[3] / "docs" / "reference" / "scripting.md").read_text(encoding="utf-8")


def test_every_exit_code_is_documented():
    rows = re.findall(r"^\| (\d+) \| `(\w+)` \|", PAGE, re.MULTILINE)
    assert rows == [(str(int(code)), code.name) for code in ExitCode]
