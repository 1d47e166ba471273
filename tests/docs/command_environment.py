"""The environment in which the documentation's commands run: simulated clusters, a home directory and input files.

Commands that prompt or draw screens run in a terminal. The others run in-process, because starting Python for each one
would take most of the time.
"""

from __future__ import annotations

import fcntl
import itertools
import os
import pty
import re
import shlex
import shutil
import signal
import struct
import subprocess
import sys
import termios
from collections.abc import Callable, Iterator, Mapping
from contextlib import contextmanager
from dataclasses import dataclass
from pathlib import Path

import pytest
import yaml

from bevel_tui import api
from bevel_tui.cli import main
from bevel_tui.clusters.helm.release_charts import ReleaseCharts
from bevel_tui.network.model import Network
from bevel_tui.plan.build import build
from bevel_tui.plan.chart_manifests import manifests
from bevel_tui.records.steps import ReleaseStep
from tests.docs.pages import ROOT, Command
from tests.offline.attempts import guard_environment
from tests.tools import binaries
from tests.ui.terminal import run_in_tmux

SPEED = "50"
PRESET = "besu-two-clusters"
#: simulated cluster -> the context names that the pages use for it
CONTEXTS = {
    "bevel-east": ["east", "gke_project_europe-west1_east", "carrier-cluster"],
    "bevel-west": ["west", "gke_project_us-east1_west"],
    "alone": ["kind-kind", "minikube", "default", "do-fra1-east"],
}
#: placeholder in a page -> the value to substitute
WORDS = {
    "FILE": "my-network.yaml",
    "NAME": "east",
    "CONTEXT": "east",
    "NAMESPACE": "supplychain-bes",
    "NETWORK": PRESET,
}


@dataclass
class CommandEnvironment:
    """A home directory, the sandbox's kubeconfig, and the output of the last command."""

    home: Path
    kubeconfig: Path
    printed: str = ""

    @property
    def environ(self) -> dict[str, str]:
        places = {f"XDG_{kind}_HOME": str(self.home / f".{kind.lower()}") for kind in ("CONFIG", "STATE", "CACHE")}
        path = [str(Path(sys.executable).parent), *tools(), os.environ["PATH"]]
        return {
            **places,
            "HOME": str(self.home),
            "BEVEL_TUI_TEST_CACHE": os.environ["BEVEL_TUI_TEST_CACHE"],  # prebuilt binaries
            "KUBECONFIG": str(self.kubeconfig),
            "KUBECACHEDIR": str(self.home / ".cache" / "kube"),  # isolate the cache of kubectl and helm
            "PATH": os.pathsep.join(path),
            **guard_environment(ROOT),
            "GITHUB_STEP_SUMMARY": str(self.home / "summary.md"),
            "KUBECONFIG_TEXT": "",
            "TERM": "xterm-256color",
        }

    # ------------------------------------------------------------ files

    def lay(self) -> None:
        """Reset the files that a page's commands read, and remove those that they write."""
        for made in ("my-network.yaml", "network.yaml", "deploy", "use", "connection"):
            self.forget(made)
        # on a busy machine, simulated nodes can need more than the default timeout to respond
        preset = (ROOT / "presets" / f"{PRESET}.yaml").read_text() + "probe:\n  timeout: 30\n"
        (self.home / "my-network.yaml").write_text(preset)
        (self.home / "network.yaml").write_text(preset)
        shutil.copy(self.home / "bevels.yaml", self.home / "bevel-network.yaml")
        (self.home / "assets").mkdir(exist_ok=True)
        shutil.copy(ROOT / "tests" / "explorer" / "solc_output.json", self.home / "assets")
        shutil.copy(self.runs()[-1] / "events.jsonl", self.home / "events.jsonl")

    def runs(self) -> list[Path]:
        """Return the run folders, oldest first."""
        return sorted((self.home / ".state" / "bevel-tui" / "runs").iterdir())

    def forget(self, name: str) -> None:
        """Remove a file or folder that a first-time reader would not have."""
        path = self.home / name
        if path.is_dir():
            shutil.rmtree(path)
        else:
            path.unlink(missing_ok=True)

    # ------------------------------------------------------------ commands

    def words(self, command: Command) -> str:
        """Return the command with its placeholders filled in."""
        text = command.text.replace("PATH", str(self.kubeconfig))
        text = re.sub(r"\b(FILE|NAME|CONTEXT|NAMESPACE|NETWORK)\b", lambda word: WORDS[word[0]], text)
        run = self.runs()[-1].name
        text = re.sub(r"report RUN\b", f"report {run}", text).replace("20261127T05", run[:-2])
        if "sha256:..." in text:  # the digest that the sender would provide
            text = text.replace("sha256:...", api.open_bundle(self.home / "bundle.yaml").digest)
        return text

    def run(self, command: Command, monkeypatch: pytest.MonkeyPatch, capture: Callable[[], str]) -> int:
        """Run the command and return its exit code. Its output is stored in `printed`, except for screens."""
        text = self.words(command)
        words = shlex.split(text)
        self._remove_outputs(words)
        if words[0] != "bevel-tui" or re.search(r"[>|&;]", re.sub(r"'[^']*'", "", text)):
            return self._shell(text)
        arguments = words[1:]
        if not arguments or arguments[0] in {"setup", "dashboard"}:
            return self._screen(arguments)
        if arguments[:2] == ["sandbox", "up"]:
            return self._until_interrupted(arguments, "kubeconfig")
        if "--watch" in arguments:
            return self._until_interrupted(arguments, "Checks: ")
        deploys = arguments[0].startswith("-") or arguments[0] in {"deploy", "close"}
        if (deploys or arguments[0] == "destroy") and not {"--yes", "--sandbox"} & set(arguments):
            return self._answered(arguments)
        return self._here(arguments, monkeypatch, capture)

    def _remove_outputs(self, words: list[str]) -> None:
        """Remove the command's output files, which would not exist on a first run."""
        for flag, value in itertools.pairwise(words):
            if (
                flag in {"-o", "--output", "--file", "--folder", "--to", ">"}
                and value not in {"use"}
                and (self.home / value).exists()
            ):
                self.forget(value)

    def _here(self, arguments: list[str], monkeypatch: pytest.MonkeyPatch, capture: Callable[[], str]) -> int:
        for name, value in self.environ.items():
            monkeypatch.setenv(name, value)
        monkeypatch.chdir(self.home)
        if arguments[0] == "export":
            monkeypatch.setattr(api, "private_charts", placeholders)  # Bevel's charts may be unavailable
        if arguments[0] == "doctor":
            arguments = [*arguments, "--offline"]  # it would query this machine's resolvers, and download the charts
        try:
            main(None, arguments)
        except SystemExit as end:
            self.printed = capture()
            return int(end.code or 0)
        return 0

    def _shell(self, text: str) -> int:
        done = subprocess.run(
            ["bash", "-euo", "pipefail", "-c", text],
            cwd=self.home,
            env=self.environ,
            stdin=subprocess.DEVNULL,
            capture_output=True,
            text=True,
            check=False,
        )
        self.printed = done.stdout + done.stderr
        return done.returncode

    def _answered(self, arguments: list[str]) -> int:
        """Run the command in an 80x24 terminal and confirm its prompt."""
        master, slave = pty.openpty()
        fcntl.ioctl(slave, termios.TIOCSWINSZ, struct.pack("HHHH", 24, 80, 0, 0))
        process = subprocess.Popen(
            [sys.executable, "-m", "bevel_tui", *arguments],
            cwd=self.home,
            env=self.environ,
            stdin=slave,
            stdout=slave,
            stderr=slave,
            start_new_session=True,
        )
        os.close(slave)
        os.write(master, b"y\n")
        said = b""
        try:
            while block := os.read(master, 65536):
                said += block
        except OSError:  # the other end is closed: the process has exited
            pass
        os.close(master)
        self.printed = said.decode(errors="replace")
        return process.wait()

    def _until_interrupted(self, arguments: list[str], words: str) -> int:
        """Run the command, and send Ctrl+C once it prints `words`."""
        process = subprocess.Popen(
            [sys.executable, "-m", "bevel_tui", *arguments],
            cwd=self.home,
            env=self.environ,
            stdin=subprocess.DEVNULL,
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
            text=True,
        )
        assert process.stdout is not None
        self.printed = ""
        for line in process.stdout:
            self.printed += line
            if words in line:
                process.send_signal(signal.SIGINT)
                break
        self.printed += process.stdout.read()
        return process.wait()

    def _screen(self, arguments: list[str]) -> int:
        """Wait for the first screen, then quit."""
        plain = "--plain" in arguments
        with run_in_tmux(self.home, *arguments, environ=self.environ) as screen:
            screen.wait("New network" if plain else "bevel-tui")
            screen.keys("C-c" if plain else "C-q")
            left = screen.wait("left with")
        code = re.search(r"left with (\d+)", left)
        assert code is not None
        return int(code[1])


