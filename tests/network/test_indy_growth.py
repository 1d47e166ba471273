"""An Indy pool that runs: what joins it by transactions, and what would need another genesis."""

from __future__ import annotations

from typing import Any

import pytest

from bevel_tui.network.changes.change_rules import list_effects
from bevel_tui.network.changes.history import RecordedState, of_data, to_data
from bevel_tui.plan.build import build
from bevel_tui.records.steps import HandoffStep, ReleaseStep
from tests.network.documents import INDY, build_network, with_values

BROKER = ("organizations.2", {"name": "broker", "cluster": "east", "indy": {"stewards": 1, "endorser": True}})
FOUNDER, OTHER = "east/authority-ns", "east/broker-ns"


def refused(*changes: Any) -> list[str]:
    return [
        c.path for c in list_effects(RecordedState.of(build_network(INDY)), build_network(with_values(INDY, *changes)))
    ]


def test_a_new_organization_brings_stewards_and_an_endorser() -> None:
    assert refused(BROKER) == []


@pytest.mark.parametrize(("field", "value"), [("stewards", 5), ("trustee", True)])
def test_an_organization_that_is_there_gets_no_more_identities(field: str, value: Any) -> None:
    assert refused((f"organizations.1.indy.{field}", value)) == [f"organizations[1].indy.{field}"]


def test_a_new_organization_brings_no_trustee() -> None:
    joining = ("organizations.2", {"name": "broker", "cluster": "east", "indy": {"trustee": True}})
    assert refused(joining) == ["organizations[2].indy.trustee"]


def test_an_organization_with_nodes_cannot_move() -> None:
    joined = build_network(with_values(INDY, BROKER))
    recorded_state = RecordedState.of(build_network(INDY)).after(joined)
    moved = build_network(with_values(INDY, ("organizations.2", {**BROKER[1], "namespace": "elsewhere"})))
    (move,) = list_effects(recorded_state, moved)
    assert (move.kind, move.path) == ("never", "organizations[2].namespace")


def test_a_later_steward_is_registered_and_adds_its_own_node() -> None:
    before = build_network(INDY)
    steps = build(build_network(with_values(INDY, BROKER)), RecordedState.of(before)).steps
    found = {step.id: step for step in steps if isinstance(step, ReleaseStep)}
    registration, node = found[f"{FOUNDER}/broker-steward-1-id"], found[f"{OTHER}/broker-steward-1"]
    assert registration.values["newIdentity"] == {"name": "broker-steward-1", "role": "STEWARD"}
    assert registration.values["admin"] == "authority-trustee"
    assert node.values["settings"]["addOrg"] is True
    assert registration.id in node.needs
    assert node.id not in registration.needs
    assert f"{OTHER}/broker-endorser-id" not in found, "the founder's trustee registers it"
    assert node.id in found[f"{FOUNDER}/broker-endorser-id"].needs


def client_ports(steps: Any) -> dict[str, int]:
    return {
        step.release: step.values["settings"]["client"]["externalPort"]
        for step in steps
        if isinstance(step, ReleaseStep) and step.chart == "indy-node"
    }


#: a genesis with stewards of two organizations in one cluster
FOUNDED = with_values(INDY, BROKER, ("organizations.0.indy.stewards", 2))
SMALLER = ("organizations.0.indy.stewards", 1)


def test_nodes_keep_their_ports_when_others_leave() -> None:
    """The genesis and the pool's ledger name each port for good."""
    recorded_state = RecordedState.of(build_network(FOUNDED))
    before = client_ports(build(build_network(FOUNDED), recorded_state).steps)
    smaller = build_network(with_values(FOUNDED, SMALLER))
    after = recorded_state.after(smaller)
    assert client_ports(build(smaller, after).steps) == {
        name: port for name, port in before.items() if name != "authority-steward-2"
    }
    successor = build_network(with_values(FOUNDED, SMALLER, ("organizations.2.name", "agent")))
    stored = of_data(to_data(after), smaller)
    assert client_ports(build(successor, stored).steps)["agent-steward-1"] == before["broker-steward-1"] + 2


def test_a_past_of_an_earlier_version_keeps_the_ports_of_the_genesis() -> None:
    founded = build_network(FOUNDED)
    data = {key: text for key, text in to_data(RecordedState.of(founded)).items() if key != "pool-ports.json"}
    kept = client_ports(build(build_network(with_values(FOUNDED, SMALLER)), of_data(data, founded)).steps)
    assert kept.items() <= client_ports(build(founded).steps).items()


def test_the_genesis_stays_as_it_was() -> None:
    before = build_network(INDY)
    grown = build(build_network(with_values(INDY, BROKER)), RecordedState.of(before)).steps

    def genesis(steps: Any) -> tuple[Any, set[str]]:
        (release,) = (s for s in steps if s.id == f"{FOUNDER}/genesis")
        handed = {s.id for s in steps if isinstance(s, HandoffStep) and s.target_step == release.id}
        return release.values, handed

    assert genesis(grown) == genesis(build(before).steps)
