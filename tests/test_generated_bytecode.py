"""The cache for the methods of dataclasses."""

from __future__ import annotations

import subprocess
import sys
from pathlib import Path

import pytest

from bevel_tui.generated_bytecode import BytecodeCache

START = """
import dataclasses, sys
from bevel_tui import generated_bytecode
generated_bytecode.__file__ = sys.argv[1]
sys.dont_write_bytecode, sys.pycache_prefix = False, None
generated_bytecode.cache_dataclass_methods()
compiled = []
sys.addaudithook(lambda event, arguments: event == "compile" and compiled.append(arguments[0]))
Point = dataclasses.dataclass(frozen=True)(type("Point", (), {"__annotations__": {"x": int}, "__doc__": "A point."}))
print(Point(1), Point(1) == Point(1), bool(compiled))
"""


@pytest.fixture(autouse=True)
def _writes_bytecode(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(sys, "dont_write_bytecode", False)


def evaluate(path: Path, expression: str) -> object:
    cache, names = BytecodeCache(path), {}
    cache.execute(f"value = {expression}", {}, names)
    cache.save()
    return names["value"]


def test_a_second_start_compiles_no_method(tmp_path: Path) -> None:
    (tmp_path / "__pycache__").mkdir()
    command = [sys.executable, "-c", START, str(tmp_path / "module.py")]
    outputs = [subprocess.run(command, capture_output=True, text=True, check=True).stdout for _ in range(2)]
    assert outputs == ["Point(x=1) True True\n", "Point(x=1) True False\n"]


def test_a_damaged_file_is_replaced(tmp_path: Path) -> None:
    path = tmp_path / "cache"
    evaluate(path, "'abc'.upper()")
    intact = path.read_bytes()
    for damaged in (b"", intact[:-5], intact.replace(b"upper", b"lower"), b"\0\0\0\0" + intact[4:]):
        path.write_bytes(damaged)
        assert evaluate(path, "'abc'.upper()") == "ABC"
        assert path.read_bytes() != damaged


def test_nothing_is_written_where_python_writes_no_bytecode(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    assert evaluate(tmp_path / "missing" / "cache", "1") == 1
    monkeypatch.setattr(sys, "dont_write_bytecode", True)
    assert evaluate(tmp_path / "cache", "2") == 2
    assert list(tmp_path.rglob("cache*")) == []
