"""Peak resident memory of bevel-tui with 8 clusters (aim: below 200 MB), and the cost of the dashboard. Linux only.

    python benchmarks/memory.py [besu|fabric] [--dashboard-only] [--minutes N]

`bevel-tui sandbox up` runs the simulated clusters in a separate process, which does not count. The network has one
organization in each cluster. The benchmark runs three real commands: a headless deployment, the dashboard of that
network, and a deployment on the screen to new clusters. Screens run on a pseudo-terminal.

The figure for bevel-tui is the kernel's high-water mark (VmHWM). The figures for its child processes, which run Helm, are
the largest of ten samples a second. Their sum is the proportional set size, which counts a shared page once.

The dashboard's CPU time and API requests are counted for one minute, after it has started. `timed_dashboard.py` measures
the part that is drawing (aim: below 5 % of a core). Requests are compared without and with the sample client. These two runs
do not repeat the reachability checks, because either one or two rounds of them would fall into the minute.
"""

from __future__ import annotations

import argparse
import asyncio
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
from collections import Counter
from collections.abc import Callable, Iterator
from contextlib import contextmanager, suppress
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from bevel_tui import api
from bevel_tui.clusters.kube.client import KubeClient
from bevel_tui.clusters.kube.contexts import read
from bevel_tui.sandbox.practice import start_client

CLUSTERS = 8
AIM_MB = 200
#: of simulated time
SPEED = 20
SAMPLE_SECONDS = 0.1
#: the dashboard checks reachability every 30 s, so together these cover three rounds
START_SECONDS = 30
COUNTED_SECONDS = 60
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


def measure_command(
    arguments: list[str],
    environment: dict[str, str],
    is_done: Callable[[int], bool],
    program: tuple[str, ...] = PROGRAM,
    timeout: float = TIMEOUT_SECONDS,
) -> Peaks:
    """Run bevel-tui on a pseudo-terminal until it exits. Press Ctrl+Q when `is_done(pid)`. Exits if the command fails."""
    controller, terminal = pty.openpty()
    termios.tcsetwinsize(terminal, TERMINAL_SIZE)
    peaks = Peaks()
    last_output = b""
    deadline = time.monotonic() + timeout
    process = subprocess.Popen(
        [*program, *arguments], env=environment, stdin=terminal, stdout=terminal, stderr=terminal
    )
    try:
        while process.poll() is None and time.monotonic() < deadline:
            peaks.sample(process.pid)
            next_sample = time.monotonic() + SAMPLE_SECONDS
            while (wait := next_sample - time.monotonic()) > 0 and select.select([controller], [], [], wait)[0]:
                last_output = (last_output + os.read(controller, 1 << 16))[-4000:]
            if is_done(process.pid):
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


def read_cpu_seconds(pid: int) -> float:
    """Return the user and system CPU time of a process."""
    fields = Path(f"/proc/{pid}/stat").read_text().rpartition(")")[2].split()
    return (int(fields[11]) + int(fields[12])) / os.sysconf("SC_CLK_TCK")


async def count_requests(kubeconfig: str) -> Counter[str]:
    """Return, by resource, how many requests the simulated API servers have received from the kubeconfig's user."""
    total: Counter[str] = Counter()
    for context in read(kubeconfig).contexts:
        async with await KubeClient.connect(context.name, kubeconfig, verify=False) as client:
            counts = await client.request("GET", "/bevel-tui/metrics")
        for entry in counts["requests"]:
            if entry["user"] == "kubernetes-admin":
                total[entry["resource"]] += entry["count"]
    return total


def measure_dashboard(title: str, preset: str, environment: dict[str, str], *options: str) -> None:
    """Print the dashboard's memory, CPU usage and requests."""
    deadlines = [time.monotonic() + START_SECONDS, time.monotonic() + START_SECONDS + COUNTED_SECONDS]
    drawing_log = Path(preset).with_name("drawing.log")
    cpu_seconds = []
    drawing_seconds = []
    requests = []

    def is_done(pid: int) -> bool:
        if deadlines and time.monotonic() > deadlines[0]:
            del deadlines[0]
            cpu_seconds.append(read_cpu_seconds(pid))
            drawing_seconds.append(float(drawing_log.read_text().split()[-1]))
            requests.append(asyncio.run(count_requests(environment["KUBECONFIG"])))
        return not deadlines

    program = (sys.executable, str(Path(__file__).with_name("timed_dashboard.py")), str(drawing_log))
    print_peaks(title, measure_command(["dashboard", "--preset", preset, *options], environment, is_done, program))
    total, drawing = ((last - first) / COUNTED_SECONDS for first, last in (cpu_seconds, drawing_seconds))
    sent = requests[1] - requests[0]
    print(f"{'':20} {total:.1%} of a core, {drawing:.1%} for drawing (aim 5%); load average {os.getloadavg()[0]:.1f}")
    print(f"{'':20} {sent.total()} requests, mostly {sent.most_common(4)}", flush=True)


def measure_dashboards(preset: str, environment: dict[str, str]) -> None:
    """Print the figures for the dashboard of a deployed network."""
    measure_dashboard("no checks, idle", preset, environment, "--probe", "1h")
    asyncio.run(start_client(api.load(preset), environment["KUBECONFIG"]))
    measure_dashboard("no checks, traffic", preset, environment, "--probe", "1h")
    measure_dashboard("dashboard, traffic", preset, environment)


def measure_long_session(preset: str, environment: dict[str, str], minutes: int) -> None:
    """Print the dashboard's peak memory after each minute, while a client writes."""
    asyncio.run(start_client(api.load(preset), environment["KUBECONFIG"]))
    started = time.monotonic()
    pending = list(range(1, minutes + 1))

    def is_done(pid: int) -> bool:
        if pending and time.monotonic() - started > 60 * pending[0]:
            print(f"minute {pending.pop(0):3} {read_size(pid, 'status', 'VmHWM'):6.1f} MB (aim {AIM_MB})", flush=True)
        return not pending

    measure_command(["dashboard", "--preset", preset], environment, is_done, timeout=TIMEOUT_SECONDS + 60 * minutes)


def main() -> None:
    """Print the figures."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("platform", nargs="?", default="besu", choices=["besu", "fabric"])
    parser.add_argument("--dashboard-only", action="store_true", help="skip the deployment screen")
    parser.add_argument("--minutes", type=int, help="only follow the memory of one dashboard for this long")
    given = parser.parse_args()
    with tempfile.TemporaryDirectory() as root:
        folder = Path(root, "headless")
        with start_clusters(folder, given.platform) as environment:
            deploy = ["deploy", "--preset", str(folder / "preset.yaml"), "--yes", "-o", "plain"]
            print_peaks("headless deployment", measure_command(deploy, environment, lambda _: False))
            if given.minutes:
                measure_long_session(str(folder / "preset.yaml"), environment, given.minutes)
                return
            measure_dashboards(str(folder / "preset.yaml"), environment)
        if given.dashboard_only:
            return
        folder = Path(root, "screens")
        with start_clusters(folder, given.platform) as environment:
            deploy = ["deploy", "--preset", str(folder / "preset.yaml"), "--yes", "-o", "screen"]
            print_peaks("deployment screen", measure_command(deploy, environment, lambda _: has_report(folder)))


if __name__ == "__main__":
    main()
