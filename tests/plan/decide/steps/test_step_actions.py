"""The action that a deployment or a repair chooses for a release, given Helm's records and the live objects."""

from __future__ import annotations

from dataclasses import replace

import pytest

from bevel_tui.kubernetes_objects.argocd import TRACKING
from bevel_tui.plan.decide.decision import NOTHING, Decision
from bevel_tui.plan.decide.repair_table import RERUN_GENESIS, RESTORE
from bevel_tui.plan.decide.steps.release_digests import release_digest
from bevel_tui.plan.decide.steps.step_actions import choose_actions, inspect_objects
from bevel_tui.plan.observed.cluster_view import ObservedClusterView
from bevel_tui.plan.observed.release_records import KEPT
from bevel_tui.records import labels
from bevel_tui.records.steps import CheckStep, Correction, NamespaceStep, Produced
from tests.plan.decide.steps.step_scenes import (
    CHART,
    EARLIER,
    JOB,
    LATER,
    NODE,
    NOON,
    SERVICE,
    SETTINGS,
    TASK,
    UPGRADE,
    WORKLOAD,
    Scene,
    cases,
    locate,
    locate_record,
    make_handoff,
    make_object,
    make_pod,
    make_release,
)

AS_PLANNED = ("none", "it is installed as planned", True)
WAITING = ("none", "it is installed as planned", False)
ABSENT = ("install", "it is not installed", False)
EDITED = ("upgrade", "its chart, values or handoff files differ from what is installed", False)
LEFT = ("none", "a repair leaves it as it is", True)
UNCHANGED_VALUES = ("none", "its values are unchanged", True)
FAILED_JOB = {"conditions": [{"type": "Failed", "status": "True"}]}
LARGER_NODE = replace(NODE, values={"size": 2})
FASTER = Correction("faster", "It is slow.")
KEYS = locate("Secret", "keys")
READER = make_release("reader", locate("StatefulSet", "reader"))
BROKEN_SERVICE = "Service alpha-bes/node has a manual selector that matches no pod."


def decide(scene, step, *others, **options):
    decisions, _ = choose_actions(scene.propose(*others, step, **options), {})
    return decisions[step.id]


def summarize(decision):
    return decision.action, decision.cause, decision.ready


def damaged(cause):
    return "repair", f"it is installed, but {cause}", False


def install(*steps):
    scene = Scene()
    for step in steps:
        scene.install(step)
    return scene


def install_adopted(network="trade"):
    scene = Scene()
    step = replace(scene.step("east/alpha-bes/validator-1"), decided=("image.besu.tag",))
    scene.install(step, marks={labels.DIGEST: KEPT if network else None, labels.NETWORK: network})
    return scene, step, locate("StatefulSet", "besu-node-validator-1")


def install_task_with_lost_result():
    step = replace(TASK, stores_in=(WORKLOAD,))
    return install(step), step


def test_only_this_operators_steps_in_connected_clusters_get_a_decision():
    steps = (
        NODE,
        NamespaceStep(id="namespace", cluster="east", namespace="new"),
        make_release("foreign", cluster="west", managed=False),
        make_release("away", cluster="south"),
        CheckStep(id="check", cluster="east"),
        make_handoff(SETTINGS, cluster="south", organization="gamma", target_cluster="east", target_object=KEYS),
    )
    decisions, skipped = choose_actions(Scene().propose(*steps, silent=["south"]), {"earlier": UPGRADE})
    actions = {step_id: decision.action for step_id, decision in decisions.items()}
    assert (actions, skipped) == ({NODE.id: "install", "namespace": "create", "handoff": "none"}, set())


def test_deciding_one_step_again_keeps_the_other_decisions():
    earlier = {NODE.id: UPGRADE, TASK.id: UPGRADE}
    decisions, _ = choose_actions(install(NODE, TASK).propose(NODE, TASK), earlier, only=NODE.id)
    assert (summarize(decisions[NODE.id]), decisions[TASK.id]) == (AS_PLANNED, UPGRADE)


