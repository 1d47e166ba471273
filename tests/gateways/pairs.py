"""Small networks behind a chosen gateway."""

from __future__ import annotations

from bevel_tui.network.model import Network
from tests.network.documents import build_network, with_values

_NODES = {
    "besu": ({"validators": 1, "members": 0}, {"members": 1}),
    "quorum": ({"validators": 4, "members": 0}, {"members": 1}),
    "fabric": ({"orderers": 1, "peers": 0}, {"orderers": 0, "peers": 1}),
}
SITES = {"east": "north", "west": "south"}


def make_pair(ledger: str, gateway: str, *changes: tuple[str, object]) -> Network:
    """Two organizations in two clusters."""
    existing = {"existing_gateway": {"namespace": "edge", "name": "public"}} if gateway == "gateway-api" else {}
    document = {
        "apiVersion": "bevel-tui/v1",
        "kind": "Network",
        "name": ledger,
        "platform": {"type": ledger},
        "gateway": {"type": gateway},
        "clusters": [{"name": name, "context": name, "domain": f"{name}.example.test", **existing} for name in SITES],
        "organizations": [
            {"name": name, "cluster": cluster, ledger: nodes}
            for (cluster, name), nodes in zip(SITES.items(), _NODES[ledger], strict=True)
        ],
    }
    return build_network(with_values(document, *changes))
