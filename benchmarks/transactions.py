"""The latency and throughput of writes as an application sees them, for several block settings side by side.

    .venv/bin/python benchmarks/transactions.py old=connection@slow new=connection@fast --call 'assets CreateAsset {key} blue 5 Tom 100'
    .venv/bin/python benchmarks/transactions.py old=connection-a new=connection-b

Each target is NAME=FOLDER, with a folder of `bevel-tui connect --identity ORGANIZATION` in which you have installed the
client's libraries as that command says. For Fabric, @CHANNEL chooses a channel, so that one network can compare two values
of `batch`. A Besu network has one block period, so each target needs a network of its own; its clients send empty
transactions.

The targets take turns in each round, so that other load on the machine affects all alike. A client sends its next
transaction when the last one is committed. The single client pauses at random, so that it does not fall into step with the blocks.
"""

from __future__ import annotations

import argparse
import json
import os
import shlex
import statistics
import subprocess
import sys
from dataclasses import dataclass, field
from pathlib import Path

HERE = Path(__file__).parent


@dataclass
class Measurement:
    """The seconds of each committed write, the number of failed ones, and the seconds of all rounds."""

    latencies: list[float] = field(default_factory=list)
    failures: int = 0
    seconds: float = 0.0

    def describe(self) -> str:
        """One row of the table."""
        if not self.latencies:
            return f"no write was committed, {self.failures} failed"
        latencies = sorted(self.latencies)
        median = statistics.median(latencies)
        slow = latencies[int(0.95 * len(latencies))]
        rate = len(latencies) / self.seconds
        return f"{len(latencies):6} {self.failures:6} {median:8.2f} s {slow:8.2f} s {rate:9.1f}"


def build_client_command(folder: Path) -> list[str]:
    """Return the command to run in a folder of `bevel-tui connect`. It reads its job from the variable JOB."""
    if (folder / "client.settings").exists():
        # as text, so that Node.js finds the libraries in the folder
        return ["node", "--input-type=module", "--eval", (HERE / "transactions_fabric.mjs").read_text()]
    python = (folder / ".venv/bin/python").absolute()
    return [str(python) if python.exists() else sys.executable, "-c", (HERE / "transactions_ethereum.py").read_text()]


def send_writes(place: str, job: dict[str, object], measurement: Measurement) -> None:
    """Run the clients of one folder, and add their results. Exits if they cannot start."""
    folder, _, channel = place.partition("@")
    command = build_client_command(Path(folder))
    environment = {**os.environ, "JOB": json.dumps({**job, "channel": channel})}
    done = subprocess.run(command, cwd=folder, env=environment, stdout=subprocess.PIPE, text=True, check=False)
    if done.returncode:
        sys.exit(f"The client in {folder} ended with exit code {done.returncode}.")
    result = json.loads(done.stdout)
    measurement.latencies += result["latencies"]
    measurement.failures += len(result["errors"])
    measurement.seconds += result["seconds"]
    if result["errors"]:
        print(f"{place}: {result['errors'][0]}", file=sys.stderr)


def main() -> None:
    """Print a table for each number of clients."""
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("targets", nargs="+", metavar="NAME=FOLDER[@CHANNEL]")
    parser.add_argument("--call", default="", help="Fabric: chaincode, function and arguments; {key} becomes a new key")
    parser.add_argument("--clients", type=int, nargs="+", default=[1, 50])
    parser.add_argument("--seconds", type=float, default=20.0, help="of each target in each round")
    parser.add_argument("--rounds", type=int, default=2)
    arguments = parser.parse_args()
    if not all("=" in target for target in arguments.targets):
        parser.error("a target is NAME=FOLDER")
    places = dict(target.split("=", 1) for target in arguments.targets)
    for clients in arguments.clients:
        job = {"clients": clients, "seconds": arguments.seconds, "call": shlex.split(arguments.call)}
        measurements = {name: Measurement() for name in places}
        for _ in range(arguments.rounds):
            for name, place in places.items():
                send_writes(place, job, measurements[name])
        print(f"\n{f'clients: {clients}':<16} writes failed     median       95 %  writes/s")
        for name, measurement in measurements.items():
            print(f"{name:<16} {measurement.describe()}")


if __name__ == "__main__":
    main()
