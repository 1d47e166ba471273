"""A firewall between two simulated clusters, as the commands that only read see it."""

from __future__ import annotations

import asyncio

import pytest

from bevel_tui import api
from bevel_tui.clusters.options import RunOptions
from bevel_tui.diagnosis.health.judge import judge_health
from bevel_tui.sandbox.practice import set_partition
from bevel_tui.sandbox.process import ClusterSpec, serve
from bevel_tui.watch.checks import read_metrics

pytestmark = [pytest.mark.sandbox, pytest.mark.timeout(300)]


async def wait_for_links(watching, *, is_broken):
    async with asyncio.timeout(60):
        while True:
            await read_metrics(watching, set())
            snapshot = watching.now()
            if bool((verdict := judge_health(snapshot, snapshot.networks[0])).broken_links) == is_broken:
                return verdict
            await asyncio.sleep(0.5)


# all validators of the Besu preset are in one cluster
@pytest.mark.parametrize(("preset", "answer"), [("fabric-two-clusters", "no"), ("besu-two-clusters", "yes")])
async def test_a_partition_is_one_root_cause_until_it_heals(preset, answer, tmp_path):
    network = api.load(preset)
    specs = [ClusterSpec(cluster.context) for cluster in network.clusters]
    async with serve(specs, speed=30, state_dir=tmp_path) as running:
        kubeconfig = str(running.kubeconfig)
        options = RunOptions(kubeconfig=kubeconfig, journal=False, timeout=200)
        events = [event async for event in api.deploy(network, options)]
        assert events[-1].outcome == "ok", events[-1].error

        async def check_ledger():
            results = [event.result async for event in api.check(network, options) if event.type == "check-done"]
            return next(result for result in results if result.id == "ledger-works")

        async with api.watch([network], kubeconfig=kubeconfig) as watching:
            await watching.probe()
            healthy = watching.now()
            assert judge_health(healthy, healthy.networks[0]).answer == "yes"
            assert api.diagnose(healthy).findings == ()
            assert all(figures.height is not None and figures.peers for figures in healthy.ledgers)

            await set_partition(kubeconfig, is_cut=True)
            assert (await wait_for_links(watching, is_broken=True)).answer == answer
            line, _ = await asyncio.gather(check_ledger(), watching.probe())
            assert (line.status, line.facts["answer"]) == ("failed", answer)
            (root,) = api.diagnose(watching.now()).roots
            assert root.code == "NET-PARTITION" and "east and west" in root.cause

            await set_partition(kubeconfig, is_cut=False)
            assert (await wait_for_links(watching, is_broken=False)).answer == "yes"
