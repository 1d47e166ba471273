"""Which claims a backup saves and how, and what keeps it from stopping a node."""

import pytest

from bevel_tui.backup.decide.decide_volumes import OrganizationVolumes, decide_volumes
from bevel_tui.kubernetes_objects import volume_marks
from bevel_tui.kubernetes_objects.argocd import TRACKING
from bevel_tui.plan.observed.data_origins import IDLE_SINCE, DataOrigin, find_origin
from bevel_tui.plan.observed.observed_state import UnknownKind
from bevel_tui.records.errors import Code
from bevel_tui.records.labels import PEER_STATE, RESTORED_FROM, UNFINISHED
from bevel_tui.records.objects import KubeObject
from tests.backup.backup_model import CLAIM, EARLIER, FORBIDDEN, catch_error, deploy, make_object

PEER = "fabric-peernode-peer0"
BLOCKS, STATE = f"datadir-{PEER}-0", f"datadir-couchdb-{PEER}-0"
NOW = "2026-03-02T00:00:00+00:00"


@pytest.fixture
def model():
    return deploy("fabric")


def decide(model, *releases, method="copy", may_stop=True):
    proposal = decide_volumes(model.propose_backup(), ["bank"], method, releases, may_stop=may_stop)
    return proposal.organizations["bank"]


def list_copied(volumes):
    return [copy.node.release for copy in volumes.copies]


def copy_peer(model, method="copy"):
    (copy,) = decide(model, "peer0", method=method).copies
    return copy


def test_all_nodes_are_known_but_only_those_of_the_organizations_are_copied(model):
    proposal = decide_volumes(model.propose_backup(), ["bank"], "copy", ())

    assert [node.release for node in proposal.nodes] == ["orderer1", "mint-ca", "peer1", "peer0", "bank-ca"]
    assert {name: list_copied(volumes) for name, volumes in proposal.organizations.items()} == {
        "bank": ["peer1", "peer0", "bank-ca"]
    }
    volumes = proposal.organizations["bank"]
    assert volumes == OrganizationVolumes(volumes.copies)


@pytest.mark.parametrize("release", ["peer0", "west/bank-net/peer0"])
def test_a_node_is_selected_by_its_release_or_its_step(model, release):
    assert list_copied(decide(model, release)) == ["peer0"]


def test_an_unknown_release_is_refused(model):
    error = catch_error(decide, model, "peer0", "peer9")

    assert (error.code, error.message) == (Code.USAGE, "None of your organizations has volumes in release peer9.")
    assert error.remedy == "Specify one of: bank-ca, mint-ca, orderer1, peer0, peer1"


def test_an_organization_without_a_selected_node_needs_no_permissions(model):
    model.denied = {("jobs", "create")}
    assert decide(model, "orderer1") == OrganizationVolumes()


def test_only_stopped_nodes_are_copied_if_none_may_be_stopped(model):
    model.scale_down("west", PEER)
    assert list_copied(decide(model, may_stop=False)) == ["peer0"]


@pytest.mark.parametrize(
    ("releases", "may_stop", "unused"), [((), True, ("shop",)), ((), False, ("shop",)), (("peer0",), True, ())]
)
def test_claims_of_no_node_are_named_unless_releases_were_selected(model, releases, may_stop, unused):
    model.put("west", make_object(CLAIM, "shop", "bank-net"))
    assert decide(model, *releases, may_stop=may_stop).unused_claims == unused


@pytest.mark.parametrize(
    ("denied", "method", "has_snapshots", "is_refused"),
    [
        (("jobs", "create"), "copy", False, True),
        (("storageclasses", "get"), "copy", False, False),
        (("volumesnapshots", "create"), "snapshot", True, True),
        (("volumesnapshotcontents", "patch"), "snapshot", True, True),
        (("volumesnapshots", "create"), "snapshot", False, False),
        (("volumesnapshots", "create"), "copy", True, False),
        (("persistentvolumes", "get"), "snapshot", True, False),
    ],
)
def test_only_the_permissions_that_the_method_needs_are_required(model, denied, method, has_snapshots, is_refused):
    model.denied = {denied}
    if has_snapshots:
        add_snapshot_class(model, "disk")

    failure = decide(model, method=method).failure

    assert (failure and failure.code) == (Code.ACCESS_DENIED if is_refused else None)


