"""Operators do things to networks, one after the other, and follow the advice of bevel-tui until all is well again."""

from __future__ import annotations

import pytest

from tests.sequences.operations import OPERATIONS
from tests.sequences.sequence_runner import RECOVER, check_sequence, generate_steps, mark_sequence

pytestmark = pytest.mark.sandbox

#: one short sequence for each of the main ledgers: platform, clusters, steps
SEQUENCES = [
    ("besu", 1, "found-consortium,uninstall-release/1"),
    ("fabric", 1, "delete-keys/4,restart-nodes/1,begin-new-ledger/1"),
]
#: sequences that found faults, and those of other ledgers and sizes, which only `--all` runs
REPEATED = [
    ("besu", 1, "adopt/43,delete-object/57"),
    ("besu", 1, "found-public,answer-late"),
    ("besu", 1, "kill-change/3"),
    ("besu", 1, "seed-1"),
    ("fabric", 1, "back-up-staging,found-until-genesis,wait-for-rules,restore-staging/32"),
    ("fabric", 1, "backup,set:channel.batch.timeout,wait-for-rules,delete-records,delete-namespace/56"),
    ("besu", 1, "follow-first-remedy/68,run-two-jobs/25,delete-object/32"),
    ("besu", 1, "found-consortium,set:platform.evm_version,kill-upgrade/12"),
    ("besu", 2, "found-until-genesis,lose-last-organization,upgrade/9"),
    ("corda", 1, "backup/24,delete-keys/34,share-with-team/6"),
    ("corda-enterprise", 1, "upgrade/1,renew/1"),
    ("fabric", 2, "admit-bank,backup,remove-bank,lose-last-organization,restore-oldest"),
    ("fabric", 2, "give-up-cluster/1"),
    ("indy", 1, "destroy/1"),
    ("quorum", 1, "uninstall-release/1"),
    ("substrate", 1, "backup/1,destroy/1"),
]


def make_case(platform: str, clusters: int, name: str, *marks: pytest.MarkDecorator):
    """`name` is a list of steps, or `seed-N`. `python -m tests.sequences.sequence_runner --minutes N` plays new seeds."""
    if name.startswith("seed-"):
        steps = generate_steps(platform, int(name.removeprefix("seed-")), 3)
    else:
        steps = (*name.split(","), RECOVER)
    marks += (mark_sequence(platform, clusters, steps),)
    return pytest.param(platform, clusters, steps, id=f"{platform}-{clusters}:{name}", marks=marks)


CASES = [*(make_case(*case) for case in SEQUENCES), *(make_case(*case, pytest.mark.repeated) for case in REPEATED)]


@pytest.mark.parametrize(("platform", "clusters", "steps"), CASES)
def test_network_recovers_after_sequence(states, platform, clusters, steps) -> None:
    check_sequence(states, platform, clusters, steps)


@pytest.mark.parametrize("platform", ["besu", "fabric"])
def test_a_seed_always_gives_the_same_known_steps(platform) -> None:
    *steps, last = generate_steps(platform, 1, 3)
    assert (*steps, last) == generate_steps(platform, 1, 3) != generate_steps(platform, 2, 3)
    assert last == RECOVER and {step.partition("/")[0] for step in steps} <= OPERATIONS.keys()
