"""Generate the connection details and the sample client for a Besu or GoQuorum network."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from pathlib import Path

from bevel_tui.locations import expand_home
from bevel_tui.platforms.common.explorer.module_protocols import PublicText
from bevel_tui.platforms.ethereum.quorum_settings import Quorum
from bevel_tui.platforms.ethereum.settings import read_settings
from bevel_tui.records.network import Cluster, Network
from bevel_tui.records.steps import Endpoint

_TEMPLATES = Path(__file__).with_name("contracts")


def wanted(network: Network, endpoints: Sequence[Endpoint]) -> tuple[PublicText, ...]:
    """Return the locations of the certificates and tokens of this operator's organizations.

    The genesis is not included, because clients get it from the nodes.
    """
    own_names = {organization.name for organization in network.organizations if organization.managed}
    own_endpoints = (endpoint for endpoint in endpoints if endpoint.organization in own_names)
    return tuple(dict.fromkeys(place for endpoint in own_endpoints for _, _, place in _list_credentials(endpoint)))


def _list_credentials(endpoint: Endpoint) -> list[tuple[str, str, PublicText]]:
    """Return (field in the node's entry, file name, location) for each credential that a client needs."""
    if endpoint.token is None or endpoint.trust is None:
        return []
    return [
        ("caFile", f"{endpoint.organization}-rpc.pem", (endpoint.cluster, *endpoint.trust)),
        ("tokenFile", f"{endpoint.organization}-rpc.token", (endpoint.cluster, *endpoint.token)),
    ]


def _build_port_forward(endpoint: Endpoint, cluster: Cluster) -> list[str]:
    """Return the kubectl command that forwards a free local port to a node."""
    host, _, port = endpoint.service.rpartition(":")
    service, _, namespace = host.partition(".")
    return [
        "kubectl",
        *(["--kubeconfig", str(expand_home(cluster.kubeconfig).absolute())] if cluster.kubeconfig else []),
        "--context",
        cluster.context,
        "-n",
        namespace,
        "port-forward",
        "--address=127.0.0.1",
        f"service/{service}",
        f":{port}",
    ]


def documents(network: Network, endpoints: Sequence[Endpoint], texts: Mapping[PublicText, str]) -> dict[str, object]:
    """Return the network's connection document, the files it refers to, and the sample client."""
    platform = read_settings(network)
    nodes: dict[tuple[str, str], dict[str, object]] = {}
    files = {name: (_TEMPLATES / f"{name}.tpl").read_text("utf-8") for name in ("client.py", "connection.py")}
    files["requirements.txt"] = "web3>=7,<9\n"
    files[".gitignore"] = "*.key\n*.token\n.venv/\n"
    for endpoint in endpoints:
        if endpoint.probe not in ("json-rpc", "ws"):
            continue
        node = nodes.setdefault(
            (endpoint.organization, endpoint.release),
            {"organization": endpoint.organization, "node": endpoint.release, "cluster": endpoint.cluster},
        )
        node["ws" if endpoint.probe == "ws" else "rpc"] = endpoint.url
        node["exposed"] = endpoint.exposed
        if endpoint.probe == "json-rpc" and not endpoint.exposed:
            node["portForward"] = _build_port_forward(endpoint, network.cluster(endpoint.cluster))
        for field, file_name, place in _list_credentials(endpoint):
            if place in texts:
                node[field] = file_name
                files[file_name] = texts[place]
    document: dict[str, object] = {"network": network.name, "platform": platform.type, "chainId": platform.chain_id}
    if isinstance(platform, Quorum):
        document["networkId"] = platform.network_id
    return {"ethereum": {**document, "consensus": platform.consensus, "nodes": list(nodes.values())}, **files}
