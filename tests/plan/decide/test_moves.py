"""A move never starts a second copy of a key, and never drops the newest data without consent.

Each test deploys the network pay, with the organizations mint and bank, and moves its cluster west from context old to
context new. The layout says which nodes are in west. A drill restores a backup into new while old keeps running. A consent
is a value of --allow-destructive.
"""

from __future__ import annotations

import re
from dataclasses import replace

import pytest

from bevel_tui.network.context_option import use_contexts
from bevel_tui.plan.decide.network_state import describe_as_checks
from bevel_tui.plan.observed import cluster_identities
from bevel_tui.plan.observed.cluster_identities import SYSTEM
from bevel_tui.plan.observed.observed_state import Forbidden
from bevel_tui.plan.observed.stored_records import founding_ref
from bevel_tui.records.errors import Code
from bevel_tui.records.labels import RESTORED, STOPPED, UNFINISHED
from bevel_tui.records.objects import KubeObject
from tests.marks import repeated
from tests.plan.decide.move_model import CLAIM, LAYOUTS, MoveModel, deploy_layout, find_refusal
from tests.sampling import sample_every

DENIED = Forbidden(Code.ACCESS_DENIED, "Denied.")
#: The consent to delete an organization's data is its name, and bank is the organization that moves in these tests.
DELETE_MOVED_ORGANIZATION = {"bank"}
#: The command is refused, and no consent can allow it.
NO_CONSENT_HELPS: set[str] = set()


def list_required_consents(command, *arguments, **options):
    """Assert that a command is refused, and return the ``--allow-destructive`` values that it offers, if any."""
    error = find_refusal(command, *arguments, **options)
    assert error is not None and error.code is Code.DESTRUCTIVE
    return set(re.findall(r"--allow-destructive ([\w/-]+)", error.remedy))


def deploy_and_stop(layout):
    """A network whose nodes in context old are scaled to 0."""
    model = deploy_layout(layout)
    model.scale("old", replicas=0)
    return model


@pytest.mark.parametrize("layout", sample_every(2, LAYOUTS))
def test_the_documented_restore_drill_needs_no_consent(layout):
    model = deploy_layout(layout)
    model.run_restore_drill(model.back_up())
    assert model.clean_up("new").successor is None  # not refused, and nothing has moved


@pytest.mark.parametrize("layout", sample_every(2, LAYOUTS))
def test_the_documented_move_needs_no_consent(layout):
    model = deploy_layout(layout)
    model.move()
    assert model.clean_up("old").successor.uid == "new"


@pytest.mark.parametrize("layout", ["whole-besu", repeated("all-validators"), "all-orderers", repeated("peer")])
@pytest.mark.parametrize("mistake", ["backup-before-stop", "restarted-after-backup", "backup-by-0.7.0"])
def test_an_older_copy_of_unique_data_needs_consent_to_start_and_to_clean_up(layout, mistake):
    model = deploy_layout(layout) if mistake == "backup-before-stop" else deploy_and_stop(layout)
    backups = model.back_up(origins=mistake != "backup-by-0.7.0")
    if mistake != "backup-by-0.7.0":  # the nodes run after the backup; that of 0.7.0 cannot prove that they did not
        model.scale("old", replicas=1)
        model.scale("old", replicas=0)
    model.restore_backups(backups)
    assert list_required_consents(model.deploy_to) == {"older-volume"}
    assert "older-volume" in {effect.code for effect in model.deploy_to(allowed=("older-volume",)).effects}
    owners = {backup.organization for backup in backups}
    assert list_required_consents(model.clean_up) == owners
    assert {notice.code for notice in model.clean_up(allowed=owners).proposal.notices} == {"last-copy-deleted"}


#: layouts in which the nodes that move can fetch all blocks from the nodes that stay
CAN_CATCH_UP = ("member", "one-of-five-validators", "half-of-the-validators")


@pytest.mark.parametrize("layout", CAN_CATCH_UP)
def test_nodes_that_can_catch_up_move_without_their_volumes(layout):
    model = deploy_and_stop(layout)
    model.restore_backups(model.back_up(volumes=False))
    model.deploy_to()
    assert not model.clean_up("old").proposal.notices  # neither refused nor warned about


