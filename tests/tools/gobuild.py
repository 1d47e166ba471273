"""Programs that tests run against and that are built from Go source: once into the user's cache, then found there.

Building takes Go and minutes; using it takes neither. What is found is never built: the default test command must run
without Go. `.ci/run` builds, by `python -m` of the module of each program.
"""

from __future__ import annotations

import os
import shutil
import subprocess
import sys
from pathlib import Path


def locate_in_cache(folder: str, program: str) -> Path:
    """Where a program belongs, in a folder that names all that it is built from."""
    cache = os.environ.get("BEVEL_TUI_TEST_CACHE") or os.environ.get("XDG_CACHE_HOME") or str(Path.home() / ".cache")
    return Path(cache) / "bevel-tui-tests" / folder / program


def build(source: Path, target: Path) -> None:
    """Build the main package of a module's folder; `target` appears whole. Raises CalledProcessError."""
    part = target.with_suffix(".part")
    # inlining and debug information take much of the compiler's time, and the tests need neither
    command = [
        "go",
        "build",
        "-trimpath",
        "-buildvcs=false",
        "-gcflags=all=-l -dwarf=false",
        "-ldflags=-s -w",
        "-o",
        str(part),
        ".",
    ]
    subprocess.run(command, cwd=source, check=True, env={**os.environ, "CGO_ENABLED": "0"})
    part.replace(target)


def require_go(skipped: str) -> None:
    """End with a sentence where Go is not installed; `skipped` are the tests that stay so."""
    if shutil.which("go") is None:
        sys.exit(f"Go is not installed: {skipped} stay skipped")
