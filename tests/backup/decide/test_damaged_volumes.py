"""What a restore leaves out because of a damaged archive, and what it says about that and about wrong states."""

from dataclasses import replace

import pytest

from bevel_tui.backup.decide.damaged_volumes import (
    DIFFERS,
    build_damage_error,
    describe_marked_states,
    find_state_error,
    select_ahead_of_blocks,
    select_omitted,
)
from bevel_tui.records.errors import Code
from bevel_tui.records.labels import PEER_STATE, RESTORED
from bevel_tui.records.objects import KubeObject
from tests.backup.backup_model import CLAIM, EARLIER, LATER, TAKEN, annotate_volume, deploy, make_object

BLOCKS, STATE = "datadir-fabric-peernode-peer0-0", "datadir-couchdb-fabric-peernode-peer0-0"
OTHER_BLOCKS, OTHER_STATE = "datadir-fabric-peernode-peer1-0", "datadir-couchdb-fabric-peernode-peer1-0"
ALL = (BLOCKS, STATE, OTHER_BLOCKS, OTHER_STATE)
MANUAL = "See docs/recovery.md#a-peer-with-the-wrong-state."
WRONG = (
    "In this backup, bank/peer0 has the wrong state: most peers contradicted it. Its blocks and private data are "
    f"usable, but a peer that is restored from it must be rebuilt. {MANUAL}"
)
DIFFERENT = (
    "In this backup, the state of bank/peer1 differs from that of another peer, and may be wrong. Keep the earlier "
    f"backups. {MANUAL}"
)
DEPLOY = "bevel-tui deploy FILE"


@pytest.fixture
def backup():
    return deploy("fabric").back_up(volumes=True)


def select(backup, names):
    by_name = {volume.name: volume for volume in backup.volumes}
    return [by_name[name] for name in names]


def mark(backup, marks):
    volumes = (
        annotate_volume(one, {PEER_STATE: marks[one.name]}) if one.name in marks else one for one in backup.volumes
    )
    return replace(backup, volumes=tuple(volumes))


def test_each_marked_peer_is_named_once(backup):
    marked = mark(backup, {BLOCKS: "wrong", STATE: "wrong", OTHER_STATE: DIFFERS})
    assert describe_marked_states("bank", marked.volumes) == [DIFFERENT, WRONG]


def test_only_a_marked_state_makes_a_backup_fail(backup):
    error = find_state_error([backup, mark(backup, {STATE: "wrong"})])

    assert (error.code, error.details) == (Code.DATA_DAMAGED, (WRONG,))
    assert find_state_error([backup]) is None


@pytest.mark.parametrize(
    ("missing", "unused", "damaged", "omitted"),
    [
        pytest.param(ALL, (), [], [], id="no-damage"),
        pytest.param(ALL, (), [BLOCKS], [BLOCKS, STATE], id="blocks"),
        pytest.param(ALL, (), [STATE], [STATE], id="state"),
        pytest.param(ALL, (), [BLOCKS, STATE], [BLOCKS, STATE], id="both"),
        pytest.param([BLOCKS], [STATE, OTHER_STATE], [BLOCKS], [BLOCKS, STATE], id="state-was-restored"),
        pytest.param([STATE], [BLOCKS], [BLOCKS], [], id="blocks-were-restored"),
    ],
)
def test_a_state_database_is_omitted_with_the_blocks_of_its_own_peer(backup, missing, unused, damaged, omitted):
    assert select_omitted(select(backup, missing), select(backup, unused), damaged) == select(backup, omitted)


def test_another_volume_of_a_damaged_node_is_still_restored(backup):
    blocks, other = select(backup, [BLOCKS, OTHER_BLOCKS])
    assert select_omitted([blocks, replace(other, release="peer0")], [], [BLOCKS]) == [blocks]


