"""The facts that the rules in `start_rules` get from the claims, the records and the nodes, and the refusals that follow."""

import base64
import hashlib
import json
from dataclasses import replace

import pytest

from bevel_tui.kubernetes_objects import volume_marks
from bevel_tui.operations.deploy.recording import founding_record
from bevel_tui.plan.decide.network_state import describe_as_checks
from bevel_tui.plan.decide.recovery.forked_ledger import list_additions_to_forks
from bevel_tui.plan.decide.recovery.ledger_copies import CATCHING_UP, check_voter_starts
from bevel_tui.plan.decide.recovery.second_ledger import find_voter_starts
from bevel_tui.plan.observed import fingerprints, stored_positions
from bevel_tui.plan.observed.stored_records import founding_ref
from bevel_tui.platforms.common.chain_files import ChainPosition
from bevel_tui.platforms.ethereum.members import derive_address
from bevel_tui.records.invocation import Invocation, set_invocation
from bevel_tui.records.labels import RESTORED
from tests.marks import repeated
from tests.plan.decide.move_model import CLAIM, deploy_layout

PEER = "east/bank-net/peer0"
READY = {"replicas": 1, "readyReplicas": 1, "updatedReplicas": 1, "availableReplicas": 1}


def recover(layout, *, volumes=True):
    """Cluster west is backed up at block 5, lost at block 9, and restored in context new."""
    model = deploy_layout(layout)
    model.height = 5
    backups = model.back_up(volumes=volumes)
    model.responding = ("east", "new")
    model.restore_backups(backups)
    model.height = 9
    return model


def propose_recovery(model, *allowed):
    return model.propose(model.preset("new"), allowed=("old-nodes", *allowed))


def list_dangers(model, *allowed):
    return [refusal.effect.code for refusal in propose_recovery(model, *allowed).refusals]


def test_only_the_text_of_a_refusal_depends_on_the_command_line():
    model = recover("all-orderers")
    expected = propose_recovery(model)
    assert "--kubeconfig" not in expected.error.remedy
    set_invocation(Invocation("deploy", options=(("--kubeconfig", "mine.yaml"),)))
    try:
        proposal = propose_recovery(model)
        remedy = proposal.error.remedy
    finally:
        set_invocation(None)
    assert proposal.refusals == expected.refusals
    assert "kubectl --kubeconfig mine.yaml --context east -n bank-net delete pvc " in remedy


def test_no_consent_starts_orderers_behind_a_running_peer():
    model = recover("all-orderers")
    assert list_dangers(model, "older-volume", "genesis") == ["peer-ahead"]
    (check,) = describe_as_checks(model.propose(model.preset("new"), "check"))
    assert check.code == "ledger-older-volumes"
    assert check.evidence == (
        "mint/orderer1 would continue channel main from block 5, but bank/peer0 in cluster east has block 9.",
    )
    model.height = 5
    assert list_dangers(model) == []


def test_a_silent_peer_needs_a_consent_that_deletes_nothing():
    model = recover("all-orderers")
    model.heights = {PEER: None}
    assert list_dangers(model) == ["unknown-height"]
    assert model.deploy_to(allowed=("old-nodes", "older-volume")).removed == ()


def test_a_lost_volume_holds_nothing():
    model = recover("all-orderers")
    model.delete_objects("east", lambda ref: ref.kind == CLAIM and "peer0" in ref.name)
    assert list_dangers(model) == []


@pytest.mark.parametrize(
    ("layout", "dangers"),
    [
        ("only-validator", ["empty-quorum"]),
        ("all-validators", []),
        ("one-of-five-validators", []),
        ("whole-besu", ["blocks"]),
    ],
)
def test_empty_validators_need_consent_only_if_they_cannot_catch_up(layout, dangers):
    assert list_dangers(recover(layout, volumes=False), "older-volume") == dangers


def test_the_ledger_decides_who_votes():
    model = recover("only-validator", volumes=False)
    model.ledger_lists = {"validators": {f"0x{number:040x}": "" for number in range(4)}}
    assert list_dangers(model) == ["unknown-height"], "as the only validator, it would be an empty quorum"


