"""The base of the public records that have a `command`, and usually a `remedy`.

These fields are strings. A record that this process created also keeps the values that they were rendered from.
"""

from __future__ import annotations

from typing import Self

from pydantic import BaseModel, ConfigDict, PrivateAttr

from bevel_tui.records.command_parsing import parse_remedy
from bevel_tui.records.commands import ShellCommand
from bevel_tui.records.remedy import Remedy, make_remedy


class AdvisedRecord(BaseModel):
    """A finding, a check result or a repair action."""

    model_config = ConfigDict(frozen=True, extra="forbid")

    _advice: Remedy = PrivateAttr(default=Remedy())

    @property
    def advice(self) -> Remedy:
        """The remedy and command as a value. If the record was stored, this parses its text."""
        text = self.__dict__.get("remedy") or ""
        command = self.__dict__["command"]
        if self._advice.render() == (text, command):
            return self._advice
        return parse_remedy(text, command)

    def with_advice(self, advice: str | Remedy | None, command: ShellCommand | None = None) -> Self:
        """Return a copy whose fields are rendered from these values. Without `advice`, it keeps its `remedy`."""
        remedy = make_remedy("" if advice is None else advice, command)
        copy = self.model_copy(update=self._render_fields(remedy))
        copy._advice = remedy
        return copy

    def _render_fields(self, remedy: Remedy) -> dict[str, object]:
        text, command = remedy.render()
        return {"remedy": text, "command": command} if text else {"command": command}

    def __eq__(self, other: object) -> bool:
        """Compare only the public fields, so that a record that was saved and loaded equals the original."""
        return type(other) is type(self) and self.__dict__ == other.__dict__

    def __hash__(self) -> int:
        return hash(tuple(self.__dict__.values()))
