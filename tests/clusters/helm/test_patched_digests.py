"""The digest of a patched chart is remembered, but never beyond a change of the chart or of bevel-tui."""

from __future__ import annotations

import os
import shutil
import subprocess
import sys
from dataclasses import replace
from pathlib import Path

import pytest

import bevel_tui
from bevel_tui import locations
from bevel_tui.charts.chart_files import Tree, digest
from bevel_tui.charts.patches import Patch
from bevel_tui.clusters.helm.patched_digests import find_patched_digest
from bevel_tui.clusters.helm.private_copy import build_patched_tree
from bevel_tui.clusters.helm.source_chart import SourceChart
from bevel_tui.platforms.patch_catalogue import load_patches

TREE = {"Chart.yaml": b"apiVersion: v1\nname: node\nversion: 1.1.0\n"}
NODE = SourceChart("node", "1.1.0", TREE, "path:/x", digest(TREE))
PRINT_DIGEST = f"""
from bevel_tui.clusters.helm.patched_digests import SourceChart, find_patched_digest
print(find_patched_digest({NODE!r}, ["note"]))
"""
NOTE_PATCH = """
from bevel_tui.charts.patches import Patch
NOTE = Patch("note", (), lambda tree: tree | {"NOTES.txt": open(__file__ + ".txt", "rb").read()})
"""


@pytest.fixture
def patched_trees(monkeypatch: pytest.MonkeyPatch) -> list[Tree]:
    """The charts that the patch ``note`` has been applied to."""
    trees: list[Tree] = []

    def add_note(tree: Tree) -> Tree:
        trees.append(tree)
        return {**tree, "templates/NOTES.txt": b"note"}

    monkeypatch.setitem(load_patches(), "note", Patch("note", (), add_note))
    return trees


def test_chart_is_patched_once(patched_trees: list[Tree]) -> None:
    digests = {find_patched_digest(NODE, ["note"]) for _ in range(2)}
    assert len(patched_trees) == 1
    assert digests == {digest(build_patched_tree(NODE, ["note"]))}


@pytest.mark.usefixtures("patched_trees")
def test_other_charts_and_patches_have_other_digests() -> None:
    tree = {**TREE, "README.md": b""}
    edited = replace(NODE, tree=tree, digest=digest(tree))
    assert len({find_patched_digest(chart, patches) for chart in (NODE, edited) for patches in ([], ["note"])}) == 4


@pytest.mark.usefixtures("patched_trees")
def test_damaged_entry_is_replaced() -> None:
    expected = find_patched_digest(NODE, ["note"])
    (file,) = locations.charts().iterdir()
    entry = file.read_bytes()
    for damaged in (b"", b"\xff", entry[:30], entry.replace(expected.encode(), NODE.digest.encode())):
        file.write_bytes(damaged)
        assert (find_patched_digest(NODE, ["note"]), file.read_bytes()) == (expected, entry)


@pytest.mark.usefixtures("patched_trees")
def test_cache_is_optional() -> None:
    Path(os.environ["XDG_CACHE_HOME"]).write_text("a file, so that even root cannot create the folder")
    assert find_patched_digest(NODE, ["note"]) == digest(build_patched_tree(NODE, ["note"]))


def test_changed_script_is_noticed_despite_the_same_size_and_date(tmp_path: Path) -> None:
    package = tmp_path / "bevel_tui"
    shutil.copytree(Path(bevel_tui.__file__).parent, package)
    (package / "platforms/common/patches/note.py").write_text(NOTE_PATCH)
    script = package / "platforms/common/patches/note.py.txt"
    digests = []
    for text in ("first", "other"):
        script.write_text(text)
        os.utime(script, (0, 0))
        digests.append(subprocess.check_output([sys.executable, "-c", PRINT_DIGEST], cwd=tmp_path))
    assert digests[0] != digests[1]
