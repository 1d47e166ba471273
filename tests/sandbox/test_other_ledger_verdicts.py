"""GoQuorum, Indy, Corda and Substrate are Healthy only on evidence from their nodes, and never while they are split."""

from __future__ import annotations

import asyncio
from dataclasses import replace

import pytest

from bevel_tui import api
from bevel_tui.diagnosis.health.evaluate import evaluate_health
from bevel_tui.sandbox.workloads.fake_probe_pod import INSIDE, INSIDE_NAMESPACE
from bevel_tui.views.network_state import evaluate_networks
from tests.deployed import DeployedNetwork, mark_deployed_copy, with_deployed_copy

#: The verdict just after a split, and some minutes later. GoQuorum's validators are all in one cluster, and only
#: the open-source Corda preset has a node next to its notary.
SPLITS = {
    "quorum": ("Degraded", "Degraded"),
    "indy": ("Unknown", "Down"),
    "corda": ("Degraded", "Degraded"),
    "corda-enterprise": ("Down", "Down"),
    "substrate": ("Down", "Down"),
}


async def take_snapshot(deployed: DeployedNetwork, *, checks: bool = True):
    kubeconfig = deployed.options.kubeconfig
    return await api.snapshot([deployed.network], kubeconfig=kubeconfig, probe=True, probe_endpoints=checks)


def read_verdict(snapshot) -> str:
    (state,) = evaluate_networks(snapshot, api.diagnose(snapshot)).values()
    return state.word


async def assert_healthy_on_evidence(deployed: DeployedNetwork) -> None:
    line = [one.result for one in deployed.events if one.type == "check-done" and one.result.id == "ledger-works"][-1]
    assert (line.status, line.facts["answer"]) == ("ok", "yes"), line
    assert read_verdict(await take_snapshot(deployed)) == "Healthy"
    snapshot = await take_snapshot(deployed, checks=False)
    assert read_verdict(snapshot) == "Healthy"
    assert not any("network map" in part for part in evaluate_health(snapshot, snapshot.networks[0]).untested)
    assert read_verdict(replace(snapshot, answers=(), ledgers=())) == "Unknown"


async def split_clusters(deployed: DeployedNetwork) -> None:
    east, west = deployed.sandbox.runtime.world.sites.values()
    for site, other in ((east, west), (west, east)):
        rules = {"paths": f"127.10[12].{other.number}.*:* timeout"}
        metadata = {"name": INSIDE, "namespace": INSIDE_NAMESPACE}
        await site.client.create({"apiVersion": "v1", "kind": "ConfigMap", "metadata": metadata, "data": rules})


def make_case(ledger: str):
    """Both editions of Corda give the same evidence, so the default run deploys the one that no other test does."""
    marks = [mark_deployed_copy(f"{ledger}-two-clusters"), *[pytest.mark.repeated] * (ledger == "corda")]
    return pytest.param(ledger, marks=marks)


@pytest.mark.sandbox
@pytest.mark.parametrize("ledger", list(map(make_case, SPLITS)))
def test_verdict_of_a_healthy_and_of_a_split_network(ledger: str) -> None:
    @with_deployed_copy(f"{ledger}-two-clusters")
    async def split_and_judge(deployed: DeployedNetwork) -> None:
        await assert_healthy_on_evidence(deployed)
        await split_clusters(deployed)
        for seconds, verdict in zip((20, 340), SPLITS[ledger], strict=True):
            await asyncio.sleep(seconds)
            snapshot = await take_snapshot(deployed)
            assert read_verdict(snapshot) == verdict
        assert [root.code for root in api.diagnose(snapshot).roots] == ["NET-PARTITION"]

    split_and_judge()
