"""Orderers change among operators who exchange bundles, and after an ordering organization's cluster is lost."""

from __future__ import annotations

import asyncio
import contextlib

import pytest
import yaml

from bevel_tui import api
from bevel_tui.clusters.options import RunOptions
from bevel_tui.network.load import parse
from bevel_tui.network.ownership import seen_by
from bevel_tui.records.errors import BevelError, Code
from bevel_tui.sandbox.faults.outage import cut_off_cluster
from bevel_tui.sandbox.process import ClusterSpec, serve
from tests.deployed import SPEED, DeployedNetwork
from tests.faults.fault_testbed import read_outcome
from tests.faults.orderers.orderer_testbed import OLD_ORDERERS, SPREAD_CONSENTERS, OrdererTestbed, read_preset
from tests.virtual_clock import run_in_virtual_time

pytestmark = [pytest.mark.sandbox, pytest.mark.repeated, pytest.mark.timeout(900)]

SOUTH = {"name": "south", "context": "bevel-south", "domain": "south.example.test"}


def read_one_channel(*orderers):
    document = read_preset(*orderers)
    del document["platform"]["channels"][1]
    return document


@contextlib.asynccontextmanager
async def start_clusters(folder, document):
    clusters = [*document["clusters"], SOUTH]
    specs = [ClusterSpec(cluster["context"]) for cluster in clusters]
    async with serve(specs, speed=SPEED, state_dir=folder, domains=[one["domain"] for one in clusters]) as sandbox:
        yield (
            sandbox,
            OrdererTestbed(DeployedNetwork(parse(yaml.safe_dump(document)), sandbox, RunOptions(), []), folder),
        )


async def deploy_separately(testbed):
    """Let each organization deploy by itself, and send the others a bundle every 20 seconds if it has made progress."""
    names = [organization.name for organization in testbed.network.organizations]
    options = RunOptions(kubeconfig=testbed.kubeconfig)

    has_news = dict.fromkeys(names, False)

    async def send_bundles():
        while True:
            await asyncio.sleep(20)
            for name in [name for name in names if has_news[name]]:
                has_news[name] = False
                for other in set(names) - {name}:
                    await send_bundle(name, other)

    async def send_bundle(name, other):
        try:
            bundle = await api.hand_over(seen_by(testbed.network, [name]), [other], options)
        except BevelError as error:
            assert error.code in (Code.HANDOFF_EMPTY, Code.USAGE), error  # nothing yet, or nothing at all
        else:
            await api.take_over(seen_by(testbed.network, [other]), bundle, options)

    async def operate(name):
        def note_progress(event):
            has_news[name] |= event.type == "step-finished" and event.outcome == "ok"

        own_side = seen_by(testbed.network, [name])
        events = await testbed.deploy(
            network=own_side, when=note_progress, allow_destructive=OLD_ORDERERS, check=False, timeout=1800
        )
        return read_outcome(events)

    courier = asyncio.create_task(send_bundles())
    outcomes = await asyncio.gather(*map(operate, names))
    assert not courier.done(), courier.exception()
    courier.cancel()
    assert [code for code, _ in outcomes] == [0] * len(names), outcomes


def test_separate_operators_spread_the_orderers(tmp_path):
    async def spread():
        async with start_clusters(tmp_path, read_one_channel(3, 0, 0)) as (_, testbed):
            await deploy_separately(testbed)
            await testbed.restart_peers()
            testbed.use(read_one_channel(1, 1, 1))
            await deploy_separately(testbed)
            assert testbed.list_consenters() == SPREAD_CONSENTERS
            testbed.check_submission()

    run_in_virtual_time(spread())


def test_a_new_organization_takes_the_place_of_a_lost_one(tmp_path):
    document = read_one_channel(1, 1, 1)

    async def replace_bank():
        async with start_clusters(tmp_path, document) as (sandbox, testbed):
            await testbed.recover(check=False)
            await cut_off_cluster(testbed.world, sandbox.clusters, "bevel-north")
            del document["clusters"][2], document["organizations"][2]
            testbed.use(document)
            await testbed.recover(allow_destructive=("bank",), forget_clusters=("north",), timeout=3600)
            document["clusters"].append(SOUTH)
            document["organizations"].append({"name": "insurer", "cluster": "south", "fabric": {"orderers": 1}})
            await testbed.change(document)
            assert testbed.list_consenters() == ["orderer-carrier-1", "orderer-insurer-1", "orderer1"]
            await cut_off_cluster(testbed.world, sandbox.clusters, "bevel-east")
            await asyncio.sleep(10)
            await testbed.send_transaction("insurer")

    run_in_virtual_time(replace_bank())
