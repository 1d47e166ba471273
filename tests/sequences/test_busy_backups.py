"""Restores of backups whose copies differ in age, because clients wrote while the nodes were saved in turn."""

import contextlib
import copy

import pytest

from bevel_tui.plan.observed import stored_positions
from tests.sandbox.older_volumes import find_nodes, write_blocks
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


@contextlib.contextmanager
def keep_writing(operator):
    """Write a block while each node is stopped for its copy."""

    def write(resource, event):
        if event.obj["kind"] == "Job" and event.change == "ADDED":
            write_blocks(operator.world, 1)

    listeners = operator.servers["east"].store.listeners
    listeners.append(write)
    yield
    listeners.remove(write)


@contextlib.contextmanager
def fill_up_disks(operator):
    """Make unpacking fail, as if the volumes had less room than `df` reports."""
    volumes = operator.servers[SPARE].volumes
    write_files = volumes.write_files

    def write_unless_larger(volume, files):
        if len(files) > len(volumes.read_files(volume)):
            raise ValueError("No space left on device")
        write_files(volume, files)

    with pytest.MonkeyPatch.context() as monkeypatch:
        monkeypatch.setattr(volumes, "write_files", write_unless_larger)
        yield


async def restore_whole_fabric_network(operator):
    document = copy.deepcopy(operator.preset)
    document["organizations"][0]["fabric"] = {"orderers": 2, "peers": 0}
    document["organizations"][1]["fabric"] = {"orderers": 1, "peers": 1}
    document["platform"]["channels"] = [{"name": "goods"}, {"name": "audit"}]
    operator.write_preset(document, "two ordering organizations and two channels")
    await assert_succeeds(operator.deploy())
    with keep_writing(operator):
        output = await back_up(operator, "nightly")
    assert "Writes will pause during this backup:" in output
    assert output.count("access to the ledger") == 1
    await lose_east(operator)
    await restore(operator, "nightly", "alpha")
    await restore(operator, "nightly", "beta")
    heights = sorted(read_heights(operator, "orderer", "audit"))
    assert max(read_heights(operator, "peer0", "audit")) <= heights[0] < heights[1] < heights[2]

    # version 0.8.0 restored volumes without reading them
    await assert_succeeds(
        operator.run(f"kubectl --context {SPARE} -n alpha-net annotate pvc --all {stored_positions.ANNOTATION}-")
    )
    await restore(operator, "nightly", "alpha")
    assert sorted(read_heights(operator, "orderer", "audit")) == heights

    with fill_up_disks(operator):
        failed = await operator.deploy(OLD_NODES)
    assert failed.code == 1 and "No space left on device" in failed.output, failed.output
    assert sorted(read_heights(operator, "orderer", "audit")) == heights
    assert not any(operator.objects(SPARE, "StatefulSet"))

    with cut_streams(operator.servers[SPARE], {"tar": ["lose-end"], "unpack": [None, "break"], "gzip": ["break"]}):
        await assert_succeeds(operator.deploy(OLD_NODES))
    assert read_heights(operator, "", "audit") == []
    write_blocks(operator.world, 2)
    await operator.wait(40)
    nodes = [*find_nodes(operator.world, "orderernode"), *find_nodes(operator.world, "peernode")]
    assert [node.count_restarts() for node in nodes] == [0] * 4
    await assert_succeeds(operator.run(f"bevel-tui status {PRESET}"))


def test_unequal_orderers_are_restored_even_if_the_first_transfer_fails():
    run_backup_scenario("fabric", 1, restore_whole_fabric_network)


async def restore_only_validator(operator, options):
    await assert_succeeds(operator.deploy())
    output = await back_up(operator, "nightly")
    assert output.index("member-beta-1: running again") < output.index("validator-1: stopping")
    await operator.wait(120)
    await back_up(operator, "later", "--as beta")
    await lose_east(operator)
    await restore(operator, "nightly", "alpha", options=options)
    await restore(operator, "later", "beta")
    (newest,) = read_heights(operator, "member")
    assert max(read_heights(operator, "validator"), default=0) < newest

    server = operator.servers[SPARE]
    with cut_streams(server, {"unpack": ["stall"]}):
        assert (await operator.deploy(OLD_NODES, "--timeout 300")).code == 4
    assert max(read_heights(operator, "validator"), default=0) < newest

    output = await assert_succeeds(operator.deploy(OLD_NODES))

    assert "Copying the newer blocks of beta/member-beta-1 to alpha/validator-1." in output, output
    await assert_succeeds(operator.run(f"bevel-tui status {PRESET}"))


@pytest.mark.parametrize("options", [pytest.param("", marks=pytest.mark.repeated), "--without-volumes"])
def test_only_validator_continues_from_the_newer_copy_of_a_member(options):
    run_backup_scenario("besu", 1, restore_only_validator, options)
