"""Commands in a drill, after a move, in a stopped network, while a node is down, and after manual changes."""

import pytest

from tests.sequences.assertions import assert_unbroken
from tests.sequences.player import play_sequences
from tests.sequences.situations import SITUATIONS

pytestmark = [pytest.mark.sandbox, pytest.mark.timeout(1800)]

PARTS = [
    *(pytest.param(each, each.cases, id=name) for name, each in SITUATIONS.items() if each.cases),
    *(
        pytest.param(each, each.more, id=f"{name}-more", marks=pytest.mark.repeated)
        for name, each in SITUATIONS.items()
    ),
]


@pytest.mark.parametrize(("situation", "cases"), PARTS)
def test_each_command_keeps_the_rules(situation, cases):
    sequences = situation.list_sequences(cases)
    results = play_sequences(situation.platform, situation.clusters, sequences)
    assert_unbroken(results)
    assert {played.steps for played in results} == set(sequences)
