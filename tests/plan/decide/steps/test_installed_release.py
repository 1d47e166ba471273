"""Telling an edit of an installed release from a correction, and the digests and stamps that this relies on."""

from __future__ import annotations

from dataclasses import replace

from bevel_tui.plan.decide.steps.applied_releases import AppliedPlans
from bevel_tui.plan.decide.steps.installed_release import REVISED_CHART, Comparison, compare_release
from bevel_tui.plan.decide.steps.release_digests import digest_plan, release_digest
from bevel_tui.plan.decide.steps.secret_variables import STAMP_VARIABLE, add_stamp, has_old_secrets, stamp_secret
from bevel_tui.records import labels
from bevel_tui.records.release_revision import Record
from bevel_tui.records.steps import ClusterFact, Correction, ObjectValue, SecretStep, SecretValue
from tests.plan.decide.steps.step_scenes import (
    CHART,
    JOB,
    NODE,
    SETTINGS,
    TASK,
    TOKEN,
    WORKLOAD,
    Scene,
    cases,
    encode,
    locate,
    locate_record,
    make_object,
    make_release,
)

OUTDATED = Comparison("old", is_unedited=True, is_outdated=True)
REVISED = replace(OUTDATED, corrections=(REVISED_CHART,))
#: stands for the comparison of an edited release, which has today's digest
EDITED = None
OWN = replace(NODE, origin="own")
FASTER = Correction("faster", "It is slow.")
OTHER_VALUES = {"config": {"size": 0}}
OTHER_TEMPLATES = {"marks": {labels.PATCHED: "other"}}
OTHER_CHART = {"marks": {labels.CHART: "2222"}}
KEYS = locate("Secret", "keys")


def install_outdated(step, marks=None, **content):
    scene = Scene()
    scene.install(step, marks={labels.DIGEST: "old", **(marks or {})}, **content)
    return scene


def compare(scene, step, *, is_known=True, chart=CHART, files=()):
    """`is_known` means that the release is known to have received today's plan."""
    proposal = scene.propose(step, former=[step] if is_known else [])
    files = None if files is None else dict(files)
    return compare_release(AppliedPlans(proposal), step, proposal.running.revisions(step), chart, files)


def edited(step, files=()):
    return Comparison(release_digest(step, CHART.digest, dict(files)))


@cases(
    ("step", "is_known", "record", "expected"),
    {
        "known, only the digest differs": (NODE, True, {}, OUTDATED),
        "known, other values": (NODE, True, OTHER_VALUES, REVISED),
        "known, other templates": (NODE, True, OTHER_TEMPLATES, REVISED),
        "known, no digest of the templates": (NODE, True, {"marks": {labels.PATCHED: None}}, REVISED),
        "known, no digest": (NODE, True, {"marks": {labels.DIGEST: None}}, EDITED),
        "known, other chart": (NODE, True, OTHER_CHART, EDITED),
        "known, no digest of the chart": (NODE, True, {"marks": {labels.CHART: None}}, OUTDATED),
        "known, other generated chart": (OWN, True, OTHER_CHART, OUTDATED),
        "known Job, other values": (TASK, True, OTHER_VALUES, OUTDATED),
        "unknown, only the digest differs": (NODE, False, {}, OUTDATED),
        "unknown, other values": (NODE, False, OTHER_VALUES, EDITED),
        "unknown, other templates": (NODE, False, OTHER_TEMPLATES, EDITED),
        "unknown, other generated templates": (OWN, False, OTHER_TEMPLATES, REVISED),
        "unknown Job, other values": (TASK, False, OTHER_VALUES, EDITED),
        "unknown Job, other templates": (TASK, False, OTHER_TEMPLATES, OUTDATED),
        "unknown Job, other pod policy": (
            TASK,
            False,
            {"config": {"size": 1, "global": {"podPolicy": {"a": 1}}}},
            OUTDATED,
        ),
    },
)
def test_a_release_with_another_digest_is_only_edited_if_an_input_has_changed(step, is_known, record, expected):
    assert compare(install_outdated(step, **record), step, is_known=is_known) == (expected or edited(step))


