"""Platforms name their modules in strings, which neither import-linter nor mypy can follow."""

from __future__ import annotations

import ast
from collections.abc import Iterable
from pathlib import Path

import pytest

from bevel_tui.platforms.registry import PLATFORMS

PARTS = {"backup", "renewal", "explorer", "interop"}


def list_folders(modules: Iterable[str]) -> set[str]:
    """Return the FOLDER of each name of the form ``bevel_tui.platforms.LEDGER.FOLDER``."""
    return {module.split(".")[3] for module in modules}


@pytest.mark.parametrize("name", PLATFORMS)
def test_the_core_loads_no_module_from_the_folder_of_a_part(name: str) -> None:
    record = PLATFORMS[name]
    assert list_folders([*record.modules.values(), *record.change_charts]) & PARTS == set()


@pytest.mark.parametrize("name", PLATFORMS)
def test_each_part_loads_modules_only_from_its_own_folder(name: str) -> None:
    record = PLATFORMS[name]
    assert list_folders(filter(None, [record.renewal_module])) <= {"renewal"}
    assert list_folders(record.explorer_modules.values()) <= {"explorer"}
    assert list_folders(record.interop_modules.values()) <= {"interop"}


def test_mypy_compares_every_named_module_with_its_protocol() -> None:
    named = set()
    for record in PLATFORMS.values():
        named.update(record.modules.items(), record.explorer_modules.items(), record.interop_modules.items())
        named.update(("change_charts", module) for module in record.change_charts)
        if record.renewal_module:
            named.add(("renewal", record.renewal_module))
    typed = set()
    for statement in ast.parse(Path(__file__).with_name("typed_modules.py").read_text(encoding="utf-8")).body:
        if isinstance(statement, ast.AnnAssign):
            typed.update((statement.target.id.lower(), ast.unparse(module)) for module in statement.value.elts)
    assert typed == named
