"""Changes to a running Fabric network: adding a channel, and changing the Fabric version."""

from __future__ import annotations

import pytest

from bevel_tui.network.changes.change_rules import list_effects
from bevel_tui.network.changes.history import RecordedState
from bevel_tui.network.model import Network
from bevel_tui.platforms.fabric.steps.network_changes import steps
from bevel_tui.records.steps import HandoffStep
from tests.platforms.networks import fabric


def make_network(version: str, *channels: str) -> Network:
    return fabric(
        platform={"version": version, "channels": [{"name": name} for name in channels]},
        organizations=[
            {"name": "supplychain", "cluster": "east", "fabric": {"orderers": 1, "peers": 1}},
            {"name": "carrier", "cluster": "west", "fabric": {"orderers": 2, "peers": 1}},
        ],
    )


@pytest.mark.parametrize("version", ["2.2.2", "2.5.4"])
def test_handoffs_of_an_added_channel_wait_for_its_own_genesis(version: str) -> None:
    before = make_network(version, "a")
    planned = {
        step.id: step for step in steps(make_network(version, "a", "a-b"), RecordedState(before, before, {}), {})
    }
    # The added channel's name starts with that of the first, so matching them by prefix would mix them up.
    added_genesis, first_genesis = "east/supplychain-net/genesis-a-b", "east/supplychain-net/genesis"
    assert {added_genesis, first_genesis} <= set(planned)
    # the copies of each channel's files for the other cluster, including those of Fabric 2.2's system channel
    handoffs = [s for s in planned.values() if isinstance(s, HandoffStep) and s.source.name.startswith(("a-", "sys"))]
    assert handoffs
    for step in handoffs:
        is_for_added_channel = step.source.name.startswith("a-b-")
        own_genesis = added_genesis if is_for_added_channel else first_genesis
        assert {added_genesis, first_genesis} & set(step.needs) == {own_genesis}, step.id


def test_changing_from_fabric_2_2_to_2_5_is_never_allowed() -> None:
    old, new = make_network("2.2.2", "a"), make_network("2.5.4", "a")
    (effect,) = [c for c in list_effects(RecordedState(old, old, {}), new) if c.path == "platform.version"]
    assert (effect.before, effect.after, effect.kind) == ("2.2", "2.5", "never")


def test_unchanged_network_has_no_effects() -> None:
    network = make_network("2.5.4", "a")
    assert list_effects(RecordedState.of(network), network) == ()