@pytest.mark.parametrize("layout", [layout for layout in LAYOUTS if layout not in CAN_CATCH_UP])
def test_nodes_that_cannot_catch_up_need_consent_to_move_without_their_volumes(layout):
    model = deploy_and_stop(layout)
    model.restore_backups(model.back_up(volumes=False))
    assert list_required_consents(model.deploy_to) == {"older-volume"}


def deploy_only_validator_and_member_with_blocks():
    model = deploy_layout(layout="only-validator")
    model.height = 100
    model.heights = {"east/bank-bes/member-bank-1": 101}
    return model


def test_the_only_validator_moves_without_consent_if_its_copy_is_known_to_be_current():
    model = deploy_only_validator_and_member_with_blocks()
    assert find_refusal(model.move) is None


def test_the_only_validator_needs_consent_to_move_if_the_old_cluster_is_lost():
    model = deploy_only_validator_and_member_with_blocks()
    model.responding = ("east", "new")
    assert list_required_consents(model.move) == {"old-nodes"}
    assert list_required_consents(model.deploy_to, allowed=("old-nodes",)) == {"older-volume"}


def test_cleanup_of_a_member_needs_consent_if_the_validators_have_lost_their_volumes():
    model = deploy_and_stop(layout="member")
    model.restore_backups(model.back_up(volumes=False))
    model.deploy_to()
    model.delete_objects("east", lambda ref: ref.kind == CLAIM)
    assert list_required_consents(model.clean_up) == DELETE_MOVED_ORGANIZATION


@pytest.mark.parametrize("has_origins", [True, False], ids=["current-backup", "backup-by-0.7.0"])
def test_volumes_left_by_a_drill_need_consent_when_a_newer_backup_is_restored(has_origins):
    model = deploy_layout(layout="whole-besu")
    drill_backups = model.back_up(origins=has_origins)
    model.run_restore_drill(drill_backups)
    model.scale("old", replicas=0)
    assert find_refusal(model.restore_backups, drill_backups) is None  # the same backup again is harmless
    assert list_required_consents(model.restore_backups, model.back_up()) == {"older-volume"}
    model.restore_backups(model.back_up(), allowed=("older-volume",))
    assert list_required_consents(model.deploy_to) == {"older-volume"}


def test_restore_needs_consent_if_a_secret_has_changed_since_the_drill():
    model = deploy_layout(layout="member")
    model.run_restore_drill(model.back_up(volumes=False))
    secret = next(
        each
        for each in model.list_objects("old", "Secret")
        if each.ref in model.objects_in("new") and "nodekey" in each.data
    )
    model.put("old", {**secret, "data": {**secret.data, "certificate": "cmVuZXdlZA=="}})
    model.scale("old", replicas=0)
    assert list_required_consents(model.restore_backups, model.back_up()) == {"older-volume"}


def test_restore_replaces_the_records_of_a_drill():
    model = deploy_layout(layout="member")
    model.run_restore_drill(model.back_up(volumes=False))
    model.scale("old", replicas=0)
    (backup,) = model.back_up()
    model.restore_backups([backup])
    assert KubeObject(model.objects_in("new")[founding_ref("pay")]).annotations[RESTORED] == backup.taken


def test_an_interrupted_restore_resumes_with_a_later_backup():
    model = deploy_layout(layout="whole-besu")
    model.run_restore_drill(model.back_up())
    for claim in model.list_objects("new", CLAIM):
        model.put("new", claim, labels={UNFINISHED: "unfinished"}, annotations={})
    assert find_refusal(model.move) is None


def test_moving_back_needs_consent_until_the_stale_volumes_are_deleted():
    model = deploy_layout(layout="whole-besu")
    model.move()
    assert list_required_consents(model.move, "new", "old") == {"older-volume"}
    model.delete_objects("old", lambda ref: ref.kind == CLAIM)
    model.move("new", "old")
    assert model.clean_up("new").successor.uid == "old"


