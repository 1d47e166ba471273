"""Work is counted once in whichever process does it, and a count above its budget fails the run."""

import os
import subprocess
import sys
from pathlib import Path

import pytest

from tests import budget

_SAMPLE = """
import os, subprocess, sys
import pytest

@pytest.mark.sandbox
def test_in_process():
    sys.audit("bevel_tui.execute", "trade")

def test_in_fork():
    if not os.fork():
        sys.audit("bevel_tui.helm", "install", "peer0")
        os._exit(0)
    os.wait()

@pytest.mark.repeated
def test_in_program():
    subprocess.run([sys.executable, "-c", "import bevel_tui"], check=True)

def test_in_memory():
    import bevel_tui
    sys.audit("bevel_tui.execute", "trade")
"""


def test_work_counts_once_for_the_test_that_does_it(tmp_path):
    (tmp_path / "test_sample.py").write_text(f"import bevel_tui\n{_SAMPLE}")
    environ = os.environ | {"PYTEST_DISABLE_PLUGIN_AUTOLOAD": "1", "BEVEL_TUI_WORK": "work.tsv"}
    environ |= {budget.VARIABLE: str(tmp_path / "attempts")}
    environ["PYTHONPATH"] += f"{os.pathsep}{Path(__file__).parents[1]}"
    subprocess.run([sys.executable, "-m", "pytest", "-p", "tests.budget"], cwd=tmp_path, env=environ, check=True)

    assert (tmp_path / "work.tsv").read_text().splitlines() == [
        "default\tdeployments\t1\ttest_sample.py::test_in_process",
        "default\thelm_runs\t1\ttest_sample.py::test_in_fork",
        "extra\tprogram_starts\t1\ttest_sample.py::test_in_program",
    ]


@pytest.mark.parametrize(("limit", "exit_code"), [(5, 0), (4, 1)])
def test_only_a_sum_above_the_budget_fails(limit, exit_code, tmp_path, monkeypatch, capsys):
    log, limits = tmp_path / "work.tsv", tmp_path / "budget.toml"
    log.write_text("default\tdeployments\t2\ttests/test_a.py::test\ndefault\tdeployments\t3\ttests/test_b.py::test\n")
    limits.write_text(f"default.deployments = {limit}")
    monkeypatch.setattr(sys, "argv", ["budget", str(log), "--budget", str(limits)])

    with pytest.raises(SystemExit) as end:
        budget.main()

    summary, *advice = capsys.readouterr().out.splitlines()
    assert end.value.code == exit_code
    assert " ".join(summary.split()) == f"budget: 5 of {limit} deployments in the default tests"
    assert [line.split() for line in advice[1:]] == [["3", "test_b.py"], ["2", "test_a.py"]] * exit_code
