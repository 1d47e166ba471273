"""Gateways behind the user's own router, in simulated clusters."""

from __future__ import annotations

from contextlib import asynccontextmanager

import pytest

from bevel_tui import api
from bevel_tui.clusters.kube.client import KubeClient
from bevel_tui.clusters.options import RunOptions
from bevel_tui.records.events import CheckDone, StepFinished
from bevel_tui.records.steps import ObjectRef
from bevel_tui.sandbox.process import ClusterSpec, serve
from bevel_tui.sandbox.workloads.fake_probe_pod import INSIDE, INSIDE_NAMESPACE
from tests.deployed import HELM_PROCESSES
from tests.gateways.pairs import SITES, make_pair
from tests.virtual_clock import in_virtual_time

pytestmark = pytest.mark.sandbox
EAST, WEST = "127.103.1.9", "127.103.2.9"
ADDRESSES = (("clusters.0.gateway_address", EAST), ("clusters.1.gateway_address", WEST))


@asynccontextmanager
async def start_clusters(folder, *imitations):
    specs, domains = [ClusterSpec(name) for name in SITES], [f"{name}.example.test" for name in SITES]
    async with (
        serve(specs, speed=50, state_dir=folder, domains=domains, imitations=imitations) as sandbox,
        await KubeClient.connect("east", str(sandbox.kubeconfig)) as east,
    ):

        async def run(command, network, exit_code=0, **options):
            settings = RunOptions(
                kubeconfig=str(sandbox.kubeconfig), journal=False, helm_processes=HELM_PROCESSES, **options
            )
            events = [event async for event in command(network, settings)]
            failed = [each for each in events if isinstance(each, StepFinished) and each.outcome == "failed"]
            assert events[-1].exit_code == exit_code, (failed, list_complaints(events), events[-1])
            return events

        yield run, east


def list_complaints(events):
    results = [each.result for each in events if isinstance(each, CheckDone)]
    return [result for result in results if result.status in ("failed", "warning")]


@in_virtual_time
async def test_split_dns_helps_behind_nat_without_hairpin(tmp_path):
    network = make_pair("besu", "ambassador", *ADDRESSES, ("dns", {"mode": "external-dns"}), ("probe", {"retry": 0}))
    async with start_clusters(tmp_path, "no-hairpin:east") as (run, east):
        await run(api.deploy, network, check=False)
        complaints = list_complaints(await run(api.check, network, exit_code=5, vantage="both"))
        (hairpin,) = [result for result in complaints if result.id == "cluster-path"]
        assert (hairpin.code, hairpin.target) == ("path-hairpin", "east -> east")
        assert hairpin.remedy.startswith("Enable hairpin NAT")

        inside = ObjectRef("v1", "ConfigMap", INSIDE, INSIDE_NAMESPACE)
        await east.patch(inside, {"data": {"names": "*.east.example.test 127.101.1.1"}})
        complaints = list_complaints(await run(api.check, network, vantage="both"))
        assert [result for result in complaints if result.id == "cluster-path"] == []
