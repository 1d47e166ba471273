"""Is every chart of Bevel installed, a part of one that is, or left out for a reason that is written down?"""

from __future__ import annotations

import os
from fnmatch import fnmatchcase
from pathlib import Path
from typing import Any

import pytest
import yaml

from bevel_tui.plan.chart_manifests import behaviours

HERE = Path(__file__).parent
LISTED: list[dict[str, Any]] = yaml.safe_load((HERE / "deviations.yaml").read_text())["charts"]


def test_reasons_hold() -> None:
    for entry in LISTED:
        assert entry["facts"], entry
        assert entry["reason"], entry
        assert not [name for name in behaviours() if fnmatchcase(name, entry["chart"])], entry
        assert set(entry.get("within", ())) <= set(behaviours()), entry


@pytest.mark.bevel_charts
def test_no_chart_is_forgotten() -> None:
    root = os.environ.get("BEVEL_CHARTS")
    if not root:
        pytest.skip("BEVEL_CHARTS does not name an unpacked Bevel v1.3.0")
    folders = {path.parent.name for path in Path(root).glob("platforms/*/charts/*/Chart.yaml")}
    assert len(folders) > 40
    unused = {entry["chart"] for entry in LISTED}
    for name in sorted(folders - set(behaviours())):
        patterns = {pattern for pattern in unused if fnmatchcase(name, pattern)}
        assert patterns, name
    for entry in LISTED:
        assert any(fnmatchcase(name, entry["chart"]) for name in folders), entry
    # a part is one by the requirements of the chart that it comes with
    for entry in LISTED:
        for parent in entry.get("within", ()):
            (chart,) = Path(root).glob(f"platforms/*/charts/{parent}/requirements.yaml")
            needed = {one["name"] for one in yaml.safe_load(chart.read_text())["dependencies"]}
            called = {"quorum-tls-gen": "quorum-tlscert-gen"}
            assert any(fnmatchcase(called.get(name, name), entry["chart"]) for name in needed), (parent, needed)