def test_an_organization_that_is_left_out_changes_nothing_but_still_sends_its_handoffs():
    other = make_release("node", cluster="west")
    handoff = make_handoff(SETTINGS, target_object=locate("ConfigMap", "copy", "beta-bes"))
    check = CheckStep(id="check", cluster="east", organization="alpha")
    proposal = install(NODE).propose(NODE, TASK, other, handoff, check, left_alone=("alpha",))
    decisions, skipped = choose_actions(proposal, {})
    assert (decisions.pop(NODE.id), decisions.pop(TASK.id), skipped) == (NOTHING, NOTHING, {TASK.id})
    assert {key: one.action for key, one in decisions.items()} == {other.id: "install", "handoff": "create"}


@cases(
    ("kind", "allowed", "is_installed", "expected"),
    {
        "accepted": ("Secret", "keys", True, AS_PLANNED),
        "another name": ("Secret", "other", True, WAITING),
        "not a Secret": ("ConfigMap", "keys", True, WAITING),
        "still to install": ("Secret", "keys", False, ABSENT),
    },
)
def test_a_run_does_not_wait_for_a_node_whose_secret_is_accepted_as_lost(kind, allowed, is_installed, expected):
    step = replace(NODE, produces=(Produced(locate(kind, "keys")), Produced(locate("Secret", "second"))))
    scene = Scene()
    if is_installed:
        scene.install(step)
        scene.change(WORKLOAD, "status.readyReplicas", 0)
    assert summarize(decide(scene, step, allowed=(allowed,))) == expected


@pytest.mark.parametrize(("allowed", "expected"), [((), damaged("Job job is missing")), (("keys",), AS_PLANNED)])
def test_a_deleted_job_runs_again_for_a_missing_product_unless_its_loss_is_accepted(allowed, expected):
    step = replace(TASK, produces=(Produced(KEYS),))
    scene = install(step)
    scene.delete(JOB)
    assert summarize(decide(scene, step, allowed=allowed)) == expected


def test_an_unchanged_release_keeps_its_digest_and_has_nothing_to_restore():
    decision = decide(install(NODE), NODE)
    assert summarize(decision) == AS_PLANNED
    assert (decision.digest, decision.is_unedited) == (release_digest(NODE, CHART.digest, {}), True)
    assert (decision.drift, decision.unrepaired, decision.waits_for_job) == (None, None, False)


def test_a_new_release_is_not_compared_with_handoff_files():
    decision = decide(Scene(), NODE)
    assert (summarize(decision), decision.files, decision.records) == (ABSENT, None, ())


def test_an_edited_release_gets_the_new_digest_and_loses_its_drift_with_the_upgrade():
    scene = install(NODE)
    scene.change(SETTINGS, "data.level", "debug", by="kubectl")
    scene.put(make_pod(WORKLOAD))
    decision = decide(scene, LARGER_NODE, former=[NODE])
    assert (summarize(decision), decision.digest) == (EDITED, release_digest(LARGER_NODE, CHART.digest, {}))
    assert ([obj.ref for obj in decision.drift.drifted], decision.stale_workloads) == ([SETTINGS], (WORKLOAD,))


def test_an_unchanged_release_with_handoff_files_keeps_its_comparison_for_a_later_upgrade():
    step = replace(NODE, files=("files/peers.json",))
    assert [obj.ref for obj in decide(install(step), step).drift.objects] == [WORKLOAD, SERVICE, SETTINGS]


def test_another_networks_release_is_refused():
    scene = Scene()
    scene.install(NODE, marks={labels.NETWORK: "other"})
    assert summarize(decide(scene, NODE)) == ("refuse", "network other installed it with Helm", True)


CHANGES = {
    "not ready": (lambda scene: scene.change(WORKLOAD, "status.readyReplicas", 0), WAITING),
    "deleted": (lambda scene: scene.delete(SERVICE), damaged("Service node is missing")),
    "stopped": (
        lambda scene: scene.change(WORKLOAD, "spec.replicas", 0, by="kubectl"),
        damaged("StatefulSet node is scaled to 0"),
    ),
    "upgraded by hand": (lambda scene: scene.upgrade_by_hand(NODE), damaged("its revision 2 was made by hand")),
}


