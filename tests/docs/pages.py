"""Extract shell blocks, commands, sample output, file edits and anchors from the documentation."""

from __future__ import annotations

import json
import re
from collections.abc import Iterator
from dataclasses import dataclass
from functools import cache
from pathlib import Path
from textwrap import dedent

ROOT = Path(__file__).parents[2]
PAGES = sorted([*ROOT.glob("*.md"), *(ROOT / "docs").rglob("*.md")])
_FENCE = re.compile(
    r"^(?: *<!-- (?P<mark>[^\n]*?) -->\n)? *```(?P<kind>sh|console|bash)\n(?P<body>.*?)^ *```$",
    re.MULTILINE | re.DOTALL,
)
_ANY_FENCE = re.compile(r"^ *```(?P<kind>\w*)\n.*?^ *```$", re.MULTILINE | re.DOTALL)
_OUTPUT = re.compile(r"^(?:<!-- (?P<mark>[^\n]*?) -->\n)?```text\n(?P<body>.*?)^```$", re.MULTILINE | re.DOTALL)
_EDIT = re.compile(r'^ *<!-- edit (?P<file>\S+): (?P<old>".*?") -> (?P<new>".*?") -->$', re.MULTILINE)
#: a command in an indented code block
_INDENTED = re.compile(r"^ {4}((?:bevel-tui|kubectl|helm|git|python|\.venv/bin/\S+)(?: .*)?)$", re.MULTILINE)
#: a step of a CI job
_STEP = re.compile(r"^\s+(?:- )?run: (.+)$", re.MULTILINE)
_SPAN = re.compile(r"`((?:bevel-tui|kubectl bevel)(?: [^`]*)?)`")


@dataclass(frozen=True)
class Block:
    """A fenced shell block. `mark` is the HTML comment before it: ``run``, ``background``, ``test``..."""

    page: Path
    line: int
    mark: str
    body: str

    @property
    def name(self) -> str:
        return f"{self.page.relative_to(ROOT)}:{self.line}"


@dataclass(frozen=True)
class Edit:
    """A file edit that the page asks the reader to make. It replaces the last occurrence of `old`."""

    line: int
    file: str
    old: str
    new: str

    def apply(self, folder: Path) -> None:
        """Apply the edit. Raises AssertionError if the file does not contain the old text."""
        path = folder / self.file
        before, found, after = path.read_text(encoding="utf-8").rpartition(self.old)
        assert found, f"{self.file} has no {self.old!r}"
        path.write_text(before + self.new + after, encoding="utf-8")


@dataclass(frozen=True)
class Command:
    """A command as written in a page, without its trailing comment. `mark` comes from its block."""

    page: Path
    line: int
    text: str
    mark: str = ""

    @property
    def name(self) -> str:
        return f"{self.page.relative_to(ROOT)}:{self.line}: {self.text}"


def list_shell_blocks(page: Path) -> Iterator[Block]:
    """Yield the page's shell blocks in order, including those inside lists."""
    text = page.read_text(encoding="utf-8")
    for match in _FENCE.finditer(text):
        yield Block(page, text.count("\n", 0, match.start()) + 1, match["mark"] or "", dedent(match["body"]))


def list_outputs(page: Path) -> Iterator[Block]:
    """Yield the page's blocks of sample output in order."""
    text = page.read_text(encoding="utf-8")
    for match in _OUTPUT.finditer(text):
        yield Block(page, text.count("\n", 0, match.start()) + 1, match["mark"] or "", match["body"])


def assert_is_printed(sample: Block, output: str) -> None:
    """Assert that a command has printed a sample. ``...`` stands for omitted lines, and times, addresses and wrapping may differ."""
    remaining = _normalize_output(output)
    for part in re.split(r"^\.\.\.$", sample.body, flags=re.MULTILINE):
        _, found, remaining = f" {remaining}".partition(f" {_normalize_output(part)}")
        assert found, f"{sample.name} shows:\n{part}\nbut the command has printed:\n{output}"


def _normalize_output(text: str) -> str:
    without_figures = re.sub(r"(\d+ min )?\d[\d.]*(?= s\b)|(?<=block )\d+|\d+(\.\d+){3}", "#", text)
    return " ".join(without_figures.split())


def list_edits(page: Path) -> Iterator[Edit]:
    """Yield the page's comments of the form ``edit FILE: "old" -> "new"``, in order."""
    text = page.read_text(encoding="utf-8")
    for match in _EDIT.finditer(text):
        old, new = (json.loads(match[part]) for part in ("old", "new"))
        yield Edit(text.count("\n", 0, match.start()) + 1, match["file"], old, new)


def list_commands(page: Path) -> list[Command]:
    """Return the commands in the page's shell blocks, indented blocks and CI steps, in order."""
    text = page.read_text(encoding="utf-8")
    found = []
    for match in _FENCE.finditer(text):
        body = re.sub(r"\\\n\s*", "", match["body"])
        first = text.count("\n", 0, match.start("body")) + 1
        mark = match["mark"] or ""
        found += [Command(page, first + n, bare(line), mark) for n, line in enumerate(body.splitlines()) if bare(line)]
    for match in _ANY_FENCE.finditer(text):
        if match["kind"] == "yaml":
            for step in _STEP.finditer(match[0]):
                line = text.count("\n", 0, match.start() + step.start()) + 1
                found.append(Command(page, line, bare(step[1])))
    plain = _ANY_FENCE.sub(lambda fence: re.sub(r"[^\n]", "", fence[0]), text)
    for match in _INDENTED.finditer(plain):
        # text after two or more spaces is an explanation, unless it is an option
        shown = re.split(r"\s{2,}(?![\s-])", match[1])[0]
        found.append(Command(page, plain.count("\n", 0, match.start()) + 1, bare(re.sub(r"\s+", " ", shown))))
    return sorted(found, key=lambda command: command.line)


def list_inline_commands(page: Path) -> list[Command]:
    """Return the commands that appear as inline code."""
    text = _ANY_FENCE.sub(lambda fence: re.sub(r"[^\n]", "", fence[0]), page.read_text(encoding="utf-8"))
    return [Command(page, text.count("\n", 0, m.start()) + 1, " ".join(m[1].split())) for m in _SPAN.finditer(text)]


@cache
def list_anchors(page: Path) -> set[str]:
    """Return the page's explicit anchors, and those that GitHub gives its headings."""
    text = _ANY_FENCE.sub("", page.read_text(encoding="utf-8"))
    headings = re.findall(r"^#+ (.*)$", text, flags=re.MULTILINE)
    anchors = {re.sub(r"[^\w\- ]", "", heading.lower()).replace(" ", "-") for heading in headings}
    return anchors | set(re.findall(r'<a (?:id|name)="([^"]+)"', text))


def is_existing_target(page: Path, target: str) -> bool:
    """Return whether a relative link on `page` leads to a file and, if it has an anchor, to a heading."""
    path, _, anchor = target.partition("#")
    file = page.parent / path if path else page
    return file.exists() and (not anchor or anchor in list_anchors(file))


def bare(line: str) -> str:
    """Strip the comment from a shell line."""
    return re.sub(r"(^|\s+)#.*$", "", line).strip()
