"""Jobs that stored their results in a volume run again after the volume was replaced."""

from __future__ import annotations

from dataclasses import replace
from types import SimpleNamespace
from typing import Any

import pytest

from bevel_tui.plan.decide.decision import NOTHING, ReturningNodes
from bevel_tui.plan.decide.steps.lost_objects import find_lost_results, plan_repairs
from bevel_tui.plan.observed.observed_state import ObjectList, ObservedState
from bevel_tui.records.steps import Expected, ObjectRef, ReleaseStep

SPACE = "carrier-net"
PEER = ObjectRef("apps/v1", "StatefulSet", "fabric-peernode-peer0", SPACE)
JOIN = ReleaseStep(
    id="join",
    cluster="west",
    namespace=SPACE,
    release="peer0-all",
    chart="fabric-channel-join",
    chart_version="1.1.0",
    expects=(Expected(ObjectRef("batch/v1", "Job", "joinchannel-peer0-all", SPACE)),),
    stores_in=(PEER,),
)


def make_proposal(step: ReleaseStep, job: str, claim: str, claimed: str) -> Any:
    jobs = ({"metadata": {"name": job}, "status": {"completionTime": "2026-01-02T10:00:00Z"}},)
    claims = ({"metadata": {"name": claim, "creationTimestamp": claimed}},)
    answers = {
        ObjectList("west", "batch/v1", "Job", SPACE): jobs,
        ObjectList("west", "v1", "PersistentVolumeClaim", SPACE): claims,
    }
    return SimpleNamespace(plan=SimpleNamespace(steps=(step,)), running=ObservedState("net", answers=answers))


@pytest.mark.parametrize(
    ("claim", "claimed", "jobs"),
    [
        ("data-fabric-peernode-peer0-0", "2026-01-01T10:00:00Z", ()),
        ("data-fabric-peernode-peer0-0", "2026-01-03T10:00:00Z", ("joinchannel-peer0-all",)),
        ("data-fabric-peernode-peer01-0", "2026-01-01T10:00:00Z", ("joinchannel-peer0-all",)),
    ],
)
def test_job_runs_again_if_its_volume_is_newer_or_missing(claim: str, claimed: str, jobs: tuple[str, ...]) -> None:
    proposal = make_proposal(JOIN, "joinchannel-peer0-all", claim, claimed)
    found = find_lost_results(proposal, {JOIN.id: NOTHING})
    assert found.jobs == ({JOIN.id: jobs} if jobs else {})
    proposal.decisions, proposal.returning = {JOIN.id: NOTHING}, ReturningNodes(lost=found)
    assert plan_repairs(proposal).repairs.keys() == found.jobs.keys()


def test_hook_of_an_earlier_version_runs_again_too() -> None:
    step = replace(JOIN, earlier_hooks=(ObjectRef("batch/v1", "Job", "anchorpeer-peer0-all", SPACE),))
    proposal = make_proposal(step, "anchorpeer-peer0-all", "data-fabric-peernode-peer0-0", "2026-01-03T10:00:00Z")
    assert find_lost_results(proposal, {step.id: NOTHING}).jobs == {step.id: ("anchorpeer-peer0-all",)}
