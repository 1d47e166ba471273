"""Quote the commands that users paste into a shell, and load the scripts that pods run.

All values that come from users or clusters are quoted here. Long scripts are kept in files so that shellcheck can lint
them.
"""

from __future__ import annotations

import re
from functools import cache
from itertools import pairwise
from pathlib import Path

#: characters that need no quotes in POSIX shells and PowerShell
_WORD = re.compile(r"[A-Za-z0-9_./:=+%-][A-Za-z0-9_./:=+%@-]*")
#: a shell word, which may contain quoted spaces
SHELL_WORD = re.compile(r"""(?:[^\s'"]|'[^']*'|"(?:\\.|[^"\\])*"|['"])+""")
#: characters that some shells interpret inside double quotes
_SPECIAL_IN_QUOTES = re.compile(r"[$`\"\\!%]")


@cache
def read_script(module_file: str, name: str) -> str:
    """Read the script `name` from the folder of `module_file` (a module's ``__file__``), dropping shellcheck
    directives.
    """
    lines = Path(module_file).with_name(name).read_text("utf-8").splitlines(keepends=True)
    return "".join(line for line in lines if not line.lstrip().startswith("# shellcheck "))


def quoted(text: object) -> str:
    """Quote `text` as a single command-line argument for any POSIX shell.

    The result also works in PowerShell, unless `text` contains control characters or both kinds of quotation marks.
    Control characters are escaped with ``$(printf ...)``, so that the command is safe to print on a terminal. As a side
    effect, trailing newlines are lost.
    """
    argument = str(text)
    if _WORD.fullmatch(argument):
        return argument
    if argument and not argument.isprintable():
        return f"\"$(printf '{''.join(map(_escape_character, argument))}')\""
    if "'" not in argument:
        return f"'{argument}'"
    return f'"{argument}"' if not _SPECIAL_IN_QUOTES.search(argument) else "'" + argument.replace("'", "'\"'\"'") + "'"


def split_sequence(line: str) -> list[str]:
    """Split a command line at its unquoted semicolons."""
    ends = [word.end() for word in SHELL_WORD.finditer(line) if word[0].endswith(";")]
    return [line[start:end].strip().removesuffix(";") for start, end in pairwise((0, *ends, len(line)))]


def _escape_character(char: str) -> str:
    """Escape a character for a printf format string."""
    if char == "%":
        return "%%"
    if char.isprintable() and char not in "'\\":
        return char
    return "".join(f"\\{byte:03o}" for byte in char.encode("utf-8", "surrogateescape"))