def test_a_refusal_also_lists_the_permissions_that_are_only_useful(model):
    model.denied = {("jobs", "create"), ("storageclasses", "get"), ("persistentvolumes", "get")}
    add_snapshot_class(model, "disk")

    assert set(decide(model, method="snapshot").failure.details[:3]) == {
        "namespace bank-net: create jobs.batch",
        "cluster-wide: get storageclasses.storage.k8s.io",
        "cluster-wide: get persistentvolumes",
    }


def add_pod(model):
    labels = {"statefulset.kubernetes.io/pod-name": f"{PEER}-0"}
    spec = {
        "nodeName": "machine",
        "containers": [{"name": "peer", "image": "peer:2.5"}],
        "volumes": [{"persistentVolumeClaim": {"claimName": name}} for name in (BLOCKS, STATE)],
    }
    status = {"containerStatuses": [{"name": "peer", "state": {"running": {}}}]}
    model.put("west", make_object("Pod", f"{PEER}-0", "bank-net", labels=labels, spec=spec, status=status))


def test_a_pod_without_its_stateful_set_cannot_be_stopped(model):
    add_pod(model)
    model.delete("west", PEER)

    assert decide(model).failure.details == (f"StatefulSet bank-net/{PEER} was deleted",)


def test_a_node_that_another_tool_would_start_is_copied_only_while_it_is_stopped(model):
    model.annotate("west", PEER, {TRACKING: f"ledger:apps/StatefulSet:bank-net/{PEER}"})
    spec = {"syncPolicy": {"automated": {"selfHeal": True}}}
    model.put("west", make_object("Application", "ledger", "argocd", spec=spec))
    assert decide(model).failure.details == ("Argo CD's Application ledger would start peer0 again",)

    model.scale_down("west", PEER)
    assert list_copied(decide(model)) == ["peer1", "peer0", "bank-ca"]


@pytest.mark.parametrize(
    ("metadata", "phase", "problem"),
    [
        ({}, "Lost", "is not bound to a volume"),
        ({"labels": {UNFINISHED: "unfinished"}}, "Bound", "is incomplete because a restore was interrupted"),
        ({"deletionTimestamp": EARLIER}, "Bound", "is being deleted"),
    ],
)
def test_the_other_claims_are_saved_beside_an_unusable_one(model, metadata, phase, problem):
    model.put("west", {**model.find("west", STATE), "status": {"phase": phase}}, **metadata)

    volumes = decide(model, "peer0")

    assert [list(copy.volumes) for copy in volumes.copies] == [[BLOCKS]]
    assert volumes.incomplete.message == "The backup of bank is incomplete: 1 of its 2 volumes cannot be saved."
    assert volumes.incomplete.details == (f"PersistentVolumeClaim bank-net/{STATE} {problem}.",)
    assert volumes.incomplete.remedy == (
        "Keep the earlier backups, which may contain these volumes. "
        "To inspect the claims, run: kubectl --context west -n bank-net get pvc"
    )


def test_a_node_without_any_claim_is_not_stopped(model):
    model.delete("west", BLOCKS, STATE)

    volumes = decide(model)

    assert list_copied(volumes) == ["peer1", "bank-ca"]
    assert volumes.incomplete.details == tuple(
        f"PersistentVolumeClaim bank-net/{name} is missing." for name in (BLOCKS, STATE)
    )


def test_a_node_is_not_stopped_if_that_would_delete_one_of_its_volumes(model):
    add_pod(model)
    model.put("west", model.find("west", STATE), deletionTimestamp=EARLIER)
    model.put("west", make_object("PersistentVolume", f"pv-{STATE}", spec={"persistentVolumeReclaimPolicy": "Delete"}))

    volumes = decide(model)

    reason = (
        f"stopping pod bank-net/{PEER}-0 in west permanently deletes its volume, because claim {STATE} is being deleted"
    )
    assert list_copied(volumes) == ["peer1", "bank-ca"]
    assert volumes.incomplete.details == tuple(f"bank-net/{name} is not saved: {reason}." for name in (BLOCKS, STATE))
    assert f"patch pv pv-{STATE}" in volumes.incomplete.remedy


def add_snapshot_class(model, name, driver="disk.test", *, is_default=False):
    annotations = {"snapshot.storage.kubernetes.io/is-default-class": str(is_default).lower()}
    model.put("west", make_object("VolumeSnapshotClass", name, annotations=annotations, driver=driver))