@pytest.mark.parametrize("was_restored", [False, True])
def test_validators_that_an_earlier_run_started_still_count_after_a_stop(was_restored):
    model = deploy_layout("all-validators")
    model.height = 9
    model.scale("old", 0)
    mark = {fingerprints.ANNOTATION: fingerprints.format_mark("pay", {})}
    for secret in model.list_objects("old", "Secret"):
        model.put("old", secret, annotations=mark)
    for claim in model.list_objects("old", CLAIM) if was_restored else ():
        model.put("old", claim, annotations={**mark, CATCHING_UP: "true"})
    model.delete_objects("old", lambda ref: ref.kind == CLAIM and ref.name.endswith(("-3-0", "-4-0")))
    (verdict,) = check_voter_starts(model.propose(model.network)).verdicts
    assert [voter.volume for voter in verdict.returning] == ["replaced", "replaced", "empty", "empty"]
    assert (verdict.danger, len(verdict.stages)) == (None, 1)


@pytest.mark.parametrize("layout", ["all-validators", "only-validator"])
def test_a_replaced_volume_resumes_without_consent_only_if_its_node_could_catch_up(layout):
    model = deploy_layout(layout)
    model.height = 9
    model.stop(model.network)
    for secret in model.list_objects("old", "Secret"):
        model.put("old", secret, annotations={fingerprints.ANNOTATION: fingerprints.format_mark("pay", {})})
    assert model.propose(model.network).error is not None
    opened = volume_marks.format_mark(volume_marks.VolumeMark(frozenset({("tool", "tool:1")})))
    for claim in model.list_objects("old", CLAIM):
        model.put("old", claim, annotations={volume_marks.ANNOTATION: opened})
    error = model.propose(model.network).error
    assert (error is None) == (layout == "all-validators")
    assert error is None or "-n mint-bes delete pvc data-besu-node-validator-1-0\n" in error.remedy


@pytest.mark.parametrize(("ready", "dangers"), [(1, []), (0, ["unknown-height"])])
def test_a_run_only_waits_for_silent_validators_whose_pods_are_ready(ready, dangers):
    model = recover("half-of-the-validators")
    model.height = None
    for node in model.list_objects("east", "StatefulSet"):
        model.put("east", {**node, "status": {"readyReplicas": ready}})
    assert list_dangers(model) == dangers


def grow(layout, **nodes):
    """Give organization mint more voters, and write blocks."""
    return resize(deploy_layout(layout), **nodes)


def resize(model, **nodes):
    """Change the number of mint's nodes, and write blocks."""
    mint, bank = model.network.organizations
    name = model.network.platform.type
    mint = mint.model_copy(update={name: getattr(mint, name).model_copy(update=nodes)})
    model.network = model.network.model_copy(update={"organizations": (mint, bank)})
    removed = [f"validator-{number}" for number in range(2, 5)]
    model.deploy(model.network, allowed=(*removed, "validators", "quorum")).enforce()
    model.height = 9
    return model


def restore_first_orderer(model, position):
    (node,) = [node for node in model.list_objects("old", "StatefulSet") if node.name.endswith("orderer1")]
    model.delete_objects("old", lambda ref: ref == node.ref)
    (claim,) = [claim for claim in model.list_objects("old", CLAIM) if "orderer1" in claim.name]
    time = "2027-03-01T18:00:00Z"
    positions = stored_positions.format_positions({"main": position}, time)
    model.put("old", claim, annotations={RESTORED: time, stored_positions.ANNOTATION: positions})


def name_consenters(count):
    return tuple((f"key{number}", f"orderer{number}.mint-net.west.pay.test") for number in range(1, count + 1))


@pytest.mark.parametrize(
    ("consenters", "dangers"),
    [(name_consenters(1), ["outdated-volume"]), (name_consenters(3), []), (None, ["former-quorum"])],
    ids=["before", "after", "stored-by-0.9.0"],
)
def test_a_restored_orderer_must_be_from_after_the_change_of_consenters(consenters, dangers):
    model = grow("all-orderers", orderers=3)
    restore_first_orderer(model, ChainPosition(6, consenters=consenters))
    assert [refusal.effect.code for refusal in model.propose(model.network).refusals] == dangers


