"""Organizations that would move to another cluster, where their nodes would get other keys."""

from __future__ import annotations

import copy
from dataclasses import replace
from typing import Any

import pytest

from bevel_tui.network.changes.change_rules import MUST_REJOIN, allow_in_new_ledger, list_effects
from bevel_tui.network.changes.history import RecordedState
from bevel_tui.plan.decide.gate.gate_table import Cost
from bevel_tui.plan.decide.gate.loss_gate import evaluate
from tests.network.documents import BESU, FABRIC, build_network

#: a cluster for an organization that joins later
NORTH = {"name": "north", "context": "north", "domain": "north.example.com"}


def grown(document: dict[str, Any], cluster: dict[str, str]) -> dict[str, Any]:
    """The document with organization `later` in a cluster of its own."""
    document = copy.deepcopy(document)
    kind = document["platform"]["type"]
    roles = {"peers": 1} if kind == "fabric" else {"members": 1}
    document["clusters"].append(cluster)
    document["organizations"].append({"name": "later", "cluster": cluster["name"], kind: roles})
    return document


@pytest.mark.parametrize(("document", "kind"), [(BESU, "move"), (FABRIC, "never")])
def test_a_later_member_does_not_move_unnoticed_after_destroy(document: dict[str, Any], kind: str) -> None:
    founding, deployed = build_network(document), build_network(grown(document, NORTH))
    recorded_state = RecordedState.of(founding).after(deployed)
    destroyed = replace(
        recorded_state, applied=recorded_state.founding
    )  # `destroy` removes the inventory and keeps the founding record
    assert list_effects(destroyed, deployed) == ()
    (move,) = list_effects(destroyed, build_network(grown(document, {**NORTH, "name": "south"})))
    assert (move.before, move.after, move.kind) == ("north", "south", kind)


def test_a_founding_member_with_a_new_domain_is_told_to_rejoin() -> None:
    wanted = build_network(FABRIC, ("organizations.1.domain", "new.example.test"))
    (effect,) = list_effects(RecordedState.of(build_network(FABRIC)), wanted)
    (refusal,) = evaluate([effect])
    assert (effect.path, effect.code) == ("organizations[1].domain", MUST_REJOIN)
    assert "add it again" not in effect.reason
    assert [remedy.cost for remedy in refusal.list_remedies()] == [Cost.NOTHING, Cost.DATA]
    assert not evaluate([allow_in_new_ledger(effect)], ["genesis"])


def test_no_member_has_to_rejoin_if_the_founder_moves_too() -> None:
    wanted = build_network(FABRIC, ("clusters.0.domain", "a.example.test"), ("clusters.1.domain", "b.example.test"))
    effects = list_effects(RecordedState.of(build_network(FABRIC)), wanted)
    assert {(effect.path, effect.kind) for effect in effects} == {
        ("clusters[0].domain", "found"),
        ("clusters[1].domain", "found"),
    }
