"""What a release's drift asks of a deployment, and how `plan --diff` lists the drift of everything that it owns."""

from __future__ import annotations

from dataclasses import replace

import pytest

from bevel_tui.plan.decide.decision import NOTHING, Decision
from bevel_tui.plan.decide.steps import drift_entries, release_drift
from bevel_tui.plan.observed.release_records import KEPT
from bevel_tui.records import labels
from bevel_tui.records.network import IgnoredField
from bevel_tui.records.steps import CheckStep, NamespaceStep, SecretStep
from tests.plan.decide.steps.step_scenes import (
    EARLIER,
    FORBIDDEN,
    LATER,
    NODE,
    NOON,
    SERVICE,
    SETTINGS,
    TOKEN,
    UPGRADE,
    WORKLOAD,
    Scene,
    cases,
    encode,
    locate,
    locate_record,
    make_object,
    make_pod,
    make_release,
)

LEVEL = (SETTINGS, "data.level", "debug")
STOP = (WORKLOAD, "spec.replicas", 0)
SCALE = (WORKLOAD, "spec.replicas", 2)
TEMPLATE = (WORKLOAD, "spec.template.metadata.labels.app", "other")
NOTE = (WORKLOAD, "metadata.annotations.note", "mine")
SELECTOR = (SERVICE, "spec.selector.app", "other")


def change(*changes, step=NODE, **record):
    scene = Scene()
    scene.install(step, **record)
    for ref, path, value in changes:
        scene.change(ref, path, value, by="kubectl")
    return scene


def read_drift(scene, step=NODE):
    proposal = scene.propose(step)
    return release_drift.read_drift(proposal, step, proposal.running.revisions(step))


@cases(
    ("changes", "description", "is_stopped", "is_template"),
    {
        "none": ([], "", False, False),
        "an annotation that stays": ([NOTE], "", False, False),
        "stopped": ([STOP], "StatefulSet node is scaled to 0", True, False),
        "scaled up": ([SCALE], "StatefulSet node was changed (replicas: 1 -> 2)", False, False),
        "data": ([NOTE, LEVEL], "ConfigMap settings was changed (level: info -> debug)", False, False),
        "template and data": (
            [TEMPLATE, LEVEL],
            "StatefulSet node was changed (template.metadata.labels.app: node -> other)",
            False,
            True,
        ),
        "being deleted": ([(SERVICE, "metadata.deletionTimestamp", NOON)], "Service node is missing", False, False),
    },
)
def test_the_first_manual_change_describes_the_drift(changes, description, is_stopped, is_template):
    drift = read_drift(change(*changes))
    assert release_drift.describe_drift(drift) == description
    assert release_drift.describe_stopped_workload(drift) == (description if is_stopped else "")
    assert release_drift.changes_pod_template(drift) is is_template
    assert [obj.ref for obj in release_drift.list_changed_sources(drift)] == [SETTINGS] * (LEVEL in changes)


@cases(
    ("status", "is_lost", "expected"),
    {
        "deployed": ("deployed", False, [(1, "superseded"), (2, "deployed")]),
        "in progress": ("pending-upgrade", False, [(1, "superseded"), (2, "deployed"), (3, "pending-upgrade")]),
        "ours are gone": ("deployed", True, [(3, "deployed")]),
    },
)
def test_a_finished_manual_revision_is_left_out(status, is_lost, expected):
    scene = change()
    scene.install(NODE, 2)
    scene.install(NODE, 3, status, marks={labels.WRITTEN: "2"}, config={"size": 9})
    if is_lost:
        scene.delete(locate_record(NODE, 1), locate_record(NODE, 2))
    drift = read_drift(scene)
    records = release_drift.omit_manual_revisions(scene.observe().revisions(NODE), drift)
    assert [(record.revision, record.status) for record in records] == expected
    assert release_drift.changes_pod_template(drift)


def list_stale(scene, step=NODE):
    return release_drift.list_stale_workloads(scene.observe(), step, read_drift(scene, step))


