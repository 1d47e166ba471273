"""Two operators remove a third one, in runs that never overlap, while their peers must keep forwarding transactions."""

from __future__ import annotations

import pytest

from bevel_tui import api
from bevel_tui.clusters.options import RunOptions
from bevel_tui.reachability.protocols.grpc_call import GrpcError
from bevel_tui.records.errors import ExitCode
from bevel_tui.records.objects import Pod
from bevel_tui.sandbox.ledgers.fabric import blocks
from bevel_tui.sandbox.ledgers.fabric.submission import check_endpoints
from tests.faults.fault_testbed import read_outcome
from tests.faults.operators.fabric_turns import NAMES, pair_with, start_turns
from tests.sandbox.older_volumes import find_nodes, scale
from tests.virtual_clock import run_in_virtual_time

pytestmark = [pytest.mark.sandbox, pytest.mark.timeout(900)]

STAYING = ("maker", "carrier")


async def prepare_removal(turns, restarted):
    """Deploy three operators, restart the peers of some, and take bank out of the preset. Return bank's own copy."""
    await turns.deploy_in_turns(NAMES, 3, pair_with("maker", NAMES), check=False)
    peers = [node for node in find_nodes(turns.world, "peernode") if node.namespace.removesuffix("-net") in restarted]
    await scale(turns.world, peers, 0)
    await scale(turns.world, peers, 1)
    own_copy = turns.seen_by("bank")
    del turns.document["clusters"][2], turns.document["organizations"][2]
    return own_copy


def list_failing_clusters(turns):
    """Return the clusters of the remaining peers that would fail a transaction at an orderer."""
    orderers = blocks.running_nodes(turns.world, blocks.ORDERER_PORT)
    failing = []
    for key, peer in blocks.running_nodes(turns.world, blocks.PEER_PORT).items():
        try:
            check_endpoints(turns.channels["orders"], key, peer.site, orderers)
        except GrpcError:
            failing.append(peer.site.name)
    return [name for name in failing if name != "bevel-north"]


def read_peer_uids(turns):
    pods = (Pod(pod) for _, pod in turns.world.list_pods())
    return {pod.namespace: pod.uid for pod in pods if pod.name == "fabric-peernode-peer0-0"}


async def remove_bank(turns, *consents):
    """Take two turns each. Return the clusters that fail before the last one, and the namespaces whose peers restart.

    Only an operator's first run gets consents, and only carrier's gets `consents`.
    """
    uids = read_peer_uids(turns)
    runs = [await turns.deploy("maker", allow_destructive=("bank",), check=False)]
    await turns.send_bundle("maker", "carrier")
    runs.append(await turns.deploy("carrier", allow_destructive=("bank", *consents), check=False))
    await turns.send_bundle("carrier", "maker")
    runs.append(await turns.deploy("maker", check=False))
    failing = list_failing_clusters(turns)
    runs.append(await turns.deploy("carrier", check=False))
    assert [run[-1].exit_code for run in runs] == [ExitCode.WAITING] * 2 + [ExitCode.OK] * 2
    assert len(turns.channels["orders"].consenters) == 2
    assert not list_failing_clusters(turns)
    return failing, [namespace for namespace, uid in read_peer_uids(turns).items() if uid != uids[namespace]]


def test_the_leaver_stops_first_and_no_peer_restarts(tmp_path):
    async def remove():
        async with start_turns(tmp_path) as turns:
            own_copy = await prepare_removal(turns, restarted=STAYING)
            options = RunOptions(kubeconfig=turns.kubeconfig, journal=False, allow_destructive=("bank",))
            events = [event async for event in api.deploy(turns.seen_by("maker"), options)]
            assert events[-1].exit_code == ExitCode.USAGE
            assert "bevel-tui destroy trade --as bank" in events[-1].remedy
            options = RunOptions(kubeconfig=turns.kubeconfig, journal=False)
            events = [event async for event in api.destroy(own_copy, options)]
            assert events[-1].exit_code == ExitCode.OK, read_outcome(events)
            assert await remove_bank(turns) == ([], [])

    run_in_virtual_time(remove())


def test_only_the_outdated_peer_restarts_if_the_leaver_keeps_running(tmp_path):
    async def remove():
        async with start_turns(tmp_path) as turns:
            await prepare_removal(turns, restarted=["carrier"])
            assert await remove_bank(turns, "ledger-pause") == (["bevel-west"], ["carrier-net"])
            events = await turns.deploy("carrier", check=False)
            assert not [event for event in events if event.type == "release-applied"]

    run_in_virtual_time(remove())
