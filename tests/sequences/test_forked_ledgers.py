"""A deployment adds no node to a forked ledger, and the repair that `diagnose` prints works when it is pasted."""

import copy
import json
import re
from dataclasses import replace

import pytest

from bevel_tui.operations.deploy.readers import plan_readers
from bevel_tui.reachability.protocols.grpc_call import GrpcError, Status
from bevel_tui.sandbox.ledgers.fabric import blocks, deliver
from bevel_tui.sandbox.ledgers.fabric.ledgers import Ledgers
from bevel_tui.sandbox.ledgers.fabric.lost_state import MISSING_DATABASE
from tests.sandbox.older_volumes import find_nodes, scale
from tests.sequences.backup_steps import assert_succeeds
from tests.sequences.operator import PRESET
from tests.sequences.scenario_steps import deploy_three_orderers, scenario_starting_from

pytestmark = [pytest.mark.sandbox, pytest.mark.timeout(600)]


async def find_fork(operator, code="LEDGER-FORK"):
    result = await operator.run(f"bevel-tui diagnose {PRESET} -o json")
    findings = json.loads(result.output[result.output.index("{") : result.output.rindex("}") + 1])["findings"]
    (fork,) = (finding for finding in findings if finding["code"] == code)
    return fork


async def refuse_addition(operator):
    """Try to give beta one more peer."""
    former = operator.preset
    grown = copy.deepcopy(former)
    grown["organizations"][1]["fabric"]["peers"] += 1
    operator.write_preset(grown, "beta gets one more node")
    workloads = [one["metadata"]["name"] for one in operator.objects("east", "StatefulSet")]
    refused = await operator.deploy()
    assert refused.code == 2, refused.output
    assert "The ledger has forked, so a node that downloads it could follow the wrong branch." in refused.output
    assert [one["metadata"]["name"] for one in operator.objects("east", "StatefulSet")] == workloads
    operator.write_preset(former, "the addition is undone")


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


def fork_first_orderer(operator):
    branch_off(operator.world, find_nodes(operator.world, "orderernode")[0], first=7, last=16)


@scenario_starting_from(deploy_three_orderers, "fabric", 1)
async def test_no_peer_is_added_if_a_restarted_orderer_turns_out_to_have_forked(operator):
    fork_first_orderer(operator)
    await scale(operator.world, find_nodes(operator.world, "orderernode")[:1], 0)
    grown = copy.deepcopy(operator.preset)
    grown["organizations"][1]["fabric"]["peers"] = 2
    operator.write_preset(grown, "beta gets one more peer")

    failed = await operator.deploy()

    sentence = "The new node was not installed, because channel goods has forked: block 7 is the first that differs"
    assert failed.code == 1 and sentence in " ".join(failed.output.split()), failed.output
    assert len(find_nodes(operator.world, "peernode")) == 2


@scenario_starting_from(deploy_three_orderers, "fabric", 1)
async def test_orderer_on_a_minority_branch_rejoins_the_majority(operator):
    fork_first_orderer(operator)
    _, false_peer = find_nodes(operator.world, "peernode")
    branch_off(operator.world, false_peer, first=7, last=None)

    fork = await find_fork(operator)
    assert fork["cause"].startswith("Channel goods has forked: block 7 is the first that differs between")
    assert re.findall(r"--as (\S+) --release (\S+)", fork["remedy"]) == [("alpha", "orderer1"), ("beta", "peer0")]
    await refuse_addition(operator)
    with pytest.MonkeyPatch.context() as monkeypatch:  # an unchanged preset must not compare any blocks
        monkeypatch.delattr(plan_readers, "read_compared_blocks")
        await assert_succeeds(operator.run(f"bevel-tui plan --diff {PRESET}"))

    await paste(operator, list_commands(fork["remedy"]))
    await assert_succeeds(operator.run(f"bevel-tui status {PRESET}"))

    disks = operator.world.ledger(Ledgers).disks
    nodes = [*find_nodes(operator.world, "orderernode"), *find_nodes(operator.world, "peernode")]
    assert len(nodes) == 5
    assert len({disks[node.site.name, node.volume].copies["goods"].hash_block(30) for node in nodes}) == 1


def unwrap(output):
    return " ".join(output.split())


@scenario_starting_from(deploy_three_orderers, "fabric", 1)
async def test_peer_that_crashed_without_its_database_is_rebuilt_although_its_blocks_agree(operator):
    peer = next(iter(blocks.running_nodes(operator.world, blocks.PEER_PORT).values()))
    peer.crash(operator.world, blocks.PEER_PORT, MISSING_DATABASE)
    await operator.wait(900)

    finding = await find_fork(operator, "LEDGER-STATE")
    assert finding["cause"].endswith("has lost a state database, which it found missing before a restart.")
    await paste(operator, list_commands(finding["remedy"]), has_wrong_state=True)
    await assert_succeeds(operator.run(f"bevel-tui status {PRESET}"))


@scenario_starting_from(deploy_three_orderers, "fabric", 1)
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


@scenario_starting_from(deploy_three_orderers, "fabric", 1)
async def test_slow_node_delays_an_addition(operator):
    def fail(*arguments):
        raise GrpcError(Status.DEADLINE_EXCEEDED, "no block")

    with pytest.MonkeyPatch.context() as monkeypatch:
        monkeypatch.setattr(deliver.lost_state, "hash_commits", fail)
        output = unwrap(await assert_succeeds(operator.run(f"bevel-tui status {PRESET}")))
        assert "Not tested: the blocks of alpha/peer0 and beta/peer0 (no block arrived within" in output
        grown = copy.deepcopy(operator.preset)
        grown["organizations"][0]["fabric"]["peers"] = 2
        operator.write_preset(grown, "alpha gets one more peer")
        refused = await operator.deploy()
        assert refused.code == 2 and "A running node did not send its newest block in time" in unwrap(refused.output)
