"""An adopted release keeps its values, except for those that the preset controls, and only changes if that is safe."""

from __future__ import annotations

from dataclasses import replace

import pytest

from bevel_tui.kubernetes_objects.argocd import TRACKING
from bevel_tui.plan.chart_manifests import manifests
from bevel_tui.plan.decide.decision import NOTHING
from bevel_tui.plan.decide.steps.adopted_release_values import decide_adopted_release, keeps_values, list_kept_secrets
from bevel_tui.plan.decide.steps.gitops_releases import running_tags
from bevel_tui.plan.observed import argocd_applications
from bevel_tui.plan.observed.cluster_view import ObservedClusterView
from bevel_tui.plan.observed.installed_values import FLUX_NAME
from bevel_tui.plan.observed.release_records import KEPT
from bevel_tui.platforms.common.release_steps import POD_PLACEMENT
from bevel_tui.records import labels
from bevel_tui.records.errors import BevelError
from bevel_tui.records.release_revision import Record
from bevel_tui.records.steps import ObjectRef
from tests.plan.decide.steps.step_scenes import NODE, Scene, cases, locate, locate_record, make_object, make_release

TAG = "image.besu.tag"
CHANGE = f"{TAG} from 1 to 2"
WORKLOAD = locate("StatefulSet", "besu-node-validator-1")
OURS = {labels.DIGEST: KEPT}
THEIRS = {labels.DIGEST: None, labels.NETWORK: None, labels.WRITTEN: None}
UNCHANGED = ("none", "its values are unchanged")


def with_tag(tag, **more):
    return {"image": {"besu": {"tag": tag}}, **more}


def adopt(**values):
    step = Scene().step("east/alpha-bes/validator-1")
    return replace(
        step, decided=(TAG, "unset"), values=with_tag("2", **values), patches=("version-besu-apis", "besu-keys-once")
    )


def decide(scene, step, *others):
    proposal = scene.propose(*others, step)
    cluster = ObservedClusterView(proposal.running, "east")
    return decide_adopted_release(proposal, cluster, step, proposal.running.revisions(step), "1.0.0")


def summarize(decision):
    return decision.repair and decision.repair.action, decision.cause


@cases(
    ("decided", "digests", "expected"),
    {
        "new": ((), [], True),
        "another tool's": ((), [None], True),
        "upgraded by us": ((), [KEPT], True),
        "installed by us before the adoption": ((), ["1111"], False),
        "not adopted": (None, [None], False),
    },
)
def test_only_an_adopted_release_that_we_did_not_install_keeps_its_values(decided, digests, expected):
    records = tuple(Record(1, "deployed", "", digest) for digest in digests)
    assert keeps_values(replace(NODE, decided=decided), records) is expected


@cases(
    ("record", "expected"),
    {
        "the same tag": ({"config": with_tag("2", unset="theirs")}, UNCHANGED),
        "the same tag as a number": ({"config": with_tag(2)}, UNCHANGED),
        "another tag": ({}, ("upgrade", f"the preset changes {CHANGE}")),
        "Flux": (
            {"manifest": FLUX_NAME},
            (None, f"Flux manages it: change {CHANGE} in the Git repository that Flux syncs from"),
        ),
        "an export": (
            {"config": {**with_tag("1"), "global": {"podPolicy": {}}}},
            (
                None,
                f"it was installed from a bevel-tui export: to change {CHANGE}, export the preset again and apply the result",
            ),
        ),
        "another chart version": (
            {"chart": {"metadata": {"version": "0.9.0"}}},
            (
                None,
                "it uses chart version 0.9.0, and replacing that with 1.0.0 would change more "
                f"than {CHANGE}; upgrade it with the charts that were used to install it",
            ),
        ),
    },
)
@cases(("marks", "is_ours"), {"theirs": (THEIRS, False), "ours": (OURS, True)})
def test_an_adopted_release_is_only_upgraded_if_nothing_else_would_change(record, expected, marks, is_ours):
    scene, step = Scene(), adopt()
    scene.install(step, marks=marks, **({"config": with_tag("1")} | record))
    decision = decide(scene, step)
    assert (summarize(decision), decision.installed_here) == (expected, is_ours and expected[0] is not None)


@cases(
    ("marks", "status", "expected", "password"),
    {
        "their failed upgrade": (THEIRS, "failed", UNCHANGED, "running"),
        "their running upgrade": (
            THEIRS,
            "pending-upgrade",
            ("refuse", "another tool has an unfinished operation on it (pending-upgrade)"),
            "running",
        ),
        "our failed upgrade": (OURS, "failed", ("repair", "its last upgrade failed"), "newest"),
        "our interrupted upgrade": (OURS, "pending-upgrade", ("repair", "its upgrade was interrupted"), "newest"),
    },
)
def test_only_our_own_unfinished_upgrade_is_repeated(marks, status, expected, password):
    scene, step = Scene(), adopt()
    scene.install(step, marks=THEIRS, config=with_tag("2", password="running"))
    scene.install(step, 2, status, marks=marks, config=with_tag("2", password="newest"))
    decision = decide(scene, step)
    assert (summarize(decision), decision.step.values) == (expected, with_tag("2", password=password))