async def placeholders(network: Network, options: object, **_: object) -> dict[str, Mapping[str, bytes]]:
    """Replace `api.private_charts` with the placeholder charts that simulated clusters use."""
    plan = build(network)
    charts = ReleaseCharts(manifests=manifests, simulated={cluster.name: True for cluster in network.clusters})
    return {step.id: await charts.tree(step) for step in plan.steps if isinstance(step, ReleaseStep)}


def tools() -> list[str]:
    """Return the folders that contain kubectl and helm, if they are available."""
    try:
        return [str(binaries.kubectl().parent), str(binaries.helm("4").parent)]
    except binaries.BinaryMissingError:
        return []


@contextmanager
def start_clusters(folder: Path) -> Iterator[Path]:
    """Start the simulated clusters, and yield a kubeconfig with all their context names."""
    program = [sys.executable, "-m", "bevel_tui.sandbox", f"--contexts={','.join(CONTEXTS)}", f"--speed={SPEED}"]
    domains = [f"--domain={side}.example.test" for side in ("east", "west")]
    process = subprocess.Popen(
        [*program, *domains, "--follow-parent", "--state", str(folder / "sandbox")],
        stdin=subprocess.PIPE,
        stdout=subprocess.PIPE,
        text=True,
    )
    try:
        assert process.stdout is not None
        document = yaml.safe_load(Path(process.stdout.readline().strip()).read_text())
        named = {context["name"]: context["context"] for context in document["contexts"]}
        for name, others in CONTEXTS.items():
            document["contexts"] += [{"name": other, "context": named[name]} for other in others]
        path = folder / "kubeconfig"
        path.touch(mode=0o600)
        path.write_text(yaml.safe_dump(document))
        yield path
    finally:
        process.terminate()
        process.communicate()
