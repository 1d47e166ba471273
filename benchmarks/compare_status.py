"""Compare the CPU time and the elapsed time of `status` between two installations, on a running network.

    .venv/bin/python benchmarks/compare_status.py BASELINE CANDIDATE [--runs N] -- PRESET [OPTIONS OF STATUS]

BASELINE and CANDIDATE are paths of `bevel-tui` programs. They take turns, and swap places in every round, so that a
change in the machine's load affects both. The first round is not counted, because it fills the bytecode caches.
"""

from __future__ import annotations

import argparse
import os
import resource
import statistics
import subprocess
import time
from collections.abc import Sequence
from typing import NamedTuple


class StatusRun(NamedTuple):
    """One run of `status`. `cpu` includes system time and child processes, such as credential plugins."""

    cpu: float
    wall: float
    exit_code: int


def read_child_cpu() -> float:
    usage = resource.getrusage(resource.RUSAGE_CHILDREN)
    return usage.ru_utime + usage.ru_stime


def run_status(program: str, arguments: Sequence[str]) -> StatusRun:
    environment = {name: value for name, value in os.environ.items() if name != "PYTHONDONTWRITEBYTECODE"}
    command = [program, "status", *arguments]
    cpu_before = read_child_cpu()
    began = time.monotonic()
    process = subprocess.run(command, env=environment, stdin=subprocess.DEVNULL, capture_output=True, check=False)
    return StatusRun(read_child_cpu() - cpu_before, time.monotonic() - began, process.returncode)


def print_medians(title: str, baseline: Sequence[float], candidate: Sequence[float]) -> None:
    before = statistics.median(baseline)
    after = statistics.median(candidate)
    print(f"{title:5} baseline {before:6.2f} s   candidate {after:6.2f} s   ratio {after / before:.2f}")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("baseline")
    parser.add_argument("candidate")
    parser.add_argument("--runs", type=int, default=7, help="counted runs of each program")
    parser.add_argument("arguments", nargs="+", help="arguments of `status`")
    options = parser.parse_args()
    programs = {"baseline": options.baseline, "candidate": options.candidate}
    runs: dict[str, list[StatusRun]] = {name: [] for name in programs}
    for number in range(options.runs + 1):
        for name in sorted(programs, reverse=bool(number % 2)):
            run = run_status(programs[name], options.arguments)
            print(f"{number or '-':>2} {name:10} CPU {run.cpu:6.2f} s   wall {run.wall:6.2f} s   exit {run.exit_code}")
            if number:
                runs[name].append(run)
    print("Medians:")
    print_medians("CPU", [run.cpu for run in runs["baseline"]], [run.cpu for run in runs["candidate"]])
    print_medians("wall", [run.wall for run in runs["baseline"]], [run.wall for run in runs["candidate"]])
    if any(run.exit_code for run in (*runs["baseline"], *runs["candidate"])):
        print("Some runs did not exit with 0, so these are not the times of a healthy network.")


if __name__ == "__main__":
    main()