@cases(("change", "expected"), CHANGES)
@pytest.mark.parametrize("only_repairs", [False, True], ids=["deploy", "repair"])
def test_drift_is_undone_from_helms_record(change, expected, only_repairs):
    scene = install(NODE)
    change(scene)
    decision = decide(scene, NODE, only_repairs=only_repairs)
    if only_repairs and expected == WAITING:
        expected = (*LEFT[:2], False)
    assert (summarize(decision), decision.restores) == (expected, expected[0] == "repair")
    assert decision.located == (None if only_repairs else CHART)
    assert decision.records == scene.observe().revisions(NODE)


def test_a_restoration_deletes_what_a_manual_revision_added_except_for_data():
    extra, claim = locate("Deployment", "extra"), locate("PersistentVolumeClaim", "extra")
    scene = install(NODE)
    scene.install(make_release("node", WORKLOAD, SERVICE, SETTINGS, extra, claim), 2, marks={labels.WRITTEN: "1"})
    assert decide(scene, NODE).extra_objects == (extra,)


def test_a_release_whose_own_revision_is_gone_is_upgraded_again():
    scene = install(NODE)
    scene.upgrade_by_hand(NODE)
    scene.delete(locate_record(NODE))
    decision = decide(scene, NODE)
    cause = "it is installed, but it was upgraded by hand, and Helm no longer has the revision that bevel-tui wrote"
    assert (decision.action, decision.cause, decision.uses_helm) == ("repair", cause, True)
    # a repair has no revision to go back to
    assert summarize(decide(scene, NODE, only_repairs=True)) == LEFT


@pytest.mark.parametrize("only_repairs", [False, True], ids=["deploy", "repair"])
def test_a_failed_job_or_upgrade_takes_helm(only_repairs):
    scene = install(TASK, NODE)
    scene.change(JOB, "status", FAILED_JOB)
    scene.install(NODE, 2, "failed")
    assert summarize(decide(scene, TASK, only_repairs=only_repairs)) == damaged("Job job has failed")
    assert summarize(decide(scene, NODE, only_repairs=only_repairs)) == ("repair", "its last upgrade failed", False)


def test_a_release_that_argo_cd_has_taken_over_is_neither_restored_nor_upgraded():
    scene = install(NODE)
    scene.annotate(WORKLOAD, TRACKING, "ledger:apps/StatefulSet:alpha-bes/node")
    assert summarize(decide(scene, NODE)) == AS_PLANNED

    scene.change(SERVICE, "spec.selector.app", "other", by="kubectl")
    drifted = decide(scene, NODE)
    assert summarize(drifted) == ("none", "Argo CD manages and repairs it", True)
    assert drifted.unrepaired.message == BROKEN_SERVICE

    edited = decide(scene, LARGER_NODE, former=[NODE])
    cause = "Argo CD manages it: make this change in the Git repository that Argo CD syncs from"
    assert (edited.action, edited.cause, edited.digest) == ("refuse", cause, drifted.digest)


def test_a_new_secret_variable_upgrades_a_release_whose_digest_stays():
    step = replace(NODE, env_secret=KEYS)
    decision = decide(install(step), step)
    assert (summarize(decision), decision.digest) == (("upgrade", "a secret in its `env` has changed", False), None)


def test_a_correction_waits_until_it_is_requested():
    corrected = replace(LARGER_NODE, corrections=(FASTER,))
    scene = install(NODE)
    waiting = decide(scene, corrected)
    assert (summarize(waiting), waiting.corrections) == (AS_PLANNED, (FASTER,))
    assert waiting.digest == release_digest(NODE, CHART.digest, {})

    requested = decide(scene, corrected, corrections=True)
    cause = "this version of bevel-tui has corrections for it; its pods may restart for these corrections: faster"
    assert (summarize(requested), requested.digest) == (("upgrade", cause, False), None)
    assert summarize(decide(scene, NODE, corrections=True)) == AS_PLANNED


@cases(
    ("former_patches", "announced"),
    {
        "the edit adds the patch": ((), []),
        "it had the patch": (("besu-keys-once",), ["besu-keys-once"]),
        "no former step": (None, ["besu-keys-once"]),
    },
)
def test_a_patch_that_an_edit_adds_is_no_correction(former_patches, announced):
    edited = replace(LARGER_NODE, patches=("besu-keys-once",))
    former = [TASK] if former_patches is None else [TASK, replace(NODE, patches=former_patches)]
    decision = decide(install(NODE), edited, former=former)
    assert ([one.name for one in decision.corrections], decision.digest) == (announced, None)


