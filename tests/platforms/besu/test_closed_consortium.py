"""The token and the allowlist with two operators, each of whom only reads their own cluster."""

from __future__ import annotations

import asyncio

import pytest

from bevel_tui import api
from bevel_tui.clusters.options import RunOptions
from bevel_tui.network.model import Network
from bevel_tui.network.ownership import seen_by
from bevel_tui.records.errors import BevelError, Code
from bevel_tui.records.events import AnyEvent, CheckDone, StepFinished
from tests.deployed import HELM_PROCESSES
from tests.gateways.pairs import make_pair
from tests.gateways.simulated_clusters import start_clusters
from tests.virtual_clock import in_virtual_time

pytestmark = pytest.mark.sandbox


async def operate(network: Network, kubeconfig: str, name: str, other: str) -> list[AnyEvent]:
    """Deploy one organization, and send a bundle whenever there is something new for the other operator."""
    options = RunOptions(kubeconfig=kubeconfig, journal=False, helm_processes=HELM_PROCESSES, timeout=900)
    own_side, other_side = seen_by(network, [name]), seen_by(network, [other])
    events = []
    async for event in api.deploy(own_side, options):
        events.append(event)
        if isinstance(event, StepFinished) and event.step.startswith("handoff/") and f"/{name}->" in event.step:
            try:
                await api.take_over(other_side, await api.hand_over(own_side, [other], options), options)
            except BevelError as error:  # an unchanged handoff can finish before its node has been updated
                if error.code != Code.HANDOFF_EMPTY:
                    raise
    assert events[-1].exit_code == 0, events[-1]
    return events


async def deploy_both(kubeconfig: str, *changes: tuple[str, object]) -> tuple[Network, list[AnyEvent]]:
    network = make_pair("besu", "haproxy", ("dns", {"mode": "external-dns"}), *changes)
    north, _ = await asyncio.gather(
        operate(network, kubeconfig, "north", "south"), operate(network, kubeconfig, "south", "north")
    )
    return network, north


async def assert_checks_pass(clusters, network: Network) -> None:
    for name in ("north", "south"):
        options = RunOptions(kubeconfig=clusters.kubeconfig, journal=False)
        events = [event async for event in api.check(seen_by(network, [name]), options)]
        assert events[-1].exit_code == 0, events[-1]
        results = [event.result for event in events if isinstance(event, CheckDone)]
        assert results and [result for result in results if result.status == "failed"] == []
        snapshot = await api.snapshot([seen_by(network, [name])], kubeconfig=clusters.kubeconfig)
        assert [finding for finding in api.diagnose(snapshot).findings if finding.severity == "error"] == []


@in_virtual_time
async def test_two_operators_found_a_network_with_the_defaults(tmp_path):
    async with start_clusters(tmp_path) as clusters:
        network, _ = await deploy_both(clusters.kubeconfig)
        await assert_checks_pass(clusters, network)
