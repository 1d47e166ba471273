"""The JSON-RPC interfaces of a node in a closed (hardened) organization, and the objects that provide them.

The node itself rejects admin methods on the ports that have routes, so no filter needs to parse requests. Besu and
GoQuorum have one list of enabled APIs for HTTP and one for WebSocket, and both ports are exposed. This leaves only the
Unix socket for the admin APIs, so a proxy container (`rpc_proxy.js`) serves that socket on a port that has no route.

The same container checks tokens, because Emissary could only compare against a token written into a Mapping, and
GoQuorum would need a plugin. The container runs the same image as the charts' hooks, so clusters do not need an
additional image.

While a network is closing, the routes lead to a third port of that container, which asks for the token only if the
client used TLS. HAProxy Ingress sends both schemes of a host to one backend, so the gateway cannot tell them apart. The
port is always there, so that ending the transition restarts no node. It only waives the token while the node's closing
marker exists. That is an optional ConfigMap, which the kubelet removes from the running pod when it is deleted.

Both the patches and the placeholder charts build the container, volumes and routes from this module.
"""

from __future__ import annotations

import re
from collections.abc import Iterable

from bevel_tui.platforms.common import manifest_builders
from bevel_tui.records.objects import MutableObject, Object

HTTP_PORT = 8545
WS_PORT = 8546
ADMINISTRATION_PORT = 8548
TOKEN_PORT = 8549
CLOSING_PORT = 8550

#: the names and probes of the endpoints that a closing network serves without the token
PUBLIC_RPC = "public-rpc"
PUBLIC_WS = "public-ws"

#: patch names
RPC_PROXY = "ethereum-rpc-proxy"
TOKEN_PROXY = "ethereum-token-proxy"  # noqa: S105 - a name
CLOSING_ROUTES = "ethereum-closing-routes"
NO_RPC_ROUTES = "ethereum-no-rpc-routes"
PRIVATE_DATABASE = "tessera-private-database"
LOCKED_ACCOUNT = "quorum-locked-account"

CONTAINER = "rpc-proxy"
IPC_FOLDER = "/ipc"
IPC_PATH = f"{IPC_FOLDER}/node.ipc"
TOKEN_SECRET = "bevel-rpc-token"  # noqa: S105 - a name, not a secret
TOKEN_KEY = "token"  # noqa: S105 - a name, not a secret
TLS_SECRET = "bevel-rpc-tls"  # noqa: S105 - a name
_MARKER_KEY = "closing"

#: The APIs that only read data and send transactions. The consensus APIs are excluded, because they can also cast
#: votes.
BESU_PUBLIC_APIS = ("ETH", "NET", "WEB3", "TXPOOL", "TRACE", "EEA", "PRIV")
QUORUM_PUBLIC_APIS = ("eth", "net", "web3", "txpool")
#: only Besu needs this list; GoQuorum serves all APIs on its socket by default
BESU_ALL_APIS = (*BESU_PUBLIC_APIS, "ADMIN", "DEBUG", "PERM", "QBFT", "IBFT", "CLIQUE")
#: the APIs of either client that can change a node, its accounts or the validators
ADMINISTRATION_APIS = frozenset(
    {"admin", "debug", "miner", "personal", "perm", "plugins", "qbft", "ibft", "istanbul", "clique", "raft"}
)


def read_apis(settings: str, port: int) -> frozenset[str] | None:
    """Return the lowercase names of the APIs that Besu's config.toml or geth's command line enables on a port.

    Return None if `settings` does not list any.
    """
    interface = "ws" if port == WS_PORT else "http"
    match = re.search(rf"(?:^\s*rpc-{interface}-apis?\s*=(.*)|--{interface}\.api[ =]+(\S+))", settings, re.MULTILINE)
    return None if match is None else frozenset(re.findall(r"\w+", (match[1] or match[2]).lower()))


