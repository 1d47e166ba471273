"""Backups and restores over connections that lose data, and restores of the cut archives that 0.9.0 could write."""

import asyncio
import copy
import hashlib
import re
from dataclasses import replace
from pathlib import Path

import pyrage
import pytest

from bevel_tui import api
from bevel_tui.records.labels import UNFINISHED
from bevel_tui.records.objects import KubeObject, Workload
from bevel_tui.sandbox.apiserver.errors import ApiRefusal
from tests.sequences.backup_steps import (
    assert_succeeds,
    back_up,
    cut_streams,
    lose_east,
    read_heights,
    restore,
    run_backup_scenario,
)
from tests.sequences.commands import OLD_NODES
from tests.sequences.operator import PRESET, SPARE

pytestmark = [pytest.mark.sandbox, pytest.mark.timeout(600)]

PEER = "datadir-fabric-peernode-peer0-0"
COUCHDB = "datadir-couchdb-fabric-peernode-peer0-0"


def list_claims(operator, namespace):
    return {claim.name: claim for claim in map(KubeObject, operator.objects(SPARE, "PersistentVolumeClaim", namespace))}


def cut_archive(operator, folder, organization, claim):
    """Cut an archive's last byte, and record its digest as if it had arrived that way. Return the backup's file."""
    (file,) = Path(folder).glob(f"trade.{organization}.*Z.age")
    key = Path("key.txt").read_bytes()
    identity = pyrage.x25519.Identity.from_str(re.search(r"AGE-SECRET\S+", key.decode())[0])
    backup = api.unseal_backup(file.read_bytes(), [key])
    (volume,) = (volume for volume in backup.volumes if volume.name == claim)
    path = Path(folder, volume.file)
    path.write_bytes(pyrage.encrypt(pyrage.decrypt(path.read_bytes(), [identity])[:-1], [identity.to_public()]))
    cut = replace(volume, size=volume.size - 1, digest=hashlib.sha256(path.read_bytes()).hexdigest())
    volumes = tuple(cut if other is volume else other for other in backup.volumes)
    file.write_bytes(api.seal_backup(replace(backup, volumes=volumes), [operator.public_key]))
    return file


def break_link_during_copy(server, seconds):
    """Break the first archive's connection, and refuse all requests for some time."""

    def refuse(request):
        raise ApiRefusal(503, "the link is down")

    def break_link(command):
        if "tar" not in command:
            return None
        server.faults.append(refuse)
        asyncio.get_running_loop().call_later(seconds, server.faults.remove, refuse)
        return "break"

    server.stream_fault = break_link


async def copy_over_a_bad_link(operator):
    document = copy.deepcopy(operator.preset)
    selector = {"kubernetes.io/os": "linux"}
    document["pods"] = {**document.get("pods", {}), "roles": {"validator": {"node_selector": selector}}}
    operator.write_preset(document, "a node selector for validators")
    await assert_succeeds(operator.deploy())
    options = f"--to {operator.public_key} --volumes copy --release validator-1 --as alpha --yes"
    with cut_streams(operator.servers["east"], {"tar": ["lose-end", "break", "lose-end", "break"]}):
        failed = await operator.run(f"bevel-tui backup {PRESET} --folder failed {options}")
    assert failed.code == 1, failed.output
    assert not [path for path in Path("failed").iterdir() if ".tar.gz" in path.name]
    assert all(Workload(node).replicas for node in operator.objects("east", "StatefulSet"))

    break_link_during_copy(operator.servers["east"], 40)
    failed = await operator.run(f"bevel-tui backup {PRESET} --folder failed {options}")
    assert failed.code == 3, failed.output
    assert all(Workload(node).replicas for node in operator.objects("east", "StatefulSet"))

    with cut_streams(operator.servers["east"], {"tar": ["break", "lose-end"]}):
        await back_up(operator, "nightly")
    await lose_east(operator)
    selectors = []

    def record_selector(resource, event):
        if event.obj["kind"] == "Job":
            selectors.append(Workload(event.obj).pod_spec.mapping("nodeSelector"))

    operator.servers[SPARE].store.listeners.append(record_selector)
    with cut_streams(operator.servers[SPARE], {"unpack": ["lose-end", "break"], "gzip": ["lose-end", "stall"]}):
        assert ": ends at block " in await restore(operator, "nightly", "alpha")
    assert selector in selectors


