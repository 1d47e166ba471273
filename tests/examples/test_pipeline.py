"""The example for CI jobs does what it says, on a simulated cluster; and ends as `bevel-tui` does where it cannot."""

from __future__ import annotations

import contextlib
import io
import runpy
import subprocess
import sys
from pathlib import Path

import pytest

from tests.deployed import DeployedNetwork, with_deployed_copy

ROOT = Path(__file__).parents[2]
EXAMPLE = ROOT / "examples" / "pipeline.py"
PRESET = str(ROOT / "tests" / "faults" / "small.yaml")


def run(*arguments: str) -> subprocess.CompletedProcess[str]:
    return subprocess.run(
        [sys.executable, str(EXAMPLE), *arguments],
        cwd=ROOT,
        stdin=subprocess.DEVNULL,
        capture_output=True,
        text=True,
        timeout=150,
        check=False,
    )


@with_deployed_copy(PRESET)
async def test_a_deployed_network_stays_and_gets_a_report(
    deployed: DeployedNetwork, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setenv("KUBECONFIG", deployed.options.kubeconfig)
    pipeline = runpy.run_path(str(EXAMPLE))["pipeline"]
    report = tmp_path / "report.html"
    with contextlib.redirect_stdout(io.StringIO()) as output:
        assert await pipeline(PRESET, report) == 0
    assert output.getvalue().splitlines() == ["nothing to change", f"soak: ok, report in {report}"]
    assert "Simulated" in report.read_text()


def test_what_is_wrong_is_told_and_no_traceback(tmp_path: Path) -> None:
    done = run("no-such-preset", str(tmp_path / "report.html"))
    assert done.returncode == 2
    assert "preset-missing" in done.stderr
    assert "Traceback" not in done.stderr
