"""Words of commands that people paste."""

from __future__ import annotations

import re
import shutil
import subprocess
from pathlib import Path

import pytest

import bevel_tui
from bevel_tui.text.shell import quoted

WORDS = (
    "east",
    "arn:aws:eks:eu-central-1:123456789012:cluster/production",
    "kubernetes-admin@kubernetes",
    "",
    "office east",
    "/mnt/c/Users/Jane Doe/my net.yaml",
    r"C:\Users\Jane Doe\net.yaml",
    "Jane's",
    "Jane's $HOME",
    "$(id)",
    "`id`",
    "a;id",
    "a,b",
    "~",
    "#1",
    "*",
    'say "hi"',
    "50% 'off'!",
    "bücher",
    "red \x1b[31mRED\x1b[0m",
    "two\nlines 100% 'odd' \\033",
)


@pytest.mark.parametrize("shell", [name for name in ("sh", "bash", "dash", "zsh") if shutil.which(name)])
def test_every_shell_reads_a_quoted_word_as_it_was(shell: str) -> None:
    line = "printf '%s\\0' " + " ".join(map(quoted, WORDS))
    answer = subprocess.run([shell, "-c", line], capture_output=True, check=True, timeout=30).stdout
    assert answer.decode().split("\0")[:-1] == list(WORDS)


@pytest.mark.parametrize("word", WORDS)
def test_a_quoted_word_can_be_printed(word: str) -> None:
    assert quoted(word).isprintable()


def test_words_without_meaning_to_a_shell_stay_plain() -> None:
    assert [quoted(word) for word in WORDS[:3]] == list(WORDS[:3])


def test_no_other_module_quotes_or_names_a_context_itself() -> None:
    root = Path(bevel_tui.__file__).parent
    found = [
        str(path.relative_to(root))
        for path in root.rglob("*.py")
        if path.name != "shell.py"
        and re.search(
            r"\bshlex( import|\.(quote|join))\b|(kubectl|helm) --[a-z-]+ \{", path.read_text(encoding="utf-8")
        )
    ]
    assert found == []
