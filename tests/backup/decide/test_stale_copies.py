"""Data that is left from a drill or a move must not silently stand in for the data of a backup."""

from dataclasses import replace

import pytest

from bevel_tui.backup.decide.backup_source import is_left_behind, list_volume_origins
from bevel_tui.backup.decide.stale_copies import can_fill, is_restored_from, list_stale_secrets, list_stale_volumes
from bevel_tui.plan.observed import cluster_identities, fingerprints
from bevel_tui.plan.observed.cluster_identities import Home, format_homes
from bevel_tui.plan.observed.data_origins import RESTORED_FOR, DataOrigin, format_origins
from bevel_tui.records.labels import RESTORED, RESTORED_FROM, UNFINISHED
from bevel_tui.records.objects import KubeObject
from tests.backup.backup_model import (
    CLAIM,
    EARLIER,
    LATER,
    TAKEN,
    annotate_volume,
    deploy,
    edit_saved,
    edit_saved_records,
    encode,
    make_object,
    mark_as_retired,
)

NAME, TOKEN = "data-besu-node-validator-1-0", "bevel-rpc-token"
NO_UIDS = {cluster_identities.KEY: None}
SNAPSHOT = {"name": "saved", "driver": "disk.test", "handle": "1"}
LEFT_OVER = f"{CLAIM} bank-bes/{NAME} is left from an earlier deployment"
CONSENT = "To keep that data and restore only what is missing, add: --allow-destructive older-volume"


def describe_copy(time):
    return f"{CLAIM} bank-bes/{NAME} was restored from the backup of {time}"


def prepare(role):
    """Return a model, its backup with volumes, and the context of a cluster with this role."""
    model = deploy("alone")
    backup = model.back_up(volumes=True)
    if role in {"live", "retired"}:
        model.adopt("spare", Home("spare", 1))
    if role == "retired":
        model.retire("spare", Home("third", 2))
    if role == "drill":
        model.restore_objects(model.back_up(time=EARLIER), "spare", only_records=True)
    return model, backup, "west" if role == "original" else "spare"


def put_claim(model, context, created=EARLIER, **content):
    model.put(context, make_object(CLAIM, NAME, "bank-bes", **content), creationTimestamp=created)


def list_stale(model, backup, context):
    return [effect.subject for effect in list_stale_volumes(backup, model.look(context))]


@pytest.mark.parametrize(
    ("role", "created", "expected"),
    [
        ("original", EARLIER, []),
        ("empty", LATER, [LEFT_OVER]),
        ("drill", LATER, [LEFT_OVER]),
        ("retired", LATER, [LEFT_OVER]),
        ("live", LATER, []),
        ("live", TAKEN, []),
        ("live", EARLIER, [LEFT_OVER]),
    ],
)
def test_another_volume_is_stale_unless_a_live_cluster_has_had_it_since_the_backup(role, created, expected):
    model, backup, context = prepare(role)
    put_claim(model, context, created)

    assert list_stale(model, backup, context) == expected


@pytest.mark.parametrize(
    ("role", "time", "expected"),
    [
        ("drill", TAKEN, []),
        ("drill", EARLIER, [describe_copy(EARLIER)]),
        ("drill", LATER, [describe_copy(LATER)]),
        ("live", EARLIER, [describe_copy(EARLIER)]),
        ("live", LATER, []),
    ],
)
def test_a_restored_volume_is_as_old_as_its_backup(role, time, expected):
    model, backup, context = prepare(role)
    model.restore_volumes(model.back_up(time=time, volumes=True), context)

    assert list_stale(model, backup, context) == expected


def test_a_missing_volume_is_not_stale():
    assert list_stale(*prepare("drill")) == []


def test_the_volume_that_was_backed_up_is_not_stale_in_any_cluster():
    model, backup, context = prepare("retired")
    model.put(context, model.find("west", NAME))

    assert list_stale(model, backup, context) == []


