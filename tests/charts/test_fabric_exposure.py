"""What Bevel's Fabric charts render for an open and for a closed organization (needs BEVEL_CHARTS and helm)."""

from __future__ import annotations

import json
import os
import re
import subprocess
from collections import defaultdict
from pathlib import Path
from typing import Any

import pytest
import yaml

from bevel_tui.network.model import Network
from bevel_tui.platforms.common.exposure import NamespaceObjects
from bevel_tui.platforms.fabric.health.find_exposures import find_exposures
from bevel_tui.platforms.fabric.steps import planner
from bevel_tui.records.objects import Workload
from bevel_tui.records.steps import ReleaseStep
from tests.charts.rendering import from_bevels_charts
from tests.tools import binaries

pytestmark = pytest.mark.bevel_charts


def make_network(exposure: str) -> Network:
    roles = {"orderers": 1, "cli": True, "console": True, "users": [{"name": "a-clerk"}], "ca_admin": {"env": "CA"}}
    chaincode = {"name": "asset", "external": {"image": "example/asset:1"}, "init": ["Init"]}
    return Network.model_validate(
        {
            "apiVersion": "bevel-tui/v1",
            "kind": "Network",
            "name": "harbour",
            "platform": {"type": "fabric", "chaincodes": [chaincode]},
            "gateway": {"type": "haproxy"},
            "clusters": [{"name": "east", "context": "east", "domain": "east.example.test"}],
            "organizations": [{"name": "port", "cluster": "east", "exposure": exposure, "fabric": roles}],
        }
    )


def render_namespace(exposure: str, folder: Path) -> NamespaceObjects:
    if "BEVEL_CHARTS" not in os.environ:
        pytest.skip("BEVEL_CHARTS does not name an unpacked Bevel v1.3.0")
    steps = [step for step in planner.steps(make_network(exposure)) if isinstance(step, ReleaseStep)]
    by_kind: dict[str, list[dict[str, Any]]] = defaultdict(list)
    for manifests in from_bevels_charts(binaries.helm(), Path(os.environ["BEVEL_CHARTS"]), steps, folder):
        for manifest in manifests:
            by_kind[manifest["kind"]].append(manifest)
    return NamespaceObjects(by_kind)


@pytest.fixture(scope="module")
def closed(tmp_path_factory: pytest.TempPathFactory) -> NamespaceObjects:
    return render_namespace("closed", tmp_path_factory.mktemp("closed"))


def test_open_charts_show_every_weakness(tmp_path: Path) -> None:
    network = make_network("open")
    exposures = find_exposures(network, network.organizations[0], render_namespace("open", tmp_path))
    assert {exposure.code: len(exposure.evidence) for exposure in exposures} == {
        "exposure-known-password": 4,  # identities, two CouchDBs, the console
        "exposure-plain-password": 2,  # ca_admin in the scripts and in the CA's pod
        "exposure-admin-port": 2,
        "exposure-secrets-token": 6,
        "exposure-docker-socket": 1,
    }


def test_closed_charts_show_no_weakness(closed: NamespaceObjects) -> None:
    network = make_network("closed")
    assert list(find_exposures(network, network.organizations[0], closed)) == []
    assert re.findall(r"[}t]-pw\b|adminpw|userpw|a-secret|admin:password|set -x", json.dumps(closed.by_kind)) == []


def test_closed_routes_offer_only_health_and_metrics(closed: NamespaceObjects) -> None:
    rules = [rule for ingress in closed.of("Ingress") for rule in ingress["spec"]["rules"] if "-ops." in rule["host"]]
    paths = [[(path["path"], path["pathType"]) for path in rule["http"]["paths"]] for rule in rules]
    assert paths == [[("/healthz", "Exact"), ("/metrics", "Exact")]] * 3


def test_closed_couchdb_listens_on_loopback(closed: NamespaceObjects) -> None:
    containers = [one for workload in closed.workloads for one in Workload(workload).pod_spec["containers"]]
    starts = [" ".join((*one["command"], *one.get("args", ()))) for one in containers if one["name"] == "couchdb"]
    assert [r"'[chttpd]\nbind_address = 127.0.0.1\n'" in start for start in starts] == [True, True]


def test_closed_scripts_put_no_login_into_arguments(closed: NamespaceObjects) -> None:
    for script in (closed.find("ConfigMap", "crypto-scripts-cm") or {})["data"].values():
        assert subprocess.run(["bash", "-n"], input=script, text=True, check=False).returncode == 0
        assert re.findall(r"fabric-ca-client .*(?:https://\S+@|--id\.secret| -d ).*", script) == []


def test_closed_peer_has_no_password_setting_to_log(closed: NamespaceObjects) -> None:
    settings = yaml.safe_load((closed.find("ConfigMap", "peer0-builders-config") or {})["data"]["core.yaml"])
    assert "username" in settings["ledger"]["state"]["couchDBConfig"]
    assert "password" not in settings["ledger"]["state"]["couchDBConfig"]
    assert settings["vm"]["endpoint"] is None


def test_closed_cli_releases_its_volume_first(closed: NamespaceObjects) -> None:
    assert (closed.find("Deployment", "peer0-cli") or {})["spec"]["strategy"]["rollingUpdate"]["maxSurge"] == 0
