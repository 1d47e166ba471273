"""`--resume` leaves out only what has passed for the same files."""

import os
import shutil
import subprocess
import sys
from pathlib import Path

import pytest

from tests.tree_digest import digest_tree

pytestmark = pytest.mark.skipif(shutil.which("git") is None, reason="needs git")

SAMPLE = """
import os
import pytest

@pytest.fixture
def cleanup():
    yield
    assert not os.environ["BROKEN"]

@pytest.fixture(autouse=True)
def log(request):
    with open("ran.log", "a") as file:
        print(request.node.name, file=file)

def test_good():
    pass

def test_body():
    assert not os.environ["BROKEN"]

def test_teardown(cleanup):
    pass

def test_skipped():
    if os.environ["BROKEN"]:
        pytest.skip()
"""


@pytest.fixture
def checkout(tmp_path):
    subprocess.run(["git", "init", "--quiet", tmp_path], check=True)
    (tmp_path / ".gitignore").write_text("*.log\n__pycache__/\n")
    (tmp_path / "test_sample.py").write_text(SAMPLE)
    return tmp_path


def resume(checkout, *options, broken="", charts=""):
    """Return pytest's exit code, and the names of the tests that ran."""
    log = checkout / "ran.log"
    log.write_text("")
    command = [sys.executable, "-m", "pytest", "-p", "tests.resumption", "--resume", *options]
    variables = {"PYTHONPATH": str(Path(__file__).parents[1]), "PYTEST_DISABLE_PLUGIN_AUTOLOAD": "1"}
    variables |= {"BROKEN": broken, "BEVEL_CHARTS": charts}
    process = subprocess.run(command, cwd=checkout, env=os.environ | variables, check=False)
    return process.returncode, {name.removeprefix("test_") for name in log.read_text().split()}


def test_only_what_has_passed_for_this_tree_is_left_out(checkout):
    all_tests = {"good", "body", "teardown", "skipped"}
    assert resume(checkout, "-p", "xdist", "-n", "1", broken="yes") == (1, all_tests)
    assert resume(checkout) == (0, all_tests - {"good"})
    assert resume(checkout, "-p", "xdist", "-n", "1") == (0, set())
    assert resume(checkout, "-k", "no_such_test") == (pytest.ExitCode.NO_TESTS_COLLECTED, set())
    assert resume(checkout, charts="bevel") == (0, all_tests)
    (checkout / "product.py").write_text("")
    assert resume(checkout) == (0, all_tests)


def test_an_edit_during_the_run_fails_it_and_discards_its_results(checkout):
    (checkout / "test_edit.py").write_text("def test_edit():\n    open('product.py', 'w').close()\n")
    assert resume(checkout, "-k", "edit or good") == (1, {"good"})
    (checkout / "product.py").unlink()
    assert resume(checkout, "-k", "good") == (0, {"good"})


def test_digest_follows_names_contents_and_modes_but_not_ignored_files(checkout):
    sample = checkout / "test_sample.py"
    subprocess.run(["git", "add", "."], cwd=checkout, check=True)
    digests = [digest_tree(checkout)]
    (checkout / "ignored.log").write_text("text")
    assert digest_tree(checkout) == digests[0]

    other_files = digest_tree(checkout, ".gitignore")
    for change in (
        lambda: sample.write_text("edited"),
        lambda: sample.chmod(0o755),
        lambda: sample.rename(checkout / "renamed.py"),
        (checkout / "renamed.py").unlink,
    ):
        change()
        digests.append(digest_tree(checkout))
    assert len(set(digests)) == len(digests)
    assert digest_tree(checkout, ".gitignore") == other_files
