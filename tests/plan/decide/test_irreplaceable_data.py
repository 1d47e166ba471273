"""Which nodes hold the only copy of something, given the nodes that were seen."""

import pytest
import yaml

from bevel_tui import api
from bevel_tui.network.ledger.services import list_releases
from bevel_tui.network.load import parse
from bevel_tui.plan.build import build
from bevel_tui.plan.decide.recovery.irreplaceable_data import list_only_copies
from tests.network.collection_presets import write_preset

ORDERERS = {"orderer1", "orderer2", "orderer3"}
VALIDATORS = {f"validator-{number}" for number in (1, 2, 3, 4)}


def list_holders(network, silent=""):
    seen = [node for node in list_releases(network) if node.cluster != silent]
    copies = list_only_copies(network, build(network).steps, seen)
    return {node for copy in copies for node in copy.nodes if node.cluster != silent}


@pytest.mark.parametrize(
    ("preset", "silent", "releases"),
    [
        ("fabric-two-clusters", "", ORDERERS),
        ("fabric-three-clusters", "", set()),
        ("besu-one-cluster", "", VALIDATORS),
        ("besu-two-clusters", "", set()),
        ("besu-two-clusters", "west", VALIDATORS),
        ("besu-two-clusters", "east", {"member-carrier-1"}),
        ("indy-two-clusters", "", set()),
        ("substrate-two-clusters", "", {"dscp-ipfs-node-oem-1", "dscp-ipfs-node-oem-2"}),
        (
            "corda-two-clusters",
            "",
            {"supplychain", "notary-supplychain-1", "node-supplychain-1", "node-manufacturer-1"},
        ),
        ("corda-enterprise-two-clusters", "", {"cenm", "networkmap", "notary-supplychain-1", "node-manufacturer-1"}),
        (
            "tests/plan/cases/quorum-two-clusters-tessera-vault.yaml",
            "",
            {"member-supplychain-0", "member-carrier-0", "member-carrier-1"},
        ),
    ],
)
def test_only_copies_of_each_ledger(preset, silent, releases):
    assert {node.release for node in list_holders(api.load(preset), silent)} == releases


@pytest.mark.parametrize(
    ("members", "silent", "holders"),
    [(["maker"], "", {"maker/peer0"}), (["maker", "bank"], "", set()), (["maker", "bank"], "north", {"maker/peer0"})],
)
def test_a_collection_needs_a_seen_copy_in_another_cluster(members, silent, holders):
    assert set(map(str, list_holders(parse(write_preset(members)), silent))) == holders


def test_a_shared_collection_is_lost_if_its_channel_has_to_go_back_to_a_backup():
    document = yaml.safe_load(write_preset(["carrier", "bank"]))
    for organization in document["organizations"][1:]:
        organization["fabric"]["orderers"] = 0
    holders = list_holders(parse(yaml.safe_dump(document)))
    assert set(map(str, holders)) == {"maker/orderer1", "carrier/peer0", "bank/peer0"}
