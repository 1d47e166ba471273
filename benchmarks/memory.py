"""Peak resident memory of bevel-tui with 8 clusters (aim: below 200 MB). Linux only.

    python benchmarks/memory.py [besu|fabric]

`bevel-tui sandbox up` runs the simulated clusters in a separate process, which does not count. The network has one
organization in each cluster. The benchmark runs three real commands: a headless deployment, a deployment on the screen
to new clusters, and the dashboard of that network. Screens run on a pseudo-terminal.

The figure for bevel-tui is the kernel's high-water mark (VmHWM). The figures for its child processes, which run Helm, are
the largest of ten samples a second. Their sum is the proportional set size, which counts a shared page once.
"""

from __future__ import annotations

import json
import os
import pty
import select
import signal
import subprocess
import sys
import tempfile
import termios
import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager, suppress
from dataclasses import dataclass
from pathlib import Path
from typing import Any

CLUSTERS = 8
AIM_MB = 200
#: of simulated time
SPEED = 20
SAMPLE_SECONDS = 0.1
#: the dashboard checks reachability every 30 s, so this covers three rounds
DASHBOARD_SECONDS = 75
TIMEOUT_SECONDS = 1200
#: lines and columns
TERMINAL_SIZE = (50, 160)
PROGRAM = (sys.executable, "-m", "bevel_tui")
CTRL_Q = b"\x11"


@dataclass
class Peaks:
    """The highest values during one command. Sizes are MB (10^6 bytes)."""

    program: float = 0
    largest_child: float = 0
    all_children: float = 0
    child_count: int = 0

    def sample(self, pid: int) -> None:
        """Raise the values to the present ones of this process and its children."""
        children = list_children(pid)
        self.program = max(self.program, read_size(pid, "status", "VmHWM"))
        self.largest_child = max([self.largest_child, *(read_size(child, "status", "VmHWM") for child in children)])
        self.all_children = max(self.all_children, sum(read_size(child, "smaps_rollup", "Pss") for child in children))
        self.child_count = max(self.child_count, len(children))


def read_size(pid: int, file_name: str, field: str) -> float:
    """A field of a file in /proc/PID, in MB. 0 if the process has ended."""
    with suppress(OSError):
        for line in Path(f"/proc/{pid}/{file_name}").read_text().splitlines():
            if line.startswith(f"{field}:"):
                return int(line.split()[1]) * 1024 / 1e6
    return 0


def list_children(pid: int) -> list[int]:
    """The child processes that run a program of their own. Between fork and exec, a child is a copy of its parent."""
    children = []
    with suppress(OSError):
        own_command = Path(f"/proc/{pid}/cmdline").read_bytes()
        for thread in Path(f"/proc/{pid}/task").iterdir():
            with suppress(OSError):
                for child in (thread / "children").read_text().split():
                    with suppress(OSError):
                        if Path(f"/proc/{child}/cmdline").read_bytes() not in (own_command, b""):
                            children.append(int(child))
    return children


def build_preset(platform: str) -> dict[str, Any]:
    """A network with one organization in each cluster. The first one has the validators or the orderers."""
    names = [f"c{number + 1}" for number in range(CLUSTERS)]
    gateway, founder, member = {
        "besu": ("ambassador", {"validators": 4, "members": 1}, {"members": 1}),
        "fabric": ("haproxy", {"orderers": 3, "peers": 1}, {"peers": 1}),
    }[platform]
    organizations = [
        {"name": f"org{name}", "cluster": name, platform: founder if name == names[0] else member} for name in names
    ]
    settings: dict[str, Any] = {"type": platform}
    if platform == "fabric":
        settings["channels"] = [{"name": "trade", "participants": [f"org{name}" for name in names]}]
    return {
        "apiVersion": "bevel-tui/v1",
        "kind": "Network",
        "name": "memory",
        "platform": settings,
        "gateway": {"type": gateway},
        "clusters": [{"name": name, "context": name, "domain": f"{name}.example.test"} for name in names],
        "organizations": organizations,
    }


