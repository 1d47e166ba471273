"""A deployment to a new cluster starts no second copy of a node, and no node without data that only the old one has."""

from __future__ import annotations

from dataclasses import replace

import pytest

from bevel_tui.plan.decide.moves.move_rules import check_moves
from bevel_tui.plan.observed.cluster_identities import FORMER_NAME, MOVED_TO, Home, format_successor
from bevel_tui.plan.observed.data_origins import IDLE_SINCE, DataOrigin, find_backup_time, format_origins
from bevel_tui.plan.observed.stored_records import founding_ref, inventory_ref
from bevel_tui.records.labels import RESTORED, RESTORED_FROM, UNFINISHED
from tests.plan.decide.moves.editable_model import CLAIM, DENIED, make_object, make_pod
from tests.plan.decide.moves.move_stages import (
    MEMBER,
    after_drill,
    after_move,
    after_recovery,
    after_restore,
    after_second_restore,
    plan_in,
)

MEMBER_ID = "west/bank-bes/member-bank-1"
VALIDATOR_ID = "west/mint-bes/validator-1"
SILENT = ("old-nodes", "the original cluster west is not responding or is not in the kubeconfig")
RUNNING = ("", f"these nodes have the network's keys, and are running or can start again: bank-bes/{MEMBER}")


def check(model, *arguments, **options):
    return check_moves(plan_in(model, *arguments, **options))


def list_refusals(proposal):
    """Return the consent and the reason of each refusal."""
    return [(refusal.effect.name, refusal.effect.subject) for refusal in proposal.refusals]


def list_warnings(model, *arguments, **options):
    planned = plan_in(model, *arguments, **options)
    added = check_moves(planned).effects[len(planned.effects) :]
    return [(effect.kind, effect.code, effect.subject, effect.reason) for effect in added]


def lose_blocks(node, reason):
    return "older-volume", f"{node} may lose the newest blocks, because {reason}"


def clean_up_records(model, context, successor):
    """Leave only the mark of the move, as `cleanup` does."""
    del model.objects_in(context)[inventory_ref("pay")]
    annotations = {MOVED_TO: format_successor(successor), FORMER_NAME: "west"}
    model.change(context, "ConfigMap", founding_ref("pay").name, metadata={"annotations": annotations}, data={})


def test_stopped_nodes_with_current_copies_move_without_any_effect():
    model = after_restore("whole-besu")
    proposal = check(model)
    assert (list_refusals(proposal), proposal.current_copies) == ([], {VALIDATOR_ID, MEMBER_ID})
    assert list_warnings(model, allowed=("old-nodes", "older-volume")) == []


def test_a_silent_source_needs_consent_and_then_gets_a_warning():
    model = after_restore()
    model.responding = ("east", "new")
    assert list_refusals(check(model)) == [SILENT]
    assert list_warnings(model) == []
    assert list_refusals(check(model, allowed=("old-nodes",))) == []
    sentence = (
        "The original cluster west is not responding or is not in the kubeconfig, so bevel-tui cannot check that its "
        "nodes are stopped or that the backup has their newest data. Never run two nodes with the same keys"
    )
    assert list_warnings(model, allowed=("old-nodes",)) == [("warning", "old-cluster-unchecked", "west", sentence)]


def test_a_silent_source_does_not_matter_after_the_adoption():
    model = after_move()
    model.responding = ("east", "new")
    assert list_refusals(check(model)) == []
    assert list_warnings(model, allowed=("old-nodes",)) == []


def test_records_without_keys_cannot_duplicate_a_node_unless_the_keys_are_in_vault():
    model = after_restore()
    model.responding = ("east", "new")
    model.delete_objects("new", lambda ref: ref.namespace == "bank-bes")
    planned = plan_in(model)
    assert list_refusals(check_moves(planned)) == []
    with_vault = planned.network.model_copy(update={"vault": {"url": "https://vault.pay.test"}})
    assert list_refusals(check_moves(replace(planned, network=with_vault))) == [SILENT]


def test_another_operators_keys_start_no_node():
    model = after_restore("whole-besu")
    model.responding = ("new",)
    model.delete_objects("new", lambda ref: ref.namespace == "bank-bes")
    assert list_refusals(check(model, selected=["bank"])) == []


@pytest.mark.parametrize("stage", [after_drill, after_recovery], ids=["during-the-move", "after-the-move"])
def test_running_nodes_in_the_old_cluster_are_refused(stage):
    assert list_refusals(check(stage())) == [RUNNING]


@pytest.mark.parametrize("ref", [inventory_ref("pay"), founding_ref("pay")], ids=["inventory", "founding-record"])
def test_after_the_move_one_record_shows_that_the_old_nodes_are_ours(ref):
    model = after_recovery()
    del model.objects_in("old")[ref]
    assert list_refusals(check(model)) == [RUNNING]
    model.delete_records("old")
    assert list_refusals(check(model)) == []


