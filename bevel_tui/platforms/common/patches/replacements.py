"""Texts and files that the patches of several ledgers insert in the same way."""

from __future__ import annotations

from pathlib import Path

from bevel_tui.records.chart_files import Tree


def indent_lines(text: str) -> str:
    """A replacement whose lines have the indentation in group 1 of the match."""
    return "\n".join(rf"\1{line}" for line in text.strip("\n").replace("\\", r"\\").split("\n"))


def with_script(tree: Tree, module_file: str, name: str) -> Tree:
    """The chart with the script `name`, which lies beside a module, in its folder ``files``."""
    return {**tree, f"files/{name}": Path(module_file).with_name(name).read_bytes()}
