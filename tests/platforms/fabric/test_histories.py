"""Whatever happened to a Fabric network, what follows from it can be planned: no step needs one that is not there, and
every new update has signers."""

from __future__ import annotations

from hypothesis import given, settings
from hypothesis import strategies as st

from bevel_tui.network.changes.change_rules import list_effects
from bevel_tui.network.changes.history import RecordedState, of_data, to_data
from bevel_tui.network.model import Network
from bevel_tui.network.rules import problems
from bevel_tui.plan.build import build
from bevel_tui.platforms.fabric.history import get_channel_history
from tests.platforms.networks import fabric

NAMES = ("alpha", "beta", "gamma", "delta")


@st.composite
def networks(draw: st.DrawFn, version: str) -> Network:
    names = ["alpha", *draw(st.lists(st.sampled_from(NAMES[1:]), unique=True, max_size=3))]
    organizations = [
        {
            "name": name,
            "cluster": draw(st.sampled_from(["east", "west"])) if name not in NAMES[:2] else "east",
            "fabric": {
                "orderers": draw(st.integers(1 if name in NAMES[:2] else 0, 3)),
                "peers": draw(st.integers(1, 2)),
            },
        }
        for name in names
    ]
    some = st.lists(st.sampled_from(names), unique=True, min_size=1)
    channels = [{"name": name, "participants": draw(some)} for name in draw(st.sampled_from([["a"], ["a", "b"]]))]
    if version == "2.2.2":
        channels[0]["participants"] = names
    return fabric(platform={"version": version, "channels": channels}, organizations=organizations)


@settings(max_examples=30)
@given(data=st.data(), version=st.sampled_from(["2.5.4", "2.2.2"]))
def test_every_new_update_has_signers_that_stay(data: st.DataObject, version: str) -> None:
    history = [
        network for network in data.draw(st.lists(networks(version), min_size=1, max_size=5)) if is_valid(network)
    ]
    if not history:
        return
    recorded_state = RecordedState.of(history[0])
    for network in history[1:]:
        if any(effect.code == "too-few-signers" for effect in list_effects(recorded_state, network)):
            continue
        earlier = get_channel_history(recorded_state).updates
        planned = recorded_state.after(network)
        build(network, planned)
        recorded_state = of_data(to_data(planned.settle({}, "complete")), network)
        assert recorded_state.after(network) == recorded_state
        build(network, recorded_state)
        for update in get_channel_history(recorded_state).updates:
            # a finished update loses the signers that have left, so only new ones must have some
            if update.number <= max((u.number for u in earlier if u.channel == update.channel), default=0):
                continue
            assert update.signers
            assert set(update.signers) <= {o.name for o in network.organizations}


def is_valid(network: Network) -> bool:
    return not [problem for problem in problems(network) if problem.severity == "error"]
