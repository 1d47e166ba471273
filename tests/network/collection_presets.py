"""A Fabric preset with a private data collection, for tests of what depends on a single copy."""

import yaml

CLUSTERS = {"maker": "east", "carrier": "west", "bank": "north"}


def write_preset(members, *, maker_peers=1, **settings):
    collection = {"name": "prices", "organizations": members, **settings}
    chaincode = {"name": "assets", "external": {"image": "example.test/assets:1"}, "collections": [collection]}
    organizations = []
    for name, cluster in CLUSTERS.items():
        roles = {"orderers": 1, "peers": maker_peers if name == "maker" else 1}
        organizations.append({"name": name, "cluster": cluster, "fabric": roles})
    document = {
        "apiVersion": "bevel-tui/v1",
        "kind": "Network",
        "name": "trade",
        "platform": {"type": "fabric", "channels": [{"name": "orders"}], "chaincodes": [chaincode]},
        "gateway": {"type": "haproxy"},
        "clusters": [{"name": name, "context": name, "domain": f"{name}.example.test"} for name in CLUSTERS.values()],
        "organizations": organizations,
    }
    return yaml.safe_dump(document)
