"""How long the demo takes until its client has written, and until the network is shown as healthy (aim: about 10 s).

    python benchmarks/demo_start.py [pipe] [screens]

The CPU time includes the sandbox, Helm and the shutdown. The screens run on a pseudo-terminal of 80 x 24.
"""

from __future__ import annotations

import os
import pty
import signal
import subprocess
import sys
import tempfile
import time
from contextlib import suppress

MILESTONES = {
    "pipe": {"first line": "1. ", "client": "client is writing", "healthy": "2. Cut off"},
    "screens": {"first frame": "Demo 1/", "client": "client is writing", "healthy": "The network is running"},
}


def read_milestones(source: int, milestones: dict[str, str]) -> dict[str, float]:
    """Return the seconds until each text has appeared."""
    started = time.monotonic()
    seconds: dict[str, float] = {}
    output = b""
    while len(seconds) < len(milestones):
        data = os.read(source, 65536)
        if not data:
            raise SystemExit(output.decode(errors="replace"))
        output = output[-2000:] + data
        for name, text in milestones.items():
            if text.encode() in output:
                seconds.setdefault(name, time.monotonic() - started)
    return seconds


def measure_start(mode: str, home: str) -> str:
    """Run the demo until the network is healthy, and describe what that took."""
    source, sink = pty.openpty() if mode == "screens" else os.pipe()
    folders = {f"XDG_{kind}_HOME": home for kind in ("CONFIG", "STATE", "CACHE")}
    environ = {**os.environ, **folders, "TERM": "xterm-256color", "COLUMNS": "80", "LINES": "24"}
    environ.pop("GOGC", None)
    command = [sys.executable, "-m", "bevel_tui", "demo"]
    before = os.times()
    with subprocess.Popen(command, stdin=sink, stdout=sink, stderr=sink, env=environ) as process:
        os.close(sink)
        seconds = read_milestones(source, MILESTONES[mode])
        process.send_signal(signal.SIGINT)
        with suppress(OSError):
            while os.read(source, 65536):
                pass
    os.close(source)
    after = os.times()
    cpu = after.children_user + after.children_system - before.children_user - before.children_system
    times = ", ".join(f"{name} {value:.1f} s" for name, value in seconds.items())
    return f"{mode}: {times}; CPU {cpu:.1f} s; load {os.getloadavg()[0]:.1f}"


if __name__ == "__main__":
    for chosen_mode in sys.argv[1:] or MILESTONES:
        with tempfile.TemporaryDirectory() as folder:
            print(measure_start(chosen_mode, folder))
