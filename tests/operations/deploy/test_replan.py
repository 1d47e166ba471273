"""The final plan of a run."""

from __future__ import annotations

from pathlib import Path

import pytest

from bevel_tui.network.history import Past
from bevel_tui.network.load import load
from bevel_tui.plan.build import build
from tests.laws.world import World

PRESETS = sorted((Path(__file__).parents[3] / "presets").glob("*.yaml"))


@pytest.mark.parametrize("preset", PRESETS, ids=lambda path: path.stem)
def test_new_network_gets_the_plan_of_its_first_record(preset: Path) -> None:
    """`decide` builds it again only for a platform that keeps facts of its own, such as Besu's founding validators."""
    network = load(str(preset))
    assert World().propose(network, "read").plan == build(network, Past.of(network))