@pytest.mark.parametrize("placement", [{}, {"global": {"placement": {"nodeSelector": {"pool": "ledger"}}}}])
def test_an_upgrade_only_adds_the_presets_values_and_the_patches_that_they_need(placement):
    scene, step = Scene(), adopt(size=2, **placement)
    scene.install(step, marks=THEIRS, config=with_tag("1", size=1))
    form = decide(scene, step).step
    assert form.values == with_tag("2", size=1, **placement)
    assert form.patches == ("version-besu-apis", *([POD_PLACEMENT] if placement else []))


def test_unreadable_values_are_an_error():
    scene, step = Scene(), adopt()
    scene.install(step, marks=THEIRS)
    scene.change(locate_record(step), "data.release", "")
    with pytest.raises(BevelError, match="The values of release alpha-bes/validator-1 cannot be read"):
        decide(scene, step)


def render_workload(step, tag):
    (workload,) = (obj for obj in manifests(replace(step, values=with_tag(tag))) if obj["kind"] == "StatefulSet")
    return workload


@cases(
    ("metadata", "tag", "expected"),
    {
        "Argo CD": ({"annotations": {TRACKING: "ledger:"}}, "2", ("none", "Argo CD manages it")),
        "Argo CD, another tag": (
            {"annotations": {TRACKING: "ledger:"}},
            "1",
            (None, f"Argo CD manages it: change {CHANGE} in the Git repository that Argo CD syncs from"),
        ),
        "another tool": ({}, "1", (None, f"another tool installed it: change {CHANGE} with that tool")),
    },
)
def test_a_release_without_helm_records_is_compared_by_its_images(metadata, tag, expected):
    scene, step = Scene(), adopt()
    scene.delete(locate_record(step))
    scene.put(make_object(WORKLOAD, metadata, spec=render_workload(step, tag)["spec"]))
    assert summarize(decide(scene, step)) == expected


def test_a_running_tag_is_only_read_from_the_container_that_the_value_sets():
    step = adopt()
    live = make_object(WORKLOAD, spec=render_workload(step, "1")["spec"])
    live["spec"]["template"]["spec"]["containers"].append({"name": "sidecar", "image": "sidecar:9"})
    paths = [TAG, "image.unused.tag", "image.besu.repository"]
    assert running_tags(step, paths, {WORKLOAD: live}.__getitem__) == {TAG: "1"}
    assert running_tags(step, paths, lambda _: None) == {}


NEW = make_release("new", decided=(), values={"global": {"serviceAccountName": "planned", "vault": "planned"}})
SIBLING = make_release("sibling", decided=())
OTHER_CHART = make_release("other-chart", decided=(), chart="other")


def name_account(name):
    return {"global": {"serviceAccountName": name}, "image": {"pullSecret": "unsupported"}, "size": 9}


def assert_account(decision, name):
    assert summarize(decision) == ("install", "it is not installed")
    assert decision.step.values == {"global": {"serviceAccountName": name, "vault": "planned"}}


@cases(
    ("sibling", "record", "account"),
    {
        "the same chart": (SIBLING, {}, "sibling"),
        "failed": (SIBLING, {"status": "failed"}, "other-chart"),
        "installed by us": (SIBLING, {"marks": {}}, "other-chart"),
        "another cluster": (replace(SIBLING, cluster="west"), {}, "other-chart"),
    },
)
def test_a_new_release_copies_the_shared_values_of_a_running_sibling(sibling, record, account):
    scene = Scene()
    scene.install(OTHER_CHART, marks=THEIRS, config=name_account("other-chart"))
    scene.install(SIBLING, config=name_account("sibling"), **({"marks": THEIRS} | record))
    assert_account(decide(scene, NEW, OTHER_CHART, sibling), account)


def test_a_new_release_copies_from_a_record_in_another_namespace():
    scene = Scene()
    scene.install(SIBLING, marks=THEIRS, config=name_account("flux"))
    scene.change(locate_record(SIBLING), "metadata.namespace", "flux")
    scene.delete(locate_record(SIBLING))
    assert_account(decide(scene, NEW, SIBLING), "flux")


def make_application(name, release, chart="sample", namespace="alpha-bes"):
    source = {"chart": chart, "helm": {"releaseName": release, "valuesObject": name_account(name)}}
    ref = ObjectRef(argocd_applications.API, argocd_applications.KIND, name, "argocd")
    return make_object(ref, spec={"source": source, "destination": {"namespace": namespace}})


def test_a_new_release_copies_from_the_application_of_a_sibling():
    scene = Scene()
    scene.put(
        make_application("no-chart", "sibling", chart=""),
        make_application("elsewhere", "sibling", namespace="other"),
        make_application("stranger", "stranger"),
    )
    assert_account(decide(scene, NEW, OTHER_CHART, SIBLING), "planned")
    scene.put(make_application("other-chart", "other-chart", chart="other"), make_application("sibling", "sibling"))
    assert_account(decide(scene, NEW, OTHER_CHART, SIBLING), "sibling")


def test_the_passwords_of_installed_adopted_releases_are_masked():
    values = {"name": "plain", "ca": {"password": "first"}, "users": [{"password": ["second", 3]}]}
    records = (Record(1, "deployed", ""),)
    decisions = {
        "adopted": replace(NOTHING, form=replace(NODE, values=values), records=records),
        "new": replace(NOTHING, form=replace(NODE, values={"password": "planned"})),
        "ours": replace(NOTHING, records=records),
    }
    assert list(list_kept_secrets(decisions)) == ["first", "second"]