@contextmanager
def start_clusters(folder: Path, platform: str) -> Iterator[dict[str, str]]:
    """Write `preset.yaml` to a new folder and run its clusters. Yields the environment for commands."""
    folder.mkdir()
    (folder / "preset.yaml").write_text(json.dumps(build_preset(platform)))
    homes = dict.fromkeys(("HOME", "XDG_CONFIG_HOME", "XDG_STATE_HOME", "XDG_CACHE_HOME"), str(folder))
    environment = {**os.environ, **homes, "TERM": "xterm-256color"}
    command = [*PROGRAM, "sandbox", "up", "--preset", str(folder / "preset.yaml"), "--speed", str(SPEED)]
    with (
        (folder / "sandbox.log").open("w") as log,
        subprocess.Popen(command, env=environment, stdout=subprocess.PIPE, stderr=log, text=True) as sandbox,
    ):
        try:
            assert sandbox.stdout is not None
            kubeconfig = sandbox.stdout.readline().strip()
            if not kubeconfig:
                sys.exit(f"The sandbox did not start:\n{(folder / 'sandbox.log').read_text()}")
            yield {**environment, "KUBECONFIG": kubeconfig}
        finally:
            sandbox.send_signal(signal.SIGINT)


def measure_command(arguments: list[str], environment: dict[str, str], is_done: Callable[[], bool]) -> Peaks:
    """Run bevel-tui on a pseudo-terminal until it exits. Press Ctrl+Q when `is_done`. Exits if the command fails."""
    controller, terminal = pty.openpty()
    termios.tcsetwinsize(terminal, TERMINAL_SIZE)
    peaks = Peaks()
    last_output = b""
    deadline = time.monotonic() + TIMEOUT_SECONDS
    process = subprocess.Popen(
        [*PROGRAM, *arguments], env=environment, stdin=terminal, stdout=terminal, stderr=terminal
    )
    try:
        while process.poll() is None and time.monotonic() < deadline:
            peaks.sample(process.pid)
            next_sample = time.monotonic() + SAMPLE_SECONDS
            while (wait := next_sample - time.monotonic()) > 0 and select.select([controller], [], [], wait)[0]:
                last_output = (last_output + os.read(controller, 1 << 16))[-4000:]
            if is_done():
                os.write(controller, CTRL_Q)
    finally:
        process.kill()
        process.wait()
        os.close(controller)
        os.close(terminal)
    if process.returncode != 0:
        sys.exit(f"{last_output.decode(errors='replace')}\n`{arguments[0]}` ended with {process.returncode}")
    return peaks


def has_report(folder: Path) -> bool:
    """Whether a run has ended and saved its report."""
    return any(folder.glob("bevel-tui/runs/*/report.*"))


def print_peaks(title: str, peaks: Peaks) -> None:
    """Print one line."""
    children = (
        f"Helm: up to {peaks.child_count} processes, the largest {peaks.largest_child:.0f} MB, "
        f"together {peaks.all_children:.0f} MB"
        if peaks.child_count
        else "no Helm process"
    )
    print(f"{title:20} {peaks.program:4.0f} MB (aim {AIM_MB}); {children}", flush=True)


def main() -> None:
    """Print the figures."""
    platform = sys.argv[1] if len(sys.argv) > 1 else "besu"
    with tempfile.TemporaryDirectory() as root:
        folder = Path(root, "headless")
        with start_clusters(folder, platform) as environment:
            deploy = ["deploy", "--preset", str(folder / "preset.yaml"), "--yes", "-o", "plain"]
            print_peaks("headless deployment", measure_command(deploy, environment, lambda: False))
        folder = Path(root, "screens")
        with start_clusters(folder, platform) as environment:
            preset = ["--preset", str(folder / "preset.yaml")]
            deploy = ["deploy", *preset, "--yes", "-o", "screen"]
            print_peaks("deployment screen", measure_command(deploy, environment, lambda: has_report(folder)))
            end = time.monotonic() + DASHBOARD_SECONDS
            peaks = measure_command(["dashboard", *preset], environment, lambda: time.monotonic() > end)
            print_peaks("dashboard", peaks)


if __name__ == "__main__":
    main()
