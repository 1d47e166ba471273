"""Regenerate the files that are derived from the source. A test fails while one of them is out of date.

    .venv/bin/python tools/regenerate.py               all groups
    .venv/bin/python tools/regenerate.py docs plans    only these

Review the diff afterwards. The group `charts` needs Bevel's charts, in BEVEL_CHARTS or in bevel-tui's cache.
"""

from __future__ import annotations

import argparse
import os
import shlex
import subprocess
import sys
from dataclasses import dataclass
from pathlib import Path

ROOT = Path(__file__).parents[1]


@dataclass(frozen=True)
class Generator:
    """Python's arguments, and the file for their output if they do not write their own files."""

    arguments: str
    output: str | None = None


GROUPS = {
    "docs": (
        Generator("-m bevel_tui schema", "docs/preset.schema.json"),
        Generator("-m bevel_tui.reachability.catalogue", "docs/reference/checks.md"),
        Generator("-m bevel_tui.diagnosis.catalogue", "docs/reference/diagnoses.md"),
        Generator("-m bevel_tui.operations.deploy.eventdocs", "docs/reference/events.md"),
        Generator("tools/commands.py"),
        Generator("tools/reference.py"),
        Generator("tools/download_hosts.py"),
        Generator("-m pytest -q tests/plan/test_matrix_doc.py"),
    ),
    "plans": (Generator("tests/plan/regenerate.py"),),
    "charts": (Generator("tools/render_charts.py"),),
    # never with -n, because the workers would overwrite each other's results
    "decisions": (Generator("-m pytest -q tests/sequences -k test_table"),),
    "screens": (Generator("-m pytest -q tests/ui"),),
}


def run_generator(generator: Generator) -> bool:
    """Run a generator, and return whether it succeeded. A failure leaves its output file as it was."""
    sys.stdout.write(f"+ python {generator.arguments}\n")
    sys.stdout.flush()
    result = subprocess.run(
        [sys.executable, *shlex.split(generator.arguments)],
        cwd=ROOT,
        env={**os.environ, "BEVEL_TUI_RECORD": "1"},
        stdout=subprocess.PIPE if generator.output else None,
        check=False,
    )
    if generator.output and result.returncode == 0:
        (ROOT / generator.output).write_bytes(result.stdout)
    return result.returncode == 0


def main() -> int:
    """Run the chosen groups, also after a failure, and return the exit code."""
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("groups", nargs="*", metavar="GROUP", help=", ".join(GROUPS))
    groups = parser.parse_args().groups or list(GROUPS)
    for unknown in set(groups) - GROUPS.keys():
        parser.error(f"there is no group {unknown}; choose from {', '.join(GROUPS)}")
    results = [run_generator(generator) for group in groups for generator in GROUPS[group]]
    return 0 if all(results) else 1


if __name__ == "__main__":
    sys.exit(main())
