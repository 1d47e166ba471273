"""A firewall between two simulated clusters, as the commands that only read see it."""

from __future__ import annotations

import asyncio

import pytest

from bevel_tui import api
from bevel_tui.clusters.options import RunOptions
from bevel_tui.diagnosis.rules.verdict import judge_ledger
from bevel_tui.sandbox.practice import set_partition
from bevel_tui.sandbox.process import ClusterSpec, serve

pytestmark = [pytest.mark.sandbox, pytest.mark.timeout(300)]


async def wait_for_answer(network, kubeconfig, answer):
    async with asyncio.timeout(90):
        while True:
            snapshot = await api.snapshot([network], kubeconfig=kubeconfig, probe=True)
            verdict = judge_ledger(snapshot, snapshot.networks[0])
            if verdict.answer == answer and bool(verdict.broken_links) == (answer == "no"):
                return snapshot


@pytest.mark.parametrize("preset", ["fabric-two-clusters", "besu-two-clusters"])
async def test_a_partition_is_one_root_cause_until_it_heals(preset, tmp_path):
    network = api.load(preset)
    specs = [ClusterSpec(cluster.context) for cluster in network.clusters]
    async with serve(specs, speed=30, state_dir=tmp_path) as running:
        kubeconfig = str(running.kubeconfig)
        options = RunOptions(kubeconfig=kubeconfig, journal=False, timeout=200)
        events = [event async for event in api.deploy(network, options)]
        assert events[-1].outcome == "ok", events[-1].error
        healthy = await api.snapshot([network], kubeconfig=kubeconfig, probe=True)
        assert judge_ledger(healthy, healthy.networks[0]).answer == "yes"
        assert api.diagnose(healthy).findings == ()
        assert all(figures.height is not None and figures.peers for figures in healthy.ledgers)

        await set_partition(kubeconfig, is_cut=True)
        cut = await wait_for_answer(network, kubeconfig, "no")
        (root,) = api.diagnose(cut).roots
        assert root.code == "NET-PARTITION" and "east and west" in root.cause
        checks = [event.result async for event in api.check(network, options) if event.type == "check-done"]
        (line,) = (check for check in checks if check.id == "ledger-works")
        assert (line.status, line.facts["answer"]) == ("failed", "no")

        await set_partition(kubeconfig, is_cut=False)
        await wait_for_answer(network, kubeconfig, "yes")
