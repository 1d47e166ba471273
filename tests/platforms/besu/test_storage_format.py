"""A Besu node only gets a version, a storage format and options with which it can start on its volume."""

from __future__ import annotations

from dataclasses import replace

import pytest

from bevel_tui.backup.decide.decide_volumes import _select_metadata
from bevel_tui.plan.observed.node_volumes import NodeVolume
from bevel_tui.plan.observed.volume_formats import ANNOTATION, plan_format, read_format
from bevel_tui.records.objects import KubeObject
from tests.plan.planned_pods import list_releases, make_network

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
