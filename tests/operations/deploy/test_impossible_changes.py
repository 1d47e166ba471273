"""A change that a running ledger cannot make stays refused, whatever the user consents to."""

from bevel_tui.network.changes.change_rules import list_effects
from bevel_tui.network.changes.history import RecordedState
from bevel_tui.plan.decide.gate.loss_gate import evaluate
from tests.network.documents import BESU, build_network


def test_no_consent_allows_an_impossible_change():
    effects = list_effects(RecordedState.of(build_network(BESU)), build_network(BESU, ("platform.bootnodes", True)))
    assert [effect.kind for effect in effects if effect.is_guarded] == ["never"]
    assert evaluate(effects, ["genesis"])
