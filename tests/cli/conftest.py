"""A fixture that runs bevel-tui as a subprocess with its own home directory."""

from __future__ import annotations

import os
import subprocess
from collections.abc import Callable
from pathlib import Path

import pytest

from tests import preloaded

Run = Callable[..., subprocess.CompletedProcess[str]]


@pytest.fixture
def bevel(tmp_path: Path) -> Run:
    """Run ``bevel-tui ARGUMENTS`` without a terminal; HOME and the XDG directories are the test's own."""

    def run(*arguments: str, timeout: float = 500, **environ: str) -> subprocess.CompletedProcess[str]:
        return preloaded.run(arguments, {**os.environ, **environ}, timeout)

    return run
