"""Besu versions whose pool holds back the free transactions of accounts without a balance."""

from __future__ import annotations

import pytest

from bevel_tui.plan.build import build
from bevel_tui.plan.corrections import list_offered_corrections, list_revisions
from bevel_tui.plan.step_queries import select_releases
from bevel_tui.platforms.ethereum.patch_names import NO_BALANCE_CHECK
from tests.platforms.networks import besu


def list_nodes(version):
    return [
        step for step in select_releases(build(besu(platform={"version": version})).steps) if step.chart == "besu-node"
    ]


@pytest.mark.parametrize(
    ("version", "is_affected"), [("26.2.0", False), ("26.4.0", True), ("26.7.0", True), ("26.7.1", False)]
)
def test_the_balance_check_is_turned_off_in_the_affected_versions(version, is_affected):
    assert {NO_BALANCE_CHECK in step.patches for step in list_nodes(version)} == {is_affected}


def test_a_running_node_is_offered_the_correction():
    step = list_nodes("26.5.0")[0]
    stored = {name: revision for name, revision in list_revisions(step).items() if name != "besu-free-gas"}
    assert [correction.name for correction in list_offered_corrections(step, stored)] == ["besu-free-gas"]
