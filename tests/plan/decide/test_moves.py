"""A move never starts a second copy of a key, and never drops the newest data without consent."""

from __future__ import annotations

import re
from dataclasses import replace

import pytest

from bevel_tui.network.context_option import use_contexts
from bevel_tui.plan.decide.network_state import describe_as_checks
from bevel_tui.plan.observed.cluster_identities import SYSTEM
from bevel_tui.plan.observed.observed_state import Forbidden
from bevel_tui.plan.observed.stored_records import founding_ref
from bevel_tui.records.errors import Code
from bevel_tui.records.labels import RESTORED, STOPPED, UNFINISHED
from bevel_tui.records.objects import KubeObject
from tests.plan.decide.moving_world import CLAIM, LAYOUTS, MovingWorld, deployed, find_refusal

DENIED = Forbidden(Code.ACCESS_DENIED, "Denied.")


def list_consents(command, *arguments, **options):
    """Assert that a command is refused, and return the ``--allow-destructive`` values that it offers, if any."""
    error = find_refusal(command, *arguments, **options)
    assert error is not None and error.code is Code.DESTRUCTIVE
    return set(re.findall(r"--allow-destructive ([\w/-]+)", error.remedy))


def stopped(layout):
    """A network whose nodes in context old are scaled to 0."""
    world = deployed(layout)
    world.scale("old", 0)
    return world


@pytest.mark.parametrize("layout", LAYOUTS)
def test_the_documented_restore_drill_needs_no_consent(layout):
    world = deployed(layout)
    world.rehearse(world.back_up())
    assert world.clean_up("new").successor is None


@pytest.mark.parametrize("layout", LAYOUTS)
def test_the_documented_move_needs_no_consent(layout):
    world = deployed(layout)
    world.move()
    assert world.clean_up().successor.uid == "new"


@pytest.mark.parametrize("layout", ["whole-besu", "all-validators", "all-orderers", "peer"])
@pytest.mark.parametrize("mistake", ["backup-before-stop", "restarted-after-backup", "backup-by-0.7.0"])
def test_an_older_copy_of_unique_data_needs_consent_to_start_and_to_clean_up(layout, mistake):
    world = deployed(layout) if mistake == "backup-before-stop" else stopped(layout)
    backups = world.back_up(origins=mistake != "backup-by-0.7.0")
    if mistake != "backup-by-0.7.0":
        world.scale("old", 1)
        world.scale("old", 0)
    world.restore_backups(backups)
    assert list_consents(world.deploy_to) == {"older-volume"}
    assert "older-volume" in {effect.code for effect in world.deploy_to(allowed=("older-volume",)).effects}
    owners = {backup.organization for backup in backups}
    assert list_consents(world.clean_up) == owners
    assert {notice.code for notice in world.clean_up(allowed=owners).proposal.notices} == {"last-copy-deleted"}


#: layouts in which the nodes that move can fetch all blocks from the nodes that stay
CAN_CATCH_UP = ("member", "one-of-five-validators", "half-of-the-validators")


@pytest.mark.parametrize("layout", CAN_CATCH_UP)
def test_nodes_that_can_catch_up_move_without_their_volumes(layout):
    world = stopped(layout)
    world.restore_backups(world.back_up(volumes=False))
    world.deploy_to()
    assert not world.clean_up().proposal.notices


@pytest.mark.parametrize("layout", [layout for layout in LAYOUTS if layout not in CAN_CATCH_UP])
def test_nodes_that_cannot_catch_up_need_consent_to_move_without_their_volumes(layout):
    world = stopped(layout)
    world.restore_backups(world.back_up(volumes=False))
    assert list_consents(world.deploy_to) == {"older-volume"}


def deploy_only_validator_and_member_with_blocks():
    world = deployed("only-validator")
    world.height = 100
    world.heights = {"east/bank-bes/member-bank-1": 101}
    return world


def test_the_only_validator_moves_without_consent_if_its_copy_is_known_to_be_current():
    world = deploy_only_validator_and_member_with_blocks()
    assert find_refusal(world.move) is None


def test_the_only_validator_needs_consent_to_move_if_the_old_cluster_is_lost():
    world = deploy_only_validator_and_member_with_blocks()
    world.responding = ("east", "new")
    assert list_consents(world.move) == {"older-volume"}


def test_cleanup_of_a_member_needs_consent_if_the_validators_have_lost_their_volumes():
    world = stopped("member")
    world.restore_backups(world.back_up(volumes=False))
    world.deploy_to()
    world.forget("east", lambda ref: ref.kind == CLAIM)
    assert list_consents(world.clean_up) == {"bank"}


