"""Operators do things to networks, one after the other, and follow the advice of bevel-tui until all is well again."""

from __future__ import annotations

import pytest

from tests.sequences.sequence_runner import RECOVER, check_sequence, generate_steps, mark_sequence

pytestmark = pytest.mark.sandbox

#: sequences that found faults, or that must work in any case: platform, clusters, steps
SEQUENCES = [
    ("besu", 1, "adopt/43,delete-object/57"),
    ("besu", 1, "found-public,answer-late"),
    ("besu", 1, "kill-change/3"),
    ("besu", 1, "uninstall-release/1"),
    ("besu", 1, "backup/1,add-node/2,delete-namespace/3"),
    ("besu", 1, "restore-staging/46,delete-records/83,share-with-team/5"),
    ("besu", 1, "seed-1"),
    ("fabric", 1, "delete-keys/4,restart-nodes/1,begin-new-ledger/1"),
    ("fabric", 1, "back-up-staging,found-until-genesis,wait-for-rules,restore-staging/32"),
    ("fabric", 1, "backup,set:channel.batch.timeout,wait-for-rules,delete-records,delete-namespace/56"),
]
#: only run with `--all`, because they combine steps that other tests check, or repeat them with another ledger or size
REPEATED = [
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
