"""The final plan of a run."""

from __future__ import annotations

from pathlib import Path
from typing import Any

import pytest

from bevel_tui.network.changes.history import RecordedState
from bevel_tui.network.load import load
from bevel_tui.network.model import Network
from bevel_tui.network.ownership import seen_by
from bevel_tui.operations.deploy.propose import list_used_clusters
from bevel_tui.plan.build import build
from bevel_tui.plan.decide.command import Command, make_caching_planner
from bevel_tui.plan.decide.decide import decide
from tests.laws.cluster_model import ClusterModel
from tests.laws.sample_networks import ORGANIZATIONS, make_network
from tests.sampling import sample_presets

PRESETS = sorted((Path(__file__).parents[3] / "presets").glob("*.yaml"))


@pytest.mark.parametrize("preset", sample_presets(PRESETS), ids=lambda path: path.stem)
def test_new_network_gets_the_plan_of_its_first_record(preset: Path) -> None:
    """`decide` builds it again only for a platform that keeps facts of its own, such as Besu's founding validators."""
    network = load(str(preset))
    assert ClusterModel().propose(network, "read").plan == build(network, RecordedState.of(network))


def count_plans(model: ClusterModel, network: Network, name: str) -> int:
    """The number of different plans that a decision asks for."""
    planner, plans = make_caching_planner(), set()

    def plan_and_count(network: Network, recorded_state: Any) -> Any:
        plans.add(id(plan := planner(network, recorded_state)))
        return plan

    command = Command(name, planner=plan_and_count)
    model.evaluate(lambda running: decide(network, running, command), network)
    return len(plans)


@pytest.mark.parametrize("ledger", ["fabric", "besu"])
def test_unchanged_network_needs_one_plan_whatever_its_past(ledger: str) -> None:
    first, second, model = make_network(ledger), make_network(ledger, members=ORGANIZATIONS[:2]), ClusterModel()
    assert model.deploy(first).error is None
    assert count_plans(model, first, "deploy") == count_plans(model, first, "check") == 1
    assert count_plans(model, second, "check") > 1
    assert model.deploy(second, allowed=("gamma", "quorum")).error is None
    assert count_plans(model, second, "deploy") == count_plans(model, second, "check") == 1


@pytest.mark.parametrize("preset", sample_presets(PRESETS), ids=lambda path: path.stem)
def test_preset_tells_the_clusters_that_its_plan_uses(preset: Path) -> None:
    """A command connects before it has a plan."""
    whole = load(str(preset))
    for network in (whole, seen_by(whole, [whole.organizations[-1].name])):
        by_plan = list_used_clusters(network, Command("deploy", plan=build(network)))
        assert list_used_clusters(network, Command("deploy")) == by_plan
