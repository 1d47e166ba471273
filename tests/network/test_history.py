"""What stays of a network when it changes."""

from __future__ import annotations

from bevel_tui.network.changes.history import RecordedState
from bevel_tui.network.model import Network
from tests.network.documents import FABRIC, with_values


def test_moved_organization_has_joined_at_its_new_place() -> None:
    before = Network.model_validate(FABRIC)
    more_peers = Network.model_validate(with_values(FABRIC, ("organizations.1.fabric.peers", 2)))
    moved = Network.model_validate(with_values(FABRIC, ("organizations.1.cluster", "east")))
    assert RecordedState.of(before).after(more_peers).joined["carrier"].fabric == before.organizations[1].fabric
    assert RecordedState.of(before).after(moved).joined["carrier"].cluster == "east"
