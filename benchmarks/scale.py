"""What `status`, `diagnose`, `check` and an unchanged `deploy` cost with 3 and with 30 organizations.

    .venv/bin/python benchmarks/scale.py [--ledger fabric|besu]... [--sizes SMALL LARGE] [--charts FOLDER]

Each network is deployed into three simulated clusters. Every organization has a peer or a member node, and the first three
also have the voters. Each command runs as its own process, so its start counts, and so do its child processes. This
process is the simulator, which counts the requests that its API servers and its nodes receive. Wall time includes waiting
for the simulator, so compare CPU times.

The exit code is 1 if a command raises an alarm, or if its CPU time grows faster than the number of organizations.
"""

from __future__ import annotations

import argparse
import asyncio
import json
import os
import resource
import subprocess
import sys
import tempfile
import time
from collections import Counter
from collections.abc import Callable, Mapping, Sequence
from dataclasses import replace
from functools import partial
from pathlib import Path
from typing import Any, NamedTuple

from bevel_tui.sandbox.process import ClusterSpec, serve

CLUSTERS = ("east", "west", "north")
PLATFORMS = {
    "fabric": {"type": "fabric", "channels": [{"name": "orders"}]},
    "besu": {"type": "besu"},
}
#: the role of the voters, how many of them each of the first three organizations has, and the role of the other nodes
ROLES = {"fabric": ("orderers", 1, "peers"), "besu": ("validators", 2, "members")}
STREAMS = ("pods/portforward", "pods/exec")
#: seconds that nodes need to find each other
SETTLING = 10.0


class Cost(NamedTuple):
    """One run of a command. Times are in seconds."""

    cpu: float
    wall: float
    simulator_cpu: float
    requests: Counter[str]
    exit_code: int
    first_line: str


def write_preset(ledger: str, size: int, path: Path) -> None:
    voters, voter_count, others = ROLES[ledger]
    organizations = [
        {
            "name": f"org{number + 1}",
            "cluster": CLUSTERS[number % len(CLUSTERS)],
            ledger: {voters: voter_count if number < len(CLUSTERS) else 0, others: 1},
        }
        for number in range(size)
    ]
    preset = {
        "apiVersion": "bevel-tui/v1",
        "kind": "Network",
        "name": "trade",
        "platform": PLATFORMS[ledger],
        "gateway": {"type": "haproxy"},
        "clusters": [{"name": name, "context": name, "domain": f"{name}.example.test"} for name in CLUSTERS],
        "organizations": organizations,
    }
    path.write_text(json.dumps(preset))


class RequestCounter:
    """Counts the requests that a sandbox receives from the commands."""

    def __init__(self, sandbox: Any) -> None:
        self._clusters = list(sandbox.clusters.values())
        self._node_requests = 0
        world = sandbox.runtime.world
        grpc, http = map(self._count_calls, (world.services.grpc, world.services.http))
        world.services = replace(world.services, grpc=grpc, http=http)

    def _count_calls(self, handlers: Mapping[str, Callable[..., Any]]) -> dict[str, Callable[..., Any]]:
        def count_call(handle: Callable[..., Any], *arguments: Any) -> Any:
            self._node_requests += 1
            return handle(*arguments)

        return {name: partial(count_call, handle) for name, handle in handlers.items()}

    def read_totals(self) -> Counter[str]:
        totals = Counter(node=self._node_requests)
        for cluster in self._clusters:
            for (user, _, resource_name), count in cluster.counts.requests.items():
                if user == "kubernetes-admin":
                    totals[resource_name if resource_name in STREAMS else "api"] += count
        return totals


def read_child_cpu() -> float:
    usage = resource.getrusage(resource.RUSAGE_CHILDREN)
    return usage.ru_utime + usage.ru_stime


async def run_command(arguments: Sequence[str], folder: Path, requests: RequestCounter) -> Cost:
    environment = {name: value for name, value in os.environ.items() if name != "PYTHONDONTWRITEBYTECODE"}
    environment |= {f"XDG_{kind}_HOME": str(folder / kind.lower()) for kind in ("STATE", "CACHE", "CONFIG")}
    earlier = requests.read_totals()
    cpu, wall, simulator_cpu = read_child_cpu(), time.monotonic(), time.process_time()
    process = await asyncio.create_subprocess_exec(
        *(sys.executable, "-m", "bevel_tui", *arguments),
        env=environment,
        stdin=subprocess.DEVNULL,
        stdout=subprocess.PIPE,
        stderr=subprocess.STDOUT,
    )
    output, _ = await process.communicate()
    exit_code = await process.wait()
    if exit_code:
        print(*output.decode().splitlines()[-30:], sep="\n")
    verdict = next((line for line in output.decode().splitlines() if line.startswith(("✓", "✗", "!", "?"))), "")
    times = (read_child_cpu() - cpu, time.monotonic() - wall, time.process_time() - simulator_cpu)
    return Cost(*times, requests.read_totals() - earlier, exit_code, " ".join(verdict.split()))


async def measure_network(ledger: str, size: int, charts: str | None, folder: Path) -> dict[str, Cost]:
    preset = folder / "trade.yaml"
    write_preset(ledger, size, preset)
    costs = {}
    async with serve([ClusterSpec(name) for name in CLUSTERS], speed=50, state_dir=folder) as sandbox:
        requests = RequestCounter(sandbox)
        network = (str(preset), "--kubeconfig", str(sandbox.kubeconfig))
        deploy = ("deploy", *network, "--yes", *(("--charts", charts) if charts else ()))
        if (await run_command(deploy, folder, requests)).exit_code:
            sys.exit(f"The first deployment of {size} organizations failed.")
        await asyncio.sleep(SETTLING)
        await run_command(("status", *network), folder, requests)  # fills the caches
        for command in (("status", *network), ("diagnose", *network), ("check", *network), deploy):
            cost = costs[command[0]] = await run_command(command, folder, requests)
            counts = "".join(f"{cost.requests[kind]:9}" for kind in ("api", *STREAMS, "node"))
            times = f"{cost.cpu:7.1f}{cost.wall:7.1f}{cost.simulator_cpu:11.1f}"
            print(f"{ledger:8}{size:4}  {command[0]:9}{times}{counts}{cost.exit_code:6}  {cost.first_line[:70]}")
    return costs


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--ledger", action="append", choices=PLATFORMS)
    parser.add_argument("--sizes", nargs=2, type=int, default=(3, 30), metavar=("SMALL", "LARGE"))
    parser.add_argument("--charts", metavar="FOLDER", help="a local copy of Bevel's charts")
    options = parser.parse_args()
    has_missed = False
    print("ledger  orgs  command      CPU   wall  simulator      API forwards    execs to nodes  exit  verdict")
    for ledger in options.ledger or PLATFORMS:
        results = []
        for size in options.sizes:
            with tempfile.TemporaryDirectory() as folder:
                results.append(asyncio.run(measure_network(ledger, size, options.charts, Path(folder))))
        small, large = results
        ratios = {command: large[command].cpu / small[command].cpu for command in small}
        print(f"{ledger}, growth of CPU time:", ", ".join(f"{name} {ratio:.1f}" for name, ratio in ratios.items()))
        has_missed |= max(ratios.values()) > options.sizes[1] / options.sizes[0]
        has_missed |= any(cost.exit_code for costs in results for cost in costs.values())
    return int(has_missed)


if __name__ == "__main__":
    sys.exit(main())
