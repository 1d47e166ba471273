"""The final plan of a run."""

from __future__ import annotations

from pathlib import Path

import pytest

from bevel_tui.network.history import Past
from bevel_tui.network.load import load
from bevel_tui.plan.build import build

PRESETS = sorted((Path(__file__).parents[3] / "presets").glob("*.yaml"))


@pytest.mark.parametrize("preset", PRESETS, ids=lambda path: path.stem)
def test_new_network_keeps_the_plan_of_its_preset(preset: Path) -> None:
    """`replan` does not build it again."""
    network = load(str(preset))
    assert build(network, Past.of(network)) == build(network)