@pytest.mark.parametrize("context", ["old", "new"])
def test_a_restore_in_the_live_cluster_keeps_its_volumes(context):
    model = deploy_layout(layout="whole-besu")
    backups = model.back_up()
    if context == "new":
        model.move()
    claims = model.list_objects(context, CLAIM)
    model.restore_backups(backups, context)
    assert model.list_objects(context, CLAIM) == claims


def test_the_first_of_three_clusters_can_be_cleaned_up_last():
    model = deploy_layout(layout="whole-besu")
    model.move()
    model.move("new", "third")
    assert not model.clean_up("old").proposal.notices  # neither refused nor warned about


def test_old_node_that_is_not_scaled_down_blocks_the_move_despite_consent():
    model = deploy_layout(layout="member")
    backups = model.back_up()
    assert list_required_consents(model.restore_backups, backups, allowed=("old-nodes",)) == NO_CONSENT_HELPS
    model.run_restore_drill(backups)
    assert list_required_consents(model.deploy_to, allowed=("old-nodes",)) == NO_CONSENT_HELPS


def test_old_node_that_a_backup_has_only_paused_blocks_the_restore():
    model = deploy_and_stop(layout="member")
    model.put("old", model.list_objects("old", "StatefulSet")[0], labels={STOPPED: "1"})  # a backup will restart it
    assert list_required_consents(model.restore_backups, model.back_up()) == NO_CONSENT_HELPS


def test_pods_stuck_in_terminating_need_consent_only_during_the_move():
    model = deploy_and_stop(layout="member")
    model.add_terminating_pod("old")
    for command, arguments in ((model.restore_backups, [model.back_up()]), (model.deploy_to, []), (model.clean_up, [])):
        assert list_required_consents(command, *arguments) == {"old-nodes"}
        command(*arguments, allowed=("old-nodes",))
    assert find_refusal(model.deploy_to) is None


def test_recovery_from_a_silent_cluster_needs_consent_once():
    model = deploy_layout(layout="whole-besu")
    backups = model.back_up()
    model.responding = ("new",)
    warnings = model.restore_backups(backups)
    assert len(warnings) == len(backups)
    assert list_required_consents(model.deploy_to) == {"old-nodes"}
    assert "old-cluster-unchecked" in {effect.code for effect in model.deploy_to(allowed=("old-nodes",)).effects}
    assert find_refusal(model.deploy_to) is None


def test_records_without_keys_do_not_ask_about_the_old_nodes():
    model = deploy_layout(layout="whole-besu")
    backups = model.back_up()
    model.responding = ("new",)
    model.restore_backups(backups)
    model.delete_objects("new", lambda ref: ref.namespace not in (None, "bevel-tui"))
    assert list_required_consents(model.deploy_to) == {"bank", "genesis"}  # only the keys are missing


def test_a_retired_cluster_does_not_vouch_for_the_silent_one_that_followed_it():
    model = deploy_layout(layout="member")
    model.move()
    backups = model.back_up("new")
    model.responding = ("east", "old", "third")
    model.restore_backups(backups, "third")
    assert list_required_consents(model.deploy_to, "third") == {"old-nodes"}


def test_an_old_cluster_that_was_emptied_needs_no_consent():
    model = deploy_layout(layout="member")
    backups = model.back_up()
    model.delete_objects("old", lambda ref: True)
    model.restore_backups(backups)
    assert find_refusal(model.deploy_to) is None


def test_running_nodes_of_a_lost_cluster_are_reported_once_it_responds_again():
    model = deploy_layout(layout="whole-besu")
    backups = model.back_up()
    model.responding = ("new",)
    model.restore_backups(backups)
    model.deploy_to(allowed=("old-nodes",))
    assert not describe_as_checks(model.propose(model.preset("new"), "check"))
    model.responding = ("new", "old")
    (check,) = describe_as_checks(model.propose(model.preset("new"), "check"))
    assert check.summary == "Nodes of network pay are still running in context old"


@pytest.mark.parametrize("kind", ["ConfigMap", "StatefulSet"])
def test_destroy_and_deploy_need_no_access_to_a_retired_cluster(kind):
    model = deploy_layout(layout="whole-besu")
    model.move()
    model.failures["old", kind] = DENIED
    model.stop(model.preset("new"))
    assert find_refusal(model.deploy_to) is None