def test_cut_copies_are_repeated_or_fail_the_command():
    run_backup_scenario("besu", 1, copy_over_a_bad_link)


def pad_database(operator, node, size):
    """Add a file to the database in a node's restored volume, and return the volume's name."""
    volumes = operator.servers[SPARE].volumes
    claims = map(KubeObject, operator.objects(SPARE, "PersistentVolumeClaim"))
    (volume,) = (claim.spec.text("volumeName") for claim in claims if node in claim.name)
    files = volumes.get_static_files(volume)
    log = next(path for path in files if path.endswith(".log"))
    files[str(Path(log).with_name(f"{node}.sst"))] = bytes(size)
    return volume


async def transfer_into_a_small_volume(operator):
    await assert_succeeds(operator.deploy())
    await back_up(operator, "nightly")
    await operator.wait(120)
    await back_up(operator, "later", "--as beta")
    await lose_east(operator)
    await restore(operator, "nightly", "alpha")
    await restore(operator, "later", "beta")
    heights = read_heights(operator, "validator")
    target = pad_database(operator, "validator", 400_000)
    pad_database(operator, "member-beta", 600_000)
    volumes = operator.servers[SPARE].volumes

    volumes.capacity = 500_000
    failed = await operator.deploy(OLD_NODES)
    assert failed.code == 1 and "edit pvc" in failed.output, failed.output
    assert read_heights(operator, "validator") == heights
    assert any(path.endswith("validator.sst") for path in volumes.read_files(target))

    volumes.capacity = 900_000
    with cut_streams(operator.servers[SPARE], {"unpack": ["break"] * 4}):
        assert (await operator.deploy(OLD_NODES)).code == 1
    assert read_heights(operator, "validator") == [0]
    await assert_succeeds(operator.deploy(OLD_NODES))


@pytest.mark.repeated
def test_old_blocks_are_only_deleted_first_if_that_makes_room_for_the_new_ones():
    run_backup_scenario("besu", 1, transfer_into_a_small_volume)


async def restore_cut_archives(operator):
    await assert_succeeds(operator.deploy())
    await back_up(operator, "older")
    await operator.wait(5)
    await back_up(operator, "nightly")
    await lose_east(operator)
    await restore(operator, "nightly", "alpha")
    await restore(operator, "nightly", "beta")
    # 0.9.0 has failed to fill the peer's volume, after filling its database
    await assert_succeeds(
        operator.run(f"kubectl --context {SPARE} -n beta-net label pvc {PEER} {UNFINISHED}=unfinished")
    )
    file = cut_archive(operator, "nightly", "beta", PEER)
    others = list_claims(operator, "beta-net").keys() - {PEER, COUCHDB}

    for _ in range(2):
        failed = await operator.run(f"bevel-tui restore {file} --key key.txt --context {SPARE} --yes")
        assert failed.code == 1 and f"{PEER}.tar.gz.age is incomplete" in failed.output, failed.output
        assert list_claims(operator, "beta-net").keys() == others

    older = cut_archive(operator, "older", "beta", COUCHDB)
    remedy = re.search(r"bevel-tui restore OTHER-FILE .*", failed.output)[0]
    failed = await operator.run(remedy.replace("OTHER-FILE", str(older)).replace("KEY-FILE", "key.txt") + " --yes")
    assert failed.code == 1, failed.output
    claims = list_claims(operator, "beta-net")
    assert claims.keys() == others | {PEER} and UNFINISHED not in claims[PEER].labels

    await assert_succeeds(operator.deploy(OLD_NODES))
    await assert_succeeds(operator.run(f"bevel-tui status {PRESET}"))


@pytest.mark.repeated
def test_a_restore_leaves_out_only_what_a_cut_archive_makes_unusable():
    run_backup_scenario("fabric", 1, restore_cut_archives)
