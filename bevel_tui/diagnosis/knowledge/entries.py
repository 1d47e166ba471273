"""The format of the tables of messages, their loader and their matcher.

A table is an ordered list, and its first match counts. An entry that a more general one hides would never be noticed, so each entry
has a real example, and a test shows that the entry is the first to match it. Patterns are compiled on first use.

The tables are frozen: they find few remedies for new faults. Add entries only for Bevel's charts and the ledgers.
"""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator, Mapping
from dataclasses import dataclass, field
from functools import cache, cached_property
from typing import TYPE_CHECKING, Any

from bevel_tui.diagnosis.knowledge.advice import Advice, compose_advice, list_placeholders
from bevel_tui.diagnosis.knowledge.files import expand_pattern, read_file
from bevel_tui.records.findings import LogClaim, Severity

if TYPE_CHECKING:
    from bevel_tui.platforms.common.log_pattern import LogPattern


@dataclass(frozen=True, eq=False)
class Entry:
    """An ``[[entry]]`` of a table. Its texts may use the groups of its patterns as placeholders.

    It holds no `Problem`, because its texts are templates: a rule chooses the remedy by the reporter's role, and fills it in.
    """

    #: unique in its table
    id: str
    #: where the example is from
    source: str
    #: a real message, or a part of one. Names and times may be replaced
    example: str
    #: regular expressions, which ignore case. An indented pattern may have several lines, which are joined
    match: tuple[str, ...]
    #: the code of the finding, the end of its sentence, its remedy, and the arguments of its kubectl command
    code: str = ""
    cause: str = ""
    remedy: Advice = field(default_factory=Advice)
    command: str = ""
    severity: Severity | None = None
    #: remedies by the role of the reporter, and ``other`` for all others
    remedies: Mapping[str, Advice] = field(default_factory=dict)
    #: the problem never ends without a change
    is_final: bool = False
    #: the pattern says what has failed, so the remedy only applies if the message gives no further reason
    is_symptom: bool = False
    #: the entry only knows who has failed. The group `why` may have a remedy of its own
    has_own_reason: bool = False
    #: programs use the same words for their own data, so the remedy only applies if the message mentions a setting
    needs_setting: bool = False
    #: logs: a pattern that another line must match, one for a later line that ends the problem, and the minimum number of matches
    also: str = ""
    over: str = ""
    times: int = 1
    #: logs of running containers: the finding is dropped if a measurement contradicts this
    claim: LogClaim | None = None
    #: the problem is reported once for all pods of a namespace
    is_shared: bool = False
    #: set by the loader and the platforms, not in a file
    flags: re.RegexFlag = re.IGNORECASE
    reasons: tuple[LogPattern, ...] = ()

    @cached_property
    def patterns(self) -> tuple[re.Pattern[str], ...]:
        return tuple(re.compile(expand_pattern(pattern), self.flags) for pattern in self.match)

    @property
    def quotes_message(self) -> bool:
        """Whether the cause has the placeholder for the whole message."""
        return "message" in list_placeholders(self.cause)

    def search(self, text: str) -> re.Match[str] | None:
        """Return the match of the first pattern that is found in a text."""
        for pattern in self.patterns:
            match = pattern.search(text)
            if match:
                return match
        return None

    def has_context(self, lines: Iterable[str]) -> bool:
        """Whether a log has the other line that the entry requires."""
        return not self.also or any(map(compile_pattern(self.also).search, lines))

    def is_ended_by(self, line: str) -> bool:
        """Whether a line shows that the problem has ended."""
        return bool(self.over) and compile_pattern(self.over).search(line) is not None


@cache
def compile_pattern(pattern: str) -> re.Pattern[str]:
    """Compile a pattern in the notation of the tables."""
    return re.compile(expand_pattern(pattern), re.IGNORECASE)


@cache
def load_table(name: str) -> tuple[Entry, ...]:
    """Return the entries of a table, such as ``errors`` or ``events/pull``."""
    # the message of an event may have several lines; logs are searched line by line
    flags = re.IGNORECASE | re.DOTALL if name.startswith("events/") else re.IGNORECASE
    return tuple(_build_entry(fields, flags) for fields in read_file(name)["entry"])


def _build_entry(fields: Mapping[str, Any], flags: re.RegexFlag) -> Entry:
    converted: dict[str, Any] = {
        **fields,
        "match": (fields["match"],) if isinstance(fields["match"], str) else tuple(fields["match"]),
        "remedy": compose_advice(fields.get("remedy", "")),
        "remedies": {role: compose_advice(text) for role, text in fields.get("remedies", {}).items()},
    }
    return Entry(**converted, flags=flags)


def match_entries(entries: Iterable[Entry], text: str) -> Iterator[tuple[Entry, re.Match[str]]]:
    """Yield the entries that match a text, in their order, each with its match."""
    for entry in entries:
        match = entry.search(text)
        if match:
            yield entry, match
