"""How long a single snapshot waits during a fault, in virtual time."""

from __future__ import annotations

import time

from bevel_tui import api
from bevel_tui.sandbox.faults.inject import activate_fault
from bevel_tui.sandbox.faults.outage import silence_api_server
from bevel_tui.sandbox.workloads.active_faults import FaultEffect
from tests.cli.virtual_commands import run_command
from tests.deployed import DeployedNetwork, with_deployed_copy


@with_deployed_copy("besu-two-clusters")
async def test_a_hung_node_costs_one_timeout(deployed: DeployedNetwork) -> None:
    await activate_fault(deployed.sandbox.runtime.world, deployed.sandbox.clusters, "hung:*validator-1-0")
    began = time.monotonic()
    snapshot = await api.snapshot([deployed.network], kubeconfig=deployed.options.kubeconfig, probe=True)
    assert time.monotonic() - began < 2 * deployed.network.probe.timeout
    assert api.diagnose(snapshot).roots[0].code == "POD-HUNG"


@with_deployed_copy("fabric-two-clusters")
async def test_a_silent_peer_port_costs_one_timeout_and_one_for_its_trace(deployed: DeployedNetwork) -> None:
    deployed.sandbox.runtime.world.active_faults.activate("stuck", FaultEffect("answer", ports=(7051,)), "*peer1-0")
    began = time.monotonic()
    snapshot = await api.snapshot([deployed.network], kubeconfig=deployed.options.kubeconfig, probe=True)
    assert deployed.network.probe.timeout < time.monotonic() - began < 2.5 * deployed.network.probe.timeout
    assert [figures.node for figures in snapshot.ledgers if figures.has_timed_out] == ["peer1"]


@with_deployed_copy("besu-two-clusters")
async def test_the_search_for_the_network_counts_towards_a_silent_clusters_timeout(deployed: DeployedNetwork) -> None:
    silence_api_server(deployed.sandbox.clusters["bevel-west"])
    began = time.monotonic()
    output = await run_command(
        f"bevel-tui status besu-two-clusters -o json --kubeconfig {deployed.options.kubeconfig}", 7
    )
    assert time.monotonic() - began < 9.0
    assert "API-DOWN" in output