@pytest.mark.parametrize(
    ("has_uid", "has_records", "expected"), [(True, False, []), (False, True, []), (False, False, [LEFT_OVER])]
)
def test_the_name_of_a_context_alone_does_not_identify_the_original(has_uid, has_records, expected):
    model, backup, context = prepare("original")
    put_claim(model, context)
    if not has_uid:
        model.hide_uid(context)
    if not has_records:
        model.delete_records(context)

    assert list_stale(model, backup, context) == expected


@pytest.mark.parametrize(("annotations", "expected"), [({}, []), ({RESTORED: EARLIER}, [describe_copy(EARLIER)])])
def test_a_backup_of_a_retired_cluster_only_outdates_unused_copies_in_the_live_one(annotations, expected):
    model, backup, context = prepare("live")
    put_claim(model, context, annotations=annotations)

    assert list_stale(model, mark_as_retired(backup, Home("spare", 1)), context) == expected


@pytest.mark.parametrize(
    ("snapshot", "data_source", "is_fillable"),
    [(None, "other", True), (SNAPSHOT, "saved", True), (SNAPSHOT, "other", False)],
    ids=["archive", "same-snapshot", "other-snapshot"],
)
def test_an_unfinished_volume_is_stale_only_if_it_cannot_get_the_data(snapshot, data_source, is_fillable):
    model, backup, context = prepare("drill")
    volume = replace(backup.volumes[0], snapshot=snapshot)
    put_claim(model, context, labels={UNFINISHED: "unfinished"}, spec={"dataSource": {"name": data_source}})

    assert can_fill(volume, KubeObject(model.find(context, NAME))) is is_fillable
    assert list_stale(model, replace(backup, volumes=(volume,)), context) == ([] if is_fillable else [LEFT_OVER])


@pytest.mark.parametrize("role", ["drill", "retired"])
def test_a_cluster_that_is_not_live_can_be_cleaned_up(role):
    model, backup, context = prepare(role)
    put_claim(model, context)

    (effect,) = list_stale_volumes(backup, model.look(context))

    assert effect.consents == {"older-volume"}
    assert effect.remedy.text == (
        f"Empty the cluster, then restore all of its organizations: bevel-tui cleanup pay --context spare\n{CONSENT}"
    )


@pytest.mark.parametrize("role", ["live", "empty", "original"])
def test_no_cleanup_is_suggested_for_any_other_cluster(role):
    model, backup, context = prepare(role)
    if role == "original":
        model.retire(context, Home("spare", 1))
    put_claim(model, context, labels={UNFINISHED: "unfinished"})
    backup = replace(backup, volumes=(replace(backup.volumes[0], snapshot=SNAPSHOT),))

    (effect,) = list_stale_volumes(backup, model.look(context))

    assert effect.remedy.text == (
        f"{CONSENT}\nIf nobody needs that data, stop its nodes, delete it and restore again: "
        f"kubectl --context {context} -n bank-bes delete persistentvolumeclaim {NAME}"
    )


LEFTOVER_LABELS = {"labels": {RESTORED_FOR: "pay"}}
MARKED = {"annotations": {fingerprints.ANNOTATION: fingerprints.format_mark("pay", {})}}


@pytest.mark.parametrize(
    ("role", "metadata", "is_stale"),
    [
        pytest.param("drill", LEFTOVER_LABELS, True, id="restored"),
        pytest.param("drill", MARKED, True, id="deployed"),
        pytest.param("retired", MARKED, True, id="retired-cluster"),
        pytest.param("drill", {}, False, id="created-by-the-user"),
        pytest.param("drill", LEFTOVER_LABELS | {"annotations": {RESTORED: TAKEN}}, False, id="simultaneous-backup"),
        pytest.param("live", MARKED, False, id="live-cluster"),
        pytest.param("original", MARKED, False, id="original-cluster"),
    ],
)
def test_a_different_secret_is_stale_only_if_it_is_an_older_leftover(role, metadata, is_stale):
    model, backup, context = prepare(role)
    model.put(context, model.find("west", TOKEN), **metadata)
    if role == "original":
        model.delete_records(context)

    effects = list_stale_secrets(edit_saved(backup, TOKEN, {"key": encode("renewed")}), model.look(context))

    expected = [f"Secret bank-bes/{TOKEN} is left from an earlier deployment"] if is_stale else []
    assert [effect.subject for effect in effects] == expected