@pytest.mark.parametrize("is_outdated", [False, True])
def test_a_job_that_has_lost_its_result_is_only_upgraded_if_its_form_is_outdated(is_outdated):
    scene, step = install_task_with_lost_result()
    today = replace(step, values={"size": 2}) if is_outdated else step
    upgrade = ("upgrade", "its Job must run again because the volume that stored its result was lost", False)
    assert summarize(decide(scene, today)) == (upgrade if is_outdated else AS_PLANNED)


@pytest.mark.parametrize("only_repairs", [False, True], ids=["deploy", "repair"])
def test_a_job_whose_list_of_peers_is_gone_runs_again_and_is_awaited(only_repairs):
    scene = Scene()
    step = scene.step("east/alpha-bes/admit-nodes")
    scene.install(step)
    scene.delete(locate("ConfigMap", "besu-peers"))
    decision = decide(scene, step, only_repairs=only_repairs)
    assert summarize(decision) == ("repair", "ConfigMap besu-peers is missing", False)
    assert (decision.repair.uninstall, decision.waits_for_job) == (True, True)


def test_an_edited_job_is_upgraded_although_its_result_is_gone_too():
    scene = Scene()
    step = scene.step("east/alpha-bes/admit-nodes")
    scene.install(step)
    scene.delete(locate("ConfigMap", "besu-peers"))
    assert summarize(decide(scene, replace(step, values={**step.values, "size": 2}), former=[step])) == EDITED


@pytest.mark.parametrize("only_repairs", [False, True], ids=["deploy", "repair"])
def test_a_genesis_job_that_created_no_genesis_runs_again(only_repairs):
    scene = Scene()
    step = scene.step("east/alpha-bes/genesis")
    scene.model.delete_objects("east", lambda ref: ref.namespace == step.namespace)
    scene.install(step)
    scene.record = None
    assert decide(scene, step, only_repairs=only_repairs).repair is RERUN_GENESIS
    scene.install(step, status="pending-install")
    assert decide(scene, step, only_repairs=only_repairs).cause == "its installation was interrupted"


def test_a_release_waits_for_a_followed_file_whose_source_changes():
    receiver = make_release("receiver", cluster="west")
    handoff = make_handoff(SETTINGS, target_step=receiver.id, target_file="files/level")
    scene = install(NODE)
    scene.install(receiver, files={"files/level": b"info"})
    assert summarize(decide(scene, receiver, NODE, handoff)) == AS_PLANNED
    assert summarize(decide(scene, receiver, LARGER_NODE, handoff, former=[NODE, receiver])) == WAITING


def change_shared_settings(reader=READER, **record):
    scene = install(NODE)
    scene.install(reader, **record)
    scene.change(SETTINGS, "data.level", "debug", by="kubectl")
    scene.put(make_pod(reader.expects[0].ref), cluster=reader.cluster)
    return scene


def test_a_pod_that_has_read_another_releases_changed_config_map_restarts():
    decision = decide(change_shared_settings(), READER, NODE)
    assert summarize(decision) == damaged("StatefulSet reader has read a changed configuration")
    assert (decision.repair, decision.stale_workloads) == (RESTORE, (locate("StatefulSet", "reader"),))


@cases(
    ("reader", "record"),
    {
        "another cluster": (replace(READER, id="west", cluster="west"), {}),
        "another namespace": (make_release("reader", locate("StatefulSet", "reader", "other"), namespace="other"), {}),
        "another network's": (READER, {"marks": {labels.NETWORK: "other"}}),
        "failed": (READER, {"status": "failed"}),
    },
)
def test_other_pods_do_not_restart_for_a_shared_config_map(reader, record):
    assert decide(change_shared_settings(reader, **record), reader, NODE).stale_workloads == ()