@pytest.mark.parametrize("has_origins", [True, False], ids=["current-backup", "backup-by-0.7.0"])
def test_volumes_left_by_a_drill_need_consent_when_a_newer_backup_is_restored(has_origins):
    world = deployed("whole-besu")
    drill_backups = world.back_up(origins=has_origins)
    world.rehearse(drill_backups)
    world.scale("old", 0)
    assert find_refusal(world.restore_backups, drill_backups) is None
    assert list_consents(world.restore_backups, world.back_up()) == {"older-volume"}
    world.restore_backups(world.back_up(), allowed=("older-volume",))
    assert list_consents(world.deploy_to) == {"older-volume"}


def test_restore_needs_consent_if_a_secret_has_changed_since_the_drill():
    world = deployed("member")
    world.rehearse(world.back_up(volumes=False))
    secret = next(
        each for each in world.select("old", "Secret") if each.ref in world.reach("new") and "nodekey" in each.data
    )
    world.put("old", {**secret, "data": {**secret.data, "certificate": "cmVuZXdlZA=="}})
    world.scale("old", 0)
    assert list_consents(world.restore_backups, world.back_up()) == {"older-volume"}


def test_restore_replaces_the_records_of_a_drill():
    world = deployed("member")
    world.rehearse(world.back_up(volumes=False))
    world.scale("old", 0)
    (backup,) = world.back_up()
    world.restore_backups([backup])
    assert KubeObject(world.reach("new")[founding_ref("pay")]).annotations[RESTORED] == backup.taken


def test_an_interrupted_restore_resumes_with_a_later_backup():
    world = deployed("whole-besu")
    world.rehearse(world.back_up())
    for claim in world.select("new", CLAIM):
        world.put("new", claim, labels={UNFINISHED: "unfinished"}, annotations={})
    assert find_refusal(world.move) is None


def test_moving_back_needs_consent_until_the_stale_volumes_are_deleted():
    world = deployed("whole-besu")
    world.move()
    assert list_consents(world.move, "new", "old") == {"older-volume"}
    world.forget("old", lambda ref: ref.kind == CLAIM)
    world.move("new", "old")
    assert world.clean_up("new").successor.uid == "old"


@pytest.mark.parametrize("context", ["old", "new"])
def test_a_restore_in_the_live_cluster_keeps_its_volumes(context):
    world = deployed("whole-besu")
    backups = world.back_up()
    if context == "new":
        world.move()
    claims = world.select(context, CLAIM)
    world.restore_backups(backups, context)
    assert world.select(context, CLAIM) == claims


def test_the_first_of_three_clusters_can_be_cleaned_up_last():
    world = deployed("whole-besu")
    world.move()
    world.move("new", "third")
    assert not world.clean_up().proposal.notices


def test_old_node_that_is_not_scaled_down_blocks_the_move_despite_consent():
    world = deployed("member")
    backups = world.back_up()
    assert list_consents(world.restore_backups, backups, allowed=("old-nodes",)) == set()
    world.rehearse(backups)
    assert list_consents(world.deploy_to, allowed=("old-nodes",)) == set()


def test_old_node_that_a_backup_has_only_paused_blocks_the_restore():
    world = stopped("member")
    world.put("old", world.select("old", "StatefulSet")[0], labels={STOPPED: "1"})
    assert list_consents(world.restore_backups, world.back_up()) == set()


def test_pods_stuck_in_terminating_need_consent_only_during_the_move():
    world = stopped("member")
    world.leave_pod("old")
    for command, arguments in ((world.restore_backups, [world.back_up()]), (world.deploy_to, []), (world.clean_up, [])):
        assert list_consents(command, *arguments) == {"old-nodes"}
        command(*arguments, allowed=("old-nodes",))
    assert find_refusal(world.deploy_to) is None


def test_recovery_from_a_lost_cluster_warns_that_it_was_not_checked():
    world = deployed("whole-besu")
    backups = world.back_up()
    world.responding = ("new",)
    assert len(world.restore_backups(backups)) == len(backups)
    assert "old-cluster-unchecked" in {effect.code for effect in world.deploy_to().effects}


def test_running_nodes_of_a_lost_cluster_are_reported_once_it_responds_again():
    world = deployed("whole-besu")
    backups = world.back_up()
    world.responding = ("new",)
    world.restore_backups(backups)
    world.deploy_to()
    assert not describe_as_checks(world.propose(world.preset("new"), "check"))
    world.responding = ("new", "old")
    (check,) = describe_as_checks(world.propose(world.preset("new"), "check"))
    assert check.summary == "Nodes of network pay are still running in context old"


@pytest.mark.parametrize("kind", ["ConfigMap", "StatefulSet"])
def test_destroy_and_deploy_need_no_access_to_a_retired_cluster(kind):
    world = deployed("whole-besu")
    world.move()
    world.failures["old", kind] = DENIED
    world.stop(world.preset("new"))
    assert find_refusal(world.deploy_to) is None