def format_api_variables(variables: Iterable[Object]) -> str:
    """Format the environment variables that select Besu's APIs as lines to put before config.toml in `read_apis`."""
    lines = []
    for variable in variables:
        match = re.fullmatch(r"BESU_RPC_(HTTP|WS)_APIS?", variable["name"])
        if match and "value" in variable:
            lines.append(f"rpc-{match[1].lower()}-api={variable['value']}\n")
    return "".join(lines)


def list_proxy_ports(*, with_token: bool) -> dict[str, int]:
    """Return the proxy's ports, keyed by their names in the pod and its Service."""
    token_ports = {"rpc-token": TOKEN_PORT, "rpc-closing": CLOSING_PORT} if with_token else {}
    return {"administration": ADMINISTRATION_PORT, **token_ports}


def build_proxy(image: str, script: str, *, with_token: bool) -> MutableObject:
    """Build the proxy container. Like the node, it runs as root, because only root can use the node's socket."""
    environment = {"IPC_PATH": IPC_PATH, "ADMINISTRATION_PORT": str(ADMINISTRATION_PORT)}
    mounts = {"ipc": IPC_FOLDER}
    if with_token:
        ports = {"TOKEN_PORT": str(TOKEN_PORT), "HTTP_PORT": str(HTTP_PORT), "WS_PORT": str(WS_PORT)}
        paths = {"TOKEN_PATH": f"/rpc-token/{TOKEN_KEY}", "MARKER_PATH": f"/rpc-closing/{_MARKER_KEY}"}
        environment |= {**ports, "CLOSING_PORT": str(CLOSING_PORT), **paths}
        mounts |= {"rpc-token": "/rpc-token", "rpc-closing": "/rpc-closing"}
    return {
        **manifest_builders.container(
            CONTAINER,
            image,
            env=manifest_builders.env(environment),
            mounts=mounts,
            ports=list_proxy_ports(with_token=with_token),
        ),
        "command": ["node", "--eval", script],
        "resources": {"requests": {"cpu": "5m", "memory": "32Mi"}, "limits": {"cpu": "500m", "memory": "256Mi"}},
        "securityContext": {
            "runAsUser": 0,
            "allowPrivilegeEscalation": False,
            "readOnlyRootFilesystem": True,
            "capabilities": {"drop": ["ALL"]},
        },
    }


def build_proxy_volumes(name: str, *, with_token: bool) -> list[MutableObject]:
    """Build the volumes that the proxy adds to a node's pod. `name` is the base name of the node's objects."""
    if not with_token:
        return [manifest_builders.empty("ipc")]
    marker = {"name": "rpc-closing", "configMap": {"name": _name_marker(name), "optional": True}}
    return [manifest_builders.empty("ipc"), manifest_builders.from_secret("rpc-token", TOKEN_SECRET), marker]


def build_closing_marker(name: str, namespace: str) -> MutableObject:
    """Build the ConfigMap that lets a node's proxy serve clients without the token."""
    return manifest_builders.config_map(_name_marker(name), namespace, {_MARKER_KEY: "true"})


def _name_marker(name: str) -> str:
    return f"{name}-rpc-closing"


def build_tls_hosts(
    name: str, namespace: str, release: str, suffix: str, *, is_closing: bool = False
) -> list[MutableObject]:
    """Build the Hosts that serve a node's JSON-RPC and WebSocket over TLS. `name` is the base name of its objects.

    They reject plain HTTP, unless the network `is_closing`.
    """
    return [
        manifest_builders.ambassador(
            "Host",
            f"{name}-{interface}",
            namespace,
            {
                "hostname": f"{release}{interface}.{suffix}",
                "acmeProvider": {"authority": "none"},
                "requestPolicy": {"insecure": {"action": "Route" if is_closing else "Reject"}},
                "tlsSecret": {"name": TLS_SECRET},
            },
        )
        for interface in ("rpc", "ws")
    ]