def test_an_outdated_orderer_is_refused_despite_consent_until_its_volume_is_empty():
    model = grow("all-orderers", orderers=3)
    restore_first_orderer(model, ChainPosition(6, consenters=name_consenters(1)))
    error = model.propose(model.network, allowed=("older-volume",)).error
    assert "-n mint-net delete pvc data-fabric-orderernode-orderer1-0" in error.remedy
    model.delete_objects("old", lambda ref: ref.kind == CLAIM and "orderer1" in ref.name)
    assert model.propose(model.network).error is None


def test_a_torn_log_is_refused_despite_consent():
    model = grow("all-orderers", orderers=3)
    position = ChainPosition(6, consenters=name_consenters(3))
    restore_first_orderer(model, replace(position, tear=("0.wal", 64)))
    (refusal,) = model.propose(model.network, allowed=("older-volume",)).refusals
    assert refusal.effect.code == "torn-log"


@pytest.mark.parametrize(("lost", "dangers"), [("validator-1", ["former-quorum"]), ("validator-2", [])])
def test_only_the_founder_of_a_grown_chain_needs_consent_for_an_empty_volume(lost, dangers):
    model = grow("only-validator", validators=4)
    model.delete_objects("old", lambda ref: ref.kind == CLAIM and lost in ref.name)
    assert [refusal.effect.code for refusal in model.propose(model.network).refusals] == dangers


@pytest.mark.parametrize(("is_later", "dangers"), [(False, ["former-quorum"]), (True, [])])
def test_the_records_of_a_backup_show_whether_a_founder_has_seen_the_others_join(is_later, dangers):
    model = grow("only-validator", validators=4)
    model.height = 5
    backups = model.back_up()
    model.responding = ("east", "new")
    model.restore_backups(backups)
    if not is_later:  # the volumes come from another backup than the records
        time = "1969-12-31T18:00:00Z"
        for claim in model.list_objects("new", CLAIM):
            positions = stored_positions.format_positions({"": ChainPosition(3)}, time)
            model.put("new", claim, annotations={RESTORED: time, stored_positions.ANNOTATION: positions})
    model.height = 9
    assert list_dangers(model) == dangers


def shrink_and_grow():
    return pass_through_one_validator(deploy_layout("all-validators"))


def pass_through_one_validator(model):
    for node in model.list_objects("old", "StatefulSet"):  # a vote needs them
        model.put("old", {**node, "spec": {"replicas": 1}, "status": READY})
    return resize(resize(model, validators=1), validators=4)


def forget_validator_sets(model, contexts=("old", "east")):
    """Leave the records of a version that did not store the sets."""
    for context in contexts:
        record = model.objects_in(context)[founding_ref("pay")]
        data = dict(record["data"])
        del data["validator-sets.json"]
        model.put(context, {**record, "data": data})


def lose_volume(model, release, *, is_restored):
    model.delete_objects("old", lambda ref: ref.kind == "StatefulSet" and release in ref.name)
    (claim,) = [claim for claim in model.list_objects("old", CLAIM) if release in claim.name]
    time = "1969-12-31T18:00:00Z"
    positions = stored_positions.format_positions({"": ChainPosition(3)}, time)
    model.put("old", claim, annotations={RESTORED: time, stored_positions.ANNOTATION: positions})
    if not is_restored:
        model.delete_objects("old", lambda ref: ref == claim.ref)


def list_refused(model):
    return [refusal.effect.code for refusal in model.propose(model.network).refusals]


@pytest.mark.parametrize(
    ("records", "is_restored"),
    [
        ("current", False),
        repeated("current", True),
        ("older", True),
        repeated("older", False),
        ("older-then-deployed", False),
        repeated("older-then-deployed", True),
        ("lost-then-deployed", True),
        repeated("lost-then-deployed", False),
    ],
)
def test_a_validator_that_was_alone_between_two_equal_sets_needs_the_chain_first(records, is_restored):
    model = shrink_and_grow()
    if records.startswith("older"):
        forget_validator_sets(model)
    if records.startswith("lost"):
        model.delete_records("old")
        model.delete_records("east")
    if records.endswith("deployed"):
        model.deploy(model.network).enforce()
    other = model.copy()
    lose_volume(other, "validator-2", is_restored=is_restored)
    assert list_refused(other) == []
    lose_volume(model, "validator-1", is_restored=is_restored)
    assert list_refused(model) == ["former-quorum"]
    assert (
        model.propose(model.network)
        .error.details[0]
        .endswith(
            "mint/validator-1 may once have been the only validator, so it can create blocks before it has caught up."
        )
    )
    stop_and_save_member(model)
    proposal = model.propose(model.network)
    assert proposal.error is None
    assert [transfer.target.name for transfer in check_voter_starts(proposal).transfers] == ["mint/validator-1"]


