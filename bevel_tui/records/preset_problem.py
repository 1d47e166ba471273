"""The record for errors and warnings in a preset, which the loader, the schema and the rules all report."""

from __future__ import annotations

from collections.abc import Callable, Iterator
from dataclasses import dataclass
from typing import Literal

from bevel_tui.text.printable import printable
from bevel_tui.text.yaml_paths import YamlPath

#: `PresetProblem.code` for a component that deploys but cannot work; only allowed in a network that already has it
UNUSABLE = "unusable"
#: `PresetProblem.code` for a value that the next program would reject. Earlier versions accepted such values, so a
#: network that already has one can still be inspected, changed and removed.
REJECTED = "value-rejected"


@dataclass(frozen=True, slots=True)
class PresetProblem:
    """An error or warning in a preset. `code` is stable, and `message` is one sentence.

    `field` is the missing field (code `missing`), or the field that a mistyped key resembles (code `unknown-key`).
    """

    severity: Literal["error", "warning"]
    code: str
    path: YamlPath
    message: str
    field: str = ""


def error(code: str, path: YamlPath, message: str, field: str = "") -> PresetProblem:
    """Return a problem that blocks the deployment."""
    return PresetProblem("error", code, path, message, field)


def warning(code: str, path: YamlPath, message: str) -> PresetProblem:
    """Return a problem that the user can choose to accept."""
    return PresetProblem("warning", code, path, message)


def check_value(
    path: YamlPath, value: str | None, find_problem: Callable[[str], str | None]
) -> Iterator[PresetProblem]:
    """Yield a `REJECTED` error if the field at `path` is set and `find_problem` returns a message for its value."""
    message = None if value is None else find_problem(value)
    if message:
        yield error(REJECTED, path, printable(message, 2000))
