"""The pulse of simulated networks, sampled through the dashboard's source without a screen."""

from __future__ import annotations

import asyncio
import time
from collections import Counter
from collections.abc import AsyncIterator, Callable
from contextlib import asynccontextmanager

import pytest

from bevel_tui import api
from bevel_tui.sandbox.practice import start_client
from bevel_tui.system.tasks import run_tasks
from bevel_tui.ui.dashboard.pulse_feed import PulseFeed
from bevel_tui.ui.dashboard.snapshot_source import SnapshotSource
from bevel_tui.views.dashboard.pulse_history import PulseHistory
from tests.deployed import DeployedNetwork, mark_deployed_copy, with_deployed_copy


async def wait_for_state(is_reached: Callable[[], object]) -> None:
    async with asyncio.timeout(120):
        while not is_reached():
            await asyncio.sleep(0.5)


@asynccontextmanager
async def follow_pulse(deployed: DeployedNetwork, *, probe: float | None = 30.0) -> AsyncIterator[PulseFeed]:
    kubeconfig = deployed.options.kubeconfig
    watch = api.watch([deployed.network], kubeconfig=kubeconfig, probe=probe)
    source = SnapshotSource(watch, kubeconfig=kubeconfig, is_probing=probe is not None, clock=time.time)
    async with run_tasks(source.run()):
        await wait_for_state(lambda: source.snapshot)
        async with run_tasks(source.pulse.run(watch)) as (sampling,):
            yield source.pulse
            assert not sampling.done()


def get_history(feed: PulseFeed) -> PulseHistory:
    return next(map(feed.get_history, feed.chains), PulseHistory())


def count_api_requests(deployed: DeployedNetwork) -> Counter[tuple[str, str]]:
    counts: Counter[tuple[str, str]] = Counter()
    for cluster in deployed.sandbox.clusters.values():
        for (user, verb, resource), count in cluster.counts.requests.items():
            counts[verb, resource] += count if user == cluster.admin.name else 0
    return counts


async def sample_five_intervals(deployed: DeployedNetwork) -> tuple[PulseHistory, Counter[tuple[str, str]]]:
    """Return the history, and the requests that only the pulse has sent."""
    async with api.watch([deployed.network], kubeconfig=deployed.options.kubeconfig) as watch:
        feed = PulseFeed(time.time)
        await asyncio.sleep(5)  # the watch's own first reads
        feed.add_snapshot(watch.now())
        before = count_api_requests(deployed)
        async with run_tasks(feed.run(watch)):
            await wait_for_state(lambda: len(get_history(feed).intervals) == 5)
    requests = count_api_requests(deployed) - before
    del requests["get", "namespaces"]  # the watch checks that each cluster still responds
    return get_history(feed), requests


async def compare_idle_and_busy(deployed: DeployedNetwork) -> None:
    idle, idle_requests = await sample_five_intervals(deployed)
    await start_client(deployed.network, deployed.options.kubeconfig)
    busy, busy_requests = await sample_five_intervals(deployed)
    assert [interval.transactions for interval in idle.intervals] == [0] * 5
    assert sum(interval.transactions for interval in busy.intervals) >= 5
    assert busy_requests == idle_requests
    assert idle_requests == {("get", "pods/portforward"): 6, ("list", "pods"): len(deployed.network.organizations)}


@pytest.mark.parametrize(
    "preset",
    [
        pytest.param("besu-one-cluster", marks=mark_deployed_copy("besu-one-cluster")),
        pytest.param("fabric-chaincode", marks=[mark_deployed_copy("fabric-chaincode"), pytest.mark.repeated]),
    ],
)
@pytest.mark.sandbox
def test_the_pulse_only_reads_and_its_requests_do_not_grow_with_traffic(preset: str) -> None:
    with_deployed_copy(preset)(compare_idle_and_busy)()


@with_deployed_copy("besu-one-cluster")
async def test_without_probing_only_usage_is_read(deployed: DeployedNetwork) -> None:
    before = count_api_requests(deployed)
    async with follow_pulse(deployed, probe=None) as feed:
        await wait_for_state(lambda: feed.usage.find("east", "supplychain-bes", "besu-node-validator-1-0"))
        await asyncio.sleep(3)
    assert not (count_api_requests(deployed) - before)["get", "pods/portforward"]
    assert [facts.obstacle for facts in feed.chains.values()] == ["The nodes are not sampled with --no-probe."]