def test_an_adopted_release_does_not_restart_for_a_shared_config_map():
    scene, step, workload = install_adopted()
    scene.install(NODE)
    scene.change(SETTINGS, "data.level", "debug", by="kubectl")
    scene.put(make_pod(workload))
    assert summarize(decide(scene, step, NODE)) == UNCHANGED_VALUES


def test_a_config_map_that_is_not_restored_restarts_no_reader():
    scene = change_shared_settings()
    assert summarize(decide(scene, TASK, NODE)) == ABSENT
    scene.annotate(WORKLOAD, TRACKING, "ledger:apps/StatefulSet:alpha-bes/node")
    assert summarize(decide(scene, READER, NODE)) == AS_PLANNED


@cases(
    ("step", "former", "needs_chart"),
    {
        "unchanged": (NODE, NODE, False),
        "new plan": (LARGER_NODE, NODE, True),
        "new plan of a permanent result": (replace(LARGER_NODE, once=True), NODE, False),
        "not installed": (READER, READER, True),
        "lost result": (replace(TASK, stores_in=(WORKLOAD,)), TASK, True),
    },
)
def test_a_repair_only_takes_a_chart_if_restoring_is_not_enough(step, former, needs_chart):
    assert (decide(install(NODE, TASK), step, former=[former], only_repairs=True).located is not None) == needs_chart


def test_a_repair_applies_no_correction():
    scene = install(NODE)
    scene.install(NODE, 2, "failed")
    decision = decide(scene, replace(NODE, corrections=(FASTER,)), only_repairs=True)
    message = "Release alpha-bes/node cannot be repaired in the form in which it was installed."
    assert (decision.action, decision.unrepaired.message) == ("none", message)


def test_a_repair_reports_a_broken_service_of_a_release_that_it_may_not_restore():
    scene = Scene()
    scene.install(NODE, marks={labels.NETWORK: "other"})
    scene.change(SERVICE, "spec.selector.app", "other", by="kubectl")
    decision = decide(scene, NODE, only_repairs=True)
    assert (summarize(decision), decision.unrepaired.message) == (LEFT, BROKEN_SERVICE)


def test_beside_an_unfinished_change_a_repair_installs_and_awaits_nothing():
    scene = install(NODE)
    scene.record = replace(scene.record, is_complete=False)
    scene.change(WORKLOAD, "status.readyReplicas", 0)
    scene.install(READER, status="failed")
    scene.change(READER.expects[0].ref, "spec.replicas", 0, by="kubectl")
    steps = (NamespaceStep(id="namespace", cluster="east", namespace="new"), NODE, TASK, READER)
    decisions, _ = choose_actions(scene.propose(*steps, only_repairs=True), {})
    assert {key: summarize(one) for key, one in decisions.items()} == {NODE.id: LEFT, TASK.id: LEFT, READER.id: LEFT}


@cases(
    ("is_complete", "mark", "path", "action"),
    {
        "taken back": (False, "worked", "spec.template.metadata.labels.app", "none"),
        "no change is unfinished": (True, "worked", "spec.template.metadata.labels.app", "repair"),
        "the change did not reach it": (False, None, "spec.template.metadata.labels.app", "repair"),
        "not the pod template": (False, "worked", "spec.replicas", "repair"),
    },
)
def test_a_repair_does_not_apply_a_failed_change_that_was_taken_back(is_complete, mark, path, action):
    scene = Scene()
    scene.record = replace(scene.record, is_complete=is_complete)
    scene.install(NODE, marks={labels.WORKED_WITH: mark})
    scene.change(WORKLOAD, path, 2, by="kubectl")
    assert decide(scene, NODE, only_repairs=True).action == action


@cases(
    ("network", "path", "value", "expected"),
    {
        "working": ("trade", "status.readyReplicas", 1, UNCHANGED_VALUES),
        "not ready": ("trade", "status.readyReplicas", 0, (*UNCHANGED_VALUES[:2], False)),
        "stopped": ("trade", "spec.replicas", 0, damaged("StatefulSet besu-node-validator-1 is scaled to 0")),
        "being deleted": (
            "trade",
            "metadata.deletionTimestamp",
            NOON,
            damaged("StatefulSet besu-node-validator-1 is being deleted"),
        ),
        "stopped, but never upgraded by us": (None, "spec.replicas", 0, UNCHANGED_VALUES),
    },
)
def test_an_adopted_release_is_only_inspected_once_we_have_upgraded_it(network, path, value, expected):
    scene, step, workload = install_adopted(network)
    scene.change(workload, path, value, by="kubectl" if path == "spec.replicas" else "")
    decision = decide(scene, step)
    assert (summarize(decision), decision.digest) == (expected, KEPT)
    assert (decision.drift is not None) == decision.changes
    assert decide(scene, step, only_repairs=True).action == expected[0]


