"""The images that have opened a volume decide which versions may follow, whatever the presets have said."""

from __future__ import annotations

import pytest

from bevel_tui.kubernetes_objects.volume_marks import ANNOTATION, VolumeMark, format_mark, read_mark
from bevel_tui.network.changes.node_effects import NodeChange, list_node_effects

BESU, BEVEL = "docker.io/hyperledger/besu", "ghcr.io/hyperledger/bevel"


def images(*names):
    return frozenset(("main", name) for name in names)


def evaluate(planned, opened=(), possible=()):
    node = NodeChange(
        "id", "alpha", "node-1", "validator", "restart", images(planned), images(*opened), images(*possible)
    )
    return [(effect.code, effect.kind) for effect in list_node_effects([node]) if effect.code != "nodes-restart"]


REFUSED, CONVERTED = ("data-too-new", "risk"), ("data-converted", "warning")
ONE_WAY = ("upgrade", "warning")


@pytest.mark.parametrize(
    ("opened", "planned", "expected"),
    [
        (f"{BESU}:26.8.0", f"{BESU}:23.10.2", REFUSED),
        (f"{BESU}:24.5.1", f"{BESU}:24.5.0", REFUSED),
        (f"{BESU}:26.10.2", "mirror.example.test/team/own-name:26.9.0", REFUSED),
        (f"{BESU}:latest", f"{BESU}:26.6.0", REFUSED),
        (f"{BESU}:24.9.1", f"{BESU}:24.5.1", REFUSED),
        (f"{BESU}:26.11.2", f"{BESU}:26.11.0", REFUSED),
        (f"{BESU}:26.11.2", f"{BESU}:26.11.0-arm64@sha256:abc", REFUSED),
        (f"{BESU}:26.11.2", f"{BESU}@sha256:abc", ONE_WAY),
        (f"{BESU}@sha256:abc", f"{BESU}@sha256:def", ONE_WAY),
        (f"{BESU}:24.1.0", f"{BESU}:23.10.2", ("downgrade", "warning")),
        (f"{BESU}:23.10.2", f"{BESU}:26.8.0", CONVERTED),
        (f"{BESU}:23.10.2", f"{BESU}:our-own-build", CONVERTED),
        (f"{BESU}:24.5.1", f"{BESU}:26.8.0", ONE_WAY),
        (f"{BESU}:23.10.2", f"{BESU}:24.1.0", ("upgrade", "note")),
        (f"{BESU}:26.8.0", "mirror.example.test/hyperledger/besu:26.8.0", None),
        ("docker.io/library/couchdb:3.4.3", f"{BEVEL}-fabric-couchdb:2.5.4", REFUSED),
        ("docker.io/hyperledger/fabric-ca:1.5.22", f"{BEVEL}-fabric-ca:latest", REFUSED),
        (f"{BEVEL}-fabric-ca:latest", "docker.io/hyperledger/fabric-ca:1.5.22", CONVERTED),
        ("docker.io/hyperledger/fabric-peer:3.1.5", f"{BEVEL}-fabric-peer:2.5.4", ("downgrade", "warning")),
        (f"{BEVEL}-corda:4.10", f"{BEVEL}-corda:4.9", REFUSED),
        ("corda/enterprise-zone:1.6-zulu", "corda/enterprise-zone:1.5.9-zulu", REFUSED),
        ("docker.io/library/node:24", "docker.io/library/node:22", None),
    ],
)
def test_the_change_of_an_image_has_its_effect(opened, planned, expected):
    assert evaluate(planned, [opened]) == ([expected] if expected else [])


def test_besu_is_recognized_if_both_images_have_another_name():
    planned, opened = (frozenset({("node-1-besu", f"example.test/node:{tag}")}) for tag in ("26.11.0", "26.11.2"))
    (effect,) = list_node_effects([NodeChange("id", "alpha", "node-1", "validator", "keep", planned, opened)])
    assert (effect.code, effect.kind) == REFUSED


def test_an_image_that_may_have_run_counts():
    assert evaluate(f"{BESU}:26.6.0", [f"{BESU}:26.6.0"], [f"{BESU}:26.10.2"]) == [REFUSED]
    assert evaluate(f"{BESU}:26.10.2", [f"{BESU}:26.6.0"], [f"{BESU}:26.10.2"]) == [CONVERTED]


def test_nodes_with_the_same_fate_share_one_effect():
    nodes = [
        NodeChange(name, "alpha", name, "validator", "restart", images(f"{BESU}:26.10.2"), images(f"{BESU}:26.6.0"))
        for name in "abcd"
    ]
    restart, upgrade = list_node_effects(nodes)
    assert (restart.code, upgrade.code) == ("nodes-restart", "data-converted")
    assert "4 validators" in restart.reason and "4 validators" in upgrade.reason


def make_pod(image, **status):
    return {
        "spec": {"containers": [{"name": "main", "image": image}]},
        "status": {"containerStatuses": [{"name": "main", **status}]},
    }


CHANGING = {"metadata": {"annotations": {ANNOTATION: format_mark(VolumeMark(images("old"), images("new")))}}}


@pytest.mark.parametrize(
    ("pod", "expected"),
    [
        (make_pod("new", state={"waiting": {"reason": "ErrImagePull"}}), VolumeMark(images("old"))),
        (make_pod("old", state={"running": {}}, ready=True), VolumeMark(images("old"))),
        (make_pod("new", state={"waiting": {}}, restartCount=2), VolumeMark(images("old", "new"))),
        (make_pod("new", state={"running": {}}, ready=True), VolumeMark(images("new"))),
        (None, VolumeMark(images("old"), images("new"))),
    ],
)
def test_the_pod_settles_what_may_have_begun(pod, expected):
    assert read_mark(CHANGING, pod) == expected


@pytest.mark.parametrize("text", ["", "[]", '{"opened": 1}', '{"opened": [["a"]], "possible": []}'])
def test_a_damaged_mark_counts_as_unknown(text):
    assert read_mark({"metadata": {"annotations": {ANNOTATION: text}}}, None) is None


def test_the_gravest_of_several_downgrades_counts():
    assert evaluate(f"{BESU}:23.10.2", [f"{BESU}:24.1.0", f"{BESU}:26.10.2"]) == [REFUSED]


def test_a_conversion_that_an_earlier_image_made_is_not_announced_again():
    assert evaluate(f"{BESU}:26.11.2", [f"{BESU}:25.1.0", f"{BESU}:26.11.0"]) == [ONE_WAY]


@pytest.mark.parametrize(
    ("opened", "verb"), [(images("old"), "starts again with its data"), (images(), "starts again")]
)
def test_a_node_is_only_said_to_start_with_its_data_if_it_has_a_volume(opened, verb):
    (effect,) = list_node_effects([NodeChange("id", "alpha", "node-1", "member", "resume", opened=opened)])
    assert (effect.code, effect.reason) == ("nodes-resume", f"alpha/node-1 {verb}")
