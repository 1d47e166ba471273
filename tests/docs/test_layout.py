"""Check the code layout and the pages that describe it."""

from __future__ import annotations

import re
from collections import Counter
from functools import cache

import pytest

from tests.docs.pages import ROOT

PACKAGE = ROOT / "bevel_tui"
ARCHITECTURE = ROOT / "docs/development/architecture.md"
PAGES = [ROOT / "CONTRIBUTING.md", *sorted((ROOT / "docs/development").glob("*.md"))]
#: names of libraries and paths in other projects
FOREIGN_PATHS = {"web3.py", "chart/"}
MAX_LOOSE_MODULES = 22


@cache
def list_repository_paths() -> str:
    """Return the files and folders that the pages may name, one per line."""
    folders = [ROOT / name for name in ("bevel_tui", "tests", "tools", "benchmarks", "docs", "presets", ".ci")]
    paths = [path for folder in folders for path in (folder, *folder.rglob("*")) if "__pycache__" not in path.parts]
    return "\n".join(f"/{path.relative_to(ROOT).as_posix()}" for path in paths) + "\n"


def is_existing_path(name: str) -> bool:
    """Return whether a path ends with `name`, which may omit ``.py`` and contain ``*``, LEDGER or PLATFORM."""
    pattern = re.escape(f"/{name.strip('/')}")
    pattern = re.sub(r"LEDGER|PLATFORM|\\\*", "[^/\n]*", pattern)
    return re.search(rf"{pattern}(\.py)?\n", list_repository_paths()) is not None


@pytest.mark.parametrize("page", PAGES, ids=lambda page: page.name)
def test_every_named_path_exists(page):
    text = page.read_text("utf-8")
    python_files = re.findall(r"[\w/]+\.py\b", text)
    quoted_paths = re.findall(r"`([a-z_]+/[\w/.*]*)`", text)
    names = {*python_files, *quoted_paths} - FOREIGN_PATHS
    assert sorted(name for name in names if not is_existing_path(name)) == []


def test_the_architecture_page_lists_every_package():
    folders = {path.parent.name for path in PACKAGE.glob("*/__init__.py")}
    assert [name for name in folders if f"`{name}/`" not in ARCHITECTURE.read_text("utf-8")] == []


def test_the_tour_has_ten_files_that_define_the_functions_to_read():
    stops = re.findall(r"^\d+\. \[`(\S+)`\]\S+: `(\w+)`", ARCHITECTURE.read_text("utf-8"), re.MULTILINE)
    assert len(dict(stops)) == 10
    assert [name for path, name in stops if f"def {name}(" not in (PACKAGE / path).read_text("utf-8")] == []


def test_every_package_has_a_docstring():
    modules = PACKAGE.rglob("__init__.py")
    assert [path for path in modules if not path.read_text("utf-8").startswith('"""')] == []


@pytest.mark.parametrize("folder", ["plan/decide", "operations/deploy", "platforms/fabric", "views"])
def test_a_grouped_folder_has_few_loose_modules(folder):
    """If this fails, move modules into the subfolder for their subject."""
    assert len(list((PACKAGE / folder).glob("[!_]*.py"))) <= MAX_LOOSE_MODULES


def test_no_two_classes_share_a_name():
    sources = (path.read_text("utf-8") for path in PACKAGE.rglob("*.py"))
    counts = Counter(name for source in sources for name in re.findall(r"^class (\w+)", source, re.MULTILINE))
    assert {name for name, count in counts.items() if count > 1} == {"Answer", "Place"}  # part of the released API
