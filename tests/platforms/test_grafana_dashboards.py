"""The dashboards have only fields that Grafana knows, and queries that Prometheus can parse."""

from __future__ import annotations

import json
import subprocess
from pathlib import Path
from typing import Any

import pytest

from bevel_tui.plan.chart_manifests import manifests
from tests.platforms.monitored_networks import BESU, FABRIC, QUORUM, SUBSTRATE, monitoring_steps
from tests.tools.prometheus import find, needs_prometheus

PRESETS = {"besu": BESU, "quorum": QUORUM, "fabric": FABRIC, "substrate": SUBSTRATE}


def read_dashboard(preset: dict[str, Any]) -> dict[str, Any]:
    """The dashboard as Grafana's sidecar finds it."""
    (config_map,) = [
        manifest
        for manifest in manifests(monitoring_steps(preset)["founder"])
        if (manifest["metadata"].get("labels") or {}).get("grafana_dashboard") == "1"
    ]
    ((name, text),) = config_map["data"].items()
    assert name.endswith(".json")
    return dict(json.loads(text))


@pytest.mark.outside
@pytest.mark.parametrize("platform", PRESETS)
def test_grafana_knows_every_field(platform: str) -> None:
    reason = "Grafana's types are not installed: pip install grafana_foundation_sdk"
    models = pytest.importorskip("grafana_foundation_sdk.models.dashboard", reason=reason)
    from grafana_foundation_sdk.cog.encoder import JSONEncoder
    from grafana_foundation_sdk.cog.plugins import register_default_plugins

    register_default_plugins()
    dashboard = read_dashboard(PRESETS[platform])
    understood = json.loads(JSONEncoder().encode(models.Dashboard.from_json(dashboard)))
    assert list(find_lost_fields(dashboard, understood)) == []


def find_lost_fields(written: Any, understood: Any, path: str = "") -> Any:
    """The paths of what Grafana's types ignore or change."""
    if isinstance(written, dict) and isinstance(understood, dict):
        for key, value in written.items():
            yield from find_lost_fields(value, understood.get(key), f"{path}/{key}")
    elif isinstance(written, list) and isinstance(understood, list) and len(written) == len(understood):
        for number, (item, other) in enumerate(zip(written, understood, strict=True)):
            yield from find_lost_fields(item, other, f"{path}/{number}")
    elif written != understood:
        yield path


@needs_prometheus
def test_prometheus_parses_every_query(tmp_path: Path) -> None:
    rules = []
    for platform, preset in PRESETS.items():
        panels = read_dashboard(preset)["panels"]
        assert len({panel["id"] for panel in panels}) == len(panels)
        queries = [target["expr"] for panel in panels for target in panel["targets"]]
        rules += [{"record": f"{platform}:{number}", "expr": query} for number, query in enumerate(queries)]
    (tmp_path / "rules.json").write_text(json.dumps({"groups": [{"name": "queries", "rules": rules}]}))
    command = [str(find("promtool")), "check", "rules", "rules.json"]
    checked = subprocess.run(command, cwd=tmp_path, capture_output=True, text=True, check=False)
    assert checked.returncode == 0, checked.stderr