def test_a_user_who_cannot_read_the_old_cluster_can_accept_the_risks():
    world = stopped("whole-besu")
    world.restore_backups(world.back_up())
    world.failures["old", "StatefulSet"] = DENIED
    assert list_consents(world.deploy_to) == {"old-nodes", "older-volume"}
    assert find_refusal(world.deploy_to, allowed=("old-nodes", "older-volume")) is None


@pytest.mark.parametrize("kind", ["Secret", CLAIM])
def test_cleanup_needs_consent_to_delete_what_the_new_cluster_has_lost(kind):
    world = deployed("peer")
    world.move()
    world.forget("new", lambda ref: ref.kind == kind)
    assert list_consents(world.clean_up) == {"bank"}


@pytest.mark.parametrize("kind", ["Secret", CLAIM])
def test_a_named_retired_cluster_can_be_backed_up_after_the_new_cluster_has_lost_data(kind):
    world = deployed("peer")
    world.move()
    world.forget("new", lambda ref: ref.kind == kind)
    assert [backup.organization for backup in world.back_up(retired_contexts=["old"])] == ["bank"]


@pytest.mark.parametrize("layout", ["whole-besu", "peer"])
@pytest.mark.parametrize("named", [[], ["east"]], ids=["no-context-named", "other-context-named"])
def test_a_backup_refuses_a_retired_cluster_that_was_not_named(layout, named):
    world = deployed(layout)
    world.move()
    error = find_refusal(world.back_up, retired_contexts=named)
    assert error.code is Code.DESTRUCTIVE
    assert "bevel-tui backup pay --context old --as" in error.remedy


@pytest.mark.parametrize("kind", ["Secret", CLAIM])
def test_cleanup_needs_consent_to_delete_what_the_user_added_to_a_namespace(kind):
    world = deployed("member")
    world.move()
    metadata = {"name": "wallet", "namespace": "bank-bes"}
    world.put("old", {"apiVersion": "v1", "kind": kind, "metadata": metadata, "data": {"key": "a2V5"}})
    assert list_consents(world.clean_up) == {"bank"}


@pytest.mark.parametrize("accident", ["deleted", "replaced"])
def test_cleanup_needs_consent_to_delete_the_only_copy_of_keystore_passwords(accident):
    world = deployed("corda")
    world.move()
    assert find_refusal(world.clean_up) is None
    (secret,) = [secret for secret in world.select("new", "Secret") if secret.name == "corda-passwords"]
    world.forget("new", lambda ref: ref == secret.ref)
    if accident == "replaced":
        world.put("new", {**secret, "data": dict.fromkeys(secret.data, "b3RoZXI=")})
    assert list_consents(world.clean_up) == {"bank"}


def restore_drill_next_to_another_network(node_annotations):
    """Context new has a drill of the bank, and a node of the network staging with these annotations."""
    world = deployed("whole-besu")
    staging = {"name": "staging", "organizations": world.network.organizations[:1]}
    world.deploy(world.preset("new").model_copy(update=staging)).enforce()
    (node,) = world.select("new", "StatefulSet")
    world.put("new", node, annotations=node_annotations)
    world.leave_pod("new")
    world.rehearse(world.back_up()[1:], allowed=("bank",))
    return world


def test_cleanup_ignores_a_node_that_belongs_to_a_release_of_another_network():
    world = restore_drill_next_to_another_network({"meta.helm.sh/release-name": "validator-1"})
    proposal = world.clean_up("new").proposal
    assert {step.namespace for step in proposal.removed if proposal.permit.allows("delete", step.id)} == {"bank-bes"}


def test_cleanup_is_refused_while_a_node_of_unknown_ownership_runs():
    world = restore_drill_next_to_another_network({})
    assert find_refusal(world.clean_up, "new").code is Code.DESTRUCTIVE


def test_cleanup_needs_consent_if_the_new_cluster_is_not_responding():
    world = deployed("member")
    world.move()
    world.responding = ("old", "east")
    assert list_consents(world.clean_up) == {"bank"}


def test_cleanup_keeps_the_gateway_and_needs_consent_if_it_cannot_look_for_external_dns():
    world = deployed("member")
    world.move()
    world.failures["old", "Deployment"] = DENIED
    assert list_consents(world.clean_up) == {"dns-records"}
    assert {step.namespace for step in world.clean_up(allowed=("dns-records",)).proposal.removed} == {"bank-bes"}


