"""The label that keeps a renewal from restarting a second node after it has broken one."""

import pytest

from bevel_tui.records.errors import BevelError, Code
from bevel_tui.records.labels import RENEWING
from bevel_tui.renewal.failed_restarts import RenewalRestarts
from tests.renewal.memory_ledger import MemoryLedger

PEER_ID = "west/beta-net/peer0"
PEER = "beta/fabric-peernode-peer0"
ORDERER = "alpha/fabric-orderernode-orderer2"
BROKEN = "alpha/orderer2 has not worked since a renewal restarted it, so no other node is restarted."


@pytest.fixture
def ledger():
    return MemoryLedger("fabric")


@pytest.fixture
def restarts(ledger):
    return RenewalRestarts(ledger.steps, ledger.connections)


def mark(ledger, path, revision="1"):
    organization, _, release = path.partition("/")
    labels = {"metadata": {"labels": {RENEWING: revision}}}
    ledger.edit("Secret", f"{organization}/sh.helm.release.v1.{release}.v1", labels)


def break_orderer(ledger):
    mark(ledger, "alpha/orderer2")
    ledger.set_ready(ORDERER, False)


async def test_a_working_node_is_marked_with_its_revision_while_it_restarts(ledger, restarts):
    async with restarts.guard(PEER_ID):
        assert ledger.list_marks() == {"beta/peer0": "1"}
    assert ledger.list_marks() == {}


@pytest.mark.parametrize(("works_again", "marks"), [(False, {"beta/peer0": "1"}), (True, {})])
async def test_after_a_failure_the_mark_stays_unless_the_node_works_again(ledger, restarts, works_again, marks):
    with pytest.raises(BevelError, match="It failed"):
        async with restarts.guard(PEER_ID):
            ledger.set_ready(PEER, works_again)
            raise BevelError(Code.STEP_FAILED, "It failed.")
    assert ledger.list_marks() == marks


async def test_a_working_node_does_not_restart_while_another_is_broken(ledger, restarts):
    break_orderer(ledger)
    with pytest.raises(BevelError) as refusal:
        async with restarts.guard(PEER_ID):
            pytest.fail("the node has restarted")
    assert (refusal.value.code, refusal.value.message) == (Code.STEP_FAILED, BROKEN)
    assert ledger.list_marks() == {"alpha/orderer2": "1"}


@pytest.mark.parametrize("reason", ["idle", "not ready", "no record", "unknown step", "cluster not connected"])
async def test_a_node_with_nothing_to_lose_or_to_mark_restarts_anyway(ledger, reason):
    break_orderer(ledger)
    connections = ledger.connections
    if reason == "not ready":
        ledger.set_ready(PEER, False)
    elif reason == "no record":
        ledger.remove("Secret", "beta/sh.helm.release.v1.peer0.v1")
    elif reason == "cluster not connected":
        del connections["west"]

    step_id = "" if reason == "unknown step" else PEER_ID
    async with RenewalRestarts(ledger.steps, connections).guard(step_id, is_idle=reason == "idle"):
        assert ledger.list_marks() == {"alpha/orderer2": "1"}


async def test_a_marked_node_that_works_loses_its_mark_so_that_a_later_fault_is_not_blamed_on_it(ledger, restarts):
    break_orderer(ledger)
    mark(ledger, "alpha/orderer1")
    with pytest.raises(BevelError, match=BROKEN):
        await restarts.require_none_broken()
    assert ledger.list_marks() == {"alpha/orderer2": "1"}


@pytest.mark.parametrize("excuse", ["no mark", "the mark of another revision", "scaled to 0", "unreadable records"])
async def test_a_node_that_is_down_for_another_reason_blocks_nothing(ledger, restarts, excuse):
    break_orderer(ledger)
    if excuse == "scaled to 0":
        ledger.edit("StatefulSet", ORDERER, {"spec": {"replicas": 0}})
    elif excuse == "unreadable records":
        ledger.clusters["east"].forbidden.add(("list", "Secret"))
    else:
        mark(ledger, "alpha/orderer2", None if excuse == "no mark" else "7")

    await restarts.require_none_broken()
    assert ledger.journal == []