def test_older_records_that_show_unchanged_validators_need_no_copy():
    model = deploy_layout("all-validators")
    model.height = 9
    forget_validator_sets(model)
    lose_volume(model, "validator-1", is_restored=True)
    assert list_refused(model) == []


def list_keys_in_genesis(model, releases):
    """Give the validators real public keys, and write a genesis that has the addresses of the `releases`."""
    addresses = []
    for context in ("east", "old"):
        for secret in model.list_objects(context, "Secret"):
            if "nodekey.pub" in secret.data:
                public = hashlib.sha512(secret.name.encode()).digest()
                data = {**secret.data, "nodekey.pub": base64.b64encode(public.hex().encode()).decode()}
                model.put(context, {**secret, "data": data})
                if any(secret.name == f"besu-node-{release}-keys" for release in releases):
                    addresses.append(derive_address(public).removeprefix("0x"))
    for context in ("east", "old"):
        for genesis in model.list_objects(context, "ConfigMap"):
            if genesis.name == "besu-genesis":
                text = json.dumps({"extraData": "0xf8" + "94".join(addresses)})
                model.put(context, {**genesis, "data": {"genesis.json": text}})
        record = model.objects_in(context)[founding_ref("pay")]
        data = {key: text for key, text in record["data"].items() if key != fingerprints.KEY}
        model.put(context, {**record, "data": data})
        for obj in list(model.objects_in(context).values()):
            model.put(context, obj, annotations={})


@pytest.mark.parametrize("is_deployed", [False, True], ids=["older", "older-then-deployed"])
@pytest.mark.parametrize(
    ("originals", "dangers"),
    [
        (["validator-1", "validator-2", "validator-bank-1", "validator-bank-2"], []),
        (["validator-1"], ["former-quorum"]),
    ],
    ids=["same-keys", "new-keys"],
)
def test_keys_in_the_genesis_show_that_a_validator_was_never_alone(originals, dangers, is_deployed):
    model = deploy_layout("half-of-the-validators")
    model.height = 9
    forget_validator_sets(model)
    list_keys_in_genesis(model, originals)
    if is_deployed:
        model.deploy(model.network).enforce()
    model.delete_objects("east", lambda ref: ref.kind in {CLAIM, "StatefulSet"} and "validator-1" in ref.name)
    assert list_refused(model) == dangers


def test_an_older_backup_of_a_grown_chain_needs_no_consent_if_nothing_else_is_left():
    model = grow("whole-besu", validators=4)
    model.height = 5
    forget_validator_sets(model, ["old"])
    backups = model.back_up()
    model.responding = ("new",)
    model.restore_backups(backups)
    assert list_dangers(model) == []


def test_a_backup_with_todays_validators_is_outdated_if_they_have_changed_in_between():
    model = deploy_layout("all-validators")
    model.height = 5
    backups = model.back_up()
    pass_through_one_validator(model)
    model.responding = ("east", "new")
    model.height = 5
    model.restore_backups(backups)
    model.height = 9
    (verdict,) = check_voter_starts(propose_recovery(model)).verdicts
    assert [voter.is_outdated for voter in verdict.voters] == [None] * 4
    assert verdict.danger == "former-quorum"


def test_later_validators_of_a_grown_chain_start_one_at_a_time():
    model = grow("only-validator", validators=6)
    model.delete_objects("old", lambda ref: ref.kind == CLAIM and ref.name.endswith(("-2-0", "-3-0")))
    (verdict,) = check_voter_starts(model.propose(model.network)).verdicts
    assert verdict.danger is None
    assert [voter.node.release for stage in verdict.stages for voter in stage.voters] == ["validator-3"]


