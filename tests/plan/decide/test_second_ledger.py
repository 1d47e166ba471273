"""The facts that `newest_block` gets from the claims, the records and the nodes, and the refusals that follow."""

import pytest

from bevel_tui.plan.decide.ledger_copies import CATCHING_UP, check_voter_starts
from bevel_tui.plan.decide.network_state import describe_as_checks
from bevel_tui.plan.decide.second_ledger import needs_deployment
from bevel_tui.plan.observed import fingerprints, volume_marks
from tests.plan.moving_world import CLAIM, deployed

PEER = "east/bank-net/peer0"


def recover(layout, *, volumes=True):
    """Cluster west is backed up at block 5, lost at block 9, and restored in context new."""
    world = deployed(layout)
    world.height = 5
    backups = world.back_up(volumes=volumes)
    world.responding = ("east", "new")
    world.restore_backups(backups)
    world.height = 9
    return world


def list_dangers(world, *allowed):
    return [refusal.effect.code for refusal in world.propose(world.preset("new"), allowed=allowed).refusals]


def test_no_consent_starts_orderers_behind_a_running_peer():
    world = recover("all-orderers")
    assert list_dangers(world, "older-volume", "genesis") == ["peer-ahead"]
    (check,) = describe_as_checks(world.propose(world.preset("new"), "check"))
    assert check.code == "ledger-older-volumes"
    assert check.evidence == (
        "mint/orderer1 would continue channel main from block 5, but bank/peer0 in cluster east has block 9.",
    )
    world.height = 5
    assert list_dangers(world) == []


def test_a_silent_peer_needs_a_consent_that_deletes_nothing():
    world = recover("all-orderers")
    world.heights = {PEER: None}
    assert list_dangers(world) == ["unknown-height"]
    assert world.deploy_to(allowed=("older-volume",)).removed == ()


def test_a_lost_volume_holds_nothing():
    world = recover("all-orderers")
    world.forget("east", lambda ref: ref.kind == CLAIM and "peer0" in ref.name)
    assert list_dangers(world) == []


@pytest.mark.parametrize(
    ("layout", "dangers"),
    [("only-validator", ["empty-quorum"]), ("all-validators", []), ("one-of-five-validators", []), ("whole-besu", [])],
)
def test_empty_validators_need_consent_only_if_they_cannot_catch_up(layout, dangers):
    assert list_dangers(recover(layout, volumes=False), "older-volume") == dangers


def test_the_ledger_decides_who_votes():
    world = recover("only-validator", volumes=False)
    world.ledger_lists = {"validators": {f"0x{number:040x}": "" for number in range(4)}}
    assert list_dangers(world) == []


@pytest.mark.parametrize("was_restored", [False, True])
def test_validators_that_an_earlier_run_started_still_count_after_a_stop(was_restored):
    world = deployed("all-validators")
    world.height = 9
    world.scale("old", 0)
    mark = {fingerprints.ANNOTATION: fingerprints.format_mark("pay", {})}
    for secret in world.select("old", "Secret"):
        world.put("old", secret, annotations=mark)
    for claim in world.select("old", CLAIM) if was_restored else ():
        world.put("old", claim, annotations={**mark, CATCHING_UP: "true"})
    world.forget("old", lambda ref: ref.kind == CLAIM and ref.name.endswith(("-3-0", "-4-0")))
    (verdict,) = check_voter_starts(world.propose(world.network)).verdicts
    assert [voter.volume for voter in verdict.returning] == ["replaced", "replaced", "empty", "empty"]
    assert (verdict.danger, len(verdict.stages)) == (None, 1)


@pytest.mark.parametrize(("lost", "is_refused"), [("validator-1", False), ("validator", True)])
def test_a_repair_does_not_bypass_the_stages(lost, is_refused):
    world = deployed("all-validators")
    world.height = 9
    world.forget("old", lambda ref: ref.kind == CLAIM and lost in ref.name)
    assert needs_deployment("west/mint-bes/validator-1", world.propose(world.network, "operate")) == is_refused


@pytest.mark.parametrize("layout", ["all-validators", "only-validator"])
def test_a_replaced_volume_resumes_without_consent_only_if_its_node_could_catch_up(layout):
    world = deployed(layout)
    world.height = 9
    world.stop(world.network)
    for secret in world.select("old", "Secret"):
        world.put("old", secret, annotations={fingerprints.ANNOTATION: fingerprints.format_mark("pay", {})})
    assert world.propose(world.network).error is not None
    opened = volume_marks.format_mark(volume_marks.VolumeMark(frozenset({("tool", "tool:1")})))
    for claim in world.select("old", CLAIM):
        world.put("old", claim, annotations={volume_marks.ANNOTATION: opened})
    error = world.propose(world.network).error
    assert (error is None) == (layout == "all-validators")
    assert error is None or "-n mint-bes delete pvc data-besu-node-validator-1-0\n" in error.remedy


@pytest.mark.parametrize(("ready", "dangers"), [(1, []), (0, ["unknown-height"])])
def test_silent_validators_count_as_survivors_only_if_their_pods_are_ready(ready, dangers):
    world = recover("one-of-five-validators")
    world.height = None
    for node in world.select("east", "StatefulSet"):
        world.put("east", {**node, "status": {"readyReplicas": ready}})
    assert list_dangers(world) == dangers


@pytest.mark.parametrize("rpc", ["public", "token"])
def test_another_operators_silent_validators_are_no_survivors(rpc):
    world = recover("half-of-the-validators", volumes=False)
    world.height = None
    preset = world.preset("new")
    mint, bank = preset.organizations
    changes = {
        "organizations": (mint.model_copy(update={"managed": False}), bank),
        "exposure": preset.exposure.model_copy(update={"rpc": rpc}),
    }
    refusals = world.propose(preset.model_copy(update=changes)).refusals
    assert "unknown-height" in [refusal.effect.code for refusal in refusals]
