"""Whether a change starts, replaces or stops pods. The stop rule and the test of new images rely on these answers."""

import pytest

from bevel_tui.kubernetes_objects.comparison import FieldChange
from bevel_tui.network.changes.node_effects import NodeChange
from bevel_tui.plan.decide.decision import NewImages
from bevel_tui.plan.decide.effects.new_images import list_new_images, select_pull_fields
from bevel_tui.plan.decide.effects.object_change import list_lost_fields, replaces_pods, starts_pods, stops_pods
from bevel_tui.records.objects import PodSpec
from tests.plan.decide.effects.plain_objects import make_change, make_object, make_stateful_set

OLD = make_stateful_set()
NEW = make_stateful_set(image="node:2")
SCALED_DOWN = make_stateful_set(replicas=0)
SCALED_UP = make_stateful_set(replicas=2)
RESTARTED = make_stateful_set(pod_annotations={"kubectl.kubernetes.io/restartedAt": "then"})
SETTINGS = make_object("ConfigMap", "settings")
IMAGE_EDIT = FieldChange(("spec", "template", "spec", "containers", "[node]", "image"), "node:1", "node:2")
REPLICAS_EDIT = FieldChange(("spec", "replicas"), 1, 2)


@pytest.mark.parametrize(
    ("change", "expected"),
    [
        pytest.param(make_change(OLD, OLD), set(), id="unchanged"),
        pytest.param(make_change(None, OLD), {starts_pods}, id="created"),
        pytest.param(make_change(None, SCALED_DOWN), set(), id="created without pods"),
        pytest.param(make_change(SCALED_DOWN, NEW), {starts_pods}, id="scaled up from zero"),
        pytest.param(make_change(OLD, SCALED_UP), set(), id="scaled up further"),
        pytest.param(make_change(SCALED_UP, OLD), {stops_pods}, id="scaled down"),
        pytest.param(make_change(OLD, None), {stops_pods}, id="deleted"),
        pytest.param(make_change(SCALED_DOWN, None), set(), id="deleted without pods"),
        pytest.param(make_change(None, None, installed=OLD), set(), id="already deleted"),
        pytest.param(make_change(OLD, NEW), {replaces_pods, stops_pods}, id="new template"),
        pytest.param(make_change(OLD, OLD, deletes_pods=True), {replaces_pods, stops_pods}, id="pods deleted"),
        pytest.param(make_change(None, OLD, adopts_pods=True), {starts_pods, replaces_pods, stops_pods}, id="adopted"),
        pytest.param(make_change(OLD, NEW, has_same_template=True), set(), id="a webhook made the difference"),
        pytest.param(
            make_change(RESTARTED, OLD, has_same_template=True),
            {replaces_pods, stops_pods},
            id="annotation of a restart lost",
        ),
        pytest.param(
            make_change(RESTARTED, RESTARTED, has_same_template=True), set(), id="annotation of a restart kept"
        ),
        pytest.param(
            make_change(NEW, OLD, has_same_template=True, manual=[REPLICAS_EDIT, IMAGE_EDIT]),
            {replaces_pods, stops_pods},
            id="manual image lost",
        ),
        pytest.param(
            make_change(SCALED_UP, OLD, has_same_template=True, manual=[REPLICAS_EDIT]),
            {stops_pods},
            id="manual replicas lost",
        ),
        pytest.param(make_change(None, SETTINGS), set(), id="another kind created"),
        pytest.param(make_change(SETTINGS, None), set(), id="another kind deleted"),
        pytest.param(make_change(SETTINGS, SETTINGS, deletes_pods=True), set(), id="another kind has no pods"),
    ],
)
def test_what_a_change_does_to_the_pods(change, expected):
    assert {rule for rule in (starts_pods, replaces_pods, stops_pods) if rule(change)} == expected


@pytest.mark.parametrize(
    ("installed", "after", "lost"),
    [
        pytest.param(OLD, OLD, [IMAGE_EDIT, REPLICAS_EDIT], id="both undone"),
        pytest.param(OLD, NEW, [REPLICAS_EDIT], id="the preset adopts one"),
        pytest.param(OLD, None, [IMAGE_EDIT, REPLICAS_EDIT], id="object deleted"),
        pytest.param(None, NEW, [IMAGE_EDIT, REPLICAS_EDIT], id="no manifest"),
    ],
)
def test_a_manual_change_is_lost_unless_the_result_has_its_value(installed, after, lost):
    change = make_change(NEW, after, installed=installed, manual=[IMAGE_EDIT, REPLICAS_EDIT])
    assert list_lost_fields(change) == lost


def list_images_of_node(*changes):
    node = NodeChange(
        "east/alpha-bes/node", "alpha", "node", "peer", "restart", workloads=(make_change(OLD, OLD).place,)
    )
    return list(list_new_images(changes, [node]))


def test_only_the_images_that_a_node_lacks_are_tested():
    pod = {
        "initContainers": [{"name": "init", "image": "init:2", "imagePullPolicy": "Always"}],
        "containers": [{"name": "node", "image": "node:1"}],
        "serviceAccountName": "node",
    }
    change = make_change(OLD, make_stateful_set(template={"spec": pod}))
    assert list_images_of_node(change) == [
        NewImages("east/alpha-bes/node", "east", change.ref, {"init:2": "Always"}, {"serviceAccountName": "node"})
    ]


@pytest.mark.parametrize(
    "change",
    [
        pytest.param(make_change(OLD, NEW, cluster="west"), id="not a node"),
        pytest.param(make_change({**OLD, "status": {}}, NEW), id="not ready"),
        pytest.param(make_change(OLD, NEW, has_same_template=True), id="pods stay"),
        pytest.param(make_change(OLD, OLD, deletes_pods=True), id="same image"),
    ],
)
def test_no_image_is_tested_unless_a_ready_node_stops_for_it(change):
    assert list_images_of_node(change) == []


@pytest.mark.parametrize(
    ("spec", "expected"),
    [
        pytest.param(
            {"nodeSelector": {"a": "b"}, "tolerations": [], "hostname": "a"},
            {"nodeSelector": {"a": "b"}},
            id="placement",
        ),
        pytest.param(
            {"affinity": {"nodeAffinity": {"a": "b"}, "podAntiAffinity": {"c": "d"}}},
            {"affinity": {"nodeAffinity": {"a": "b"}}},
            id="node affinity",
        ),
        pytest.param({"affinity": {"podAntiAffinity": {"c": "d"}}}, {}, id="pod affinity"),
        pytest.param(
            {"securityContext": {"runAsNonRoot": True, "runAsUser": 7}},
            {"securityContext": {"runAsNonRoot": True, "runAsUser": 7}},
            id="restricted",
        ),
        pytest.param({"securityContext": {"runAsUser": 0}}, {}, id="root"),
    ],
)
def test_the_test_pod_copies_only_what_affects_a_pull(spec, expected):
    assert select_pull_fields(PodSpec(spec)) == expected
