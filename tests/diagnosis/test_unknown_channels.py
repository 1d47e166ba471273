"""The Ledger line names the channels that a lost cluster leaves in doubt, if the others work."""

import json
from dataclasses import replace

from bevel_tui.diagnosis.health.evaluate import evaluate_health
from bevel_tui.network.load import parse_stored
from bevel_tui.network.save import dump
from bevel_tui.plan.network_facts import build_network_facts
from bevel_tui.records.snapshot import ProcessQueryResult
from tests.diagnosis.ledger_snapshots import CHAINCODE, fabric_pages, per_cluster, take_snapshot
from tests.platforms.networks import make_document

CLUSTERS = {"maker": "east", "carrier": "west", "bank": "north"}


def test_a_channel_that_needs_an_unread_organization_is_named():
    channels = [{"name": "allchannel"}, {"name": "audit", "participants": ["maker", "bank"]}]
    logs = CHAINCODE | {"name": "logs", "channels": ["audit"]}
    settings = {"type": "fabric", "channels": channels, "chaincodes": [CHAINCODE | {"channels": ["allchannel"]}, logs]}
    members = [{"name": name, "cluster": at, "fabric": {"orderers": 1, "peers": 1}} for name, at in CLUSTERS.items()]
    tree = make_document(settings, "haproxy", members)
    tree["clusters"] = [{"name": name, "context": name, "domain": f"{name}.example.test"} for name in CLUSTERS.values()]
    network = parse_stored(json.dumps(tree), source="test")
    write_page = fabric_pages(per_cluster(1, 1), per_cluster(2, 2))

    def write_both_channels(node):
        return write_page(node) + write_page(node).replace("allchannel", "audit")

    snapshot = take_snapshot(build_network_facts(network, dump(network)), write_both_channels, hidden=["north"])
    reads = [
        ProcessQueryResult(network.name, sender, "peer0", "peer", "answers", "", "None/0", partner)
        for sender, partner in (("maker", "carrier"), ("carrier", "maker"))
    ]
    snapshot = replace(snapshot, answers=(*snapshot.answers, *reads))
    assert "(this affects only channel audit)" in evaluate_health(snapshot, snapshot.networks[0]).reason