@pytest.mark.parametrize("is_own_namespace", [True, False], ids=["own-namespace", "foreign-namespace"])
def test_cleanup_finds_keys_that_the_stored_preset_does_not_place_in_the_cluster(is_own_namespace):
    world = deployed("member")
    (backup,) = world.back_up()
    namespace = backup.objects[0]
    labels = namespace["metadata"]["labels"] if is_own_namespace else {}
    secret = {
        "apiVersion": "v1",
        "kind": "Secret",
        "metadata": {"name": "keys", "namespace": "late"},
        "data": {"a": "Yg=="},
    }
    objects = ({**namespace, "metadata": {"name": "late", "labels": labels}}, secret)
    world.rehearse([backup, replace(backup, organization="late", objects=objects, volumes=())])
    cleanup = world.clean_up("new")
    assert ("late" in {step.namespace for step in cleanup.proposal.removed}) == is_own_namespace
    assert cleanup.leftovers == (() if is_own_namespace else (KubeObject(secret).ref,))


def test_new_channels_after_losing_the_orderers_also_replace_the_peers():
    world = deployed("all-orderers")
    backups = world.back_up(volumes=False)
    world.height = 7
    world.forget("old", lambda ref: ref.namespace == "mint-net")
    world.restore_backups(backups, "old")
    assert list_consents(world.propose(world.network).enforce) == {"genesis"}
    proposal = world.propose(world.network, allowed=("genesis",))
    assert proposal.error is None
    assert {step.organization for step in proposal.removed} == {"mint", "bank"}


def recover_while_old_cluster_is_unreachable(layout, **backup_options):
    """Deploy a copy in context new while the old cluster is unreachable. Then reconnect that one and stop its nodes."""
    world = deployed(layout)
    backups = world.back_up(**backup_options)
    world.responding = ("east", "new")
    world.restore_backups(backups)
    world.deploy_to()
    world.responding += ("old",)
    world.scale("old", 0)
    return world


@pytest.mark.parametrize("has_origins", [True, False], ids=["current-backup", "backup-by-0.7.0"])
def test_a_deployed_drill_does_not_replace_the_old_cluster_without_consent(has_origins):
    world = recover_while_old_cluster_is_unreachable("whole-besu", origins=has_origins)
    assert list_consents(world.restore_backups, world.back_up()) == {"older-volume"}
    assert list_consents(world.deploy_to) == {"older-volume"}
    world.deploy_to(allowed=("older-volume",))
    assert find_refusal(world.deploy_to) is None
    assert list_consents(world.deploy_to, "old") == set()


def test_a_returning_cluster_is_retired_without_consent_if_another_cluster_confirms_the_recovery():
    world = recover_while_old_cluster_is_unreachable("peer")
    world.deploy_to()
    assert world.search("pay", "old").site.history.successor.uid == "new"


def test_cleanup_does_not_count_empty_volumes_of_another_moved_cluster_as_a_copy():
    world = stopped("half-of-the-validators")
    world.scale("east", 0)
    world.restore_backups(world.back_up(volumes=False))
    world.restore(world.network, "east", "third")
    world.forget("third", lambda ref: ref.kind == CLAIM)
    world.deploy_to(preset=use_contexts(world.network, ["west=new", "east=third"]), allowed=("older-volume",))
    assert list_consents(world.clean_up) == {"bank"}


def move_and_add_database_to_old_cluster():
    world = deployed("whole-besu")
    world.move()
    world.put(
        "old", {"apiVersion": "apps/v1", "kind": "StatefulSet", "metadata": {"name": "db", "namespace": "bank-bes"}}
    )
    return world


def test_other_workloads_in_the_old_cluster_do_not_block_a_deployment():
    world = move_and_add_database_to_old_cluster()
    assert find_refusal(world.deploy_to) is None


def test_another_network_with_the_same_node_names_in_the_old_cluster_does_not_block_a_deployment():
    world = move_and_add_database_to_old_cluster()
    world.deploy_to()
    world.forget_records("old")
    world.scale("old", 1)
    assert find_refusal(world.deploy_to) is None


def test_the_suggested_backup_command_covers_only_the_old_cluster():
    world = stopped("peer")
    world.restore_backups(world.back_up(volumes=False))
    command = "bevel-tui backup pay --context old --as bank --to PUBLIC-KEY --volumes copy"
    assert find_refusal(world.deploy_to).remedy.splitlines()[0].endswith(f": {command}")


def test_a_user_who_cannot_read_cluster_uids_moves_without_consent():
    template = deployed("whole-besu")
    world = MovingWorld()
    world.network, world.responding = template.network, template.responding
    world.find_failure = lambda context, question: DENIED if getattr(question, "ref", None) == SYSTEM else None
    world.deploy_to("old")
    world.move()
    assert not world.clean_up().proposal.notices
    assert list_consents(world.deploy_to, "old") == set()


def test_preset_with_the_old_context_is_offered_no_consent_to_replace_moved_keys():
    world = deployed("all-orderers")
    world.move()
    world.forget("old", lambda ref: ref.namespace == "mint-net")
    assert list_consents(world.deploy_to, "old") == set()
    assert list_consents(world.deploy_to, "old", allowed=("genesis",)) == set()
