"""No recovery forks the ledger without consent."""

import pytest

from tests.sequences.command_checker import REFUSED
from tests.sequences.sequence_runner import check_sequence, mark_sequence

pytestmark = [pytest.mark.sandbox, pytest.mark.timeout(600)]
REPEATED = pytest.mark.repeated


def make_case(platform, clusters, founding, exit_code, *marks):
    steps = (founding, "back-up-under-load", "keep-writing", "disaster")
    marks += (mark_sequence(platform, clusters, steps),)
    return pytest.param(platform, clusters, steps, exit_code, id=f"{platform}-{clusters}:{founding}", marks=marks)


@pytest.mark.parametrize(
    ("platform", "clusters", "steps", "exit_code"),
    [
        make_case("besu", 1, "found-with-quorum", 0, REPEATED),
        make_case("besu", 2, "found", REFUSED),
        make_case("fabric", 1, "found-with-quorum", 0, REPEATED),
        make_case("fabric", 2, "found", REFUSED, REPEATED),
    ],
)
def test_restoring_the_voters_does_not_fork_the_ledger(states, platform, clusters, steps, exit_code):
    *_, recovery = check_sequence(states, platform, clusters, steps)
    assert recovery.exit_codes[-1] == exit_code, str(recovery)
