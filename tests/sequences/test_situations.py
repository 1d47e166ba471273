"""Commands in a drill, after a move, in a stopped network, while a node or cluster is down, and after manual changes."""

import pytest

from tests.sequences.sequence_runner import check_sequence, mark_sequence
from tests.sequences.situations import SITUATIONS

pytestmark = pytest.mark.sandbox


def list_cases():
    cases = []
    for name, situation in SITUATIONS.items():
        for case in (*situation.cases, *situation.more):
            steps = (*situation.steps, *case.split(","))
            marks = [mark_sequence(situation.platform, situation.clusters, steps)]
            if case in situation.more:
                marks.append(pytest.mark.repeated)
            cases.append(pytest.param(situation, steps, id=f"{name}:{case}", marks=marks))
    return cases


@pytest.mark.parametrize(("situation", "steps"), list_cases())
def test_command_is_safe_in_situation(states, situation, steps):
    check_sequence(states, situation.platform, situation.clusters, steps)
