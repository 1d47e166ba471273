"""Which volumes a restore creates or leaves alone, and which StorageClass each of them gets."""

from dataclasses import replace

import pytest

from bevel_tui.backup.decide.decide_restored_volumes import RestoredVolumes, decide_restored_volumes, settings_for
from bevel_tui.diagnosis.preflight.storage import DEFAULT_CLASS
from bevel_tui.plan.observed.cluster_identities import Home
from bevel_tui.plan.observed.observed_state import UnknownKind
from bevel_tui.reachability.probe_pod.job import ROLE
from bevel_tui.records.errors import Code
from bevel_tui.records.labels import UNFINISHED
from bevel_tui.records.network import Storage
from bevel_tui.records.objects import KubeObject
from tests.backup.backup_model import (
    CLAIM,
    EARLIER,
    FORBIDDEN,
    catch_error,
    deploy,
    list_names,
    make_network,
    make_object,
)
from tests.laws.sample_networks import make_network as make_sample_network

NAME = "data-besu-node-validator-1-0"
BLOCKS, STATE = "datadir-fabric-peernode-peer0-0", "datadir-couchdb-fabric-peernode-peer0-0"
OTHER_BLOCKS = "datadir-fabric-peernode-peer1-0"
RELEASE_CLASS = "besu-storage-validator-1"
ALREADY_RESTORED = f"{NAME} was already restored and is left unchanged"
DIFFERENT = (
    f"{NAME} already exists and is left unchanged, so its data differs from the backup. To use the backup's data, "
    "back up this volume, stop validator-1, delete the PersistentVolumeClaim, and restore again"
)


def prepare(layout="alone"):
    model = deploy(layout)
    return model, model.back_up(volumes=True)


def prepare_peers():
    """The backup has both volumes of peer0, and the blocks of peer1."""
    model, backup = prepare("fabric")
    by_name = {volume.name: volume for volume in backup.volumes}
    return model, replace(backup, volumes=tuple(by_name[name] for name in (BLOCKS, STATE, OTHER_BLOCKS)))


def decide(model, backup, context="spare", *, chosen=None, allowed=(), damaged=()):
    return decide_restored_volumes(backup, model.network, chosen, allowed, model.look(context), damaged)


def summarize(decided):
    """Return the names in each list of volumes that is not empty."""
    fields = ("missing", "unused", "omitted", "abandoned_claims")
    return {name: [each.name for each in getattr(decided, name)] for name in fields if getattr(decided, name)}


def test_an_empty_cluster_gets_all_volumes_with_the_pods_of_their_nodes():
    model, backup = prepare_peers()

    decided = decide(model, backup)

    assert replace(decided, node_pods={}) == RestoredVolumes(backup.volumes, (), (), ())
    assert {release: bool(pod["containers"]) for release, pod in decided.node_pods.items()} == {
        "peer0": True,
        "peer1": True,
    }


def test_a_volume_that_no_planned_pod_mounts_does_not_hide_the_pod_of_its_release():
    model, backup = prepare()
    (volume,) = backup.volumes
    extra = replace(volume, claim=make_object(CLAIM, "extra", "bank-bes"))
    volumes = (extra, volume, extra, replace(extra, release="removed"))

    assert decide(model, replace(backup, volumes=volumes)).node_pods == decide(model, backup).node_pods


def test_an_unfinished_volume_is_filled_again():
    model, backup = prepare()
    model.put("spare", backup.volumes[0].claim, labels={UNFINISHED: "unfinished"})

    assert summarize(decide(model, backup)) == {"missing": [NAME]}


@pytest.mark.parametrize(
    ("is_retired", "is_replaced", "note"),
    [
        (False, False, DIFFERENT),
        (True, True, DIFFERENT),
        (True, False, f"{NAME} is the volume that was backed up, and is left unchanged"),
    ],
    ids=["live-cluster", "other-volume", "retired-cluster"],
)
def test_an_existing_volume_is_left_alone_and_only_equals_the_backup_in_a_retired_cluster(
    is_retired, is_replaced, note
):
    model, backup = prepare()
    model.scale_down("west")
    if is_retired:
        model.retire("west", Home("spare", 1))
    if is_replaced:
        model.put("west", model.find("west", NAME), uid="other")

    assert decide(model, backup, "west") == RestoredVolumes((), (), (), (note,))