def test_a_repair_takes_no_chart_for_a_working_adopted_release_and_keeps_its_manual_changes():
    scene, step, _ = install_adopted()
    scene.change(locate("ConfigMap", "besu-node-validator-1-besu-config"), "data.level", "debug", by="kubectl")
    records = scene.observe().revisions(step)
    assert decide(scene, step, former=[], only_repairs=True) == Decision(*LEFT, records=records)


@cases(("version", "action", "ready"), {"same chart": ("1.0.0", "upgrade", False), "other": ("0.9.0", "refuse", True)})
def test_an_edit_of_an_adopted_release_needs_its_chart_version(version, action, ready):
    scene, step, workload = install_adopted()
    older = {**step.values, "image": {"besu": {"tag": "1"}}}
    scene.install(
        step, marks={labels.DIGEST: KEPT}, chart={"metadata": {"version": version}}, config={"image": older["image"]}
    )
    scene.change(workload, "spec.replicas", 0, by="kubectl")
    decision = decide(scene, step)
    assert (decision.action, decision.ready) == (action, ready)


def test_a_new_release_of_an_adopted_organization_is_installed():
    scene = Scene()
    assert summarize(decide(scene, replace(NODE, decided=()))) == ABSENT


PRODUCER = make_release("producer", JOB, WORKLOAD, SETTINGS, produces=(Produced(KEYS), Produced(SETTINGS)))
CLAIM = locate("PersistentVolumeClaim", "data")


@cases(
    ("change", "fields", "expected"),
    {
        "intact": (lambda _: None, {}, ("", True)),
        "finished Job deleted": (lambda scene: scene.delete(JOB), {}, ("", True)),
        "finished Job being deleted": (
            lambda scene: scene.change(JOB, "metadata.deletionTimestamp", LATER),
            {},
            ("", True),
        ),
        "product deleted": (lambda scene: scene.delete(KEYS), {}, ("", False)),
        "Job and product deleted": (lambda scene: scene.delete(JOB, KEYS), {}, ("Job job is missing", False)),
        "Job failed": (lambda scene: scene.change(JOB, "status", FAILED_JOB), {}, ("Job job has failed", False)),
        "not a Job failed": (lambda scene: scene.change(SETTINGS, "status", FAILED_JOB), {}, ("", True)),
        "Job running": (lambda scene: scene.change(JOB, "status", {}), {}, ("", False)),
        "later Job running": (lambda scene: scene.change(JOB, "status", {}), {"later": (JOB,)}, ("", True)),
        "workload deleted": (lambda scene: scene.delete(WORKLOAD), {}, ("StatefulSet node is missing", False)),
        "being deleted": (
            lambda scene: scene.change(WORKLOAD, "metadata.deletionTimestamp", EARLIER),
            {},
            ("StatefulSet node is being deleted", False),
        ),
        "awaited object missing": (lambda _: None, {"awaits": (CLAIM,)}, ("", False)),
    },
)
def test_inspecting_a_release_finds_damage_and_readiness(change, fields, expected):
    scene = install(PRODUCER)
    scene.put(make_object(KEYS))
    change(scene)
    running = scene.observe()
    step = replace(PRODUCER, **fields)
    assert inspect_objects(ObservedClusterView(running, "east"), step, running.revisions(step)) == expected


def test_an_object_that_only_todays_chart_has_is_not_missing():
    running = install(make_release("node", WORKLOAD, SETTINGS)).observe()
    cluster = ObservedClusterView(running, "east")
    assert inspect_objects(cluster, NODE, running.revisions(NODE)) == ("", True)
    assert inspect_objects(cluster, NODE) == ("Service node is missing", False)
