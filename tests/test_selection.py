"""Check the quick set, the rule for `repeated` cases, and that the GitHub workflow runs every stage of `.ci/run`."""

from __future__ import annotations

import os
import re
import subprocess
import sys

import pytest
import yaml

from tests.selection import QUICK_ENTRIES, QUICK_SET, TESTS

ROOT = TESTS.parent
#: `engine` only keeps released import paths working
PACKAGES = sorted({path.parent.name for path in (ROOT / "bevel_tui").glob("*/__init__.py")} - {"engine"})


def read_source(entry: str) -> str:
    return (TESTS / entry.partition("::")[0]).read_text("utf-8")


def test_every_quick_entry_exists() -> None:
    for entry in QUICK_ENTRIES:
        function = entry.partition("::")[2] or r"test_\w+"
        assert re.search(rf"def {function}\(", read_source(entry)), entry


@pytest.mark.parametrize("package", PACKAGES)
def test_quick_set_covers_every_package(package: str) -> None:
    sources = "".join(map(read_source, QUICK_SET[package]))
    # The tests listed for the package import it, or name one of its modules in a string.
    assert re.search(rf'bevel_tui(\.| import ){package}\b|"{package}\.', sources)


def test_quick_set_has_the_wizard_deployments_and_a_diagnosis() -> None:
    assert "ui/test_wizard.py::test_wizard_saves_and_deploys_a_new_preset" in QUICK_ENTRIES
    assert "test_smoke.py" in QUICK_ENTRIES
    assert "cli/test_diagnose.py::test_problem_has_a_remedy_and_gives_exit_code_7" in QUICK_ENTRIES


@pytest.mark.skipif(not (ROOT / ".ci").exists(), reason="the source distribution has no CI scripts")
def test_workflow_has_a_job_for_every_stage() -> None:
    (stages,) = re.findall(r"^all_stages=\((.*)\)$", (ROOT / ".ci/run").read_text("utf-8"), re.MULTILINE)
    jobs = yaml.safe_load((ROOT / ".github/workflows/ci.yml").read_text("utf-8"))["jobs"]
    assert set(stages.split()) == {*jobs.pop("stage")["strategy"]["matrix"]["stage"], *jobs}


def test_a_function_without_a_default_case_is_refused(tmp_path) -> None:
    for name, first_case in (("table", "1"), ("whole", "repeated(1)")):
        marks = f"import pytest\nfrom tests.marks import repeated\n@pytest.mark.parametrize('n', [{first_case}, repeated(2)])"
        (tmp_path / f"test_{name}.py").write_text(f"{marks}\ndef test_{name}(n): pass\n")
    (tmp_path / "test_decorated.py").write_text(
        "import pytest\n@pytest.mark.repeated\ndef test_decorated(): pass\ntest_decorated.__module__ = 'tests.marks'\n"
    )
    environ = os.environ | {"PYTEST_DISABLE_PLUGIN_AUTOLOAD": "1"}
    environ["PYTHONPATH"] += f"{os.pathsep}{ROOT}"
    command = [sys.executable, "-m", "pytest", "-q", "-p", "tests.selection", "--collect-only"]
    lines = subprocess.run(
        command, cwd=tmp_path, env=environ, capture_output=True, text=True, check=False
    ).stdout.splitlines()
    assert lines[:3] == ["test_table.py::test_table[1]", "test_table.py::test_table[2]", ""]
    for name in ("whole", "decorated"):
        assert f"test_{name} has only `repeated` cases. Run one of them by default, or delete the test." in lines
