"""The whole way on a real terminal: from the start to a reachable sandbox network."""

from __future__ import annotations

import asyncio
import json
import re
import shutil
import subprocess
import sys
import time
from pathlib import Path

import pytest

from bevel_tui import api
from bevel_tui.records.steps import ReleaseStep
from bevel_tui.sandbox.process import ClusterSpec, serve
from tests.ui.pseudo_terminal import run_in_pseudo_terminal
from tests.ui.terminal import TIMEOUT_SECONDS, Terminal, environment, run_in_tmux

pytestmark = [pytest.mark.sandbox, pytest.mark.timeout(400)]
in_tmux = pytest.mark.skipif(shutil.which("tmux") is None, reason="tmux is not installed")
SPEED = "60"
ESCAPES = re.compile(rb"\x1b\[[0-9;?]*[a-zA-Z]")


def assert_runs_deployed(folder: Path, preset: str) -> None:
    """All runs of this home have installed the releases of the preset, and have ended well.

    The ids of the plans differ, because the first run also has the steps that found the ledger.
    """
    planned = {step.id for step in api.plan(api.load(str(folder / preset))).steps if isinstance(step, ReleaseStep)}
    journals = list((folder / "xdg_state_home").rglob("events.jsonl"))
    assert journals
    for journal in journals:
        events = [json.loads(line) for line in journal.read_text().splitlines()]
        assert events[-1]["outcome"] == "ok", events[-1]
        steps = next(event["steps"] for event in events if event["type"] == "run-started")
        assert {step["id"] for step in steps if step["kind"] == "release"} == planned


def sandboxes(folder: Path) -> list[Path]:
    """Simulated clusters that were left behind."""
    return list((folder / "xdg_state_home" / "bevel-tui" / "sandbox").glob("*"))


def start_to_review(screen: Terminal) -> None:
    """The sandbox, and every proposal as it is."""
    screen.wait("New network")
    screen.keys("Enter")
    screen.wait("2 of 3 selected", "● ready")
    for words in (
        "Ethereum for organizations",
        "Open in your firewall",
        "Who runs where?",
        "Who may connect",
    ):
        screen.keys("C-n")
        screen.wait(words)
    screen.keys("C-n")
    screen.wait("1 Preset", "Ready to deploy")


def break_and_repair(screen: Terminal) -> None:
    """What the screen of a finished rehearsal offers to practise."""
    screen.keys("X")
    screen.wait("Dashboard", "besu-node-validator-carrier-2 is missing")
    screen.keys("1", "Enter")
    screen.wait("Finding", "HELM-GONE", "a Actions")
    screen.keys("a")
    screen.wait("Repair network besu-network?", "recreates Service besu-node-validator-carrier-2")
    screen.press_yes()
    screen.wait("Dashboard", "besu-network accepts transactions", "Healthy")
    screen.keys("Escape")
    screen.wait("X Break something")


def climb(screen: Terminal, *words: str) -> None:
    """Scrolls up until all was seen. Long paths break anywhere: blanks and frames do not count."""
    left, end = set(words), time.monotonic() + TIMEOUT_SECONDS
    while left:
        assert time.monotonic() < end, f"{left} are not shown:\n{screen.run('capture-pane', '-p')}"
        shown = re.sub(r"[\s\u2500-\u259f]", "", screen.run("capture-pane", "-p"))
        left = {word for word in left if word not in shown}
        screen.keys("Up")
        time.sleep(0.05)


@in_tmux
def test_the_wizard_from_start_to_a_reachable_network(tmp_path: Path) -> None:
    with run_in_tmux(tmp_path, "setup", "--speed", SPEED) as screen:
        start_to_review(screen)
        screen.keys("C-s")
        screen.wait("Save the preset", "besu-network.yaml")
        screen.keys("Enter")
        screen.wait("Saved")
        screen.keys("C-n")
        screen.wait("besu-network", "simulated", "is deployed")
        break_and_repair(screen)
        screen.keys("r")
        screen.wait("Links", "can be reached")
        screen.keys("o")
        screen.wait("Connect an application")
        screen.keys("End")
        screen.wait("sandbox up")
        climb(screen, "report.html", "preset:besu-network.yaml")
        screen.keys("C-q")
        screen.wait("The simulated clusters will stop when you quit")
        screen.keys("y")
        shown = screen.wait("left with 0", "is deployed", "Preset", "Next")
        assert "bevel-tui deploy besu-network.yaml --sandbox" in shown
    assert not sandboxes(tmp_path)
    assert_runs_deployed(tmp_path, "besu-network.yaml")