def test_a_user_who_cannot_read_the_old_cluster_can_accept_the_risks():
    model = deploy_and_stop(layout="whole-besu")
    model.restore_backups(model.back_up())
    model.failures["old", "StatefulSet"] = DENIED
    assert list_required_consents(model.deploy_to) == {"old-nodes", "older-volume"}
    assert find_refusal(model.deploy_to, allowed=("old-nodes", "older-volume")) is None


@pytest.mark.parametrize("lost_kind", ["Secret", CLAIM])
def test_cleanup_needs_consent_to_delete_what_the_new_cluster_has_lost(lost_kind):
    model = deploy_layout(layout="peer")
    model.move()
    model.delete_objects("new", lambda ref: ref.kind == lost_kind)
    assert list_required_consents(model.clean_up) == DELETE_MOVED_ORGANIZATION


@pytest.mark.parametrize("lost_kind", ["Secret", CLAIM])
def test_a_named_retired_cluster_can_be_backed_up_after_the_new_cluster_has_lost_data(lost_kind):
    model = deploy_layout(layout="peer")
    model.move()
    model.delete_objects("new", lambda ref: ref.kind == lost_kind)
    assert [backup.organization for backup in model.back_up(retired_contexts=["old"])] == ["bank"]


@pytest.mark.parametrize("layout", ["whole-besu", "peer"])
@pytest.mark.parametrize("named", [[], ["east"]], ids=["no-context-named", "other-context-named"])
def test_a_backup_refuses_a_retired_cluster_that_was_not_named(layout, named):
    model = deploy_layout(layout)
    model.move()
    error = find_refusal(model.back_up, retired_contexts=named)
    assert error.code is Code.DESTRUCTIVE
    assert "bevel-tui backup pay --context old --as" in error.remedy


def move_after_adding(kind):
    model = deploy_layout(layout="member")
    model.move()
    metadata = {"name": "wallet", "namespace": "bank-bes"}
    model.put("old", {"apiVersion": "v1", "kind": kind, "metadata": metadata, "data": {"key": "a2V5"}})
    return model


def test_cleanup_needs_consent_to_delete_a_volume_that_the_user_added_to_a_namespace():
    assert list_required_consents(move_after_adding(CLAIM).clean_up) == DELETE_MOVED_ORGANIZATION


def test_cleanup_keeps_a_secret_that_the_user_added_to_a_namespace():
    cleanup = move_after_adding("Secret").clean_up()
    assert ("namespace", "bank-bes") not in {(step.kind, step.namespace) for step in cleanup.proposal.removed}
    assert cleanup.leftovers
    assert "wallet" not in {ref.name for ref in cleanup.leftovers}


@pytest.mark.parametrize("accident", ["deleted", "replaced"])
def test_cleanup_needs_consent_to_delete_the_only_copy_of_keystore_passwords(accident):
    model = deploy_layout(layout="corda")
    model.move()
    assert find_refusal(model.clean_up) is None
    (secret,) = [secret for secret in model.list_objects("new", "Secret") if secret.name == "corda-passwords"]
    model.delete_objects("new", lambda ref: ref == secret.ref)
    if accident == "replaced":
        model.put("new", {**secret, "data": dict.fromkeys(secret.data, "b3RoZXI=")})
    assert list_required_consents(model.clean_up) == DELETE_MOVED_ORGANIZATION


def restore_drill_next_to_another_network(node_annotations):
    """Context new has a drill of the bank, and a node of the network staging with these annotations."""
    model = deploy_layout(layout="whole-besu")
    staging = {"name": "staging", "organizations": model.network.organizations[:1]}
    model.deploy(model.preset("new").model_copy(update=staging)).enforce()
    (node,) = model.list_objects("new", "StatefulSet")
    model.put("new", node, annotations=node_annotations)
    model.add_terminating_pod("new")
    model.run_restore_drill(model.back_up()[1:], allowed=("bank",))
    return model


def test_cleanup_ignores_a_node_that_belongs_to_a_release_of_another_network():
    model = restore_drill_next_to_another_network({"meta.helm.sh/release-name": "validator-1"})
    proposal = model.clean_up("new").proposal
    assert {step.namespace for step in proposal.removed if proposal.permit.allows("delete", step.id)} == {"bank-bes"}


