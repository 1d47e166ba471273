"""A Besu node only gets a version, a storage format and options with which it can start on its volume."""

from __future__ import annotations

from dataclasses import replace

import pytest

from bevel_tui import api
from bevel_tui.backup.decide.decide_volumes import _select_metadata
from bevel_tui.clusters.options import RunOptions
from bevel_tui.plan.observed.node_volumes import NodeVolume
from bevel_tui.plan.observed.volume_formats import ANNOTATION, plan_format, read_format
from bevel_tui.records.objects import KubeObject
from bevel_tui.sandbox.process import ClusterSpec, serve
from tests.plan.planned_pods import list_releases, make_network
from tests.virtual_clock import run_in_virtual_time

FOREST = {"BESU_DATA_STORAGE_FORMAT": "forest"}
WORKLOAD = "besu-node-validator-1"


def make_besu(env=None, version="26.11.2", **pods):
    return make_network(
        "besu",
        platform={"type": "besu", "version": version},
        gateway={"type": "none"},
        organizations=[{"name": "one", "cluster": "east", "besu": {"validators": 1, "members": 0}}],
        pods={"size": "small", "roles": {"validator": {"env": env or {}}}, **pods},
    )


def find_validator(network):
    return next(step for step in list_releases(network) if step.release == "validator-1")


@pytest.mark.parametrize(
    ("settings", "expected"),
    [
        ({}, "BONSAI"),
        ({"env": FOREST}, "FOREST"),
        ({"env": {"BESU_PROFILE": "enterprise"}}, "FOREST"),
        ({"env": {"BESU_DATA_STORAGE_FORMAT": {"env": "FORMAT"}}}, None),
        ({"version": "23.10.2"}, "FOREST"),
        ({"version": "23.10.2", "images": {"hyperledger/besu": "hyperledger/besu:24.9.1"}}, "BONSAI"),
    ],
)
def test_the_format_follows_the_variables_and_the_image(settings, expected):
    network = make_besu(**settings)
    planned = plan_format(network, find_validator(network), WORKLOAD)
    assert (planned and planned.name) == expected


def test_a_restored_volume_keeps_its_format_whatever_was_deployed_last():
    network = make_besu(FOREST)
    step = find_validator(network)
    saved = _select_metadata(KubeObject({"metadata": {"name": "data", "annotations": {ANNOTATION: "BONSAI"}}}))
    restored = NodeVolume(step, WORKLOAD, {"metadata": saved}, None, None)
    unmarked = replace(restored, claim={"metadata": {}})
    assert read_format(network, restored, step) == "BONSAI"
    assert read_format(network, unmarked, step) == "FOREST"
    assert read_format(network, unmarked, None) == ""


@pytest.mark.sandbox
def test_refused_changes_really_fail_and_can_be_taken_back(tmp_path):
    async def run():
        faults = ["image-missing:*:26.11.99"]
        async with serve([ClusterSpec("east")], speed=50, state_dir=tmp_path, faults=faults) as running:
            options = RunOptions(kubeconfig=str(running.kubeconfig), journal=False, check=False, timeout=20)

            async def deploy(network, *allowed):
                events = [event async for event in api.deploy(network, replace(options, allow_destructive=allowed))]
                return events[-1].exit_code

            assert await deploy(make_besu()) == 0
            assert await deploy(make_besu(version="26.11.99")) not in (0, 2)
            assert await deploy(make_besu()) == 0  # the new version never started
            older = make_besu(images={"hyperledger/besu": "hyperledger/besu:26.11.0"})
            for network, consent in ((older, "version"), (make_besu(FOREST), "storage-format")):
                assert await deploy(network) == 2
                assert await deploy(network, consent) not in (0, 2)
                assert await deploy(make_besu()) == 0
            colliding = make_besu({"BESU_NETWORK_ID": "7"})
            assert await deploy(colliding) == 2
            assert await deploy(colliding, "BESU_NETWORK_ID") == 0
            assert await deploy(colliding) == 0

    run_in_virtual_time(run())
