"""Check that every page and heading that the source cites exists.

A citation is a path from the repository's root, with an optional anchor, written in one piece. Another project's
page is either part of a URL, or in brackets after that project's name, like every other source of a fact.
"""

from __future__ import annotations

import re
from pathlib import Path

import pytest

from bevel_tui.diagnosis.catalogue import BY_CODE
from tests.docs.pages import ROOT, is_existing_target, list_anchors

FOLDERS = ("bevel_tui", "presets", "examples", "tools", "benchmarks", ".ci", ".github")
#: paths in JSON output, exported READMEs, users' presets and the wheel
RELEASED_PATHS = ("docs/reference/diagnoses.md", "docs/exposure.md", "docs/preset.schema.json", "docs/bevel-tui.1")

_UPSTREAM = re.compile(r"https?://\S+|\[[\w./-]+:\s[^\]]*\]")
_CITATION = re.compile(r"\b(?:docs/[\w/.-]+\.(?:md|json|1)|(?:SECURITY|CONTRIBUTING|CHANGELOG)\.md)\b(?:#[\w-]+)?")
_APPENDED_ANCHOR = re.compile(r"\}#[a-z]+-[a-z-]+")


def list_citations(text: str) -> list[str]:
    return _CITATION.findall(_UPSTREAM.sub("", text))


@pytest.fixture(scope="module")
def sources() -> dict[Path, str]:
    paths = [ROOT / "pyproject.toml"]
    for folder in FOLDERS:
        paths += [path for path in (ROOT / folder).rglob("*") if path.is_file() and "__pycache__" not in path.parts]
    return {path.relative_to(ROOT): path.read_text("utf-8", errors="replace") for path in paths}


def test_every_cited_page_and_heading_exists(sources):
    citations = [(path, citation) for path, text in sources.items() for citation in list_citations(text)]
    assert len(citations) > 100
    broken = [f"{path}: {cited}" for path, cited in citations if not is_existing_target(ROOT / "README.md", cited)]
    assert broken == []


def test_no_anchor_is_appended_at_runtime(sources):
    assert [path for path, text in sources.items() if _APPENDED_ANCHOR.search(text)] == []


@pytest.mark.parametrize("path", RELEASED_PATHS)
def test_a_released_path_stays(path):
    assert (ROOT / path).is_file()


def test_the_doc_field_of_every_finding_has_a_heading():
    assert {code.lower() for code in BY_CODE} <= list_anchors(ROOT / "docs/reference/diagnoses.md")


@pytest.mark.parametrize(
    ("text", "citations"),
    [
        ("See docs/day-two.md#roll-back.", ["docs/day-two.md#roll-back"]),
        ('["Fix: see docs/a.md", "(SECURITY.md#b)"]', ["docs/a.md", "SECURITY.md#b"]),
        ("$schema=../docs/preset.schema.json", ["docs/preset.schema.json"]),
        ("[argo-cd: docs/a.md,\n docs/b.md] and docs/c.md", ["docs/c.md"]),
        ("https://example.com/docs/a.md", []),
    ],
)
def test_only_our_own_pages_are_citations(text, citations):
    assert list_citations(text) == citations


def test_a_missing_page_or_heading_is_detected(tmp_path):
    page = tmp_path / "page.md"
    page.write_text("## A CA's `key`\n\n```sh\n# comment\n```\n")
    targets = ["page.md#a-cas-key", "#a-cas-key", "page.md#comment", "page.md#key", "other.md"]
    assert [is_existing_target(page, target) for target in targets] == [True, True, False, False, False]