def test_a_stale_volume_needs_consent():
    model, backup = prepare()
    model.restore_volumes(model.back_up(time=EARLIER, volumes=True), "spare")

    assert catch_error(decide, model, backup).code == Code.DESTRUCTIVE
    assert decide(model, backup, allowed=("older-volume",)).notes == (DIFFERENT,)


def make_pod(claim, **labels):
    spec = {"volumes": [{"persistentVolumeClaim": {"claimName": claim}}]}
    return make_object("Pod", f"uses-{claim}", "bank-bes", labels=labels, spec=spec)


@pytest.mark.parametrize(
    ("others", "is_read_again"),
    [
        pytest.param([], True, id="no-pod"),
        pytest.param([make_pod("other")], True, id="pod-of-another-volume"),
        pytest.param([make_pod(NAME, **{ROLE: "volume"})], True, id="pod-of-an-earlier-restore"),
        pytest.param([make_pod("other"), make_pod(NAME)], False, id="mounted"),
        pytest.param([make_object("StatefulSet", "besu-node-validator-1", "bank-bes")], False, id="node-is-installed"),
    ],
)
def test_a_restored_volume_is_read_again_only_while_nothing_uses_it(others, is_read_again):
    model, backup = prepare()
    model.restore_volumes(backup, "spare")
    for obj in others:
        model.put("spare", obj)

    decided = decide(model, backup)

    assert (summarize(decided), decided.notes) == ({"unused": [NAME]} if is_read_again else {}, (ALREADY_RESTORED,))


def test_a_restored_volume_that_is_lost_is_not_read_again():
    model, backup = prepare()
    model.restore_volumes(backup, "spare")
    model.put("spare", {**model.find("spare", NAME), "status": {"phase": "Lost"}})

    assert summarize(decide(model, backup)) == {}


def test_a_restored_volume_is_not_read_again_if_the_files_of_its_ledger_are_unknown():
    model, backup = prepare()
    model.restore_volumes(backup, "spare")
    model.network = make_sample_network("indy")

    assert summarize(decide(model, backup)) == {}


def test_damaged_blocks_take_the_state_database_with_them():
    model, backup = prepare_peers()
    assert summarize(decide(model, backup, damaged=[BLOCKS])) == {"missing": [OTHER_BLOCKS], "omitted": [BLOCKS, STATE]}


def test_a_state_database_from_an_earlier_attempt_is_abandoned_with_its_blocks():
    model, backup = prepare_peers()
    model.restore_volumes(backup, "spare", STATE, OTHER_BLOCKS)

    decided = decide(model, backup, damaged=[BLOCKS])

    assert summarize(decided) == {"unused": [OTHER_BLOCKS], "omitted": [BLOCKS, STATE], "abandoned_claims": [STATE]}
    assert decided.notes == (f"{OTHER_BLOCKS} was already restored and is left unchanged",)


def test_a_state_database_is_not_restored_ahead_of_its_blocks():
    model, backup = prepare_peers()
    model.restore_volumes(model.back_up(time=EARLIER, volumes=True), "spare", BLOCKS)

    decided = decide(model, backup, allowed=("older-volume",))

    assert summarize(decided) == {"missing": [OTHER_BLOCKS], "unused": [BLOCKS]}
    assert decided.notes[1:] == (f"{STATE} is not restored, because the blocks of peer0 are from an older backup",)


@pytest.mark.parametrize(
    ("node_labels", "is_ignored"),
    [
        pytest.param([{"pool": "web"}, {"pool": "ledger", "zone": "a"}], False, id="one-node-matches"),
        pytest.param([{"pool": "ledger"}], False, id="equal-labels"),
        pytest.param([{"pool": "web"}], True, id="no-node-matches"),
        pytest.param([], False, id="autoscaled-to-zero"),
        pytest.param(None, False, id="nodes-are-forbidden"),
    ],
)
def test_a_node_selector_is_ignored_only_if_it_is_known_to_match_nothing(node_labels, is_ignored):
    model, backup = prepare()
    settings = {"platform": {"type": "besu"}, "placement": {"node_selector": {"pool": "ledger"}}}
    model.network = make_network(settings, {"bank": ("west", {"validators": 1, "members": 0})})
    if node_labels is None:
        model.failures["spare", "Node"] = FORBIDDEN
    for number, labels in enumerate(node_labels or ()):
        model.put("spare", make_object("Node", f"node-{number}", labels=labels))

    decided = decide(model, backup)

    note = "No Kubernetes node matches the node_selector of validator-1, so the restore ignores it"
    expected = ({}, (note,)) if is_ignored else ({"pool": "ledger"}, ())
    assert (decided.node_pods["validator-1"]["nodeSelector"], decided.notes) == expected