@pytest.mark.parametrize(
    ("missing", "restored_from", "ahead"),
    [
        pytest.param([STATE, OTHER_STATE], {BLOCKS: EARLIER}, [STATE], id="older-blocks"),
        pytest.param([STATE], {BLOCKS: TAKEN}, [], id="same-backup"),
        pytest.param([STATE], {BLOCKS: LATER}, [], id="newer-blocks"),
        pytest.param([STATE], {BLOCKS: None}, [], id="blocks-were-never-restored"),
        pytest.param([BLOCKS, STATE], {BLOCKS: EARLIER}, [], id="blocks-are-filled-again"),
        pytest.param([STATE], {BLOCKS: EARLIER, STATE: None}, [], id="state-has-an-unfinished-claim"),
        pytest.param([BLOCKS], {STATE: EARLIER}, [], id="older-state"),
    ],
)
def test_a_state_database_must_not_be_newer_than_its_blocks(backup, missing, restored_from, ahead):
    claims = {
        name: KubeObject(make_object(CLAIM, name, annotations={RESTORED: time} if time else {}))
        for name, time in restored_from.items()
    }
    assert select_ahead_of_blocks(backup, select(backup, missing), claims) == select(backup, ahead)


def build_error(backup, damaged, omitted, context="west", kubeconfig=None):
    sentences = {name: f"The file of {name} is damaged." for name in damaged}
    return build_damage_error(backup, deploy("fabric").network, sentences, select(backup, omitted), context, kubeconfig)


def test_damage_to_volumes_that_exist_only_calls_for_a_new_backup(backup):
    error = build_error(backup, [BLOCKS, STATE], [])

    assert (error.code, error.message) == (Code.STEP_FAILED, f"The file of {BLOCKS} is damaged.")
    assert error.details == (
        f"The file of {STATE} is damaged.",
        "The cluster already has the volumes in question, so nothing is missing.",
    )
    assert error.remedy == f"Deploy the network, and then take a new backup: {DEPLOY}"


def test_missing_blocks_can_come_from_another_backup(backup):
    error = build_error(backup, [BLOCKS], [BLOCKS, STATE])

    assert error.details == (
        f"Volume {BLOCKS} was not restored.",
        f"Volume {STATE} was not restored either, because peer0 rebuilds it.",
        "All other volumes were restored.",
    )
    assert error.remedy == (
        "If you have another backup, restore the missing volumes from it: "
        "bevel-tui restore OTHER-FILE --key KEY-FILE --context west --allow-destructive older-volume\n"
        f"Then deploy, which creates an empty volume for any that is still missing: {DEPLOY}"
    )


def test_in_another_cluster_the_commands_name_it_and_a_drill_is_not_deployed(backup):
    error = build_error(backup, [STATE], [STATE], "spare", "spare.yaml")

    assert error.remedy == (
        "If this was a drill, don't deploy. Delete the copy, and take a new backup: "
        "bevel-tui cleanup pay --context spare --kubeconfig spare.yaml\n"
        "Deploy the network. A peer rebuilds its state database from its blocks: "
        f"{DEPLOY} --context west=spare --kubeconfig spare.yaml"
    )


@pytest.mark.parametrize(("damaged", "is_lost"), [("orderer1", True), ("mint-ca", False)])
def test_irreplaceable_data_is_named_if_its_archive_is_the_damaged_one(damaged, is_lost):
    backup = deploy("fabric").back_up("mint", volumes=True)
    names = [volume.name for volume in backup.volumes if volume.release == damaged]
    loss = (
        "Unless the cluster or another backup has the volumes of mint/orderer1, "
        "the blocks of channel main cannot be recovered."
    )

    assert build_error(backup, names, names).details[2:] == ((loss,) if is_lost else ())


def test_data_that_the_backup_never_had_is_not_blamed_on_the_damage():
    backup = deploy("fabric").back_up("mint", volumes=True)
    backup = replace(backup, volumes=tuple(volume for volume in backup.volumes if volume.release == "mint-ca"))
    names = [backup.volumes[0].name]

    assert build_error(backup, names, names).details[2:] == ()
