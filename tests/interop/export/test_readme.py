"""Advice in the README of an export."""

from __future__ import annotations

import json
import re
import shutil
import subprocess

import pytest
import yaml

from bevel_tui.interop.export.files import ExportTarget, render_texts
from bevel_tui.network.load import load
from bevel_tui.plan.build import build
from bevel_tui.platforms.besu.partners.external_nodes import MARK
from tests.platforms.networks import besu


def test_an_automated_sync_is_set_in_the_file_that_argocd_restores() -> None:
    network = load("besu-two-clusters")
    files = {str(path): text for path, text in render_texts(network, build(network), ExportTarget("argocd")).items()}
    parents = [document for text in files.values() if "selfHeal: true" in text for document in yaml.safe_load_all(text)]
    assert parents, "a parent Application undoes changes in the cluster"
    assert re.search(r"`automated: {}`.*`syncPolicy`.*`apps/`", files["README.md"])


@pytest.mark.parametrize(
    ("preset", "engine", "is_needed"),
    [("besu-haproxy", "argocd", True), ("besu-haproxy", "flux", False), ("besu-two-clusters", "argocd", False)],
)
def test_argocd_gets_a_health_check_for_ingresses_without_an_address(preset, engine, is_needed):
    network = load(preset)
    files = {str(path): text for path, text in render_texts(network, build(network), ExportTarget(engine)).items()}
    assert ("resource.customizations.health.networking.k8s.io_Ingress" in files["README.md"]) == is_needed


@pytest.mark.skipif(not shutil.which("jq"), reason="needs jq")
def test_readme_says_how_former_partners_leave_the_allowlist() -> None:
    network = besu(platform={"node_allowlist": True})
    readme = render_texts(network, build(network), ExportTarget("helmfile"))["README.md"]
    edits = re.findall(r"get configmap besu-peers -o json \| jq '(.*)' \| kubectl .* replace -f -", readme)
    assert len(edits) == len(network.organizations)
    own = ["enode://a@node:30303?discport=0"]
    config_map = json.dumps({"data": {"static-nodes.json": json.dumps([*own, f"enode://b@PARTNER:30303{MARK}"])}})
    edited = subprocess.run(["jq", edits[0]], input=config_map, capture_output=True, text=True, check=True).stdout
    assert json.loads(json.loads(edited)["data"]["static-nodes.json"]) == own
