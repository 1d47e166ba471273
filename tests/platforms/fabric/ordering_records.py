"""Fabric networks with several ordering organizations, and their records and releases."""

from __future__ import annotations

from bevel_tui.network.changes.history import RecordedState, of_data, to_data
from bevel_tui.network.model import Network
from bevel_tui.plan.build import build
from bevel_tui.plan.step_queries import select_releases
from bevel_tui.records.steps import ReleaseStep


def make_network(members: tuple[str, ...] = (), timeout: str = "", **orderers: int) -> Network:
    channel = {"name": "orders", "participants": list(members), **({"batch": {"timeout": timeout}} if timeout else {})}
    organizations = [
        {"name": name, "cluster": "east", "fabric": {"orderers": count, "peers": 1}} for name, count in orderers.items()
    ]
    return Network.model_validate(
        {
            "apiVersion": "bevel-tui/v1",
            "kind": "Network",
            "name": "trade",
            "platform": {"type": "fabric", "channels": [channel]},
            "gateway": {"type": "none"},
            "clusters": [{"name": "east", "context": "east"}],
            "organizations": organizations,
        }
    )


def store(state: RecordedState) -> RecordedState:
    return of_data(to_data(state), state.applied)


def deploy(*networks: Network) -> RecordedState:
    state = RecordedState.of(networks[0])
    for network in networks:
        state = store(state.after(network).settle({}, "complete"))
    return state


def plan_releases(state: RecordedState, wanted: Network) -> dict[str, ReleaseStep]:
    steps = select_releases(build(wanted, state.after(wanted)).steps)
    return {f"{step.organization}/{step.release}": step for step in steps}
