"""The base of the public records that have a `remedy` and a `command`.

These fields are strings. A record that this process created also keeps the values that they were rendered from.
"""

from __future__ import annotations

from typing import Self

from pydantic import BaseModel, ConfigDict, PrivateAttr

from bevel_tui.records.command_parsing import parse_remedy
from bevel_tui.records.commands import ShellCommand
from bevel_tui.records.remedy import Remedy, make_remedy


class AdvisedRecord(BaseModel):
    model_config = ConfigDict(frozen=True, extra="forbid")

    _advice: Remedy = PrivateAttr(default=Remedy())

    @property
    def advice(self) -> Remedy:
        """The remedy and command as a value. If the record was stored, this parses its text."""
        text, command = self.__dict__["remedy"] or "", self.__dict__["command"]
        if self._advice.render() == (text, command):
            return self._advice
        return parse_remedy(text, command)

    def with_advice(self, advice: str | Remedy | None, command: ShellCommand | None = None) -> Self:
        """Return a copy whose `remedy`, `command` and, if it has one, `effect` are rendered from these values."""
        remedy = make_remedy("" if advice is None else advice, command)
        text, command_line = remedy.render()
        fields = {"remedy": text or self.__dict__["remedy"], "command": command_line}
        if "effect" in self.__dict__:
            fields["effect"] = remedy.command and remedy.command.effect
        copy = self.model_copy(update=fields)
        copy._advice = remedy
        return copy

    def __eq__(self, other: object) -> bool:
        """Compare only the public fields, so that a record that was saved and loaded equals the original."""
        return type(other) is type(self) and self.__dict__ == other.__dict__

    def __hash__(self) -> int:
        return hash(tuple(self.__dict__.values()))
