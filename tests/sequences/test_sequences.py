"""Operators do things to networks, one after the other, and follow the advice of bevel-tui until all is well again."""

from __future__ import annotations

import os

import pytest

from tests.sequences.known import awaited
from tests.sequences.networks import PLATFORMS
from tests.sequences.player import Played, play_steps, steps_of

pytestmark = [pytest.mark.sandbox, pytest.mark.timeout(600)]

#: sequences that found faults, or that must work in any case: platform, clusters, steps
SEQUENCES = [
    ("besu", 1, "adopt/43,delete-object/57"),
    ("besu", 1, "follow-first-remedy/68,run-two-jobs/25,delete-object/32"),
    ("besu", 1, "kill-change/3"),
    ("besu", 1, "scale-to-zero/53"),
    ("besu", 1, "uninstall-release/1"),
    ("besu", 1, "add-node/2,backup/1,delete-namespace/3"),
    ("besu", 1, "backup/1,add-node/2,delete-namespace/3"),
    ("besu", 1, "restore-staging/46,delete-records/83,share-with-team/5"),
    ("besu", 1, "run-two-jobs/63,deploy-earlier-preset/1"),
    ("corda", 1, "backup/24,delete-keys/34,share-with-team/6"),
    ("corda", 1, "delete-keys/0"),
    ("corda", 1, "delete-keys/33"),
    ("corda-enterprise", 1, "upgrade/1,renew/1"),
    ("fabric", 1, "destroy/1"),
    ("fabric", 1, "delete-keys/4,restart-nodes/1,begin-new-ledger/1"),
    ("fabric", 2, "give-up-cluster/1"),
    ("indy", 1, "destroy/1"),
    ("quorum", 1, "uninstall-release/1"),
    ("substrate", 1, "backup/1,destroy/1"),
    ("substrate", 1, "delete-keys/15"),
]
#: random sequences in addition, for each platform
SEEDS = range(int(os.environ.get("BEVEL_TUI_SEEDS", "0")))


def _judge(played: Played) -> None:
    if (wait := awaited(played)) is not None:
        pytest.xfail(f"waits for {wait}")
    assert not played.rule, str(played)


@pytest.mark.parametrize(("platform", "clusters", "steps"), SEQUENCES)
def test_a_chosen_sequence_ends_well(platform: str, clusters: int, steps: str) -> None:
    _judge(play_steps(platform, steps.split(","), clusters))


@pytest.mark.parametrize("platform", sorted(PLATFORMS))
@pytest.mark.parametrize("seed", SEEDS)
def test_a_random_sequence_ends_well(platform: str, seed: int) -> None:
    _judge(play_steps(platform, steps_of(seed, 3)))
