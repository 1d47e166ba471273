"""What a backup concludes from its readings of Fabric's peers: their states, and which implicit collections hold data.

A reading needs running peers, so the tests supply its result.
"""

from dataclasses import replace

import pytest

from bevel_tui.backup import mark_states, read_implicit_stores
from bevel_tui.backup.decide.decide_volumes import decide_volumes
from bevel_tui.clusters.nodes.store_damage import PeerDamage
from bevel_tui.network.ledger.damage_marks import StateMark
from bevel_tui.network.ledger.services import list_private_stores
from bevel_tui.plan.step_queries import select_releases
from bevel_tui.platforms.common.private_stores import PrivateBlock, PrivateWrite
from bevel_tui.reachability.ledger_facts import UNNAMED
from bevel_tui.records.labels import PEER_STATE
from bevel_tui.records.objects import KubeObject
from tests.backup.backup_model import deploy
from tests.backup.memory_clusters import serve

PEER_ID, BLOCKS = "west/bank-net/peer0", "datadir-fabric-peernode-peer0-0"
UNKNOWN = "The state of bank/peer0 could not be compared with that of other peers."


def plan_copies(model):
    proposal = decide_volumes(model.propose_backup(), ["bank"], "copy", ["peer0", "bank-ca"])
    return proposal, proposal.organizations["bank"].copies


def list_marks(copy):
    return [KubeObject(volume.claim).annotations.get(PEER_STATE, "none") for volume in copy.volumes.values()]


@pytest.mark.parametrize(
    ("stored", "found", "comparison", "expected", "note"),
    [
        (None, None, "same", "none", None),
        (None, None, "unknown", "none", UNKNOWN),
        (None, None, "differs", "differs", "In this backup, the state of bank/peer0 differs"),
        (None, "wrong", "wrong", "wrong", "In this backup, bank/peer0 has the wrong state"),
        (None, "crashed", "differs", "crashed", "In this backup, bank/peer0 has crashed"),
        ("lost", None, "unknown", "lost", "In this backup, bank/peer0 has lost a state database"),
        ("crashed", None, "same", "none", None),
    ],
)
async def test_the_strongest_evidence_is_saved_with_a_peer(monkeypatch, stored, found, comparison, expected, note):
    model = deploy("fabric")
    if stored:
        model.annotate("west", BLOCKS, {PEER_STATE: stored})
    proposal, copies = plan_copies(model)
    (step,) = (step for step in select_releases(proposal.steps) if step.id == PEER_ID)

    async def store_damage(*_arguments, **_options):
        return {PEER_ID: PeerDamage(step, None, mark=found and StateMark(found), comparison=comparison)}

    monkeypatch.setattr(mark_states, "store_damage", store_damage)
    told = []
    peer, ca = await mark_states.mark_states(proposal, copies, {}, told.append)

    assert (list_marks(peer), ca) == ([expected, expected], copies[1])
    assert [sentence.startswith(note) for sentence in told] == ([True] if note else [])


@pytest.mark.parametrize(("late", "expected"), [({PEER_STATE: "wrong"}, ["wrong", "wrong"]), ({}, ["differs", "none"])])
async def test_a_mark_from_the_time_of_waiting_is_added(monkeypatch, late, expected):
    model = deploy("fabric")
    model.annotate("west", BLOCKS, {PEER_STATE: "differs"})
    _, (copy, _) = plan_copies(model)
    model.annotate("west", BLOCKS, late)

    assert list_marks(await mark_states.add_late_mark(copy, serve(model, monkeypatch)["west"])) == expected


class Channel:
    """Channel main, whose newest block is on bank/peer1. `writes` has (contract, organization) pairs by block."""

    def __init__(self, monkeypatch, newest, writes=None, unreadable=()):
        self.model = deploy("chaincode")
        self.newest, self.writes, self.unreadable = newest, writes or {}, unreadable
        self.downloads = []
        implicit = (store for store in list_private_stores(self.model.network) if store.is_implicit)
        self.names = {store.holders[0].organization: store.name for store in implicit}
        monkeypatch.setattr(read_implicit_stores, "read_newest_blocks", self._read_heights)
        monkeypatch.setattr(read_implicit_stores, "read_private_blocks", self._read_blocks)

    async def list_users(self, organizations=("mint", "bank")):
        stores = await read_implicit_stores.read_used_stores(self.model.proposal, {}, organizations)
        return [store.holders[0].organization for store in stores]

    async def _read_heights(self, _clusters, _question):
        heights = {PEER_ID: None, "west/bank-net/peer1": self.newest}
        readings = {node: {"main": replace(UNNAMED, height=height)} for node, height in heights.items()}
        return {"east/mint-net/peer0": {}} | readings

    async def _read_blocks(self, _network, _clusters, node, _step, _channel, numbers):
        self.downloads.append((str(node), numbers[0], numbers[-1]))
        return {number: self._make_block(number) for number in numbers if number not in self.unreadable}

    def _make_block(self, number):
        writes = (PrivateWrite(number, 0, contract, self.names[name]) for contract, name in self.writes.get(number, ()))
        return PrivateBlock(number, writes=tuple(writes))


@pytest.mark.parametrize(
    ("newest", "writes", "unreadable", "users"),
    [
        pytest.param(5, {}, (), [], id="never-written"),
        pytest.param(5, {1: [("assets", "bank")]}, (), ["bank"], id="written-by-a-contract"),
        pytest.param(5, {1: [("_lifecycle", "bank")]}, (), [], id="only-approvals"),
        pytest.param(5, {}, (3,), ["mint", "bank"], id="unreadable-block"),
        pytest.param(0, {}, (), ["mint", "bank"], id="height-is-unknown"),
        pytest.param(50_001, {}, (), ["mint", "bank"], id="too-long-to-read"),
    ],
)
async def test_a_collection_counts_as_used_unless_all_blocks_show_otherwise(
    monkeypatch, newest, writes, unreadable, users
):
    assert await Channel(monkeypatch, newest, writes, unreadable).list_users() == users


async def test_blocks_are_read_from_the_newest_until_the_own_collections_are_found(monkeypatch):
    channel = Channel(monkeypatch, 2500, {1000: [("assets", "bank")]})

    assert await channel.list_users(["bank"]) == ["bank"]
    assert channel.downloads == [("bank/peer1", 2500, 1501), ("bank/peer1", 1500, 501)]