@cases(
    ("changes", "pods", "is_stale"),
    {
        "started later": ([LEVEL], [make_pod(WORKLOAD)], True),
        "started in the same second": ([LEVEL], [make_pod(WORKLOAD, started=NOON)], True),
        "start unknown": ([LEVEL], [make_pod(WORKLOAD, started=None)], True),
        "started earlier": ([LEVEL], [make_pod(WORKLOAD, started=EARLIER)], False),
        "not ready": ([LEVEL], [make_pod(WORKLOAD, started=EARLIER, is_ready=False)], True),
        "another workload's pod": ([LEVEL], [make_pod(locate("StatefulSet", "other"))], False),
        "no pod": ([LEVEL], [], False),
        "only metadata": ([(SETTINGS, ("metadata", "labels", labels.MANAGED_BY), "me")], [make_pod(WORKLOAD)], False),
        "deleted": ([LEVEL, (WORKLOAD, "metadata.deletionTimestamp", NOON)], [make_pod(WORKLOAD)], False),
    },
)
def test_a_workload_is_stale_if_a_pod_may_have_read_the_changed_data(changes, pods, is_stale):
    scene = change(*changes)
    scene.put(*pods)
    assert list_stale(scene) == (WORKLOAD,) * is_stale


def test_the_first_change_and_the_last_container_count():
    scene = change(LEVEL, (SETTINGS, "data.added", "1"))
    first, second = scene.observe().get("east", SETTINGS)["metadata"]["managedFields"]
    scene.change(SETTINGS, "metadata.managedFields", [first, {**second, "time": "2026-01-02T00:00:00Z"}])
    scene.put(make_pod(WORKLOAD))
    statuses = [{"state": {"running": {"startedAt": time}}} for time in (EARLIER, LATER)]
    scene.change(locate("Pod", "node-0"), "status.containerStatuses", statuses)
    assert list_stale(scene) == (WORKLOAD,)


def test_a_workload_that_reads_other_data_is_not_stale():
    unread = locate("ConfigMap", "unread")
    step = make_release("node", WORKLOAD, unread)
    scene = change((unread, "data.level", "debug"), step=step)
    scene.put(make_pod(WORKLOAD))
    assert list_stale(scene, step) == ()


IGNORED = "Remove the selector from ignore_drift, and deploy again."
NOT_OURS = "bevel-tui does not repair this release. Restore the selector with the tool that installed it."
PORTS = (SERVICE, "spec.type", "NodePort")
SECOND = locate("StatefulSet", "second")


@cases(
    ("changes", "is_ignored", "is_restored", "remedy"),
    {
        "restored": ([SELECTOR], False, True, None),
        "ignored": ([SELECTOR], True, True, IGNORED),
        "not restored": ([SELECTOR, PORTS], False, False, NOT_OURS),
        "it leads to one of the workloads": ([(SERVICE, "spec.selector.app", "second")], False, False, None),
        "it is being deleted": ([SELECTOR, (SERVICE, "metadata.deletionTimestamp", NOON)], False, False, None),
        "no selector": ([(SERVICE, "spec.selector", {})], False, False, NOT_OURS),
        "the pods' labels were changed": (
            [PORTS, (WORKLOAD, "spec.template.metadata.labels.app", "x")],
            False,
            False,
            None,
        ),
        "no workloads": (
            [SELECTOR, *((ref, "metadata.deletionTimestamp", NOON) for ref in (WORKLOAD, SECOND))],
            False,
            False,
            None,
        ),
        "a workload's selector": ([(WORKLOAD, "spec.selector.matchLabels.app", "other")], False, False, None),
    },
)
def test_a_manual_selector_that_stays_must_lead_to_a_pod(changes, is_ignored, is_restored, remedy):
    step = make_release("node", WORKLOAD, SECOND, SERVICE, SETTINGS)
    scene = change(*changes, step=step)
    if is_ignored:
        scene.network = scene.network.model_copy(
            update={"ignore_drift": (IgnoredField(kind="Service", field="spec.selector"),)}
        )
    error = release_drift.find_broken_service(read_drift(scene, step), is_restored=is_restored)
    assert (error and error.remedy) == remedy


def list_entries(scene, step, decision=NOTHING, **options):
    if step is NODE:
        decision = replace(decision, records=scene.observe().revisions(step))
    additions = drift_entries.describe_drift(scene.propose(step, decisions={step.id: decision}, **options))
    return [(one.kind, one.namespace, one.state, one.field) for one in additions.drift], additions.repairs


