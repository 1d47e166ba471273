"""A deployment adds no node to a forked ledger, and the repair that `diagnose` prints works when it is pasted."""

import copy
import json
import re
from dataclasses import replace
from pathlib import Path

import pytest

from bevel_tui.operations.deploy.readers import plan_readers
from bevel_tui.reachability.protocols.grpc_call import GrpcError, Status
from bevel_tui.sandbox.ledgers.fabric import blocks, deliver
from bevel_tui.sandbox.ledgers.fabric.ledgers import Ledgers
from bevel_tui.sandbox.ledgers.fabric.lost_state import MISSING_DATABASE, drop_database
from tests.sandbox.older_volumes import find_nodes, scale, write_blocks
from tests.sequences.backup_steps import assert_succeeds, back_up
from tests.sequences.operator import PRESET
from tests.sequences.scenario_steps import deploy_three_peers, scenario_starting_from

pytestmark = [pytest.mark.sandbox, pytest.mark.timeout(600)]

REPAIR = f"bevel-tui deploy {PRESET} --repair --yes"


async def find_fork(operator, code="LEDGER-FORK"):
    result = await operator.run(f"bevel-tui diagnose {PRESET} -o json")
    findings = json.loads(result.output[result.output.index("{") : result.output.rindex("}") + 1])["findings"]
    (fork,) = (finding for finding in findings if finding["code"] == code)
    return fork


async def refuse_addition(operator, platform, role):
    """Try to give beta one more node, and return the preset that has it."""
    former = operator.preset
    grown = copy.deepcopy(former)
    grown["organizations"][1][platform][role] += 1
    operator.write_preset(grown, "beta gets one more node")
    workloads = [one["metadata"]["name"] for one in operator.objects("east", "StatefulSet")]
    refused = await operator.deploy()
    assert refused.code == 2, refused.output
    assert "The ledger has forked, so a node that downloads it could follow the wrong branch." in refused.output
    assert [one["metadata"]["name"] for one in operator.objects("east", "StatefulSet")] == workloads
    operator.write_preset(former, "the addition is undone")
    return grown


def list_commands(remedy):
    return [line.strip() for line in remedy.splitlines() if line.startswith("  ")]


async def paste(operator, commands, *, has_wrong_state=False):
    for command in commands:
        result = await operator.run(f"{command} --yes" if command.startswith("bevel-tui") else command)
        is_marked_backup = has_wrong_state and " backup " in command
        assert result.code == (1 if is_marked_backup else 0), result.output
        assert " backup " not in command or "Backed up the keys and" in result.output


def branch_off(world, node, first, last):
    """Give a Fabric node other blocks from block `first` on, which end at block `last`."""
    copies = world.ledger(Ledgers).disks[node.site.name, node.volume].copies
    own = copies["goods"]
    false_blocks = [replace(block, data=bytes(32)) for block in own.blocks[first - 1 : last]]
    copies["goods"] = replace(own, blocks=(*own.blocks[: first - 1], *false_blocks))


async def fork_first_orderer(operator):
    document = copy.deepcopy(operator.preset)
    document["organizations"][0]["fabric"] = {"orderers": 3, "peers": 1}
    document["organizations"][1]["fabric"] = {"orderers": 0, "peers": 1}
    operator.write_preset(document, "three orderers")
    await assert_succeeds(operator.deploy())
    write_blocks(operator.world, 30)
    branch_off(operator.world, find_nodes(operator.world, "orderernode")[0], first=7, last=16)


@scenario_starting_from(fork_first_orderer, "fabric", 1)
async def test_no_peer_is_added_if_a_restarted_orderer_turns_out_to_have_forked(operator):
    await scale(operator.world, find_nodes(operator.world, "orderernode")[:1], 0)
    grown = copy.deepcopy(operator.preset)
    grown["organizations"][1]["fabric"]["peers"] = 2
    operator.write_preset(grown, "beta gets one more peer")

    failed = await operator.deploy()

    sentence = "The new node was not installed, because channel goods has forked: block 7 is the first that differs"
    assert failed.code == 1 and sentence in " ".join(failed.output.split()), failed.output
    assert len(find_nodes(operator.world, "peernode")) == 2


@scenario_starting_from(fork_first_orderer, "fabric", 1)
async def test_orderer_on_a_minority_branch_rejoins_the_majority(operator):
    healthy_peer, false_peer = find_nodes(operator.world, "peernode")
    branch_off(operator.world, false_peer, first=7, last=None)

    fork = await find_fork(operator)
    assert fork["cause"].startswith("Channel goods has forked: block 7 is the first that differs between")
    assert re.findall(r"--as (\S+) --release (\S+)", fork["remedy"]) == [("alpha", "orderer1"), ("beta", "peer0")]
    await refuse_addition(operator, "fabric", "peers")
    with pytest.MonkeyPatch.context() as monkeypatch:  # an unchanged preset must not compare any blocks
        monkeypatch.delattr(plan_readers, "read_compared_blocks")
        await assert_succeeds(operator.run(f"bevel-tui plan --diff {PRESET}"))

    await scale(operator.world, [healthy_peer], 0)
    delete_claim = "kubectl --context east -n alpha-net delete pvc {}-fabric-peernode-peer0-0".format
    await assert_succeeds(operator.run(delete_claim("datadir")))
    for refused in (await operator.deploy(), await operator.run(REPAIR)):
        assert refused.code == 2 and "alpha/peer0 would download the ledger" in refused.output, refused.output
    await assert_succeeds(operator.run(delete_claim("datadir-couchdb")))

    *preparations, deployment = list_commands(fork["remedy"])
    forgotten = next(command for command in preparations if " delete pvc " in command and "orderer1" in command)
    await paste(operator, [command for command in preparations if command != forgotten])
    for refused in (await operator.deploy(), await operator.run(REPAIR)):
        sentence = " ".join(refused.output.split())
        assert refused.code == 2 and "would also start alpha/orderer1" in sentence, refused.output
    await paste(operator, [forgotten, deployment])
    await assert_succeeds(operator.run(f"bevel-tui status {PRESET}"))

    disks = operator.world.ledger(Ledgers).disks
    nodes = [*find_nodes(operator.world, "orderernode"), *find_nodes(operator.world, "peernode")]
    assert len(nodes) == 5
    assert len({disks[node.site.name, node.volume].copies["goods"].hash_block(30) for node in nodes}) == 1


