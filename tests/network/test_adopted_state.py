"""An adopted organization keeps its releases' values, also if the preset loses the line that says so."""

import pytest

from bevel_tui.network.changes.change_rules import ADOPTION_ENDS, list_effects
from bevel_tui.network.changes.history import RecordedState
from bevel_tui.plan.decide.gate.loss_gate import evaluate
from tests.network.documents import BESU, FABRIC, build_network


@pytest.mark.parametrize("document", [BESU, FABRIC])
def test_omitting_the_state_needs_a_consent_that_deletes_nothing(document):
    adopted = build_network(document, ("organizations.0.state", "existing"), ("organizations.1.state", "existing"))
    recorded_state = RecordedState.of(adopted)
    assert evaluate(list_effects(recorded_state, adopted)) == ()

    edited = build_network(document, ("organizations.0.state", "existing"))
    name = edited.organizations[1].name
    effects = list_effects(recorded_state, edited)
    assert [refusal.effect.code for refusal in evaluate(effects, allowed=[name])] == [ADOPTION_ENDS]
    assert evaluate(effects, allowed=[f"adopted/{name}"]) == ()
