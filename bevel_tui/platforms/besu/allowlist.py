"""The node allowlist: a container in front of the p2p port admits only the public keys in ConfigMap ``besu-peers``.

Besu's own allowlist compares the IP address and port of a peer. Behind a gateway every peer has the gateway's address,
and without one a pod's address changes. So Besu listens on the loopback interface, and `peer_filter.js` has the
pod's p2p port. `membership` keeps the ConfigMap equal to the preset, so no node restarts for a new one.

The patch and the placeholder chart both take the container from here.
"""

from __future__ import annotations

from bevel_tui.platforms.common import manifest_builders
from bevel_tui.platforms.common.versions.version_facts import list_images
from bevel_tui.records.objects import MutableObject

#: the names of the patch and of its container
PEER_FILTER = "besu-peer-filter"
CONTAINER = "peer-filter"
#: Besu checks at its start that its port is free on all addresses, so it cannot share the filter's
NODE_PORT = 30304
#: the lines of config.toml that leave the pod's p2p port to the filter
LOOPBACK_ONLY = (f"p2p-port={NODE_PORT}", 'p2p-interface="127.0.0.1"')


def build_filter(script: str) -> MutableObject:
    """The filter's container."""
    environment = {
        "PORT": "30303",
        "NODE_PORT": str(NODE_PORT),
        "KEY_PATH": "/keys/nodekey",
        "PEERS_PATH": "/config/static/static-nodes.json",
    }
    address = {"name": "POD_IP", "valueFrom": {"fieldRef": {"fieldPath": "status.podIP"}}}
    return {
        **manifest_builders.container(
            CONTAINER,
            list_images("node")[0],
            env=[*manifest_builders.env(environment), address],
            mounts={"besu-keys": "/keys", "static-nodes": "/config/static"},
        ),
        "command": ["node", "--eval", script],
        "resources": {"requests": {"cpu": "5m", "memory": "32Mi"}, "limits": {"cpu": "500m", "memory": "256Mi"}},
        "securityContext": {"allowPrivilegeEscalation": False, "capabilities": {"drop": ["ALL"]}},
    }
