"""What may be changed about a Substrate network that runs: its genesis names all who may join."""

from __future__ import annotations

from typing import Any

import pytest

from bevel_tui.network.changes.change_rules import list_effects
from bevel_tui.network.changes.history import RecordedState
from bevel_tui.records.effects import GENESIS
from tests.network.documents import SUBSTRATE, build_network, with_values


def found(*changes: tuple[str, Any]) -> list[tuple[str, str, str]]:
    recorded_state = RecordedState.of(build_network(SUBSTRATE))
    return [
        (c.path, c.kind, c.name) for c in list_effects(recorded_state, build_network(with_values(SUBSTRATE, *changes)))
    ]


@pytest.mark.parametrize(
    "changes",
    [
        (),
        (("organizations.0.substrate.ipfs", 3), ("organizations.1.substrate.ipfs", 1)),
        (("organizations.1.substrate.validators", 1),),
        (("platform.version", "v4.3.2"),),
    ],
)
def test_safe_changes_need_no_confirmation(changes: tuple[tuple[str, Any], ...]) -> None:
    assert [kind for _, kind, _ in found(*changes) if kind != "warning"] == []


def test_who_is_not_in_the_genesis_needs_another_one() -> None:
    assert found(("organizations.1.substrate.members", 2)) == [("organizations[1].substrate", "found", GENESIS)]
    newcomer = {"name": "tiertwo", "cluster": "west", "substrate": {"members": 1}}
    organizations = [*SUBSTRATE["organizations"], newcomer]
    assert found(("organizations", organizations)) == [("organizations[2].substrate", "found", GENESIS)]


def test_the_chains_name_stays() -> None:
    assert found(("platform.chain", "trade")) == [("platform.chain", "found", GENESIS)]