@cases(
    ("record", "corrections"),
    {
        "the same": ({}, ()),
        "values that Helm has normalized": (OTHER_VALUES, ()),
        "no digest of the templates": ({"marks": {labels.PATCHED: None}}, ()),
        "another label for the chart": (OTHER_CHART, ()),
        "other templates": (OTHER_TEMPLATES, (REVISED_CHART,)),
    },
)
def test_a_release_with_todays_digest_is_unedited(record, corrections):
    scene = Scene()
    scene.install(NODE, **record)
    assert compare(scene, NODE) == replace(edited(NODE), is_unedited=True, corrections=corrections)


def test_a_placeholder_chart_is_no_other_chart():
    assert compare(install_outdated(NODE, **OTHER_CHART), NODE, chart=replace(CHART, is_placeholder=True)) == OUTDATED


def test_a_corrupt_record_counts_as_edited():
    scene = install_outdated(NODE)
    scene.change(locate_record(NODE), "data.release", "")
    assert compare(scene, NODE) == edited(NODE)


def test_another_handoff_file_is_an_edit():
    scene = install_outdated(NODE, files={"peers": b"old"})
    assert compare(scene, NODE, files={"peers": b"old"}) == OUTDATED
    assert compare(scene, NODE, files={"peers": b"new"}) == edited(NODE, {"peers": b"new"})


@cases(
    ("step", "record", "expected"),
    {
        "other values": (TASK, OTHER_VALUES, EDITED),
        "the same values": (TASK, {}, OUTDATED),
        "beside a node": (make_release("node", JOB, WORKLOAD), OTHER_VALUES, REVISED),
    },
)
def test_an_unfinished_job_gets_any_new_values(step, record, expected):
    scene = install_outdated(step, **record)
    scene.change(JOB, "status", {})
    assert compare(scene, step) == (expected or edited(step))


def test_a_named_correction_explains_the_difference():
    step = replace(NODE, corrections=(FASTER,))
    assert compare(install_outdated(NODE, **OTHER_VALUES), step) == replace(OUTDATED, corrections=(FASTER,))


def test_a_required_correction_does_not_wait():
    step = replace(
        NODE, chart="haproxy-ingress", values={"controller": {"extraArgs": {"disable-config-keywords": "*"}}}
    )
    defect = "it needs the correction gateway-snippets"
    assert compare(install_outdated(step, config={}), step) == replace(edited(step), defect=defect)
    assert compare(install_outdated(step), step) == OUTDATED

    scene = Scene()
    scene.install(step, config={})
    assert compare(scene, step) == replace(edited(step), is_unedited=True)


def test_only_a_deployed_newest_revision_with_its_files_gets_a_digest():
    step = replace(NODE, corrections=(FASTER,))
    assert compare(install_outdated(NODE, status="failed"), step) == Comparison()
    scene = install_outdated(NODE)
    assert compare(scene, step, files=None) == Comparison(corrections=(FASTER,))
    scene.install(NODE, 2, "failed")
    assert compare(scene, step) == Comparison(corrections=(FASTER,))


def test_our_permanent_result_is_never_edited():
    step = replace(TASK, once=True)
    assert compare(install_outdated(step, **OTHER_CHART), step) == Comparison("old", is_unedited=True)
    assert compare(install_outdated(step, {labels.CHART: "2222", labels.NETWORK: "other"}), step) == edited(step)


@cases(
    ("installed", "planned", "is_equal"),
    {
        "a secret": ("new", TOKEN, True),
        "an old secret": ("old", TOKEN, False),
        "a fact of the cluster": ("csi", ClusterFact("provisioner"), True),
        "an object's value": ("info", ObjectValue(SETTINGS, "level", ".*"), True),
        "a missing object": ("info", ObjectValue(locate("ConfigMap", "missing"), "level", ".*"), False),
        "an empty mapping": (None, {}, True),
        "text for a mapping": ("text", {}, False),
        "a mapping for text": ({}, "text", False),
        "one of two keys": ({"a": 1, "b": 1}, {"a": 1, "b": 2}, False),
        "a list": ([1, "csi"], (1, ClusterFact("provisioner")), True),
        "one of two items": ([1, 2], [1, 3], False),
        "a longer list": ([1, 2], [1], False),
        "a number for a list": (1, [1], False),
        "a list for a number": ([1], 1, False),
    },
)
def test_values_are_compared_as_helm_would_get_them(installed, planned, is_equal):
    step = replace(NODE, values={"value": planned})
    assert compare(install_outdated(step, config={"value": installed}), step, is_known=False).is_unedited is is_equal


