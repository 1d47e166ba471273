"""A team with rights in its own namespaces only, on a real control plane with its RBAC and its admission."""

from __future__ import annotations

import json
import os
import subprocess
import sys
from collections.abc import Callable
from pathlib import Path
from typing import Any

import pytest
import yaml

from tests.control_plane.planes import ControlPlane, write_kubeconfig
from tests.control_plane.polling import wait_until_rejected
from tests.control_plane.simulator_process import SimulatorProcess
from tests.offline.attempts import guard_environment

RBAC = "/apis/rbac.authorization.k8s.io/v1"
POLICIES = "/apis/admissionregistration.k8s.io/v1"
PRESET: dict[str, Any] = {
    "apiVersion": "bevel-tui/v1",
    "kind": "Network",
    "name": "team",
    "platform": {"type": "besu"},
    "gateway": {"type": "none"},
    "pods": {"size": "small"},
    "clusters": [{"name": "east", "context": "east"}],
    "organizations": [{"name": "one", "cluster": "east", "besu": {"validators": 1, "members": 0}}],
}


def apply_roles(plane: ControlPlane, manifests: str) -> None:
    """Do what the administrator does, and let the team read the description of the simulation."""
    for obj in yaml.safe_load_all(manifests):
        if obj["kind"] == "Namespace":
            obj["metadata"]["labels"] = {"pod-security.kubernetes.io/enforce": "restricted"}
            plane.request("POST", "/api/v1/namespaces", obj)
        else:
            plane.request("POST", f"{RBAC}/namespaces/{obj['metadata']['namespace']}/{obj['kind'].lower()}s", obj)
    rule = {"apiGroups": [""], "resources": ["configmaps"], "verbs": ["get"]}
    plane.request("POST", f"{RBAC}/namespaces/kube-system/roles", {"metadata": {"name": "a"}, "rules": [rule]})
    binding = {"roleRef": {"kind": "Role", "name": "a"}, "subjects": [{"kind": "User", "name": "deployer"}]}
    plane.request("POST", f"{RBAC}/namespaces/kube-system/rolebindings", {"metadata": {"name": "a"}, **binding})


def require_label(plane: ControlPlane) -> None:
    rule = {"apiGroups": [""], "apiVersions": ["v1"], "operations": ["CREATE"], "resources": ["pods"]}
    check = {
        "expression": "has(object.metadata.labels) && 'team' in object.metadata.labels",
        "message": "no label team",
    }
    spec = {"matchConstraints": {"resourceRules": [rule]}, "validations": [check]}
    plane.request("POST", f"{POLICIES}/validatingadmissionpolicies", {"metadata": {"name": "owner"}, "spec": spec})
    binding = {"metadata": {"name": "owner"}, "spec": {"policyName": "owner", "validationActions": ["Deny"]}}
    plane.request("POST", f"{POLICIES}/validatingadmissionpolicybindings", binding)
    probe = {"metadata": {"name": "probe"}, "spec": {"containers": [{"name": "c", "image": "i"}]}}
    wait_until_rejected(lambda: plane.request("POST", "/api/v1/namespaces/default/pods?dryRun=All", probe), 422)


@pytest.mark.repeated
def test_a_team_needs_no_cluster_wide_right(
    start_planes: Callable[..., list[ControlPlane]], start_simulator: Callable[..., SimulatorProcess], tmp_path: Path
) -> None:
    (plane,) = start_planes("east")
    simulator = start_simulator([plane], domains=[], speed=20.0)
    preset = tmp_path / "team.yaml"
    common = ["--preset", str(preset), "--kubeconfig", str(write_kubeconfig(tmp_path / "team", [plane], "deployer"))]
    charts = ["--charts", os.environ["BEVEL_CHARTS"]] if os.environ.get("BEVEL_CHARTS") else []
    environment = {**os.environ, **guard_environment(), "BEVEL_TUI_NAMESPACE": "team-records"}

    def run(*arguments: str, expected: int = 0) -> str:
        command = [sys.executable, "-m", "bevel_tui", *arguments, *common]
        result = subprocess.run(command, env=environment, capture_output=True, text=True, timeout=200, check=False)
        assert result.returncode == expected, result.stdout[-3000:] + result.stderr[-3000:]
        return result.stdout

    try:
        preset.write_text(json.dumps(PRESET))
        apply_roles(plane, run("doctor", "--roles", "east"))
        require_label(plane)
        assert "pods.labels" in run("plan", "--diff", "-o", "wide", *charts, expected=1)
        preset.write_text(json.dumps({**PRESET, "pods": {"size": "small", "labels": {"team": "a"}}}))
        run("deploy", "--yes", "--timeout", "150s", *charts)
        assert plane.request("GET", "/api/v1/namespaces/team-records/configmaps/bevel-tui-team")
        run("deploy", "--yes", *charts)
        run("check")
        assert "✗" not in run("diagnose")
        run("destroy", "--yes", "--purge-data")
        assert not plane.request("GET", "/apis/apps/v1/namespaces/one-bes/statefulsets")["items"]
        assert not plane.request("GET", "/api/v1/namespaces/one-bes/persistentvolumeclaims")["items"]
    finally:
        simulator.stop()
