"""What to do about a problem, and how well the evidence supports it.

Each stage of a diagnosis can add a candidate to a finding, and `choose_remedy` picks one. Stages compare a remedy's
`basis` and `tags`, so rewording it cannot change a diagnosis.
"""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass, replace
from enum import IntEnum
from string import Formatter

from bevel_tui.records.commands import CommandAccess, ShellCommand, next_command
from bevel_tui.records.invocation import Invocation, get_invocation

#: Text such as the knowledge base's can name these commands in backticks, because they need only a network. `deploy` and
#: `close` are left out, because with the user's file they would also apply edits that were never deployed.
_NAMED_COMMAND = r"(?<=`)bevel-tui (certificates|check|connect|diagnose|dns|doctor|plan|renew|status)(?=`)"
_SENTENCE_END = re.compile(r"(?<=\.)(?= )|(?=\n)")


class Basis(IntEnum):
    """The evidence for a remedy, weakest first."""

    GENERAL = 0  # only the kind of failure
    MESSAGE = 1  # a known message or state
    OBJECTS = 2  # the objects that the message names
    RELATED = 3  # another source, such as the server's log, an event or the other nodes
    TRACE = 4  # observed connections that locate the fault


@dataclass(frozen=True, slots=True)
class Remedy:
    """Advice, and the command that applies it. `tags` name the shared remedies that it includes.

    ``+`` joins it with text, with a command that belongs in the text, or with another remedy.
    """

    words: str | tuple[str | ShellCommand, ...] = ""
    command: ShellCommand | None = None
    basis: Basis = Basis.MESSAGE
    tags: frozenset[str] = frozenset()

    @property
    def parts(self) -> tuple[str | ShellCommand, ...]:
        return (self.words,) if isinstance(self.words, str) else self.words

    @property
    def text(self) -> str:
        return "".join(part if isinstance(part, str) else part.render() for part in self.parts)

    def render(self) -> tuple[str, str | None]:
        """Return the public fields `remedy` and `command`."""
        return self.text, self.command.render() if self.command else None

    def bind(self, access: CommandAccess | None) -> Remedy:
        """Return the remedy with all of its commands bound to a cluster."""
        parts = tuple(part if isinstance(part, str) else part.bind(access) for part in self.parts)
        return replace(self, words=parts, command=self.command and self.command.bind(access))

    def complete(self, invocation: Invocation) -> Remedy:
        """Return the remedy with the options of `invocation` in all of its commands, including those in backticks.

        After a rehearsal, commands that need its clusters are left out. They would fail, or act on real clusters.
        """
        pieces = _split_named_commands(self.parts)
        command = self.command
        if invocation.is_rehearsal:
            pieces = _drop_cluster_sentences(pieces)
            command = None if command and command.needs_clusters else command
        parts = tuple(part if isinstance(part, str) else part.complete(invocation) for part in pieces)
        return replace(self, words=parts, command=command and command.complete(invocation))

    def spell(self) -> str:
        """Return the text for the user to read, with the options of the running command."""
        return self.complete(get_invocation()).text

    def fill(self, **values: object) -> Remedy:
        """Return the remedy with its placeholders filled in. A command remains a value."""
        parts: list[str | ShellCommand] = []
        for literal, name, _, _ in Formatter().parse(self.text):
            value = values[name] if name else ""
            parts += literal, value if isinstance(value, ShellCommand) else str(value)
        return replace(self, words=tuple(parts)) if list_placeholders(self.text) else self

    def includes(self, *shared: Remedy) -> bool:
        """Return whether any of the `shared` remedies is part of this one."""
        return any(remedy.tags <= self.tags for remedy in shared)

    def __str__(self) -> str:
        return self.text

    def __bool__(self) -> bool:
        return any(self.parts)

    def __add__(self, other: str | ShellCommand | Remedy) -> Remedy:
        if isinstance(other, Remedy):
            basis = min(self.basis, other.basis)
            return Remedy(self.parts + other.parts, self.command or other.command, basis, self.tags | other.tags)
        return replace(self, words=(*self.parts, other))

    def __radd__(self, other: str) -> Remedy:
        return replace(self, words=(other, *self.parts))


@dataclass(frozen=True, slots=True)
class Explanation:
    """A cause with its remedy, before it is attributed to an object. `is_final` means that waiting will not help."""

    cause: str = ""
    remedy: Remedy = Remedy()
    code: str = ""
    is_final: bool = False

    def advise(self, advice: str | Remedy) -> Explanation:
        """Return a copy with other advice, but the same command."""
        return replace(self, remedy=make_remedy(advice, self.remedy.command))


def _split_named_commands(parts: Sequence[str | ShellCommand]) -> Iterator[str | ShellCommand]:
    for part in parts:
        if isinstance(part, str):
            for index, piece in enumerate(re.split(_NAMED_COMMAND, part)):
                yield next_command(piece) if index % 2 else piece
        else:
            yield part


def _drop_cluster_sentences(parts: Iterable[str | ShellCommand]) -> Iterator[str | ShellCommand]:
    """Yield the parts, except for the sentences that contain a command that needs the clusters."""
    sentences: list[list[str | ShellCommand]] = [[]]
    for part in parts:
        first, *others = _SENTENCE_END.split(part) if isinstance(part, str) else (part,)
        sentences[-1].append(first)
        sentences += ([text] for text in others)
    is_first = True
    for start, *rest in sentences:
        if not any(isinstance(part, ShellCommand) and part.needs_clusters for part in (start, *rest)):
            yield start.lstrip() if is_first and isinstance(start, str) else start
            yield from rest
            is_first = False


def advise(*parts: str | ShellCommand) -> Remedy:
    """Return a remedy whose text contains commands."""
    return Remedy(parts)


def join_advice(separator: str, items: Iterable[str | ShellCommand | Remedy]) -> Remedy:
    """Like `str.join`, but the commands remain values."""
    joined = Remedy()
    for item in items:
        joined = joined + separator + item if joined else joined + item
    return joined


def make_remedy(advice: str | Remedy, command: ShellCommand | None = None) -> Remedy:
    """Return `advice` as a remedy, with `command` if one is given."""
    return Remedy(advice, command) if isinstance(advice, str) else replace(advice, command=command or advice.command)


def choose_remedy(candidates: Sequence[Remedy]) -> Remedy:
    """Return the candidate with the strongest basis. If it has no command, it gets that of the next best.

    Among equals, the last one wins, because it refines the earlier ones.
    """
    *others, best = sorted(candidates, key=lambda remedy: remedy.basis)
    commands = (other.command for other in reversed(others) if other.command)
    return best if best.command or not others else replace(best, command=next(commands, None))


def list_placeholders(text: str) -> list[str]:
    """Return the names of the placeholders in a format string, such as ``host`` for ``{host}``."""
    return [name for _, name, _, _ in Formatter().parse(text) if name]
