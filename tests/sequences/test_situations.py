"""Commands in a drill, after a move, in a stopped network, while a node is down, and after manual changes."""

import pytest

from tests.sequences.sequence_runner import check_sequence
from tests.sequences.situations import SITUATIONS

pytestmark = pytest.mark.sandbox


def list_cases():
    cases = []
    for name, situation in SITUATIONS.items():
        for case in sorted((*situation.cases, *situation.more)):
            marks = pytest.mark.repeated if case in situation.more else ()
            cases.append(pytest.param(situation, case, id=f"{name}:{case}", marks=marks))
    return cases


@pytest.mark.parametrize(("situation", "case"), list_cases())
def test_command_is_safe_in_situation(states, situation, case):
    check_sequence(states, situation.platform, situation.clusters, (*situation.steps, *case.split(",")))


def test_dashboard_rolls_back_a_pending_release(states):
    """No state of the table has a pending upgrade, so the dashboard never offers a rollback there."""
    *_, rollback = check_sequence(states, "besu", 1, ("kill-helm-upgrade", "rollback"))
    assert rollback.exit_codes == (0,), str(rollback)
