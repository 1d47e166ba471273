"""Separate operators confirm every step of a change of orderers that another one waits for."""

from __future__ import annotations

from itertools import permutations

import pytest

from bevel_tui import api
from bevel_tui.api.handoff import _build_plan
from bevel_tui.network.model import Network
from bevel_tui.network.ownership import seen_by
from bevel_tui.operations.deploy.handoff.bundle_content import NeededMaterial
from bevel_tui.plan.build import build
from bevel_tui.plan.ownership import awaited_steps, needs_report
from tests.platforms.fabric.records import record_deployment, record_failed_deployment

NAMES = ("supplychain", "carrier", "manufacturer")


def network(operator, counts):
    preset = api.load("fabric-three-clusters").model_dump(by_alias=True, exclude_unset=True)
    preset["clusters"] = preset["clusters"][: len(counts)]
    preset["organizations"] = preset["organizations"][: len(counts)]
    for organization, count in zip(preset["organizations"], counts, strict=True):
        organization["fabric"]["orderers"] = count
    return seen_by(Network.model_validate(preset), [operator])


@pytest.mark.parametrize(
    "layouts",
    [
        [(3, 0, 0), (1, 1, 1)],
        [(3, 0, 0), (1, 1, 1), (3, 0, 0)],
        [(3, 0, 0), (1, 1, 1), (2, 1)],
    ],
)
def test_an_operator_that_has_finished_still_confirms_what_the_others_await(layouts):
    *earlier, last = layouts
    awaited, owed = {}, {}
    for operator in NAMES[: len(last)]:
        recorded_state = None
        for counts in earlier:
            recorded_state = record_deployment(network(operator, counts), recorded_state)
        wanted = network(operator, last)
        plan = build(wanted, recorded_state.after(wanted))
        awaited[operator] = {name for name in awaited_steps(plan.steps) if needs_report(wanted, plan.step(name))}
        finished = _build_plan(wanted, record_deployment(wanted, recorded_state))
        needed = NeededMaterial.find(wanted, finished, [operator], set(NAMES[: len(last)]) - {operator})
        owed[operator] = {step.id for step in (*needed.reported, *needed.past)}
    for sender, receiver in permutations(owed, 2):
        assert {step for step in awaited[receiver] if f"/{sender}-net/" in step} <= owed[sender]
    assert not [step for steps in awaited.values() for step in steps if step.endswith("/peer0")]


def test_a_resumed_run_still_restarts_its_peers_after_the_other_operators_updates():
    wanted = network("manufacturer", (1, 1, 1))
    running = record_deployment(network("manufacturer", (3, 0, 0)))
    states = (running.after(wanted), record_failed_deployment(running, wanted).after(wanted))
    first, resumed = (build(wanted, state).steps for state in states)
    assert awaited_steps(resumed).keys() == awaited_steps(first).keys()