def add_volume(model, claim, driver="disk.test"):
    model.put("west", make_object("PersistentVolume", f"pv-{claim}", spec={"csi": {"driver": driver}}))


@pytest.mark.parametrize(
    ("method", "state_driver", "expected"),
    [
        ("snapshot", "disk.test", {BLOCKS: "default", STATE: "default"}),
        ("snapshot", "files.test", {BLOCKS: "default", STATE: "files"}),
        ("snapshot", "other.test", {}),
        ("copy", "disk.test", {}),
    ],
)
def test_snapshots_are_taken_only_if_all_volumes_of_the_node_support_them(model, method, state_driver, expected):
    add_snapshot_class(model, "default", is_default=True)
    add_snapshot_class(model, "slow")
    add_snapshot_class(model, "files", "files.test")
    add_volume(model, BLOCKS)
    add_volume(model, STATE, state_driver)

    assert copy_peer(model, method).snapshot_classes == expected


@pytest.mark.parametrize(
    ("kind", "failure"),
    [("VolumeSnapshotClass", UnknownKind(Code.STEP_FAILED, "Unknown kind.")), ("PersistentVolume", FORBIDDEN)],
)
def test_files_are_copied_if_the_support_for_snapshots_is_unknown(model, kind, failure):
    add_snapshot_class(model, "disk")
    add_volume(model, BLOCKS)
    add_volume(model, STATE)
    model.failures["west", kind] = failure

    assert copy_peer(model, "snapshot").snapshot_classes == {}


@pytest.mark.parametrize(
    ("is_stopped", "method", "expected"), [(True, "copy", ["regcred"]), (False, "copy", []), (True, "snapshot", [])]
)
def test_the_pull_secret_is_recreated_only_for_a_pod_that_copies_a_stopped_node(is_stopped, method, expected):
    model = deploy("registry")
    model.delete("west", "regcred")
    add_snapshot_class(model, "disk")
    add_volume(model, "data-besu-node-validator-1-0")
    if is_stopped:
        model.scale_down("west")

    assert [step.name for step in decide(model, method=method).pull_secrets] == expected


@pytest.mark.parametrize("state", ["running", "scaled-down", "uninstalled", "uninstalled-and-saved-before"])
def test_the_stop_token_stays_the_same_for_as_long_as_the_node_is_stopped(model, state):
    token, new_tokens = "", {}
    if state == "scaled-down":
        model.scale_down("west", PEER)
        token = f"{KubeObject(model.find('west', PEER)).uid}/2"
    if state.startswith("uninstalled"):
        model.delete("west", PEER)
        token, new_tokens = NOW, {BLOCKS: NOW, STATE: NOW}
    if state.endswith("saved-before"):
        model.annotate("west", BLOCKS, {IDLE_SINCE: EARLIER})
        token, new_tokens = EARLIER, {STATE: NOW}

    copy = copy_peer(model)

    claim_uid = KubeObject(model.find("west", BLOCKS)).uid
    assert find_origin(KubeObject(copy.volumes[BLOCKS].claim)) == DataOrigin(NOW, claim=claim_uid, stop_token=token)
    assert copy.new_stop_tokens == new_tokens


def test_a_claim_is_saved_without_its_binding_but_with_its_class_and_marks(model):
    kept = {"meta.helm.sh/release-name": "peer0", PEER_STATE: "wrong"}
    claim = model.find("west", BLOCKS)
    claim = {**claim, "spec": {**claim["spec"], "storageClassName": "fast"}}
    model.put("west", claim, annotations=kept | {"volume.kubernetes.io/selected-node": "machine"})
    storage_class = {"apiVersion": "storage.k8s.io/v1", "kind": "StorageClass", "provisioner": "disk.test"}
    model.put("west", storage_class | {"metadata": {"name": "fast"}})
    add_pod(model)

    volumes = copy_peer(model).volumes

    saved = KubeObject(volumes[BLOCKS].claim)
    opened = volume_marks.format_mark(volume_marks.VolumeMark(frozenset({("peer", "peer:2.5")})))
    assert saved["spec"] == {"accessModes": ["ReadWriteOnce"], "storageClassName": "fast"}
    assert saved.annotations == kept | {
        volume_marks.ANNOTATION: opened,
        RESTORED_FROM: saved.annotations[RESTORED_FROM],
    }
    assert volumes[BLOCKS].storage_class == storage_class | {"metadata": {"name": "fast"}}
    assert volumes[STATE].storage_class is None