def test_a_release_lists_each_kind_of_drift_but_needs_no_separate_repair():
    scene = change()
    scene.upgrade_by_hand(NODE)
    scene.change(SETTINGS, "data", {"added": "1"}, by="kubectl")
    scene.change(SETTINGS, ("metadata", "labels", labels.MANAGED_BY), "me", by="kubectl")
    scene.delete(WORKLOAD)
    scene.model.failures["east", "Service"] = FORBIDDEN
    entries, repairs = list_entries(scene, NODE)
    assert sorted(entries) == [
        ("ConfigMap", "alpha-bes", "added", "data.added"),
        ("ConfigMap", "alpha-bes", "changed", f"metadata.labels.{labels.MANAGED_BY}"),
        ("ConfigMap", "alpha-bes", "removed", "data.level"),
        (drift_entries.RELEASE, "alpha-bes", "revision", ""),
        ("Service", "alpha-bes", "unknown", ""),
        ("StatefulSet", "alpha-bes", "deleted", ""),
    ]
    assert repairs == {}


@cases(
    ("digest", "decision", "options", "is_listed"),
    {
        "ours": ("1111", NOTHING, {}, True),
        "adopted": (KEPT, NOTHING, {}, False),
        "adopted and upgraded": (KEPT, UPGRADE, {}, True),
        "left out": ("1111", NOTHING, {"left_alone": ("alpha",)}, False),
    },
)
def test_drift_is_only_listed_for_a_release_that_the_run_may_change(digest, decision, options, is_listed):
    entries, _ = list_entries(change(LEVEL, marks={labels.DIGEST: digest}), NODE, decision, **options)
    assert entries == [("ConfigMap", "alpha-bes", "changed", "data.level")] * is_listed


SECRET = SecretStep(id="secret", cluster="east", namespace="alpha-bes", name="token", data=(("token", TOKEN),))
SECRET_REF = locate("Secret", "token")
CREATE, UPDATE = Decision("create", ""), Decision("update", "")


def test_steps_without_a_decision_an_object_or_a_connection_have_no_drift():
    steps = (NODE, SECRET, replace(SECRET, id="away", cluster="north"), CheckStep(id="check", cluster="east"))
    decisions = dict.fromkeys((NODE.id, "away", "check"), CREATE)
    assert drift_entries.describe_drift(Scene().propose(*steps, decisions=decisions)).drift == []


@cases(
    ("decision", "options", "is_listed"),
    {
        "established": (CREATE, {}, True),
        "new": (CREATE, {"former": []}, False),
        "edited": (CREATE, {"former": [replace(SECRET, data=())]}, False),
        "not needed": (NOTHING, {}, False),
        "the network is stopped": (CREATE, {"last": {"is_installed": False}}, False),
    },
)
def test_a_missing_object_was_only_deleted_if_it_has_been_in_effect(decision, options, is_listed):
    assert list_entries(Scene(), SECRET, decision, **options) == (
        [("Secret", "alpha-bes", "deleted", "")] * is_listed,
        {},
    )


def test_an_unreadable_object_has_unknown_drift():
    scene = Scene()
    scene.model.failures["east", "Secret"] = FORBIDDEN
    assert list_entries(scene, SECRET) == ([("Secret", "alpha-bes", "unknown", "")], {})


@cases(
    ("decision", "manager", "former", "network", "is_listed"),
    {
        "established": (UPDATE, "", None, "trade", True),
        "edited": (UPDATE, "", [], "trade", False),
        "edited, and changed by hand": (UPDATE, "kubectl", [], "trade", True),
        "it stays": (NOTHING, "kubectl", None, "trade", False),
        "another network's": (UPDATE, "kubectl", None, "other", False),
    },
)
def test_other_data_is_drift_unless_an_edit_explains_it(decision, manager, former, network, is_listed):
    scene = Scene()
    scene.put(make_object(SECRET_REF, {"labels": labels.network_labels(network)}))
    scene.change(SECRET_REF, "data.token", encode("old"), by=manager)
    expected = [("Secret", "alpha-bes", "changed", "data.token")] * is_listed
    assert list_entries(scene, SECRET, decision, former=former) == (expected, {})


@pytest.mark.parametrize("former", [None, []], ids=["established", "new"])
def test_a_namespace_that_has_lost_a_label_is_repaired(former):
    scene = Scene()
    kept = {key: text for key, text in labels.network_labels("trade").items() if key != labels.PART_OF}
    scene.change(locate("Namespace", "alpha-bes", None), "metadata.labels", kept)
    step = NamespaceStep(id="namespace", cluster="east", namespace="alpha-bes")
    assert list_entries(scene, step, former=former) == (
        [("Namespace", "", "removed", f"metadata.labels.{labels.PART_OF}")],
        {"namespace": "a label of Namespace alpha-bes was removed"},
    )