def test_the_missing_pull_secret_is_created_first():
    model, backup = prepare("registry")
    assert [step.name for step in decide(model, backup).pull_secrets] == ["regcred"]


def make_class(name, driver="disk.test", *, is_default=False, created="2026-01-01T00:00:00Z", labels=None):
    annotations = {DEFAULT_CLASS: "true"} if is_default else {}
    obj = make_object("StorageClass", name, labels=labels, annotations=annotations, provisioner=driver)
    return {**obj, "metadata": {**obj["metadata"], "creationTimestamp": created}, "parameters": {"of": name}}


FAST, DEFAULT, FILES = make_class("fast"), make_class("default", is_default=True), make_class("files", "files.test")


def use_class(volume, name, driver=None):
    """Return the volume with a StorageClass, and as a snapshot if it has a `driver`."""
    claim = {**volume.claim, "spec": {"storageClassName": name} if name else {}}
    return replace(volume, claim=claim, snapshot={"name": "saved", "driver": driver} if driver else None)


def prepare_classes(classes, saved_class, driver=None):
    model, backup = prepare()
    for obj in classes:
        model.put("spare", obj)
    return model, replace(backup, volumes=(use_class(backup.volumes[0], saved_class, driver),))


def list_classes(decided):
    return [KubeObject(volume.claim).spec.text("storageClassName") for volume in decided.missing]


@pytest.mark.parametrize(
    ("saved_class", "driver", "chosen", "expected"),
    [
        pytest.param("fast", None, "files", "files", id="chosen"),
        pytest.param("fast", None, None, "fast", id="original"),
        pytest.param("gone", None, None, "default", id="default"),
        pytest.param("", None, None, "", id="claim-without-class"),
        pytest.param("", None, "fast", "fast", id="chosen-for-claim-without-class"),
        pytest.param("fast", "files.test", None, "files", id="driver-of-the-snapshot"),
        pytest.param("fast", "legacy.test", None, "fast", id="legacy-driver"),
        pytest.param(RELEASE_CLASS, None, "fast", RELEASE_CLASS, id="class-of-the-release"),
    ],
)
def test_a_volume_gets_a_class_that_the_cluster_has(saved_class, driver, chosen, expected):
    model, backup = prepare_classes([FAST, DEFAULT, FILES], saved_class, driver)
    assert list_classes(decide(model, backup, chosen=chosen)) == [expected]


def test_the_class_in_the_preset_comes_before_the_default():
    model, backup = prepare_classes([FAST, DEFAULT], "gone")
    clusters = [
        {"name": "east", "context": "east", "domain": "east.pay.test"},
        {"name": "west", "context": "west", "domain": "west.pay.test", "storage": {"class": "fast"}},
    ]
    organizations = {"bank": ("west", {"validators": 1, "members": 0}), "shop": ("east", {"members": 1})}
    model.network = make_network({"platform": {"type": "besu"}, "clusters": clusters}, organizations)

    assert list_classes(decide(model, backup)) == ["fast"]


def test_the_newest_default_is_used_for_a_cluster_that_the_preset_does_not_have():
    newer = make_class("newer", is_default=True, created="2026-02-01T00:00:00Z")
    model, backup = prepare_classes([DEFAULT, newer], "gone")
    model.network = deploy("only-mint").network

    assert list_classes(decide(model, backup)) == ["newer"]


@pytest.mark.parametrize(("chosen", "expected"), [(None, "gone"), ("fast", "fast")])
def test_the_class_is_trusted_if_classes_cannot_be_listed(chosen, expected):
    model, backup = prepare_classes([], "gone")
    model.failures["spare", "StorageClass"] = FORBIDDEN

    assert list_classes(decide(model, backup, chosen=chosen)) == [expected]


