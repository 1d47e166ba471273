"""Problems of a preset. The reader, the schema and the rules all report this type."""

from __future__ import annotations

import re
from dataclasses import dataclass
from typing import Literal

#: the place in the document: keys and list positions
YamlPath = tuple[str | int, ...]

#: `PresetProblem.code` of a part that deploys but cannot work. Only a network that already has it may keep it
UNUSABLE = "unusable"

_WORD = re.compile(r"[\w./-]+")


@dataclass(frozen=True, slots=True)
class PresetProblem:
    """A problem of a preset: an `error` or a `warning`. `code` is stable; `message` is one sentence.

    `field` is the field that a mapping lacks (code `missing`), or that a mistyped key resembles (`unknown-key`).
    """

    severity: Literal["error", "warning"]
    code: str
    path: YamlPath
    message: str
    field: str = ""


def error(code: str, path: YamlPath, message: str, field: str = "") -> PresetProblem:
    """A problem that stops a deployment."""
    return PresetProblem("error", code, path, message, field)


def warning(code: str, path: YamlPath, message: str) -> PresetProblem:
    """A problem that the user can accept."""
    return PresetProblem("warning", code, path, message)


def format_path(path: YamlPath) -> str:
    """A YAML path as text: ``organizations[0].besu.validators``. The empty path is ``(document)``."""
    text = ""
    for part in path:
        if isinstance(part, int):
            text += f"[{part}]"
        elif _WORD.fullmatch(part):
            text += f".{printable(part)}" if text else printable(part)
        else:
            text += f'["{printable(part)}"]'
    return text or "(document)"


def printable(text: str, limit: int = 60) -> str:
    """Text from a preset, safe for a terminal: at most `limit` characters, with control characters escaped."""
    shortened = text if len(text) <= limit else f"{text[: limit - 1]}…"
    return "".join(c if c.isprintable() else c.encode("unicode_escape").decode() for c in shortened)