@cases(
    ("step", "change", "is_edit"),
    {
        "a value": (NODE, {"values": {"size": 2}}, True),
        "an incidental value": (replace(NODE, incidental_values=("size",)), {"values": {"size": 2}}, False),
        "a patch": (NODE, {"patches": ("new",)}, True),
        "an incidental patch": (NODE, {"patches": ("new",), "incidental_patches": ("new",)}, False),
        "a Job's patch": (TASK, {"patches": ("new",)}, False),
        "a file": (NODE, {"files": ("new",)}, True),
        "an incidental file": (NODE, {"files": ("new",), "incidental_files": ("new",)}, False),
        "the pod policy": (
            replace(NODE, values={"global": {"podPolicy": 1}}),
            {"values": {"global": {"podPolicy": 2}}},
            True,
        ),
        "a Job's pod policy": (
            replace(TASK, values={"global": {"podPolicy": 1}}),
            {"values": {"global": {"podPolicy": 2}}},
            False,
        ),
    },
)
def test_the_digest_of_a_plan_only_changes_with_an_edit(step, change, is_edit):
    assert (digest_plan(step) != digest_plan(replace(step, **change))) is is_edit


def test_each_placeholder_has_a_digest_of_its_own():
    placeholders = [TOKEN, SecretValue(env="OTHER"), ClusterFact("server"), ObjectValue(SETTINGS, "level", ".*")]
    values = [*placeholders, *map(str, placeholders)]
    digests = {release_digest(replace(NODE, values={"list": [value]}), "", {}) for value in values}
    assert len(digests) == len(values)


SOURCE = SecretStep(id="source", cluster="east", name="keys", data=(("token", TOKEN),))


@cases(
    ("source", "is_ours", "stamped", "expected"),
    {
        "the preset has a new value": (SOURCE, True, "old", True),
        "the stamp has the preset's value": (SOURCE, True, "new", False),
        "the user's Secret stays": (SOURCE, False, "old", False),
        "the user has changed it": (SOURCE, False, "older", True),
        "another Secret's step": (replace(SOURCE, name="other"), True, "old", False),
        "a step that it does not need": (replace(SOURCE, id="other"), True, "old", False),
    },
)
def test_a_release_has_old_secrets_if_its_stamp_differs_from_what_the_secret_will_hold(
    source, is_ours, stamped, expected
):
    scene = Scene()
    secret = make_object(
        KEYS, {"labels": labels.network_labels("trade") if is_ours else {}}, data={"token": encode("old")}
    )
    scene.put(secret)
    step = replace(NODE, env_secret=KEYS, needs=(SOURCE.id, TASK.id))
    record = Record(1, "deployed", "", env_stamp=stamp_secret({**secret, "data": {"token": encode(stamped)}}))
    assert has_old_secrets(scene.propose(source, TASK, step), step, record) is expected


def test_a_release_whose_secret_is_missing_gets_a_new_one():
    record = Record(1, "deployed", "", env_stamp=stamp_secret({}))
    assert has_old_secrets(Scene().propose(), replace(NODE, env_secret=KEYS), record)


def test_only_the_containers_that_read_the_secret_get_its_stamp():
    plain = {"name": "LEVEL", "value": "info"}
    own, other = ({"name": "TOKEN", "valueFrom": {"secretKeyRef": {"name": name}}} for name in ("keys", "other"))
    values = {"global": {"podPolicy": {"variables": {"main": [plain, own], "proxy": [other]}}}}
    variables = {"main": [plain, own, {"name": STAMP_VARIABLE, "value": "1"}], "proxy": [other]}
    assert add_stamp(values, "keys", "1") == {"global": {"podPolicy": {"variables": variables}}}
