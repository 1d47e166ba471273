"""How long `bevel-tui status` takes with a dead machine and with a partition. The target is 15 s on an idle computer.

    .venv/bin/python benchmarks/status_in_outage.py [PRESET...]

Each preset is deployed into simulated clusters. The command runs as its own process, so its start counts.
"""

from __future__ import annotations

import asyncio
import json
import sys
import tempfile
import time
from pathlib import Path
from typing import Any

from bevel_tui import api
from bevel_tui.clusters.options import RunOptions
from bevel_tui.sandbox.faults.inject import activate_fault
from bevel_tui.sandbox.process import ClusterSpec, serve

#: the pod whose machine is lost, by preset
VICTIMS = {"fabric-two-clusters": "*orderer1-0", "besu-two-clusters": "*validator-1-0"}
#: seconds that nodes need to notice a fault, or to recover from one
SETTLING = 10.0


async def time_status(name: str, kubeconfig: Path, label: str) -> None:
    began = time.monotonic()
    arguments = ("-m", "bevel_tui", "status", name, "--kubeconfig", str(kubeconfig), "-o", "json")
    process = await asyncio.create_subprocess_exec(sys.executable, *arguments, stdout=asyncio.subprocess.PIPE)
    output, _ = await process.communicate()
    state = json.loads(output)["network_states"][name]
    print(f"{name:22}{label:14}{time.monotonic() - began:5.1f} s  {state}")


async def measure_preset(name: str, folder: Path) -> None:
    network = api.load(name)
    sandbox: Any
    async with serve([ClusterSpec(one.context) for one in network.clusters], speed=30, state_dir=folder) as sandbox:
        options = RunOptions(kubeconfig=str(sandbox.kubeconfig), journal=False)
        async for _ in api.deploy(network, options):
            pass
        await time_status(network.name, sandbox.kubeconfig, "healthy")
        for fault in (f"machine-lost:{VICTIMS[name]}", "partition"):
            heal = await activate_fault(sandbox.runtime.world, sandbox.clusters, fault)
            await asyncio.sleep(SETTLING)
            await time_status(network.name, sandbox.kubeconfig, fault.partition(":")[0])
            await heal()


if __name__ == "__main__":
    for preset in sys.argv[1:] or VICTIMS:
        with tempfile.TemporaryDirectory() as state_folder:
            asyncio.run(measure_preset(preset, Path(state_folder)))
