"""Generate the connection details and the sample client for a Besu or GoQuorum network."""

from __future__ import annotations

from collections.abc import Collection, Mapping, Sequence
from pathlib import Path
from urllib.parse import quote

from bevel_tui.platforms.common.certificates.enrolment_records import leads_to_root
from bevel_tui.platforms.common.chain_id import is_chain_id_omitted
from bevel_tui.platforms.common.client_routes import choose_client_node
from bevel_tui.platforms.common.explorer.module_protocols import ClientEnvironment, PublicText, locate_issuer_roots
from bevel_tui.platforms.ethereum.quorum_settings import Quorum
from bevel_tui.platforms.ethereum.settings import read_settings
from bevel_tui.records.network import Cluster, Network
from bevel_tui.records.steps import Endpoint
from bevel_tui.system.locations import expand_home

_TEMPLATES = Path(__file__).with_name("contracts")


def wanted(network: Network, endpoints: Sequence[Endpoint]) -> tuple[PublicText, ...]:
    """Return the locations of the certificates and tokens of this operator's organizations.

    The genesis is not included, because clients get it from the nodes.
    """
    own_names = {organization.name for organization in network.organizations if organization.managed}
    own_endpoints = (endpoint for endpoint in endpoints if endpoint.organization in own_names)
    return tuple(dict.fromkeys(place for endpoint in own_endpoints for place in _locate_credentials(endpoint)))


def _locate_credentials(endpoint: Endpoint) -> tuple[PublicText, ...]:
    """Return the locations of a route's token, its certificate and that certificate's roots, if it needs a token."""
    roots = locate_issuer_roots(endpoint)
    if endpoint.token is None or endpoint.trust is None or roots is None:
        return ()
    return (endpoint.cluster, *endpoint.token), (endpoint.cluster, *endpoint.trust), roots


def _add_credentials(
    endpoint: Endpoint, texts: Mapping[PublicText, str], node: dict[str, object], files: dict[str, str]
) -> None:
    """Add a route's token and certificate to `files`, and name them in the node's entry.

    Python and Node.js reject a trust file without a root, so the entry names none and they use the system's roots. The
    file is still written, because curl accepts it.
    """
    places = _locate_credentials(endpoint)
    if not places:
        return
    token, chain, roots = map(texts.get, places)
    if chain:
        name = f"{endpoint.organization}-rpc.pem"
        roots = chain if leads_to_root(chain.encode()) else roots
        files[name] = roots or chain
        if roots:
            node["caFile"] = name
    if token:
        name = f"{endpoint.organization}-rpc.token"
        files[name] = token
        node["tokenFile"] = name


def _build_port_forward(endpoint: Endpoint, cluster: Cluster) -> list[str]:
    """Return the kubectl command that forwards a free local port to a node."""
    return [
        "kubectl",
        *(["--kubeconfig", str(expand_home(cluster.kubeconfig).absolute())] if cluster.kubeconfig else []),
        "--context",
        cluster.context,
        "-n",
        endpoint.namespace,
        "port-forward",
        "--address=127.0.0.1",
        f"service/{endpoint.service_name}",
        f":{endpoint.service_port}",
    ]


def _build_environment(node: Mapping[str, object], files: Mapping[str, str], chain_id: object) -> ClientEnvironment:
    """Return the variables for a node's entry. Foundry reads `ETH_RPC_URL`, and the other names follow its style."""
    token = files[str(node["tokenFile"])].strip() if "tokenFile" in node else ""
    # viem ignores a password without a user name
    login = f"x:{quote(token, safe='')}@" if token else ""
    variables = {
        name: str(node[key]).replace("://", f"://{login}", 1)
        for name, key in (("ETH_RPC_URL", "rpc"), ("ETH_WS_URL", "ws"))
        if key in node
    }
    if chain_id is not None:
        variables["CHAIN_ID"] = str(chain_id)
    if token:
        variables["RPC_TOKEN"] = token
    return ClientEnvironment(variables, str(node.get("caFile", "")))


def _choose_client_nodes(
    network: Network, endpoints: Sequence[Endpoint], nodes: Collection[Mapping[str, object]]
) -> dict[str, Mapping[str, object]]:
    """Return the entry of the node that each own organization's applications use, unless its token is unknown."""
    with_token = {endpoint.organization for endpoint in endpoints if endpoint.token is not None}
    chosen = {}
    for organization in network.organizations:
        own_nodes = {str(node["node"]): node for node in nodes if node["organization"] == organization.name}
        node = own_nodes.get(choose_client_node(own_nodes))
        if organization.managed and node and ("tokenFile" in node or organization.name not in with_token):
            chosen[organization.name] = node
    return chosen


def documents(network: Network, endpoints: Sequence[Endpoint], texts: Mapping[PublicText, str]) -> dict[str, object]:
    """Return the network's connection document, the files it refers to, the environments and the sample client."""
    platform = read_settings(network)
    nodes: dict[tuple[str, str], dict[str, object]] = {}
    files = {name: (_TEMPLATES / f"{name}.tpl").read_text("utf-8") for name in ("client.py", "connection.py")}
    files["requirements.txt"] = "web3>=7,<9\n"
    files[".gitignore"] = "*.key\n*.token\n*.env\n.venv/\n"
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
        _add_credentials(endpoint, texts, node, files)
    chain_id = None if is_chain_id_omitted(network) else platform.chain_id
    document: dict[str, object] = {"network": network.name, "platform": platform.type}
    if chain_id is not None:
        document["chainId"] = chain_id
    if isinstance(platform, Quorum):
        document["networkId"] = platform.network_id
    document |= {"consensus": platform.consensus, "nodes": list(nodes.values())}
    environments = {
        organization: _build_environment(node, files, chain_id)
        for organization, node in _choose_client_nodes(network, endpoints, nodes.values()).items()
    }
    return {"ethereum": document, **files, **environments}