@pytest.mark.parametrize(
    ("obj", "refusal"),
    [
        pytest.param(
            make_object("StatefulSet", "bank-bes", "db"),
            ("", "these nodes have the network's keys, and are running or can start again: bank-bes/db"),
            id="unknown-workload",
        ),
        pytest.param(
            make_pod("bank-bes", MEMBER),
            ("old-nodes", f"these pods may still be running with the network's keys: bank-bes/{MEMBER}-0"),
            id="remaining-pod",
        ),
    ],
)
def test_a_possible_duplicate_only_blocks_a_move_in_progress(obj, refusal):
    during, after = after_restore(), after_move()
    for model in (during, after):
        model.add("old", obj)
    assert list_refusals(check(during)) == [refusal]
    assert list_refusals(check(after)) == []


def test_an_unreadable_old_cluster_only_blocks_a_move_in_progress():
    during, after = after_restore("whole-besu"), after_move("whole-besu")
    for model in (during, after):
        model.failures["old", "StatefulSet"] = DENIED
    proposal = check(during)
    assert list_refusals(proposal) == [
        ("old-nodes", "Denied."),
        lose_blocks("mint/validator-1", "its volumes cannot be compared"),
        lose_blocks("bank/member-bank-1", "its volumes cannot be compared"),
    ]
    assert proposal.current_copies == set()
    assert list_refusals(check(after)) == []


def test_what_runs_in_a_cluster_after_its_cleanup_is_not_the_networks():
    model = after_move("whole-besu")
    clean_up_records(model, "old", Home("new", 1))
    model.scale("old", 1)
    model.uninstall("new")
    model.delete("new", CLAIM)
    assert list_refusals(check(model)) == []


@pytest.mark.parametrize(
    ("annotations", "reason"),
    [
        pytest.param(None, "it would start with an empty volume", id="no-volume"),
        pytest.param({}, "its volume was not restored from that cluster", id="not-restored"),
        pytest.param(
            {RESTORED: "Monday"},
            "the backup of Monday does not record whether the node stayed stopped",
            id="no-origin",
        ),
        pytest.param(
            {RESTORED_FROM: format_origins([DataOrigin("Monday")])},
            "the backup of Monday does not record whether the node stayed stopped",
            id="origin-without-a-claim",
        ),
        pytest.param(
            {RESTORED_FROM: format_origins([DataOrigin("Monday", claim="other"), DataOrigin("Sunday")])},
            "the node may have run there after the backup of Monday",
            id="origin-with-a-claim",
        ),
    ],
)
def test_the_refusal_says_why_a_volume_may_be_older(annotations, reason):
    model = after_restore("whole-besu")
    if annotations is None:
        model.delete("new", CLAIM, namespace="mint-bes")
    else:
        model.change("new", CLAIM, namespace="mint-bes", metadata={"annotations": annotations})
    proposal = check(model)
    assert list_refusals(proposal) == [lose_blocks("mint/validator-1", reason)]
    assert proposal.current_copies == {MEMBER_ID}


def test_an_older_volume_is_refused_with_advice_or_else_announced():
    model = after_restore("whole-besu")
    model.delete("new", CLAIM, namespace="mint-bes")
    (refusal,) = check(model).refusals
    assert refusal.effect.words == {
        "problem": "The old cluster in context old may have newer data that no other node can supply."
    }
    assert refusal.effect.remedy.text == (
        "To continue with the old cluster's data, back up its stopped nodes and restore that backup: "
        "bevel-tui backup pay --context old --as mint --as bank --to PUBLIC-KEY --volumes copy\n"
        "To continue with only the data in the new cluster, add: --allow-destructive older-volume"
    )
    assert list_warnings(model) == []
    assert list_warnings(model, allowed=("older-volume",)) == [
        ("warning", "older-volume", "west", refusal.effect.subject)
    ]


def test_a_member_catches_up_from_a_validator_that_has_a_current_copy():
    model = after_restore("whole-besu")
    model.delete("new", CLAIM, namespace="bank-bes")
    proposal = check(model)
    assert (list_refusals(proposal), proposal.current_copies) == ([], {VALIDATOR_ID})


@pytest.mark.parametrize(
    ("has_volume", "selected", "can_catch_up"),
    [(True, [], True), (False, [], False), (False, ["bank"], True)],
    ids=["validator-with-a-volume", "validator-without-a-volume", "another-operators-validator"],
)
def test_a_member_catches_up_from_a_validator_in_another_cluster(has_volume, selected, can_catch_up):
    model = after_restore(volumes=False)
    if not has_volume:
        model.delete("east", CLAIM)
    loss = lose_blocks("bank/member-bank-1", "it would start with an empty volume")
    assert list_refusals(check(model, selected=selected)) == ([] if can_catch_up else [loss])