def stop_and_save_member(model):
    model.scale("east", 0)
    (claim,) = model.list_objects("east", CLAIM)
    token = stored_positions.read_idle_token(claim, model.list_objects("east", "StatefulSet"))
    positions = stored_positions.format_positions({"": ChainPosition(8)}, token)
    model.put("east", claim, annotations={stored_positions.ANNOTATION: positions})


def test_a_founder_needs_no_consent_once_it_gets_the_chain_of_a_stopped_member():
    model = grow("only-validator", validators=4)
    model.delete_objects("old", lambda ref: ref.kind in {CLAIM, "StatefulSet"} and "validator-1" in ref.name)
    assert "--release member-bank-1 " in model.propose(model.network).error.remedy
    stop_and_save_member(model)
    proposal = model.propose(model.network)
    assert proposal.error is None
    assert [transfer.source.name for transfer in check_voter_starts(proposal).transfers] == ["bank/member-bank-1"]


def test_a_chain_that_can_be_copied_is_kept_despite_the_consent_to_a_new_ledger():
    model = deploy_layout("only-validator")
    model.height = 9
    model.delete_objects("old", lambda ref: ref.kind in {CLAIM, "StatefulSet"} and "validator-1" in ref.name)
    stop_and_save_member(model)
    starts = find_voter_starts(model.propose(model.network, allowed=("genesis",)))
    assert [transfer.source.name for transfer in starts.transfers] == ["bank/member-bank-1"]


def test_the_consent_to_a_new_ledger_does_not_start_a_validator_on_an_older_volume():
    model = recover("only-validator")
    assert list_dangers(model, "genesis") == ["holder-ahead"]
    assert list_dangers(model, "genesis", "older-volume") == []


@pytest.mark.parametrize(("layout", "node"), [("all-orderers", "peer0"), ("all-validators", "member-bank-1")])
def test_no_consent_starts_a_restored_node_that_is_ahead_of_the_running_voters(layout, node):
    model = deploy_layout(layout)
    model.height = 5
    model.delete_objects("east", lambda ref: ref.kind == "StatefulSet" and node in ref.name)
    taken = "2027-03-01T18:00:00Z"
    positions = stored_positions.format_positions(dict.fromkeys(("", "main"), ChainPosition(10)), taken)
    for claim in model.list_objects("east", CLAIM):
        if node in claim.name:
            model.put("east", claim, annotations={RESTORED: taken, stored_positions.ANNOTATION: positions})
    proposal = model.propose(model.network, allowed=("older-volume", "genesis"))
    assert [refusal.effect.code for refusal in proposal.refusals] == ["other-branch"]


@pytest.mark.parametrize("layout", ["only-validator", "all-validators"])
def test_a_new_chain_does_not_begin_beside_a_node_that_keeps_the_former_one(layout):
    model = recover(layout, volumes=False)
    assert list_dangers(model, "genesis") == ["chain-survives"]
    assert "-n bank-bes delete pvc data-besu-node-member-bank-1-0" in propose_recovery(model, "genesis").error.remedy
    assert list_dangers(model, "genesis", "older-volume") == []
    model.delete_objects("east", lambda ref: ref.kind == CLAIM)
    assert list_dangers(model, "genesis") == []


def stop_and_read(model, release, position, *, ready):
    """Stop a node whose last block a backup then reads. The voters in context old report their `ready` replicas."""
    for node in model.list_objects("old", "StatefulSet"):
        model.put("old", {**node, "spec": {"replicas": ready}, "status": READY if ready else {}})
    model.scale("east", 0)
    for claim in model.list_objects("east", CLAIM):
        if release in claim.name:
            token = stored_positions.read_idle_token(claim, model.list_objects("east", "StatefulSet"))
            positions = stored_positions.format_positions({"main" if release == "peer0" else "": position}, token)
            model.put("east", claim, annotations={stored_positions.ANNOTATION: positions})


