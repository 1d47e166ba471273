"""Compare `status` and an unchanged `deploy` between two installations, on a running network.

    .venv/bin/python benchmarks/compare_status.py BASELINE CANDIDATE [--runs N] [--deploy] [--context CONTEXT]... -- PRESET

BASELINE and CANDIDATE are paths of `bevel-tui` programs. They take turns, and swap places in every round, so that a
change in the machine's load affects both. The first round is not counted, because it fills the caches. `status` runs
once in a pipe, and once in a terminal, where the first output with the nodes' state is timed. For each --context, the
floor that users know is `kubectl get pods -A`, one context after the other.
"""

from __future__ import annotations

import argparse
import contextlib
import os
import pty
import re
import statistics
import subprocess
import termios
import time
from collections import defaultdict
from collections.abc import Sequence

#: a count of ready pods or nodes, as any version prints it
NODE_STATE = re.compile(rb"\d/[\d?]|\d ready|\d of \d+ ledger nodes")
VERDICT = re.compile(rb"(Healthy|Degraded|Down|Unknown)\b")
ENVIRONMENT = {name: value for name, value in os.environ.items() if name != "PYTHONDONTWRITEBYTECODE"}
#: the figures of one run by title, in seconds or MB
Figures = dict[str, float]


def run_piped(title: str, command: Sequence[str]) -> Figures:
    """Run a command without a terminal. Its CPU time includes child processes, such as credential plugins."""
    began = time.monotonic()
    silence = dict.fromkeys(("stdin", "stdout", "stderr"), subprocess.DEVNULL)
    process = subprocess.Popen(command, env=ENVIRONMENT, **silence)
    _, status, usage = os.wait4(process.pid, 0)
    process.returncode = os.waitstatus_to_exitcode(status)
    if process.returncode:
        print(f"{' '.join(command)} exited with {process.returncode}, so this is not the time of a healthy network.")
    return {
        f"{title}, wall": time.monotonic() - began,
        f"{title}, CPU": usage.ru_utime + usage.ru_stime,
        f"{title}, peak MB": usage.ru_maxrss / 1024,
    }


def run_in_terminal(command: Sequence[str]) -> Figures:
    """Return when the nodes' state and the verdict first appear in a terminal of 80 x 24."""
    screen, terminal = pty.openpty()
    termios.tcsetwinsize(terminal, (24, 80))
    figures: Figures = {}
    output = b""
    began = time.monotonic()
    environment = ENVIRONMENT | {"TERM": "xterm-256color"}
    with subprocess.Popen(command, env=environment, stdin=terminal, stdout=terminal, stderr=terminal):
        os.close(terminal)
        with contextlib.suppress(OSError):  # the command has closed the terminal
            while piece := os.read(screen, 65536):
                output += piece
                for title, pattern in (("terminal, nodes' state", NODE_STATE), ("terminal, verdict", VERDICT)):
                    if pattern.search(output):
                        figures.setdefault(title, time.monotonic() - began)
    os.close(screen)
    return figures


def measure_program(program: str, arguments: Sequence[str], *, deploys: bool) -> Figures:
    figures = run_in_terminal([program, "status", *arguments])
    figures |= run_piped("status", [program, "status", *arguments])
    if deploys:
        figures |= run_piped("deploy", [program, "deploy", "--yes", *arguments])
    return figures


def measure_kubectl(contexts: Sequence[str]) -> float:
    runs = [run_piped("kubectl", ["kubectl", "--context", context, "get", "pods", "-A"]) for context in contexts]
    return sum(run["kubectl, wall"] for run in runs)


def print_comparison(baseline: dict[str, list[float]], candidate: dict[str, list[float]]) -> None:
    """Print the medians and ranges. The nodes' state is compared with the baseline's verdict."""

    def describe(values: list[float]) -> str:
        return f"{statistics.median(values):6.2f} ({min(values):.2f} to {max(values):.2f})"

    print(f"{'':24}{'baseline':28}{'candidate':28}ratio")
    for title, values in candidate.items():
        reference = baseline["terminal, verdict" if title.startswith("terminal") else title]
        ratio = statistics.median(values) / statistics.median(reference)
        print(f"{title:24}{describe(baseline[title]):28}{describe(values):28}{ratio:.2f}")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("baseline")
    parser.add_argument("candidate")
    parser.add_argument("--runs", type=int, default=5, help="counted runs of each program")
    parser.add_argument("--deploy", action="store_true", help="also run `deploy --yes`, which applies any edits")
    parser.add_argument("--context", action="append", default=[], help="a context for kubectl")
    parser.add_argument("arguments", nargs="+", help="the preset, and options that both commands take")
    options = parser.parse_args()
    programs = {"baseline": options.baseline, "candidate": options.candidate}
    results: dict[str, dict[str, list[float]]] = {name: defaultdict(list) for name in programs}
    floors = []
    for number in range(options.runs + 1):
        for name in sorted(programs, reverse=bool(number % 2)):
            figures = measure_program(programs[name], options.arguments, deploys=options.deploy)
            for title, value in figures.items() if number else ():
                results[name][title].append(value)
        floors.append(measure_kubectl(options.context))
    print_comparison(results["baseline"], results["candidate"])
    if options.context:
        print(f"kubectl get pods -A in {len(options.context)} contexts: {statistics.median(floors[1:]):.2f} s")


if __name__ == "__main__":
    main()
