"""Broken at seeded events on the real process with real Helm and simulated clusters.

`tests/control_plane/test_kill.py` does it on real control planes, `soak.py` beside this as often as one likes.
"""

from __future__ import annotations

import sys
from pathlib import Path

import pytest

from tests.faults.soak import TINY, run_seeds_in_parallel
from tests.faults.tapped_clusters import start_simulated_clusters

pytestmark = [
    pytest.mark.sandbox,
    pytest.mark.skipif(sys.platform != "linux", reason="descendants are found through /proc"),
    pytest.mark.timeout(900),
]


@pytest.mark.repeated
def test_next_run_completes_after_a_random_interruption(tmp_path: Path) -> None:
    with start_simulated_clusters(TINY, 100.0, tmp_path) as ground:
        seeds = run_seeds_in_parallel([ground], range(2), tmp_path / "seeds")
    assert [f"seed {seed.seed}: {problem}" for seed in seeds for problem in seed.problems] == []
    assert sum(seed.broken.total() for seed in seeds) >= 2
