"""What a backup says about pauses, and about the losses that would set the ledger back."""

import pytest

from bevel_tui import api
from bevel_tui.backup.decide.backup_notes import describe_losses, describe_pauses, list_simultaneous_stops
from bevel_tui.network.ledger.services import list_ledger_nodes
from bevel_tui.network.load import parse

SINCE = "would cost everything written since the last backup of its volumes"
PARTNER_KEY = "f9308a019258c31049344f85f89d5229b531c845836f99b08601f113bce036f9388f7b0f632de8140fe337e62a37f3566500a99934c2231b6cb9fd7584b8e672"


@pytest.mark.parametrize(
    ("preset", "role", "heading"),
    [
        ("fabric-one-cluster", "peer", "Writes will pause during this backup:"),
        ("fabric-chaincode", "orderer", "Writes will pause during this backup:"),
        (
            "besu-two-clusters",
            "member",
            "The ledger keeps running during this backup, but some clients will be unable to write:",
        ),
        (
            "fabric-two-clusters",
            "orderer",
            "Writes can continue during this backup, but clients must retry requests that reach a stopped node or "
            "arrive during a leader change.",
        ),
    ],
)
def test_pause_depends_on_the_nodes_that_stop(preset, role, heading):
    network = api.load(preset)
    stopping = [node.id for node in list_ledger_nodes(network) if node.role == role]
    assert describe_pauses(network, stopping)[0] == heading
    assert describe_pauses(network, []) == []


@pytest.mark.parametrize(
    ("preset", "count", "expected"),
    [
        ("indy-one-cluster", 4, 4),
        ("indy-one-cluster", 2, 0),
        ("substrate-two-clusters", 4, 4),
        ("besu-one-cluster", 4, 0),
    ],
)
def test_a_quorum_stops_together_if_its_copies_cannot_be_made_equal_later(preset, count, expected):
    network = api.load(preset)
    voters = [node.id for node in list_ledger_nodes(network) if node.role != "member"]
    assert len(list_simultaneous_stops(network, voters[:count])) == expected


@pytest.mark.parametrize(
    ("preset", "reasons"),
    [
        ("fabric-two-clusters", ["it has all orderers, and orderers cannot fetch blocks from peers"]),
        ("fabric-multi-orderer", []),
        ("besu-one-cluster", ["it has all nodes"]),
        ("besu-two-clusters", []),
    ],
)
def test_cluster_is_named_if_no_other_can_supply_its_blocks(preset, reasons):
    assert list(describe_losses(api.load(preset))) == [
        f"Losing cluster east {SINCE}, because {reason}." for reason in reasons
    ]


def test_partner_also_holds_the_ledger():
    network = parse(f"""
apiVersion: bevel-tui/v1
kind: Network
name: ports
platform: {{type: besu, external_nodes: [{{name: customs, enode: 'enode://{PARTNER_KEY}@customs.example.test:30303'}}]}}
gateway: {{type: haproxy}}
clusters: [{{name: east, context: east, domain: east.example.test}}]
organizations: [{{name: harbour, cluster: east, besu: {{validators: 1}}}}]
""")
    assert list(describe_losses(network)) == [
        f"Losing cluster east {SINCE}, unless a partner's node can supply the blocks."
    ]
