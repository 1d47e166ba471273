"""Tests that share a deployed network run in one worker, in the order of their states."""

import os
import subprocess
import sys
from pathlib import Path

SAMPLE = """
import os
import pytest

@pytest.mark.parametrize("group, state", [
    pytest.param(group, state, marks=pytest.mark.starts_from(group, state)) for group in ("besu", "fabric") for state in {states}
])
def test_sample(group, state):
    with open(group, "a") as log:
        print(os.getpid(), state, file=log)
"""


def test_a_group_spans_files_and_runs_in_one_worker_in_order(tmp_path):
    (tmp_path / "test_one.py").write_text(SAMPLE.format(states=("d", "b", "f")))
    (tmp_path / "test_two.py").write_text(SAMPLE.format(states=("c", "e", "a")))
    command = [sys.executable, "-m", "pytest", "-p", "xdist", "-p", "tests.scheduling", "-n", "2"]
    environ = os.environ | {"PYTHONPATH": str(Path(__file__).parents[1]), "PYTEST_DISABLE_PLUGIN_AUTOLOAD": "1"}
    subprocess.run(command, cwd=tmp_path, env=environ, check=True)

    workers = set()
    for group in ("besu", "fabric"):
        processes, states = zip(*map(str.split, (tmp_path / group).read_text().splitlines()), strict=True)
        assert "".join(states) == "abcdef"
        assert len(set(processes)) == 1
        workers.update(processes)
    assert len(workers) == 2
