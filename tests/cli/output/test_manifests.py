"""`plan --manifests`: which release a name means, and what the reader gets."""

from __future__ import annotations

import json
import os

import pytest
import yaml

from bevel_tui import api
from bevel_tui.api.manifests import find_release
from bevel_tui.cli.output.manifests import format_manifests, print_manifests
from bevel_tui.clusters.helm.render_release import SECRET
from bevel_tui.clusters.options import RunOptions
from bevel_tui.records.errors import BevelError, Code
from bevel_tui.records.objects import Workload
from tests.platforms.networks import fabric


@pytest.mark.parametrize("name", ["peer0", "peer9", ""])
def test_unclear_name_is_refused_with_names_that_work(name: str) -> None:
    network = api.load("fabric-two-clusters")
    with pytest.raises(BevelError) as caught:
        find_release(network, name)
    assert caught.value.code is Code.USAGE
    names = caught.value.remedy.partition(": ")[2].split(", ")
    assert {"carrier/peer0", "supplychain/peer0"} <= set(names)
    assert find_release(network, names[0]).id != find_release(network, names[-1]).id


@pytest.mark.parametrize("script", ["a \n\tb\n", " a\nb", "a\n\n\n", "\na\nb\n\n", "a\r\nb", "a\n---\nb: ä\n"])
def test_yaml_keeps_a_script_exactly(script: str) -> None:
    manifests = [{"kind": "ConfigMap", "data": {"script": script}}] * 2
    assert list(yaml.safe_load_all(format_manifests(manifests))) == manifests


def test_script_with_a_tab_keeps_its_lines() -> None:
    assert format_manifests([{"script": "a \n\tb\n"}]) == "---\nscript: |\n  a \n  \tb\n"


@pytest.mark.bevel_charts
@pytest.mark.skipif("BEVEL_CHARTS" not in os.environ, reason="needs Bevel's charts")
async def test_manifests_have_the_patched_pod_and_no_secret(
    capsys: pytest.CaptureFixture[str], monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setenv("CA_PASSWORD", "correct-horse")
    organization = {"name": "north", "cluster": "east", "exposure": "open"}
    roles = {"orderers": 1, "peers": 1, "ca_admin": {"env": "CA_PASSWORD"}}
    clusters = [{"name": "east", "context": "east"}]
    network = fabric("none", organizations=[{**organization, "fabric": roles}], clusters=clusters)
    await print_manifests(network, "north-ca", RunOptions(charts=os.environ["BEVEL_CHARTS"]), as_json=True)
    text = capsys.readouterr().out
    assert "correct-horse" not in text
    assert SECRET in text
    (workload,) = (item for item in json.loads(text)["items"] if item["kind"] == "StatefulSet")
    assert "securityContext" in Workload(workload).pod_spec["containers"][0]
