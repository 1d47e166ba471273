"""Check the code layout and the pages that describe it."""

from __future__ import annotations

import re
from collections import Counter

import pytest

from tests.docs.pages import ROOT

PACKAGE = ROOT / "bevel_tui"
ARCHITECTURE = ROOT / "docs/development/architecture.md"
PAGES = [ROOT / "CONTRIBUTING.md", *sorted((ROOT / "docs/development").glob("*.md"))]


@pytest.mark.parametrize("page", PAGES, ids=lambda page: page.name)
def test_every_named_python_file_exists(page):
    folders = ("bevel_tui", "tests", "tools", "benchmarks")
    paths = [path.as_posix() for folder in folders for path in (ROOT / folder).rglob("*.py")]
    names = set(re.findall(r"[\w/]+\.py\b", page.read_text("utf-8"))) - {"web3.py"}  # a library
    assert [name for name in names if not any(path.endswith(f"/{name.lstrip('/')}") for path in paths)] == []


def test_the_architecture_page_lists_every_package():
    folders = {path.parent.name for path in PACKAGE.glob("*/__init__.py")} - {"engine"}  # only re-exports
    assert [name for name in folders if f" {name}/" not in ARCHITECTURE.read_text("utf-8")] == []


def test_no_two_classes_share_a_name():
    sources = (path.read_text("utf-8") for path in PACKAGE.rglob("*.py"))
    counts = Counter(name for source in sources for name in re.findall(r"^class (\w+)", source, re.MULTILINE))
    assert {name for name, count in counts.items() if count > 1} == {"Answer", "Place"}  # part of the released API
