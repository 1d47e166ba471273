"""Files with alert rules for a Prometheus without its operator."""

from __future__ import annotations

from pathlib import Path

import pytest
import yaml

from bevel_tui.interop.export.prometheus_files import render_rule_files
from bevel_tui.interop.export.releases import ExportPlan
from bevel_tui.network.load import parse
from bevel_tui.plan.build import build
from bevel_tui.records.errors import BevelError

PRESET = Path("presets/besu-two-clusters.yaml").read_text()


def work(text: str) -> ExportPlan:
    network = parse(text)
    return ExportPlan(network, build(network))


def test_each_cluster_has_rules_for_its_own_nodes() -> None:
    files = render_rule_files(work(PRESET + "monitoring: {}\n"))
    assert sorted(files) == ["east.yaml", "west.yaml"]
    nodes = {}
    for name, text in files.items():
        rules = [rule for group in yaml.safe_load(text)["groups"] for rule in group["rules"]]
        nodes[name] = {rule["labels"]["bevel_node"] for rule in rules if rule["alert"] == "LedgerNodeDown"}
        assert [rule["alert"] for rule in rules].count("LedgerNoNewBlock") == 1
    assert nodes["west.yaml"] == {"member-carrier-1"}
    assert "validator-1" in nodes["east.yaml"]


def test_preset_without_monitoring_is_refused() -> None:
    with pytest.raises(BevelError, match="no `monitoring` section"):
        render_rule_files(work(PRESET))
