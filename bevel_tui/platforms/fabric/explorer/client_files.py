"""Generate the sample client that `bevel-tui connect` writes, which uses the Fabric Gateway SDK for Node.js.

The client code is the same for every network; addresses, certificates and names go into its settings file. Scripts
treat every ``*.json`` file in the folder as a connection profile, so the client has no JSON files and no subfolders.
"""

from __future__ import annotations

import json
from collections.abc import Mapping
from pathlib import Path

from bevel_tui.platforms.common.access.contract_access import ContractAccess
from bevel_tui.platforms.common.access.ledger_access import NodeAccess
from bevel_tui.platforms.common.client_routes import choose_client_node
from bevel_tui.platforms.common.organizations import namespace_of
from bevel_tui.platforms.fabric.names import chaincodes, channels, fabric_roles, has_system_channel
from bevel_tui.platforms.fabric.queries.peer_gateway import (
    ADMINISTRATOR,
    PEER_PORT,
    get_peer_pod_name,
    list_peers,
    read_ca_certificate,
    read_signer,
)
from bevel_tui.platforms.fabric.steps.release_builder import msp_id
from bevel_tui.records.commands import kubectl
from bevel_tui.records.contracts import ClientIdentity
from bevel_tui.records.errors import BevelError, Code
from bevel_tui.records.network import Network, Organization

_PACKAGES = "@hyperledger/fabric-gateway@1 @hyperledger/fabric-protos@0.3 @grpc/grpc-js@1"
RUN_CLIENT = f"npm install --prefix . {_PACKAGES} && node client.mjs"


async def read_client_files(
    network: Network, access: ContractAccess, identity: ClientIdentity | None
) -> Mapping[str, str]:
    """Return the client's files by name. A certificate and private key are only included if `identity` is given.

    Raise BevelError if the network cannot serve a client.
    """
    if has_system_channel(network):
        raise BevelError(
            Code.USAGE,
            "The client requires the Gateway service, which Fabric 2.2 peers do not have.",
            remedy="Omit --identity.",
        )
    organization = _choose_organization(network, access, identity)
    user = (identity.user if identity else "") or ADMINISTRATOR
    files = {
        "client.mjs": Path(__file__).with_name("client.mjs").read_text("utf-8"),
        "client.settings": json.dumps(await _read_settings(network, access, organization, user), indent=2) + "\n",
        ".gitignore": "*.key\nnode_modules/\n",
    }
    if identity is not None:
        signer = await read_signer(network, access, organization, user)
        files |= {
            f"{organization.name}-{user}.crt": signer.certificate.decode(),
            f"{organization.name}-{user}.key": signer.key.decode(),
        }
    return files


def _choose_organization(network: Network, access: ContractAccess, identity: ClientIdentity | None) -> Organization:
    own = [
        organization
        for organization in network.organizations
        if organization.managed and fabric_roles(organization).peers
    ]
    for organization in own:
        is_match = organization.name == identity.organization if identity else organization.cluster in access.clusters
        if is_match:
            return organization
    message = "None of your organizations has a peer that a client can connect to."
    if identity:
        message = f"{identity.organization} has no peer that a client can connect to."
    raise BevelError(
        Code.USAGE, message, remedy=f"Organizations with peers: {', '.join(o.name for o in own) or 'none'}."
    )


async def _read_settings(
    network: Network, access: ContractAccess, organization: Organization, user: str
) -> dict[str, object]:
    peers = {peer.endpoint.release: peer for peer in await list_peers(network, access, organization)}
    peer = peers[choose_client_node(peers)]
    own_channels = [channel.name for channel in channels(network) if organization.name in channel.participants]
    places = {one.name: [name for name in one.channels if name in own_channels] for one in chaincodes(network)}
    return _describe_route(network, access, organization, peer) | {
        "mspId": msp_id(organization),
        "identity": f"{organization.name}/{user}",
        "certificate": f"{organization.name}-{user}.crt",
        "key": f"{organization.name}-{user}.key",
        "channel": next(iter(own_channels), ""),
        "chaincodes": {name: names[0] for name, names in places.items() if names},
        "tlsCa": await read_ca_certificate(access, peer),
    }


def _describe_route(
    network: Network, access: ContractAccess, organization: Organization, peer: NodeAccess
) -> dict[str, object]:
    settings: dict[str, object] = {
        "address": f"{peer.endpoint.host}:{peer.endpoint.port}",
        "host": peer.endpoint.host,
        "service": peer.endpoint.service,
    }
    if peer.target is None:
        cluster = network.cluster(organization.cluster)
        command = kubectl(namespace_of(network, organization), f"port-forward {get_peer_pod_name(peer)} {PEER_PORT}")
        settings |= {
            "address": f"127.0.0.1:{PEER_PORT}",
            "portForward": command.for_context(cluster.context, cluster.kubeconfig).render(),
        }
    elif peer.target.dialer.routes:
        address, port = peer.target.dialer.route(peer.target.via, peer.target.port)
        settings["address"] = f"{address}:{port}"
        if access.is_simulated(organization.cluster):
            settings["note"] = "The sandbox does not run your code: every call returns nothing."
    return settings
