"""A network that has never stated `access` fails `status` and `check` until a deployment states it."""

import asyncio
from dataclasses import replace

import pytest

from bevel_tui import api
from bevel_tui.clusters.kube.client import KubeClient
from bevel_tui.clusters.options import RunOptions
from bevel_tui.network.defaults import assume_running
from bevel_tui.operations.deploy.probe.access_check import check_access
from bevel_tui.records.events import CheckDone
from bevel_tui.records.steps import ObjectRef
from bevel_tui.sandbox.process import ClusterSpec, serve
from bevel_tui.views.exit_codes import choose_diagnose_exit_code
from bevel_tui.views.network_state import evaluate_networks, explain_networks
from tests.laws.cluster_model import ClusterModel
from tests.network.smallest_presets import EXISTING, RANGES, write

NODES = {"besu": {"validators": 1, "members": 0}}
OLD = write("besu", organization=NODES, defaults=2026, gateway={"type": "haproxy"}, probe={"pods": False})
PUBLIC = OLD.model_copy(update={"access": "public"})
VALIDATOR = ObjectRef("apps/v1", "StatefulSet", "besu-node-validator-1", "maker-bes")


async def read_status(network, options):
    snapshot = await api.snapshot([network], kubeconfig=options.kubeconfig, probe=True)
    diagnosis = api.diagnose(snapshot)
    faults = [cause.finding.code for cause in explain_networks(snapshot, diagnosis).faults]
    is_unchosen = any(finding.code == "ACCESS-UNCHOSEN" for finding in diagnosis.findings)
    return (
        choose_diagnose_exit_code(snapshot, diagnosis),
        is_unchosen,
        evaluate_networks(snapshot, diagnosis)["trade"].name,
        faults,
    )


async def run_check(network, options):
    events = [event async for event in api.check(network, options)]
    failed = [each.result.code for each in events if isinstance(each, CheckDone) and each.result.status == "failed"]
    return events[-1].exit_code, failed


async def deploy(network, options):
    events = [event async for event in api.deploy(network, options)]
    assert events[-1].exit_code == 0, events[-1]


@pytest.mark.sandbox
async def test_an_open_network_fails_without_hiding_a_fault_until_it_is_chosen(tmp_path):
    async with (
        serve([ClusterSpec("east")], speed=50, state_dir=tmp_path, domains=["east.example.test"]) as sandbox,
        await KubeClient.connect("east", str(sandbox.kubeconfig)) as client,
    ):
        options = RunOptions(kubeconfig=str(sandbox.kubeconfig), journal=False, vantage="here")
        await deploy(assume_running(OLD), options)
        assert await read_status(OLD, options) == (7, True, "running", [])
        # a file that states it is not enough
        assert (await read_status(PUBLIC, options))[:2] == (7, True)
        assert await run_check(PUBLIC, options) == (5, ["exposure-unchosen"])

        await client.patch(VALIDATOR, {"spec": {"replicas": 0}})
        while await client.list("v1", "Pod", "maker-bes", labels="statefulset.kubernetes.io/pod-name"):
            await asyncio.sleep(0.1)
        assert await read_status(OLD, options) == (7, True, "down", ["WL-ZERO"])
        await deploy(OLD, options)

        await deploy(PUBLIC, options)
        assert await read_status(OLD, options) == (0, False, "running", [])
        assert await run_check(OLD, options) == (0, [])
        assert await run_check(OLD, replace(options, fail_on_exposure=True)) == (5, ["exposure-chosen"])


@pytest.mark.parametrize(
    ("ranges", "status"), [({"east": ["203.0.113.0/24"]}, "ok"), ({"east": []}, "failed"), ({}, "skipped")]
)
def test_an_existing_gateway_that_was_not_read_neither_fails_nor_passes(ranges, status):
    network = write("quorum", cluster=EXISTING, organization={"quorum": {"validators": 4}}, exposure=RANGES)
    proposal = ClusterModel().propose(network, "check")
    assert check_access(proposal, ranges, "east", fails_if_chosen=True).status == status
