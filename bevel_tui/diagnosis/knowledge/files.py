"""Read the TOML files of the knowledge base.

Each file is parsed on first use, because diagnosing a healthy network requires only a few of them.
"""

from __future__ import annotations

import re
import tomllib
from functools import cache
from pathlib import Path
from typing import Any

FOLDER = Path(__file__).parent
#: ``<<name>>`` refers to a remedy or pattern in shared.toml
REFERENCE = re.compile(r"<<([a-z-]+)>>")
_LINE_BREAK = re.compile(r"(?:^|\n) +")


@cache
def read_file(name: str) -> dict[str, Any]:
    """Parse a TOML file. `name` is its path relative to the knowledge base, without the extension."""
    return tomllib.loads((FOLDER / f"{name}.toml").read_text(encoding="utf-8"))


def expand_pattern(pattern: str) -> str:
    """Join the lines of a multi-line pattern, and expand its ``<<name>>`` references."""
    joined = _LINE_BREAK.sub("", pattern) if pattern.startswith("  ") else pattern
    return REFERENCE.sub(lambda reference: expand_pattern(read_file("shared")["patterns"][reference[1]]), joined)
