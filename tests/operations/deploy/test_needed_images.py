"""The list of images and charts, and `bevel-tui images`, which prints it."""

from __future__ import annotations

import json
from pathlib import Path

import pytest
import yaml
from click.testing import CliRunner

from bevel_tui.cli.images import command
from bevel_tui.clusters.helm.release_charts import ReleaseCharts
from bevel_tui.plan.chart_manifests import manifests
from tests.plan.planned_pods import MIRROR, find_pods, list_containers, make_document, make_network

PODS = {"mirror": MIRROR, "images": {"hyperledger/besu": "registry.example.test/own/besu"}}


@pytest.fixture(autouse=True)
def placeholder_charts(monkeypatch: pytest.MonkeyPatch) -> None:
    charts = ReleaseCharts(manifests=manifests, simulated={"east": True})
    charts.keep_placeholders()
    monkeypatch.setattr("bevel_tui.operations.deploy.backends.choose_charts", lambda *_: charts)


def print_images(folder: Path, pods: object, output: str) -> str:
    (folder / "p.yaml").write_text(yaml.safe_dump(make_document("besu", pods=pods)))
    return (
        CliRunner().invoke(command, ["--preset", str(folder / "p.yaml"), "-o", output], catch_exceptions=False).stdout
    )


def test_list_has_every_image_that_a_pod_pulls(tmp_path: Path) -> None:
    listed = json.loads(print_images(tmp_path, PODS, "json"))
    network = make_network("besu", pods=PODS)
    pulled = {container["image"] for pod in find_pods(network).values() for container in list_containers(pod)}
    assert {image["target"] for image in listed["images"]} == {*pulled, f"{MIRROR}/{network.probe_image}"}
    for image in listed["images"]:
        assert image["target"] == ("" if "/own/" in image["source"] else f"{MIRROR}/") + image["source"]
    assert {chart["name"] for chart in listed["charts"]} >= {"besu-genesis", "besu-node", "emissary-ingress"}


def test_script_copies_images_and_downloads_charts(tmp_path: Path) -> None:
    lines = print_images(tmp_path, PODS, "crane").splitlines()
    gateway = "ghcr.io/emissary-ingress/emissary:4.1.0"
    assert f"crane copy {gateway} {MIRROR}/{gateway}" in lines
    assert not [line for line in lines if "/own/" in line]
    assert [line.split()[0] for line in lines if "://" in line] == ["helm", "helm", "curl"]