@pytest.mark.parametrize(
    ("classes", "saved_class", "chosen", "missing", "available"),
    [
        ([FILES, FAST], "gone", None, f"StorageClass gone for {NAME}", "fast, files"),
        ([DEFAULT], "default", "typo", f"StorageClass typo for {NAME}", "default"),
        ([DEFAULT], RELEASE_CLASS, "typo", "StorageClass typo", "default"),
        ([], RELEASE_CLASS, None, f"default StorageClass for volume {NAME}", "none"),
    ],
)
def test_a_cluster_without_a_suitable_class_is_refused(classes, saved_class, chosen, missing, available):
    error = catch_error(decide, *prepare_classes(classes, saved_class), chosen=chosen)

    assert (error.code, error.message) == (Code.USAGE, f"The cluster in context 'spare' has no {missing}.")
    assert error.remedy == f"Specify a StorageClass with --storage-class. Available: {available}"


@pytest.mark.parametrize(("chosen", "model_class"), [(None, "default"), ("fast", "fast")])
def test_the_class_of_a_release_is_created_temporarily(chosen, model_class):
    model, backup = prepare_classes([FAST, DEFAULT], RELEASE_CLASS)
    shared = use_class(replace(backup.volumes[0], claim=make_object(CLAIM, "extra", "bank-bes")), "gone")

    decided = decide(model, replace(backup, volumes=(*backup.volumes, shared)), chosen=chosen)

    assert decided.temporary_classes == (
        {
            "apiVersion": "storage.k8s.io/v1",
            "kind": "StorageClass",
            "metadata": {"name": RELEASE_CLASS, "labels": {UNFINISHED: "unfinished"}},
            "provisioner": "disk.test",
            "parameters": {"of": model_class},
        },
    )


@pytest.mark.parametrize(("labels", "expected"), [({}, []), ({UNFINISHED: "unfinished"}, [RELEASE_CLASS])])
def test_an_existing_class_of_the_release_is_temporary_only_if_a_restore_has_left_it(labels, expected):
    model, backup = prepare_classes([DEFAULT, make_class(RELEASE_CLASS, labels=labels)], RELEASE_CLASS)
    assert list_names(decide(model, backup).temporary_classes) == expected


def test_only_snapshots_need_a_snapshot_controller():
    model, backup = prepare_classes([DEFAULT], "default")
    model.failures["spare", "VolumeSnapshotClass"] = UnknownKind(Code.STEP_FAILED, "Unknown kind.")
    snapshot = use_class(backup.volumes[0], "default", "disk.test")

    assert decide(model, backup).missing == backup.volumes
    assert catch_error(decide, model, replace(backup, volumes=(*backup.volumes, snapshot))).message == (
        "The backup contains volume snapshots, but the cluster in context 'spare' has no snapshot controller."
    )


def like(name, driver="disk.test"):
    return {"provisioner": driver, "parameters": {"of": name}}


@pytest.mark.parametrize(
    ("driver", "storage", "classes", "expected"),
    [
        pytest.param(
            "files.test", Storage(class_name="fast"), [FAST, FILES], like("files", "files.test"), id="snapshot"
        ),
        pytest.param(
            "new.test",
            None,
            [DEFAULT],
            {"provisioner": "new.test", "volumeBindingMode": "WaitForFirstConsumer"},
            id="snapshot-of-a-driver-without-class",
        ),
        pytest.param(None, Storage(class_name="fast"), [DEFAULT, FAST], like("fast"), id="class-in-the-preset"),
        pytest.param(
            None,
            Storage(provisioner="files.test", parameters={"of": "preset"}),
            [DEFAULT, FILES],
            like("preset", "files.test"),
            id="driver-in-the-preset",
        ),
        pytest.param(None, Storage(class_name="gone"), [FILES, DEFAULT], like("default"), id="default"),
        pytest.param(None, None, [FAST, FILES], like("files", "files.test"), id="former-driver"),
        pytest.param(None, None, [FAST], None, id="nothing-fits"),
    ],
)
@pytest.mark.parametrize("policy", [{}, {"reclaimPolicy": "Retain"}], ids=["default-policy", "retained"])
def test_a_temporary_class_keeps_only_the_reclaim_policy_of_the_lost_one(driver, storage, classes, expected, policy):
    volume = use_class(prepare()[1].volumes[0], RELEASE_CLASS, driver)
    volume = replace(volume, storage_class=make_class("lost", "files.test") | policy)

    assert settings_for(volume, storage, classes, None) == (expected and expected | policy)
