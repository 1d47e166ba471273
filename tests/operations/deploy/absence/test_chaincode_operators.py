"""Operators who exchange bundles upgrade a chaincode without replacing a server too early."""

import asyncio
import contextlib
import tempfile
from pathlib import Path

import pytest

from bevel_tui import api
from bevel_tui.api import handoff
from bevel_tui.clusters.options import RunOptions
from bevel_tui.network.ownership import seen_by
from bevel_tui.records.errors import BevelError
from bevel_tui.sandbox.ledgers.fabric.chaincode import find_launch_problem
from bevel_tui.sandbox.ledgers.fabric.ledgers import Ledgers
from bevel_tui.sandbox.process import ClusterSpec, serve
from tests.network.documents import FABRIC, build_network, with_values
from tests.virtual_clock import run_in_virtual_time

NAMES = ("supplychain", "carrier")
FIRST = with_values(
    FABRIC,
    ("organizations.0.fabric", {"orderers": 1}),
    ("organizations.1.fabric", {}),
    ("platform.chaincodes", [{"name": "assets", "init": ["Init"], "external": {"image": "example.test/assets"}}]),
)


async def deploy(document, name, options):
    events = [event async for event in api.deploy(seen_by(build_network(document), [name]), options)]
    assert events[-1].outcome == "ok", events[-1].error


async def exchange_until_done(document, runs, options):
    while not all(run.done() for run in runs):
        await asyncio.sleep(5)
        for sender, receiver in (NAMES, NAMES[::-1]):
            with contextlib.suppress(BevelError):  # nothing is ready yet
                bundle = await handoff.hand_over(seen_by(build_network(document), [sender]), [receiver], options)
                await handoff.take_over(seen_by(build_network(document), [receiver]), bundle, options)
    await asyncio.gather(*runs)


def read_version(world):
    """Return the committed version, and why any peer cannot run it."""
    channel = world.ledger(Ledgers).channels["allchannel"]
    definition = channel.committed["assets"]
    return definition.version, {find_launch_problem(world, "assets", definition, peer) for peer in channel.peers} - {""}


async def upgrade_with_bundles():
    clusters = build_network(FIRST).clusters
    specs = [ClusterSpec(cluster.context) for cluster in clusters]
    domains = [cluster.domain for cluster in clusters]
    with tempfile.TemporaryDirectory() as folder:
        async with serve(specs, speed=30, state_dir=Path(folder), domains=domains) as sandbox:
            options = RunOptions(kubeconfig=str(sandbox.kubeconfig), journal=False, allow_destructive=("init/assets",))
            runs = [asyncio.create_task(deploy(FIRST, name, options)) for name in NAMES]
            await exchange_until_done(FIRST, runs, options)

            second = with_values(FIRST, ("platform.chaincodes.0.version", "2"))
            runs = [asyncio.create_task(deploy(second, name, options)) for name in NAMES]
            await asyncio.sleep(30)
            assert read_version(sandbox.runtime.world) == ("1", set()), "the first version's bundles confirm nothing"
            await exchange_until_done(second, runs, options)
            assert read_version(sandbox.runtime.world) == ("2", set())


@pytest.mark.repeated
@pytest.mark.sandbox
def test_servers_keep_their_version_until_the_operators_exchange_bundles():
    run_in_virtual_time(upgrade_with_bundles())
