"""Ten seeds of faults on the real process, real Helm and real control planes: see `tests/faults/soak.py`.

Every fifth goes to a network over two clusters with gateways, one after the other, each destroyed with its data; the
others share two clusters and the smallest network meanwhile. BEVEL_TUI_SEEDS says another number.
"""

from __future__ import annotations

import contextlib
import os
from collections import Counter
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import pytest

from tests.faults.soak import SMALL, TINY, run_seeds_in_parallel, run_seeds_serially
from tests.faults.tapped_clusters import TappedClusters, start_real_clusters

pytestmark = pytest.mark.repeated

SEEDS = int(os.environ.get("BEVEL_TUI_SEEDS", "10"))
#: of them those that have two clusters to themselves
WIDE = SEEDS // 5
LANES = 2


@pytest.fixture(scope="module")
def grounds(control_plane: Path, tmp_path_factory: pytest.TempPathFactory) -> Iterator[list[TappedClusters]]:
    """Clusters that are alike, each behind a tap of its own."""
    with contextlib.ExitStack() as stack:
        # from this thread: control planes end with the thread that has started them
        yield [
            stack.enter_context(start_real_clusters(TINY, 100.0, tmp_path_factory.mktemp("lane"))) for _ in range(LANES)
        ]


@pytest.fixture(scope="module")
def wide(control_plane: Path, tmp_path_factory: pytest.TempPathFactory) -> Iterator[TappedClusters]:
    """Two clusters for one network."""
    with start_real_clusters(SMALL, 100.0, tmp_path_factory.mktemp("wide")) as clusters:
        yield clusters


@pytest.mark.timeout(1800)
def test_next_run_completes_after_a_random_interruption(
    grounds: list[TappedClusters], wide: TappedClusters, tmp_path: Path
) -> None:
    narrow = SEEDS - WIDE
    with ThreadPoolExecutor(1) as pool:
        others = pool.submit(lambda: list(run_seeds_serially(wide, range(narrow, SEEDS), tmp_path / "scratch")))
        seeds = [*run_seeds_in_parallel(grounds, range(narrow), tmp_path / "seeds"), *others.result()]
    assert [f"seed {seed.seed}: {problem}" for seed in seeds for problem in seed.problems] == []
    assert len(seeds) == SEEDS
    assert sum(seed.destroyed for seed in seeds) >= WIDE
    broken = sum((seed.broken for seed in seeds), Counter[str]())
    assert broken.total() >= SEEDS // 2