def test_plain_questions_are_menus_on_a_capable_terminal(tmp_path: Path) -> None:
    with run_in_pseudo_terminal(tmp_path, "setup", "--plain", TERM="xterm") as person:
        person.wait("What do you want to do?", "Use arrow keys")
        person.keys("Down", "Down", "Enter")
        person.wait("Preset file or example name")
        person.text("besu-one-cluster\r")
        person.wait("What do you want to do next?")
        person.keys("Down", "Enter")
        person.wait("Preset file")
        person.keys("Enter")
        person.wait("Saved")
        assert person.ended() == 0
    assert api.load(str(tmp_path / "besu-one-cluster.yaml")) == api.load("besu-one-cluster")


@pytest.mark.usefixtures("real_time")
async def test_a_command_continues_only_after_a_yes(tmp_path: Path) -> None:
    def give_answers(kubeconfig: Path) -> None:
        arguments = ("destroy", "--preset", "besu-one-cluster", "--kubeconfig", str(kubeconfig))
        for answer, exit_code in (("\r", 130), ("\x03", 130), ("y\r", 0)):
            with run_in_pseudo_terminal(tmp_path, *arguments, TERM="xterm") as person:
                person.wait("Stop network", "(y/N)")
                person.text(answer)
                assert person.ended() == exit_code, answer

    async with serve([ClusterSpec("bevel-east")], speed=60, state_dir=tmp_path / "state") as clusters:
        await asyncio.to_thread(give_answers, clusters.kubeconfig)


def test_without_a_terminal_it_says_what_to_do(tmp_path: Path) -> None:
    for arguments in (("setup",), ("setup", "--plain")):
        result = subprocess.run(
            [sys.executable, "-m", "bevel_tui", *arguments],
            cwd=tmp_path,
            env=environment(tmp_path),
            stdin=subprocess.DEVNULL,
            capture_output=True,
            text=True,
            timeout=60,
            check=False,
        )
        assert result.returncode == 2
        assert "terminal" in result.stderr and "Traceback" not in result.stderr


class Browser:
    """A visitor as textual-serve 1.1 starts us for one: no terminal but pipes, on which packets carry what it would."""

    def __init__(self, folder: Path, *arguments: str) -> None:
        driver = {"TEXTUAL_DRIVER": "textual.drivers.web_driver:WebDriver", "COLUMNS": "100", "ROWS": "30"}
        self.process = subprocess.Popen(
            [sys.executable, "-m", "bevel_tui", *arguments],
            cwd=folder,
            env={**environment(folder), **driver},
            stdin=subprocess.PIPE,
            stdout=subprocess.PIPE,
        )
        self.written = b""

    def __enter__(self) -> Browser:
        self.process.__enter__()
        assert self.process.stdout is not None
        assert self.process.stdout.readline() == b"__GANGLION__\n"
        return self

    def __exit__(self, *_: object) -> None:
        if self.process.poll() is None:
            self.process.kill()
        self.process.__exit__(None, None, None)

    def wait(self, word: bytes) -> None:
        """Read until it is written, whatever colours are in between."""
        assert self.process.stdout is not None
        while word not in ESCAPES.sub(b"", self.written):
            kind, size = self.process.stdout.read(1), int.from_bytes(self.process.stdout.read(4), "big")
            assert kind, self.written
            self.written += self.process.stdout.read(size)

    def send(self, kind: bytes, data: bytes) -> None:
        assert self.process.stdin is not None
        self.process.stdin.write(kind + len(data).to_bytes(4, "big") + data)
        self.process.stdin.flush()

    def closed(self) -> int:
        """The visitor goes away; the exit code."""
        assert self.process.stdout is not None
        self.send(b"M", json.dumps({"type": "quit"}).encode())
        self.process.stdout.read()
        return self.process.wait(60)


def test_in_a_browser_behind_textual_serve(tmp_path: Path) -> None:
    with Browser(tmp_path) as visitor:
        visitor.wait(b"New network")
        visitor.send(b"D", b"\x1bOP")  # F1
        visitor.wait(b"Show keymap names")
        assert visitor.closed() == 0