def test_cleanup_is_refused_while_a_node_of_unknown_ownership_runs():
    model = restore_drill_next_to_another_network({})
    assert find_refusal(model.clean_up, "new").code is Code.DESTRUCTIVE


@pytest.mark.parametrize(("height", "has_copy"), [(9, True), (0, False), (None, False)])
def test_cleanup_asks_the_validator_of_another_operator(height, has_copy):
    model = deploy_and_stop(layout="member")
    model.restore_backups(model.back_up(volumes=False))
    model.deploy_to()
    model.responding, model.height = ("old", "new"), height
    for record in model.list_objects("old", "ConfigMap"):  # as if this operator had never deployed to east
        homes = cluster_identities.read_homes(record.data)
        if homes.pop("east", None):
            model.put("old", {**record, "data": record.data | cluster_identities.format_homes(homes)})
    if has_copy:
        assert find_refusal(model.clean_up) is None
    else:
        assert list_required_consents(model.clean_up) == DELETE_MOVED_ORGANIZATION


def test_cleanup_does_not_assume_that_the_partners_have_a_joined_chain():
    model = deploy_and_stop(layout="joined")
    model.restore_backups(model.back_up(volumes=False))
    model.deploy_to()
    assert find_refusal(model.clean_up) is None
    for context in ("east", "new"):
        model.delete_objects(context, lambda ref: ref.kind == CLAIM)
    assert list_required_consents(model.clean_up) == DELETE_MOVED_ORGANIZATION


def test_cleanup_needs_consent_if_the_new_cluster_is_not_responding():
    model = deploy_layout(layout="member")
    model.move()
    model.responding = ("old", "east")
    assert list_required_consents(model.clean_up) == DELETE_MOVED_ORGANIZATION


def test_cleanup_keeps_the_gateway_and_needs_consent_if_it_cannot_look_for_external_dns():
    model = deploy_layout(layout="member")
    model.move()
    model.failures["old", "Deployment"] = DENIED
    assert list_required_consents(model.clean_up) == {"dns-records"}
    assert {step.namespace for step in model.clean_up(allowed=("dns-records",)).proposal.removed} == {"bank-bes"}


@pytest.mark.parametrize("is_own_namespace", [True, False], ids=["own-namespace", "foreign-namespace"])
def test_cleanup_finds_keys_that_the_stored_preset_does_not_place_in_the_cluster(is_own_namespace):
    model = deploy_layout(layout="member")
    (backup,) = model.back_up()
    # Add a backup of an organization "late", which joined after the preset was stored.
    namespace = backup.objects[0]
    labels = namespace["metadata"]["labels"] if is_own_namespace else {}
    secret = {
        "apiVersion": "v1",
        "kind": "Secret",
        "metadata": {"name": "keys", "namespace": "late"},
        "data": {"a": "Yg=="},
    }
    objects = ({**namespace, "metadata": {"name": "late", "labels": labels}}, secret)
    model.run_restore_drill([backup, replace(backup, organization="late", objects=objects, volumes=())])
    cleanup = model.clean_up("new")
    assert ("late" in {step.namespace for step in cleanup.proposal.removed}) == is_own_namespace
    assert cleanup.leftovers == (() if is_own_namespace else (KubeObject(secret).ref,))


def test_new_channels_after_losing_the_orderers_also_replace_the_peers():
    model = deploy_layout(layout="all-orderers")
    backups = model.back_up(volumes=False)
    model.height = 7  # the peers have blocks that new orderers would not know
    model.delete_objects("old", lambda ref: ref.namespace == "mint-net")  # mint runs the only orderer
    model.restore_backups(backups, "old")
    assert list_required_consents(model.propose(model.network).enforce) == {"genesis"}
    proposal = model.propose(model.network, allowed=("genesis",))
    assert proposal.error is None
    assert {step.organization for step in proposal.removed} == {"mint", "bank"}


