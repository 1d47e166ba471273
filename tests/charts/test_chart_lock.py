"""Check that the chart patches are those that `tools/render_charts.py` last rendered. Bevel's charts are not needed."""

from __future__ import annotations

from dataclasses import replace

import pytest

from bevel_tui.platforms.patch_catalogue import load_patches
from tests.charts import chart_lock
from tests.charts.chart_variants import find_distinct_releases, list_releases, list_unused_patches
from tests.platforms.networks import besu


def test_patch_sources_match_the_chart_lock() -> None:
    assert chart_lock.list_changed_sources() == [], chart_lock.UPDATE_HINT


def test_every_patched_chart_is_in_the_lock() -> None:
    locked = chart_lock.read_lock()["charts"]
    missing = [name for name, step in find_distinct_releases().items() if chart_lock.name_chart(step) not in locked]
    assert missing == [], chart_lock.UPDATE_HINT


def test_every_patch_is_used_by_a_network() -> None:
    assert list_unused_patches() == [], "delete them, or add a network to tests/charts/chart_variants.py"


def test_changed_result_demands_a_new_revision(monkeypatch: pytest.MonkeyPatch) -> None:
    step = next(step for step in list_releases(besu()) if step.chart == "besu-node")
    unchanged_step, patch = replace(step, patches=step.patches[1:]), load_patches()[step.patches[0]]
    locked = {chart_lock.name_chart(step): "before", chart_lock.name_chart(unchanged_step): "same"}

    def list_faults() -> list[str]:
        digests = {chart_lock.name_chart(step): "after", chart_lock.name_chart(unchanged_step): "same"}
        return list(chart_lock.find_missing_revisions([step, unchanged_step], digests, locked))

    (fault,) = list_faults()
    assert fault.endswith(f": {patch.name}")
    monkeypatch.setitem(load_patches(), patch.name, replace(patch, revision=patch.revision + 1, reason="A fault."))
    assert list_faults() == []