def unwrap(output):
    return " ".join(output.split())


@scenario_starting_from(deploy_three_peers, "fabric", 1)
async def test_peer_with_the_wrong_state_is_marked_in_backups_and_rebuilt(operator):
    channel = operator.world.ledger(Ledgers).channels["goods"]
    first = channel.height
    drop_database(operator.world, channel)
    write_blocks(operator.world, 30)
    await operator.wait(60)
    # Without the log of its crash, only the comparison proves that the peer is wrong.
    await assert_succeeds(operator.run("kubectl --context east -n beta-net delete pod fabric-peernode-peer0-0"))
    await operator.wait(120)

    finding = await find_fork(operator, "LEDGER-STATE")
    assert finding["cause"] == (
        "Peer beta/peer0 has the wrong state in channel goods: it diverged from alpha/peer0 and beta/peer1 at block "
        f"{first}."
    )
    warning = "In this backup, beta/peer0 has the wrong state: most peers contradicted it."
    saved = await operator.run(
        f"bevel-tui backup {PRESET} --to {operator.public_key} --volumes copy --release peer0 --folder running --yes"
    )
    assert saved.code == 1 and warning in unwrap(saved.output) and "alpha/peer0 has" not in unwrap(saved.output)
    needed = await operator.run(
        f"bevel-tui backup {PRESET} --to {operator.public_key} --volumes copy --release peer1 --yes"
    )
    assert "peer1: skipping its volumes, because the ledger needs the node" in unwrap(needed.output)

    await paste(operator, list_commands(finding["remedy"]), has_wrong_state=True)
    assert "Not tested" not in unwrap(await assert_succeeds(operator.run(f"bevel-tui status {PRESET}")))
    assert "In this backup" not in unwrap(await back_up(operator, "repaired", "--release peer0 --volumes needed"))
    for folder, key in (("running", "key.txt"), ("saved", next(Path().glob("beta-peer0-*.key")))):
        (file,) = Path(folder).glob("trade.beta.*Z.age")
        restored = await operator.run(f"bevel-tui restore {file} --key {key} --context east --yes")
        assert warning in unwrap(restored.output)


@scenario_starting_from(deploy_three_peers, "fabric", 1)
async def test_peer_that_crashed_without_its_database_is_rebuilt_although_its_blocks_agree(operator):
    peer = next(iter(blocks.running_nodes(operator.world, blocks.PEER_PORT).values()))
    peer.crash(operator.world, blocks.PEER_PORT, MISSING_DATABASE)
    await operator.wait(900)

    finding = await find_fork(operator, "LEDGER-STATE")
    assert finding["cause"].endswith("has lost a state database, which it found missing before a restart.")
    await paste(operator, list_commands(finding["remedy"]), has_wrong_state=True)
    await assert_succeeds(operator.run(f"bevel-tui status {PRESET}"))


@scenario_starting_from(deploy_three_peers, "fabric", 1)
async def test_comparison_is_repeated_on_a_new_connection(operator):
    hash_commits = deliver.lost_state.hash_commits
    failures = [GrpcError(Status.UNAVAILABLE, "the connection was lost")]

    def fail_once(blocks):
        if failures:
            raise failures.pop()
        return hash_commits(blocks)

    with pytest.MonkeyPatch.context() as monkeypatch:
        monkeypatch.setattr(deliver.lost_state, "hash_commits", fail_once)
        output = await assert_succeeds(operator.run(f"bevel-tui status {PRESET}"))
    assert not failures and "Not tested" not in output


@scenario_starting_from(deploy_three_peers, "fabric", 1)
async def test_slow_node_delays_an_addition_but_a_missing_permission_does_not(operator):
    status = Status.DEADLINE_EXCEEDED

    def fail(*arguments):
        raise GrpcError(status, "no block")

    with pytest.MonkeyPatch.context() as monkeypatch:
        monkeypatch.setattr(deliver.lost_state, "hash_commits", fail)
        output = unwrap(await assert_succeeds(operator.run(f"bevel-tui status {PRESET}")))
        assert "Not tested: the blocks of alpha/peer0, beta/peer0 and beta/peer1 (no block arrived within" in output
        grown = copy.deepcopy(operator.preset)
        grown["organizations"][0]["fabric"]["peers"] = 2
        operator.write_preset(grown, "alpha gets one more peer")
        refused = await operator.deploy()
        assert refused.code == 2 and "A running node did not send its newest block in time" in unwrap(refused.output)
        status = Status.PERMISSION_DENIED
        output = unwrap(await assert_succeeds(operator.deploy()))
        assert "The blocks of alpha/peer0, beta/peer0 and beta/peer1 could not be compared" in output
