"""A sandbox simulates each cluster of a preset, whether and however the preset says where the real one is."""

from __future__ import annotations

import shlex

import pytest
import yaml
from click.testing import CliRunner

from bevel_tui import api
from bevel_tui.cli import cli
from bevel_tui.clusters.kube.contexts import read
from bevel_tui.sandbox import process
from bevel_tui.sandbox.practice import simulate_clusters
from tests.network.documents import BESU, with_values

CASES = {
    "no contexts": ({}, {}, ["sandbox-east", "sandbox-west"]),
    "one context": ({}, {"context": "prod"}, ["sandbox-east", "prod"]),
    "own kubeconfigs": (
        {"context": "default", "kubeconfig": "east.yaml"},
        {"context": "default", "kubeconfig": "west.yaml"},
        ["default", "sandbox-west"],
    ),
}


def write_preset(folder, east, west) -> str:
    clusters = [
        {"name": name, "domain": f"{name}.example.test", **fields} for name, fields in (("east", east), ("west", west))
    ]
    path = folder / "network.yaml"
    path.write_text(yaml.safe_dump(with_values(BESU, ("clusters", clusters))))
    return str(path)


@pytest.mark.parametrize(("east", "west", "expected"), CASES.values(), ids=CASES)
def test_the_printed_command_deploys_to_the_simulated_clusters(tmp_path, monkeypatch, east, west, expected):
    started = []

    async def run_foreground(contexts, *, ready, **_):
        started.extend(contexts)
        ready(tmp_path / "kubeconfig")

    monkeypatch.setattr(process, "run_foreground", run_foreground)
    preset = write_preset(tmp_path, east, west)
    result = CliRunner().invoke(cli, ["sandbox", "up", preset])
    assert started == expected, result.output
    words = shlex.split(result.output.splitlines()[-1])
    assert words[:3] == ["bevel-tui", "deploy", preset]
    network = api.load(preset, contexts=words[4::2])
    assert [(one.context, one.kubeconfig) for one in network.clusters] == [(name, None) for name in expected]


@pytest.mark.sandbox
async def test_a_rehearsal_needs_no_contexts(tmp_path):
    async with simulate_clusters(api.load(write_preset(tmp_path, {}, {})), speed=10) as (network, kubeconfig):
        contexts = [context.name for context in read(kubeconfig).contexts]
        assert [cluster.context for cluster in network.clusters] == contexts == ["sandbox-east", "sandbox-west"]
