"""What a real `status` process loads before its first request and in total, and what it shows in a terminal meanwhile."""

import re
import signal
import subprocess
import sys
from pathlib import Path

import pytest

from tests.ui.pseudo_terminal import run_in_pseudo_terminal
from tests.ui.terminal import environment

pytestmark = [pytest.mark.sandbox, pytest.mark.timeout(600)]

PRESET = str(Path(__file__).parents[2] / "presets" / "fabric-one-cluster.yaml")
#: The import contract. import-linter cannot state it, because it does not tell lazy imports from others.
NOT_BEFORE_THE_FIRST_REQUEST = (
    "bevel_tui.plan.build",
    "bevel_tui.plan.decide",
    "bevel_tui.gateways",
    "bevel_tui.diagnosis.health",
    "bevel_tui.diagnosis.rules",
    "bevel_tui.platforms.fabric.steps",
    "bevel_tui.platforms.fabric.patches",
    "bevel_tui.records.events",
    "bevel_tui.records.snapshot",
    "cryptography",
    "dns",
)
NOT_WHILE_HEALTHY = (
    "bevel_tui.plan.decide.review_changes",
    "bevel_tui.plan.decide.decide_steps",
    "bevel_tui.plan.decide.effects",
    "bevel_tui.clusters.helm",
    "bevel_tui.operations.deploy.install",
    "bevel_tui.platforms.besu.planner",
    "bevel_tui.sandbox",
    "bevel_tui.ui",
    "textual",
)
#: lists the loaded modules when the first socket connects, and at the end
PROGRAM = """
import atexit, sys
from bevel_tui.launch import main
first = []
sys.addaudithook(lambda event, _: first.extend(sys.modules) if event == "socket.connect" and not first else None)
atexit.register(lambda: print(" ".join(first), " ".join(sys.modules), sep="\\n", file=sys.stderr))
main()
"""


@pytest.fixture(scope="module")
def home(tmp_path_factory):
    """A folder whose file `kubeconfig` leads to a sandbox with a healthy network."""
    folder = tmp_path_factory.mktemp("home")
    program = [sys.executable, "-m", "bevel_tui"]
    command = [*program, "sandbox", "up", "--preset", PRESET, "--speed", "20"]
    with subprocess.Popen(command, env=environment(folder), stdout=subprocess.PIPE, text=True) as sandbox:
        try:
            (folder / "kubeconfig").write_bytes(Path(sandbox.stdout.readline().strip()).read_bytes())
            deploy = [*program, "deploy", PRESET, "--yes", "--kubeconfig", "kubeconfig"]
            subprocess.run(deploy, cwd=folder, env=environment(folder), capture_output=True, check=True)
            yield folder
        finally:
            sandbox.send_signal(signal.SIGINT)


def run_status(home):
    command = [sys.executable, "-c", PROGRAM, "status", PRESET, "--kubeconfig", "kubeconfig"]
    return subprocess.run(command, cwd=home, env=environment(home), capture_output=True, text=True, check=True)


def test_status_asks_before_it_has_loaded_the_planner_and_the_diagnosis(home):
    early, finally_loaded = (set(line.split()) for line in run_status(home).stderr.splitlines())
    assert early.intersection(NOT_BEFORE_THE_FIRST_REQUEST) == set()
    assert finally_loaded.issuperset(NOT_BEFORE_THE_FIRST_REQUEST), "the contract names a module that is not used"
    assert finally_loaded.intersection(NOT_WHILE_HEALTHY) == set()
    assert sum(name.startswith("bevel_tui") for name in early) <= 270


def test_terminal_shows_the_pods_without_a_verdict_and_ends_like_a_pipe(home):
    arguments = ("status", PRESET, "--kubeconfig", "kubeconfig")
    with run_in_pseudo_terminal(home, *arguments, NO_COLOR="1", COLUMNS="300") as terminal:
        assert terminal.ended() == 0
    preview, _, result = terminal.written.rpartition("\x1b[2K")
    assert re.search(r"east +supplychain +◐ \d+ ready", preview)
    assert not re.search("Healthy|accepts|can write|✓", preview)
    result = re.sub(r"\x1b\[[\d;?]*[a-zA-Z]|\r", "", result)
    assert re.sub(" +", " ", result) == re.sub(" +", " ", run_status(home).stdout)  # the facts are at the right edge
