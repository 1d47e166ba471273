"""Helpers for inserting text and files into charts, shared by the patches of several ledgers."""

from __future__ import annotations

from pathlib import Path

from bevel_tui.charts.chart_files import Tree


def indent_lines(text: str) -> str:
    """Build a regex replacement that prefixes each line of `text` with the indentation captured in group 1."""
    return "\n".join(rf"\1{line}" for line in text.strip("\n").replace("\\", r"\\").split("\n"))


def with_script(tree: Tree, module_file: str, name: str) -> Tree:
    """Add the script `name`, which is located next to `module_file`, to the chart's ``files`` folder."""
    return {**tree, f"files/{name}": Path(module_file).with_name(name).read_bytes()}
