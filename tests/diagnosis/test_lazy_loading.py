"""Patterns and tables are loaded on first use, so a mistake in one would only show with its fault."""

import importlib
import pkgutil
import subprocess
import sys

import bevel_tui.diagnosis
from bevel_tui.diagnosis.lazy_regex import LazyRegex
from bevel_tui.diagnosis.relations.awaited_controllers import ROLES


def test_every_lazy_pattern_compiles():
    patterns = [role.pattern for role in ROLES.values()]
    for module in pkgutil.walk_packages(bevel_tui.diagnosis.__path__, "bevel_tui.diagnosis."):
        patterns += [one for one in vars(importlib.import_module(module.name)).values() if isinstance(one, LazyRegex)]
    assert len({pattern.compiled for pattern in patterns}) > 150


def test_import_reads_neither_codes_nor_log_patterns():
    program = (
        "import sys\n"
        "sys.addaudithook(lambda event, arguments: event == 'open' and print(arguments[0]))\n"
        "import bevel_tui.diagnosis.diagnose"
    )
    opened = subprocess.run([sys.executable, "-c", program], capture_output=True, text=True, check=True).stdout
    assert "shared.toml" in opened
    assert "codes.toml" not in opened
    assert "log_patterns.toml" not in opened
