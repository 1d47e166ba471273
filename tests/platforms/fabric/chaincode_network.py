"""A Fabric network of two organizations with one chaincode."""

from bevel_tui.network.model import Network

IMAGE = {"external": {"image": "example.test/assets:1"}}


def make_network(*, is_shared: bool = False, **chaincode) -> Network:
    return Network.model_validate(
        {
            "apiVersion": "bevel-tui/v1",
            "kind": "Network",
            "name": "trade",
            "platform": {"type": "fabric", "chaincodes": [{"name": "assets", **chaincode}]},
            "gateway": {"type": "none"},
            "clusters": [{"name": "east", "context": "east"}],
            "organizations": [
                {"name": "maker", "cluster": "east", "fabric": {"orderers": 1}},
                {"name": "carrier", "cluster": "east", "managed": not is_shared},
            ],
        }
    )
