"""Shipped presets deploy on real control planes: strict validation, real RBAC, real controllers, real Helm.

Only nodes, kubelets, gateways and DNS are simulated. The default run deploys one small network with placeholder charts.
`--all` adds the fewest presets that have all fields of Besu's and Fabric's objects. Those use Bevel's charts if
BEVEL_CHARTS is set. tests/sandbox/test_shipped_presets.py deploys every preset on simulated clusters.
"""

from __future__ import annotations

import json
import os
import subprocess
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import Any

import pytest

from bevel_tui.network.load import load
from bevel_tui.plan.build import build
from bevel_tui.plan.chart_manifests import manifests
from bevel_tui.records.steps import ReleaseStep
from tests import preloaded
from tests.control_plane.planes import ControlPlane, write_kubeconfig
from tests.control_plane.simulator_process import SimulatorProcess
from tests.marks import repeated

ROOT = Path(__file__).parents[2]
PRESETS = sorted(path.stem for path in (ROOT / "presets").glob("*.yaml"))
#: presets that `--all` deploys
CHOSEN = ("besu-haproxy", "besu-two-clusters", "fabric-chaincode")
#: their keys are names that a preset chooses
FREE_KEYS = ("labels", "annotations", "data", "stringData", "binaryData", "matchLabels", "selector")
SPEED = 20.0
#: for one run: what hangs on a real control plane shall be explained, not waited for
BUDGET = "240s"


def bevel(*arguments: str) -> subprocess.CompletedProcess[str]:
    return preloaded.run(arguments, os.environ, 400)


def events(result: subprocess.CompletedProcess[str]) -> list[dict[str, Any]]:
    return [json.loads(line) for line in result.stdout.splitlines()]


def told(result: subprocess.CompletedProcess[str], simulator: SimulatorProcess) -> str:
    """What a failure leaves behind that explains it."""
    steps = [e for e in events(result) if e["type"] in {"step-failed", "run-finished", "finding"}]
    quiet = [{k: v for k, v in e.items() if k != "endpoints"} for e in steps[-12:]]
    return "\n".join(json.dumps(e)[:800] for e in quiet) + result.stderr[-1500:] + simulator.log.read_text()[-1500:]


def list_fields(value: Any, path: str) -> Iterator[str]:
    """The path of each field of an object, below `path`."""
    yield path
    if isinstance(value, dict) and path.rpartition(".")[2] not in FREE_KEYS:
        for key, inner in value.items():
            yield from list_fields(inner, f"{path}.{key}")
    elif isinstance(value, (list, tuple)):
        for inner in value:
            yield from list_fields(inner, f"{path}[]")


def list_fields_of_preset(preset: str) -> set[str]:
    """The fields of all objects that a preset's releases install."""
    releases = [step for step in build(load(preset)).steps if isinstance(step, ReleaseStep)]
    objects = [manifest for step in releases for manifest in manifests(step)]
    return {field for manifest in objects for field in list_fields(manifest, str(manifest["kind"]))}


def test_other_besu_and_fabric_presets_have_no_fields_of_their_own() -> None:
    covered = set().union(*map(list_fields_of_preset, CHOSEN))
    presets = [preset for preset in PRESETS if preset.startswith(("besu-", "fabric-")) and preset not in CHOSEN]
    others = {preset: list_fields_of_preset(preset) - covered for preset in presets}
    assert {preset: fields for preset, fields in others.items() if fields} == {
        "fabric-one-cluster": {"Service.metadata.annotations"}  # for external-dns: tests/gateways runs the real one
    }


@pytest.mark.timeout(900)
@pytest.mark.parametrize(
    ("preset", "charts"),
    [
        pytest.param("besu-laptop", None, id="besu-laptop"),
        *(repeated(preset, os.environ.get("BEVEL_CHARTS"), id=preset) for preset in CHOSEN),
    ],
)
def test_a_preset_deploys_is_reachable_and_stays_as_it_is(
    preset: str,
    charts: str | None,
    start_planes: Callable[..., list[ControlPlane]],
    start_simulator: Callable[..., SimulatorProcess],
    tmp_path: Path,
) -> None:
    network = load(preset)
    clusters = start_planes(*dict.fromkeys(cluster.context for cluster in network.clusters))
    simulator = start_simulator(clusters, domains=[c.domain for c in network.clusters if c.domain], speed=SPEED)
    try:
        kubeconfig = str(write_kubeconfig(tmp_path / "kubeconfig", clusters))
        common = ["--preset", preset, "--kubeconfig", kubeconfig]
        if charts:
            common += ["--charts", charts]

        first = bevel(*common, "--yes", "-o", "jsonl", "--timeout", BUDGET)
        assert first.returncode == 0, told(first, simulator)
        found = events(first)
        checks = [e["result"]["status"] for e in found if e["type"] == "check-done"]
        assert set(checks) <= {"ok", "skipped"}, told(first, simulator)
        assert "ok" in checks or network.gateway.type == "none", "a network behind gateways answers from outside"
        assert found[0]["simulated"] == [cluster.name for cluster in network.clusters]

        before = [plane.mutations() for plane in clusters]
        assert all(before), "requests are counted"
        again = bevel(*common, "--yes", "-o", "jsonl", "--timeout", BUDGET)
        assert again.returncode == 0, told(again, simulator)
        changed = [dict(plane.mutations() - was) for plane, was in zip(clusters, before, strict=True)]
        assert not any(changed), changed

        plan = bevel("plan", *common, "--diff", "--exit-code", "-o", "json")
        assert (plan.returncode, json.loads(plan.stdout)["drift"]) == (0, []), plan.stderr
        status = bevel("status", preset, "--kubeconfig", kubeconfig, "-o", "json")
        assert json.loads(status.stdout)["drift"] == [], "the API server's defaults are no drift"
    finally:
        simulator.stop()
        for plane in clusters:
            plane.stop()
