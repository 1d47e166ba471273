"""Platforms name their modules in strings, so import-linter cannot see which part those modules belong to."""

from __future__ import annotations

from collections.abc import Iterable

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
