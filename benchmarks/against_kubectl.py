"""How long `status` and an unchanged `deploy` take, compared with `kubectl get pods -A` on the same clusters.

    .venv/bin/python benchmarks/against_kubectl.py my-network.yaml [--rounds 5] [-- OPTIONS OF DEPLOY]

The network must be deployed and healthy, in real or simulated clusters. kubectl asks its clusters one after the other.
The commands take turns, and each figure is the median of the rounds. A first round fills the caches and does not count.
The aims are for the elapsed time. On a busy machine, the processor time is the steadier figure.
"""

from __future__ import annotations

import argparse
import resource
import statistics
import subprocess
import sys
import time

from bevel_tui import api

#: multiples of kubectl's elapsed time
AIMS = {"status": 5, "deploy": 10}


def measure(commands: list[list[str]]) -> tuple[float, float]:
    """Run commands one after the other. Returns elapsed and processor seconds. Exits if a command fails."""
    before, started = resource.getrusage(resource.RUSAGE_CHILDREN), time.monotonic()
    for command in commands:
        done = subprocess.run(command, check=False, stdin=subprocess.DEVNULL, capture_output=True, text=True)
        if done.returncode:
            sys.exit(f"{done.stdout[-3000:]}{done.stderr[-3000:]}\n{' '.join(command)}: exit code {done.returncode}")
    after = resource.getrusage(resource.RUSAGE_CHILDREN)
    return time.monotonic() - started, after.ru_utime + after.ru_stime - before.ru_utime - before.ru_stime


def list_kubectl_commands(preset: str) -> list[list[str]]:
    """One command for each cluster of the preset."""
    commands = []
    for cluster in api.load(preset).clusters:
        kubeconfig = ["--kubeconfig", cluster.kubeconfig] if cluster.kubeconfig else []
        commands.append(["kubectl", *kubeconfig, "--context", cluster.context, "get", "pods", "-A"])
    return commands


def main() -> None:
    """Print the times and their ratios."""
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("preset")
    parser.add_argument("--rounds", type=int, default=5)
    parser.add_argument("deploy_options", nargs="*", metavar="OPTIONS OF DEPLOY")
    arguments = parser.parse_intermixed_args()
    program = [sys.executable, "-m", "bevel_tui"]
    commands = {
        "kubectl": list_kubectl_commands(arguments.preset),
        "status": [[*program, "status", arguments.preset]],
        "deploy": [[*program, "deploy", arguments.preset, "--yes", *arguments.deploy_options]],
    }
    _, *rounds = ({name: measure(each) for name, each in commands.items()} for _ in range(arguments.rounds + 1))
    elapsed = {name: statistics.median(times[name][0] for times in rounds) for name in commands}
    processor = {name: statistics.median(times[name][1] for times in rounds) for name in commands}
    print(f"kubectl  {elapsed['kubectl']:5.2f} s, processor {processor['kubectl']:5.2f} s")
    for name, aim in AIMS.items():
        print(
            f"{name:8} {elapsed[name]:5.2f} s, processor {processor[name]:5.2f} s: "
            f"{elapsed[name] / elapsed['kubectl']:.1f} times (aim {aim}), "
            f"{processor[name] / processor['kubectl']:.1f} times the processor time"
        )


if __name__ == "__main__":
    main()
