"""How long a single snapshot waits during a fault, in virtual time."""

from __future__ import annotations

import time

from bevel_tui import api
from bevel_tui.sandbox.faults.inject import activate_fault
from tests.deployed import DeployedNetwork, with_deployed_copy


@with_deployed_copy("besu-two-clusters")
async def test_a_hung_node_costs_one_timeout(deployed: DeployedNetwork) -> None:
    await activate_fault(deployed.sandbox.runtime.world, deployed.sandbox.clusters, "hung:*validator-1-0")
    began = time.monotonic()
    snapshot = await api.snapshot([deployed.network], kubeconfig=deployed.options.kubeconfig, probe=True)
    assert time.monotonic() - began < 2 * deployed.network.probe.timeout
    assert api.diagnose(snapshot).roots[0].code == "POD-HUNG"