def recover_while_old_cluster_is_unreachable(layout, **backup_options):
    """Deploy a copy in context new while the old cluster is unreachable. Then reconnect that one and stop its nodes."""
    model = deploy_layout(layout)
    backups = model.back_up(**backup_options)
    model.responding = ("east", "new")
    model.restore_backups(backups)
    model.deploy_to(allowed=("old-nodes",))
    model.responding += ("old",)
    model.scale("old", replicas=0)
    return model


@pytest.mark.parametrize("has_origins", [True, False], ids=["current-backup", "backup-by-0.7.0"])
def test_a_deployed_drill_does_not_replace_the_old_cluster_without_consent(has_origins):
    model = recover_while_old_cluster_is_unreachable("whole-besu", origins=has_origins)
    assert list_required_consents(model.restore_backups, model.back_up()) == {"older-volume"}
    assert list_required_consents(model.deploy_to) == {"older-volume"}
    model.deploy_to(allowed=("older-volume",))
    # The consent is needed only once, and it retires the old cluster.
    assert find_refusal(model.deploy_to) is None
    assert list_required_consents(model.deploy_to, "old") == NO_CONSENT_HELPS


def test_a_returning_cluster_is_retired_without_consent_if_another_cluster_confirms_the_recovery():
    model = recover_while_old_cluster_is_unreachable("peer")
    model.deploy_to()
    assert model.search("pay", "old").site.history.successor.uid == "new"


def test_cleanup_does_not_count_empty_volumes_of_another_moved_cluster_as_a_copy():
    model = deploy_and_stop(layout="half-of-the-validators")
    model.scale("east", replicas=0)
    model.restore_backups(model.back_up(volumes=False))
    model.restore(model.network, "east", "third")
    model.delete_objects("third", lambda ref: ref.kind == CLAIM)
    consents = ("older-volume", "lost-data/mint")
    model.deploy_to(preset=use_contexts(model.network, ["west=new", "east=third"]), allowed=consents)
    assert list_required_consents(model.clean_up) == DELETE_MOVED_ORGANIZATION


def move_and_add_database_to_old_cluster():
    model = deploy_layout(layout="whole-besu")
    model.move()
    model.put(
        "old", {"apiVersion": "apps/v1", "kind": "StatefulSet", "metadata": {"name": "db", "namespace": "bank-bes"}}
    )
    return model


def test_other_workloads_in_the_old_cluster_do_not_block_a_deployment():
    model = move_and_add_database_to_old_cluster()
    assert find_refusal(model.deploy_to) is None


def test_another_network_with_the_same_node_names_in_the_old_cluster_does_not_block_a_deployment():
    model = move_and_add_database_to_old_cluster()
    model.deploy_to()
    model.delete_records("old")  # so the nodes there no longer belong to this network
    model.scale("old", replicas=1)
    assert find_refusal(model.deploy_to) is None


def test_the_suggested_backup_command_covers_only_the_old_cluster():
    model = deploy_and_stop(layout="peer")
    model.restore_backups(model.back_up(volumes=False))
    command = "bevel-tui backup pay --context old --as bank --to PUBLIC-KEY --volumes copy"
    assert find_refusal(model.deploy_to).remedy.splitlines()[0].endswith(f": {command}")


def test_a_user_who_cannot_read_cluster_uids_moves_without_consent():
    template = deploy_layout(layout="whole-besu")
    model = MoveModel()
    model.network, model.responding = template.network, template.responding
    model.find_failure = lambda context, question: DENIED if getattr(question, "ref", None) == SYSTEM else None
    model.deploy_to("old")
    model.move()
    assert not model.clean_up("old").proposal.notices  # neither refused nor warned about
    # Even without UIDs, the old cluster is known to be retired.
    assert list_required_consents(model.deploy_to, "old") == NO_CONSENT_HELPS


def test_preset_with_the_old_context_is_offered_no_consent_to_replace_moved_keys():
    model = deploy_layout(layout="all-orderers")
    model.move()
    model.delete_objects("old", lambda ref: ref.namespace == "mint-net")  # mint runs the only orderer
    assert list_required_consents(model.deploy_to, "old") == NO_CONSENT_HELPS
    assert list_required_consents(model.deploy_to, "old", allowed=("genesis",)) == NO_CONSENT_HELPS