def test_equal_secrets_and_different_config_maps_are_not_stale():
    model, backup, context = prepare("drill")
    model.restore_objects(model.back_up(time=EARLIER), context)

    assert list_stale_secrets(edit_saved(backup, "besu-peers", {"static-nodes.json": "[]"}), model.look(context)) == []


@pytest.mark.parametrize(
    ("saved_token", "origin", "expected"),
    [
        pytest.param("", DataOrigin(TAKEN, claim="source"), True, id="same-backup"),
        pytest.param("", DataOrigin(EARLIER, claim="source"), False, id="node-has-run-since"),
        pytest.param("", DataOrigin(TAKEN, claim="other"), False, id="other-claim"),
        pytest.param("stop", DataOrigin(EARLIER, claim="source", stop_token="stop"), True, id="same-stop"),
        pytest.param("stop", DataOrigin(EARLIER, claim="source", stop_token="other"), False, id="other-stop"),
    ],
)
def test_all_backups_during_one_stop_have_the_same_data(saved_token, origin, expected):
    backup = deploy("alone").back_up(volumes=True)
    saved = format_origins([DataOrigin("", claim="source", stop_token=saved_token)])
    volume = annotate_volume(backup.volumes[0], {RESTORED_FROM: saved})
    claim = make_object(CLAIM, NAME, annotations={RESTORED_FROM: format_origins([origin])})

    assert is_restored_from(backup, volume, KubeObject(claim)) is expected


@pytest.mark.parametrize(("time", "expected"), [(TAKEN, True), (EARLIER, False)])
def test_a_copy_without_origins_is_known_by_the_time_of_its_backup(time, expected):
    backup = deploy("alone").back_up(volumes=True)
    claim = make_object(CLAIM, NAME, annotations={RESTORED: time})

    assert is_restored_from(backup, backup.volumes[0], KubeObject(claim)) is expected


def test_a_restored_volume_inherits_the_origins_of_its_source():
    model = deploy("alone")
    former = DataOrigin(EARLIER, "first", "first", "first-claim")
    model.annotate("west", NAME, {RESTORED_FROM: format_origins([former])})
    backup = model.back_up(volumes=True)
    source_uid = KubeObject(model.find("west", NAME)).uid

    assert list_volume_origins(backup, backup.volumes[0]) == [DataOrigin(TAKEN, "west", "west", source_uid), former]


def test_an_early_backup_identifies_neither_the_cluster_nor_the_claim():
    backup = edit_saved_records(deploy("alone").back_up(volumes=True), NO_UIDS)
    volume = annotate_volume(backup.volumes[0], {RESTORED_FROM: "[]"})

    assert list_volume_origins(backup, volume) == [DataOrigin(TAKEN, "west")]


@pytest.mark.parametrize(
    ("own", "saved", "expected"),
    [
        pytest.param(Home("west"), Home("west"), False, id="same-cluster"),
        pytest.param(Home("west"), Home("spare", 1), True, id="backup-is-newer"),
        pytest.param(Home("west"), Home("spare"), True, id="move-was-not-counted"),
        pytest.param(Home("west", 2), Home("spare", 1), False, id="backup-is-older"),
        pytest.param(None, Home("spare", 1), False, id="cluster-without-uids"),
        pytest.param(Home("west"), None, False, id="backup-without-uids"),
    ],
)
def test_a_backup_can_show_that_the_network_has_left_a_cluster(own, saved, expected):
    model = deploy("alone")
    backup = edit_saved_records(model.back_up(), format_homes({"west": saved}) if saved else NO_UIDS)
    model.edit_records("west", format_homes({"west": own}) if own else NO_UIDS)

    assert is_left_behind(backup, model.look().placement.standings["west"].site) is expected
