"""What the loss of a cluster or a backup means for private data, and what becomes of a peer's missing data."""

from __future__ import annotations

import pytest
import yaml

from bevel_tui.backup.backup_file import Backup, SavedVolume
from bevel_tui.backup.decide.completeness import describe_unsaved_data
from bevel_tui.network.changes.open_items import list_open_items
from bevel_tui.network.ledger import private_gaps
from bevel_tui.network.ledger.fatal_losses import (
    describe_cluster_losses,
    describe_data_losses,
    describe_weak_points,
    find_critical_clusters,
)
from bevel_tui.network.ledger.services import list_private_stores
from bevel_tui.network.load import parse
from bevel_tui.platforms.common.private_stores import PrivateBlock, PrivateWrite
from bevel_tui.records.events import Notice
from bevel_tui.views.deployment.run_results import collect_results
from bevel_tui.views.state import RunView
from tests.network.collection_presets import CLUSTERS, write_preset

EITHER = "OR('makerMSP.peer','carrierMSP.peer')"
TITLE = "collection prices of chaincode assets on channel orders"
WRITE = PrivateWrite(20, 0, "assets", "prices")


def make_network(members, **settings):
    return parse(write_preset(members, **settings))


@pytest.mark.parametrize(
    ("members", "settings", "critical"),
    [
        (["maker", "carrier"], {"endorsement": EITHER}, []),
        (["maker", "carrier"], {}, ["east", "west"]),
        (["maker", "carrier"], {"endorsement": EITHER, "required_peers": 1}, ["east", "west"]),
        (["maker", "carrier"], {"endorsement": EITHER, "required_peers": 1, "maker_peers": 2}, ["east"]),
        (["maker", "carrier"], {"endorsement": "OR('carrierMSP.peer')"}, ["west"]),
        (["maker", "carrier", "bank"], {"required_peers": 1}, []),
        (["maker"], {"endorsement": "OR('makerMSP.peer')"}, []),
    ],
)
def test_a_cluster_is_critical_if_the_remaining_members_cannot_write(members, settings, critical):
    assert list(find_critical_clusters(make_network(members, **settings))) == critical


def test_two_peers_in_one_cluster_do_not_protect_a_collection():
    network = make_network(["maker"], maker_peers=2, endorsement="OR('makerMSP.peer')")
    assert describe_cluster_losses(network).warnings == (
        f"Only cluster east stores {TITLE}, so losing it costs what was written since the last backup of its volumes.",
    )
    assert f"losing cluster east would lose the data in {TITLE}" in describe_weak_points(network)
    item = list_open_items(network, ())[-1]
    assert (item.state, item.action) == ("warning", "back-up-volumes")


def test_clusters_with_the_only_copies_are_in_the_presets_order():
    document = yaml.safe_load(write_preset(["bank"]))
    document["platform"]["chaincodes"][0]["collections"].append({"name": "routes", "organizations": ["carrier"]})
    sentences = describe_data_losses(parse(yaml.safe_dump(document)))
    assert [sentence.partition(" stores")[0] for sentence in sentences] == ["Only cluster west", "Only cluster north"]


def test_a_shared_collection_survives():
    losses = describe_cluster_losses(make_network(["maker", "carrier"], endorsement=EITHER))
    assert losses == ((), "The ledger survives the loss of any one cluster.")


@pytest.mark.parametrize(("saved", "is_named"), [((), True), (("orderer1",), True), (("peer1",), False)])
def test_a_backup_names_a_collection_unless_it_has_one_of_its_holders(saved, is_named):
    network = make_network(["maker"], maker_peers=2)
    sentence = f"Unless the cluster or another backup has the volumes of maker/peer0 or maker/peer1, {TITLE} cannot be recovered."
    volumes = tuple(SavedVolume(release=release, claim={}) for release in saved)
    place = {"cluster": "east", "context": "east", "taken": "2027-03-01T00:00:00Z"}
    backup = Backup(network="trade", organization="maker", objects=(), volumes=volumes, **place)
    assert (sentence in describe_unsaved_data(network, backup)) == is_named


@pytest.mark.parametrize(
    ("carrier_block", "bank_block", "fate", "sources"),
    [
        (PrivateBlock(20, (WRITE,)), PrivateBlock(20, (WRITE,)), "lost", ()),
        (PrivateBlock(20, (WRITE,)), None, "unconfirmed", ("bank/peer0",)),
        (PrivateBlock(20), None, "pending", ("carrier/peer0",)),
    ],
)
def test_data_is_lost_only_if_every_holder_has_responded_without_it(carrier_block, bank_block, fate, sources):
    stores = list_private_stores(make_network(list(CLUSTERS)))
    maker, carrier, bank = stores[0].holders
    (gap,) = private_gaps.list_gaps(maker, stores, [PrivateBlock(20, (WRITE,))])
    responses = {carrier: {20: carrier_block}, bank: {20: bank_block} if bank_block else {}}
    awaits_response = fate == "unconfirmed"
    expected = private_gaps.GapVerdict(gap, fate, sources, awaits_response)
    assert private_gaps.classify_gap(gap, maker, responses) == expected


def test_data_from_before_a_redefinition_does_not_stay_pending():
    stores = list_private_stores(make_network(["maker", "carrier"]))
    maker, carrier = stores[0].holders
    definition = PrivateBlock(30, members=((("assets", "prices"), frozenset({"maker", "carrier"})),))
    (gap,) = private_gaps.list_gaps(carrier, stores, [PrivateBlock(20, (WRITE,)), definition])
    verdict = private_gaps.classify_gap(gap, carrier, {maker: {20: PrivateBlock(20)}})
    assert (verdict.fate, verdict.awaits_response) == ("unconfirmed", False)


@pytest.mark.parametrize(
    ("codes", "is_listed"),
    [((), True), (("private-data-complete",), False), (("private-data-lost", "catch-up-unfinished"), True)],
)
def test_the_summary_drops_the_forecast_once_the_peers_have_answered(codes, is_listed):
    forecast = Notice(level="warning", text="at stake", code="private-data-at-stake", is_effect=True)
    view = RunView(notices=[forecast, *(Notice(text=code, code=code) for code in codes)])
    assert ("at stake" in collect_results(view).risks) == is_listed


def test_a_later_member_says_nothing_about_earlier_data():
    stores = list_private_stores(make_network(["maker", "carrier"]))
    maker, carrier = stores[0].holders
    definition = PrivateBlock(5, members=((("assets", "prices"), frozenset({"maker"})),))
    blocks = [PrivateBlock(20, (WRITE,)), definition]
    assert private_gaps.list_gaps(carrier, stores, blocks) == []
    (gap,) = private_gaps.list_gaps(maker, stores, blocks)
    assert private_gaps.classify_gap(gap, maker, {carrier: {20: blocks[0]}}).fate == "unconfirmed"


@pytest.mark.parametrize(("blocks_to_live", "has_expired"), [(0, False), (1000, False), (50, True)])
def test_expired_data_is_no_loss(blocks_to_live, has_expired):
    stores = list_private_stores(make_network(["maker"], blocks_to_live=blocks_to_live))
    (gap,) = private_gaps.list_gaps(stores[0].holders[0], stores, [PrivateBlock(20, (WRITE,))])
    assert gap.has_expired(100) == has_expired