@pytest.mark.parametrize(("layout", "release"), [("all-orderers", "peer0"), ("all-validators", "member-bank-1")])
@pytest.mark.parametrize(
    ("position", "ready", "dangers"),
    [
        (ChainPosition(6, "aa"), 1, []),
        (ChainPosition(10, "cc"), 1, []),
        (ChainPosition(6, "bb"), 1, ["stopped-on-fork"]),
        (ChainPosition(11, "dd"), 1, ["stopped-on-fork"]),
        (ChainPosition(11, "dd"), 0, []),
    ],
    ids=["behind", "level", "shorter-branch", "longer-branch", "all-stopped"],
)
def test_a_stopped_node_only_resumes_on_the_branch_of_the_running_voters(layout, release, position, ready, dangers):
    model = deploy_layout(layout)
    model.height = 9
    model.figures = {"hashes": {5: "aa", 9: "cc"}}
    stop_and_read(model, release, position, ready=ready)
    proposal = model.propose(model.network)
    effects = list_additions_to_forks(replace(proposal, command=replace(proposal.command, scope="execution")))
    assert [effect.code for effect in effects if effect.action == "add-node"] == dangers


@pytest.mark.parametrize(("last_hash", "is_refused"), [("aa", False), ("bb", True)])
def test_one_running_voter_shows_that_a_restored_volume_is_from_another_branch(last_hash, is_refused):
    model = grow("all-orderers", orderers=3)
    model.figures = {"hashes": {5: "aa"}}
    model.heights = {"west/mint-net/orderer3": None}
    restore_first_orderer(model, ChainPosition(6, last_hash, consenters=name_consenters(3)))
    assert ("other-branch" in list_refused(model)) == is_refused


def replace_volumes(model, *names):
    """Leave the marks of a complete deployment, after which some of mint's nodes have started on new volumes."""
    mark = {fingerprints.ANNOTATION: fingerprints.format_mark("pay", {})}
    opened = volume_marks.format_mark(volume_marks.VolumeMark(frozenset({("tool", "tool:1")})))
    for obj in (*model.list_objects("old", "Secret"), *model.list_objects("old", CLAIM)):
        is_new = obj.kind == CLAIM and any(name in obj.name for name in names)
        model.put("old", obj, annotations={volume_marks.ANNOTATION: opened} if is_new else mark)


@pytest.mark.parametrize(("replaced", "is_refused"), [("validator-1", True), ("validator-2", False)])
def test_the_founder_of_a_grown_chain_does_not_resume_on_a_replaced_volume(replaced, is_refused):
    model = grow("only-validator", validators=4)
    model.scale("old", 0)
    replace_volumes(model, replaced)
    dangers = [refusal.effect.code for refusal in model.propose(model.network).refusals]
    assert dangers == (["unknown-height"] if is_refused else [])


def test_no_stage_relies_on_delaying_a_silent_orderer_that_may_be_voting():
    model = grow("all-orderers", orderers=3)
    replace_volumes(model, "orderer2")
    restore_first_orderer(model, ChainPosition(6, consenters=name_consenters(3)))
    model.heights = {"west/mint-net/orderer2": None}
    (verdict,) = check_voter_starts(model.propose(model.network)).verdicts
    assert [voter.node.release for stage in verdict.stages for voter in stage.voters] == ["orderer1"]


def test_a_silent_orderer_that_is_left_out_does_not_count_as_stopped():
    model = deploy_layout("all-orderers")
    replace_volumes(model, "orderer1")
    model.heights = {"west/mint-net/orderer1": None}
    model.scale("east", 0)
    for claim in model.list_objects("east", CLAIM):
        model.put("east", claim, annotations={RESTORED: "2027-03-01T18:00:00Z"})
    (verdict,) = check_voter_starts(model.propose(model.network, left_alone=("mint",))).verdicts
    assert [(voter.volume, voter.is_silent) for voter in verdict.voters] == [("replaced", True)]


@pytest.mark.parametrize(("left_out", "is_marked"), [("bank", True), ("mint", False)])
def test_a_deployment_does_not_vouch_for_the_volumes_of_an_organization_that_it_leaves_out(left_out, is_marked):
    model = deploy_layout("only-validator")
    replace_volumes(model, "validator-1")
    (claim,) = model.list_objects("old", CLAIM)
    proposal = model.propose(model.network, left_alone=(left_out,))
    record = founding_record.build_initial_record(proposal, proposal.running, is_changing=True)
    marks = dict(founding_record._list_missing_marks(proposal, record, proposal.running))
    assert (claim.ref in marks.get("west", {})) == is_marked
