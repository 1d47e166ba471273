"""Five seeds of faults on the real process, real Helm and real control planes: see `tests/faults/soak.py`.

Every fifth goes to a network over two clusters with gateways, one after the other, each destroyed with its data; the
others deploy the smallest network to one of these clusters. BEVEL_TUI_SEEDS says another number.
"""

from __future__ import annotations

import os
from collections import Counter
from dataclasses import replace
from pathlib import Path

import pytest

from tests.faults.seeds import INTERRUPTIONS
from tests.faults.soak import SMALL, TINY, run_seeds_in_parallel, run_seeds_serially
from tests.faults.tapped_clusters import start_real_clusters

pytestmark = pytest.mark.repeated

SEEDS = int(os.environ.get("BEVEL_TUI_SEEDS", "5"))
#: of them those that have two clusters to themselves
WIDE = SEEDS // 5
#: equally likely, because there are few seeds
WAYS = sorted(set(INTERRUPTIONS))


@pytest.mark.timeout(1800)
def test_next_run_completes_after_a_random_interruption(control_plane: Path, tmp_path: Path) -> None:
    narrow = SEEDS - WIDE
    with start_real_clusters(SMALL, 100.0, tmp_path) as both:
        east = replace(both, preset=TINY, taps={"bevel-east": both.taps["bevel-east"]})
        # these come first, because the others do not wait until their namespaces are gone
        seeds = list(run_seeds_serially(both, range(narrow, SEEDS), tmp_path / "scratch"))
        seeds += run_seeds_in_parallel([east], range(narrow), tmp_path / "seeds", WAYS)
    assert [f"seed {seed.seed}: {problem}" for seed in seeds for problem in seed.problems] == []
    assert len(seeds) == SEEDS
    assert sum(seed.destroyed for seed in seeds) >= WIDE
    broken = sum((seed.broken for seed in seeds), Counter[str]())
    assert broken.total() >= SEEDS // 2
