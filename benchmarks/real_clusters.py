"""How long a deployment to real clusters takes, compared with helmfile and with the shortest time that the CPUs allow.

    .venv/bin/python benchmarks/real_clusters.py my-network.yaml --empty ./empty-clusters.sh --rounds 2 --charts bevel

Deploys the preset with bevel-tui and its export with `helmfile sync`, in turn. Before each deployment, the command after
`--empty` removes everything from the clusters, but keeps the DNS records and the images on the nodes. If the export's
README.md asks for node keys, as for GoQuorum members, the command must also create them. The preset must state `defaults`
and `pods.size`, because an export would otherwise have older images or larger pods than the deployment.
With `--previous`, each round also deploys with another installed version of bevel-tui.

The nodes must run on this machine, and nothing else should. The floor is the CPU time of the deployment, divided
by the number of cores: no order of the steps is faster. bevel-tui's time contains its checks. helmfile may exit before the
ledger works, so `bevel-tui check --wait` follows it, and the output shows the time with and without this wait.
"""

from __future__ import annotations

import argparse
import os
import re
import shutil
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable
from pathlib import Path

from bevel_tui import api

FILL_IN = "FILL-IN"


def read_busy_seconds() -> float:
    """Return the CPU time of all processes since the machine started, from /proc/stat."""
    times = [int(field) for field in Path("/proc/stat").read_text().splitlines()[0].split()[1:9]]
    idle = times[3]
    waiting_for_disk = times[4]
    return (sum(times) - idle - waiting_for_disk) / os.sysconf("SC_CLK_TCK")


def run(command: list[str], folder: Path | None = None) -> None:
    """Run a command without its output. Exits with the end of the output if the command fails."""
    done = subprocess.run(
        command,
        check=False,
        cwd=folder,
        stdin=subprocess.DEVNULL,
        stdout=subprocess.PIPE,
        stderr=subprocess.STDOUT,
        text=True,
    )
    if done.returncode:
        sys.exit(f"{done.stdout[-3000:]}\n{' '.join(command)}: exit code {done.returncode}")


def export(bevel_tui: list[str], preset: str, sources: list[str], folder: Path) -> None:
    """Write the network for helmfile. Exits if values are missing that only the clusters know."""
    shutil.rmtree(folder, ignore_errors=True)
    run([*bevel_tui, "export", "--preset", preset, "--format", "helmfile", "--to", str(folder), *sources])
    if any(FILL_IN in path.read_text() for path in folder.glob("values/**/*.yaml")):
        sys.exit(
            f"Set clusters[].storage in {preset}: helmfile needs the values that bevel-tui reads from the cluster."
        )


def create_secrets(folder: Path) -> None:
    """Run the commands of an export's README.md that create namespaces and passwords."""
    commands = re.search(r"First, set the variables and run:\n\n((?: {4}.*\n)+)", (folder / "README.md").read_text())
    if commands is not None:
        run(["sh", "-ec", commands[1]], folder)


def measure(title: str, deploy: Callable[[], None]) -> float:
    """Print the duration of a deployment and its ratio to the floor. Returns the duration in seconds."""
    busy = read_busy_seconds()
    started = time.monotonic()
    deploy()
    seconds = time.monotonic() - started
    floor = (read_busy_seconds() - busy) / (os.cpu_count() or 1)
    print(f"{title:<10} {seconds:5.0f} s   floor {floor:4.0f} s   ratio {seconds / floor:.2f}", flush=True)
    return seconds


def main() -> None:
    """Parse the arguments, and measure both programs in turn."""
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("preset")
    parser.add_argument("--empty", required=True, metavar="COMMAND", help="removes everything from the clusters")
    parser.add_argument("--rounds", type=int, default=2)
    parser.add_argument("--previous", metavar="PROGRAM", help="another version of bevel-tui to compare with")
    parser.add_argument("--charts", metavar="SOURCE")
    parser.add_argument("--gateway-charts", metavar="SOURCE")
    arguments = parser.parse_args()
    network = api.load(arguments.preset)
    if network.defaults is None or network.pods.size is None:
        parser.error(
            f"set `defaults` and `pods.size` in {arguments.preset}, so that both tools deploy the same releases"
        )

    bevel_tui = [sys.executable, "-m", "bevel_tui"]
    sources = ["--charts", arguments.charts] if arguments.charts else []
    if arguments.gateway_charts:
        sources += ["--gateway-charts", arguments.gateway_charts]
    deploy = ["--preset", arguments.preset, *sources, "--yes"]
    check = [*bevel_tui, "check", "--preset", arguments.preset, "--from", "here", "--wait", "5m"]
    with tempfile.TemporaryDirectory() as name:
        folder = Path(name) / "export"

        def sync() -> None:
            create_secrets(folder)
            run(["helmfile", "sync", "--selector", "part=gateway"], folder)
            run(["helmfile", "sync"], folder)

        for _ in range(arguments.rounds):
            # the last deployment has added its files to the charts
            export(bevel_tui, arguments.preset, sources, folder)
            run(["sh", "-c", arguments.empty])
            own = measure("bevel-tui", lambda: run([*bevel_tui, *deploy]))
            if arguments.previous:
                run(["sh", "-c", arguments.empty])
                previous = measure("previous", lambda: run([arguments.previous, *deploy]))
                print(f"bevel-tui / previous: {own / previous:.2f}", flush=True)
            run(["sh", "-c", arguments.empty])
            other = measure("helmfile", sync)
            wait = measure("+ check", lambda: run(check))
            print(f"bevel-tui / helmfile: {own / other:.2f}; with its check: {own / (other + wait):.2f}", flush=True)


if __name__ == "__main__":
    main()
