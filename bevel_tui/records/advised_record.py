"""The base of the public records that have a `command`, and usually a `remedy`.

These fields are strings. A record that this process created also keeps the values that they were rendered from.
The strings of a stored record are parsed back into values, so that they can get this machine's kubeconfig.
"""

from __future__ import annotations

import re
import shlex
from dataclasses import replace
from typing import Self

from pydantic import BaseModel, ConfigDict, PrivateAttr

from bevel_tui.records.commands import ANY_PRESET, CommandAccess, ShellCommand
from bevel_tui.records.remedy import Remedy, make_remedy
from bevel_tui.text.shell import SHELL_WORD

#: a result of `shell.quoted`, without the punctuation of the sentence around it
_VALUE = r"""(?:[\w./:=+%@-]*[\w/]|(?:'[^']*'|"[^"$`\\]*")+)"""
_OPTION = re.compile(rf" (--kubeconfig|--context|--kube-context|-n) ({_VALUE})(?= |$)")
#: the part of a command in a sentence that selects its cluster
_SELECTION = re.compile(
    rf"((?:kubectl|helm|bevel-tui restore FILE --key KEY-FILE) --(?:kube-)?context (?>{_VALUE}))(?! --kubeconfig)"
)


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


def parse_remedy(text: str, command: str | None) -> Remedy:
    """Parse the fields `remedy` and `command`."""
    pieces = enumerate(_SELECTION.split(text))
    return Remedy(tuple(_parse_step(piece) if index % 2 else piece for index, piece in pieces), parse_command(command))


def parse_command(text: str | None) -> ShellCommand | None:
    """Parse a command line. Return None if it is empty."""
    words = SHELL_WORD.findall(text or "")
    if "&&" not in words and words and words[0].startswith("(") and words[-1].endswith(")"):
        return parse_command(" ".join(words)[1:-1])  # `render` puts the parentheses back
    operator = next((one for one in ("&&", "||", "|") if one in words), None)
    if operator is None:
        return _parse_step(" ".join(words)) if words else None
    position = words.index(operator)
    first = parse_command(" ".join(words[:position]))
    rest = parse_command(" ".join(words[position + 1 :]))
    if first is None or rest is None:
        return first or rest
    if operator == "&&":
        return first.and_then(rest)
    return replace(first, otherwise=rest) if operator == "||" else replace(first, pipe=rest)


def _parse_step(text: str) -> ShellCommand:
    program, *arguments = SHELL_WORD.findall(text)
    if program == "bevel-tui" and arguments[:1] != ["restore"]:
        if arguments[1:3] == ["--preset", ANY_PRESET]:  # as versions up to 0.11 have stored it
            return ShellCommand(program, (arguments[0], *arguments[3:]), network=ANY_PRESET)
        network = arguments.pop(1) if len(arguments) > 1 and not arguments[1].startswith("-") else ""
        return ShellCommand(program, tuple(arguments), network=network)
    if program not in {"kubectl", "helm", "bevel-tui"}:
        return ShellCommand(program, tuple(arguments))
    options = {}
    # After the verb of kubectl or helm, the same options can belong to another program, as in `kubectl exec`.
    find_option = _OPTION.search if program == "bevel-tui" else _OPTION.match
    while option := find_option(text, len(program)):
        options[option[1]] = shlex.split(option[2])[0]
        text = text[: option.start()] + text[option.end() :]
    access = CommandAccess(options.get("--context") or options.get("--kube-context", ""), options.get("--kubeconfig"))
    return ShellCommand(program, tuple(SHELL_WORD.findall(text)[1:]), options.get("-n"), access=access)
