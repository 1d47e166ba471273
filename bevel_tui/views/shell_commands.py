"""Find the shell commands in a sentence, so that wrapping never inserts a line break into one.

Remedies are plain text in events and in the API, so commands carry no markup. When in doubt, more text counts as part
of a command, because a long line is harmless while half a command may not be.
"""

from __future__ import annotations

import re
from collections.abc import Iterator

from bevel_tui.records.text.shell import SHELL_WORD

#: tell a command from a sentence whose subject is bevel-tui
_SUBCOMMANDS = (
    "adopt|apply|backup|bundle|certificates|check|cleanup|close|completion|connect|contract|dashboard|demo|"
    "deploy|destroy|diagnose|dns|doctor|export|handoff|help|images|import|ledger|logs|mcp|paths|plan|presets|"
    "renew|report|restore|sandbox|schema|setup|status|up|version"
)
_TOOL_VERBS = (
    "annotate|apply|auth|config|create|delete|describe|drain|edit|exec|get|history|install|label|list|logs|patch|"
    "port-forward|pull|repo|rollback|rollout|scale|set|status|taint|top|uncordon|uninstall|upgrade"
)
_PROGRAMS = "age-keygen|aws|az|cd|chmod|curl|dig|docker|doctl|flux|gcloud|helm|kubectl|nsupdate|openssl|pip|podman|sudo|uv|vault"
_START = re.compile(
    rf"""[('"]?(?:\w+=\S+\ )*(?:
        bevel-tui\ (?:-|(?:{_SUBCOMMANDS})\b)
        | (?:kubectl|helm)\ (?:{_TOOL_VERBS})\b
        | (?:{_PROGRAMS})\ -
        | (?:^|(?<=[:;\ ]\ )|(?<=[Rr]un\ )|(?<=\())(?:{_PROGRAMS}|\.)\ \S
        | (?<=[Rr]un:\ )[^`]
        | (?<=:\ )[a-z][\w-]*\ (?:[^\s,]*[^\s,.:;]\ ){{0,2}}(?:&&|-[a-z])
        | kind\ (?:create|delete|get|load)\b
        | export\ \w+=
    )""",
    re.VERBOSE,
)
#: a word of prose, code in backticks, or the rest of the line after a shell prompt
_PROSE_WORD = re.compile(r"( *)(\$ .*|(?:`[^`]*`|[^ ])+)")


def split_around_commands(text: str) -> Iterator[tuple[str, str]]:
    """Yield each word or whole command of a line, as a pair of the spaces before it and its text."""
    position = 0
    while word := _PROSE_WORD.match(text, position):
        start = word.start(2)
        position = _find_command_end(text, start) if _START.match(text, start) else word.end()
        yield word[1], text[start:position]


def _find_command_end(text: str, start: int) -> int:
    """Return the position after the punctuation that ends the command's clause, or the end of the text."""
    for word in SHELL_WORD.finditer(text, start):
        command = text[start : word.end()]
        ends_clause = word[0].endswith((".", ",")) and word[0].strip("./")
        closes_bracket = command.startswith("(") and command.count("(") == command.count(")")
        is_chained = _START.match(text, word.end() + 1)
        if ends_clause or closes_bracket or (command.endswith(";") and not is_chained):
            return word.end()
    return len(text)