def test_data_that_is_not_replicated_needs_a_current_copy():
    model = after_restore("peer")
    model.scale("old", 0)  # the nodes have been started and stopped since the backup
    (backup_time,) = {find_backup_time(claim) for claim in model.select("new", CLAIM)}
    reason = f"because the node may have run there after the backup of {backup_time}"
    assert list_refusals(check(model)) == [
        ("older-volume", f"bank/bank-ca may lose users and revocations registered with the CA, {reason}"),
        ("older-volume", f"bank/peer0 may lose private data that no other organization has, {reason}"),
    ]


def test_an_interrupted_restore_is_left_to_the_rule_about_unfinished_volumes():
    model = after_restore("whole-besu")
    model.change("new", CLAIM, metadata={"labels": {UNFINISHED: "unfinished"}})
    assert list_refusals(check(model)) == []


def test_a_volume_of_no_node_is_not_compared():
    model = after_restore("whole-besu")
    model.add("old", make_object(CLAIM, "mint-bes", "scratch"))
    assert list_refusals(check(model)) == []


def test_a_node_without_a_volume_in_the_old_cluster_has_no_current_copy():
    model = after_restore("whole-besu")
    model.delete("old", CLAIM, namespace="bank-bes")
    assert check(model).current_copies == {VALIDATOR_ID}


def test_an_organization_that_the_old_cluster_never_had_is_not_compared():
    model = after_restore("whole-besu")
    planned = plan_in(model)
    record = planned.last.record
    applied = record.applied.model_copy(update={"organizations": record.applied.organizations[:1]})
    proposal = check_moves(replace(planned, last=replace(planned.last, record=replace(record, applied=applied))))
    assert (list_refusals(proposal), proposal.current_copies) == ([], {VALIDATOR_ID})


@pytest.mark.parametrize(
    ("source", "is_unused", "is_refused"),
    [("copy", True, False), ("copy", False, True), ("other", True, True)],
    ids=["unused-copy-of-the-new-volume", "used-copy", "unused-copy-of-another-volume"],
)
def test_an_old_volume_that_is_only_an_unused_copy_of_the_new_one_has_nothing_newer(source, is_unused, is_refused):
    model = after_restore("whole-besu")
    model.uninstall("old", "mint-bes")
    model.change("new", CLAIM, namespace="mint-bes", metadata={"uid": "copy", "annotations": {}})
    annotations = {RESTORED_FROM: format_origins([DataOrigin("Monday", claim=source)])}
    annotations |= {RESTORED: "Monday", IDLE_SINCE: "Monday"} if is_unused else {}
    model.change("old", CLAIM, namespace="mint-bes", metadata={"annotations": annotations})
    loss = lose_blocks("mint/validator-1", "its volume was not restored from that cluster")
    assert list_refusals(check(model)) == ([loss] if is_refused else [])


def test_an_unused_copy_of_an_unknown_volume_still_needs_a_volume_in_the_new_cluster():
    model = after_restore("whole-besu")
    model.uninstall("old", "mint-bes")
    model.delete("new", CLAIM, namespace="mint-bes")
    annotations = {RESTORED_FROM: format_origins([DataOrigin("Monday")]), RESTORED: "Monday"}
    model.change("old", CLAIM, namespace="mint-bes", metadata={"annotations": annotations})
    assert list_refusals(check(model)) == [lose_blocks("mint/validator-1", "it would start with an empty volume")]


@pytest.mark.parametrize(
    ("successor", "is_compared"), [("new", False), ("elsewhere", True)], ids=["by-the-source", "by-an-unknown-cluster"]
)
def test_a_cluster_that_the_source_has_replaced_is_not_compared_again(successor, is_compared):
    model = after_second_restore("whole-besu")
    model.annotate_records("old", {MOVED_TO: format_successor(Home(successor, 1))})
    model.scale("old", 0)
    proposal = check(model, "third")
    assert {name for name, _ in list_refusals(proposal)} == ({"older-volume"} if is_compared else set())
    assert proposal.current_copies == {VALIDATOR_ID, MEMBER_ID}


def test_the_most_recent_cluster_is_compared_even_if_an_earlier_move_retired_it():
    model = after_second_restore("whole-besu")
    model.annotate_records("new", {MOVED_TO: format_successor(Home("old", 0))})
    model.delete("third", CLAIM, namespace="mint-bes")
    loss = lose_blocks("mint/validator-1", "it would start with an empty volume")
    assert list_refusals(check(model, "third")) == [loss]
