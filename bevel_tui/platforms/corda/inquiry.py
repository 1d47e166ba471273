"""Ask Corda's nodes and its network map through forwarded ports.

An idle Corda network does nothing, and a flow needs a login and a CorDapp. So the evidence is that each node's message
broker reacts to a handshake, that the network map lists the nodes, and that they can connect to each other.
"""

from __future__ import annotations

from bevel_tui.platforms.common.node_inquiry import NodeDirectory, NodeInquiry
from bevel_tui.platforms.common.node_questions import QuestionSession
from bevel_tui.platforms.common.organizations import founder, namespace_of
from bevel_tui.platforms.common.quorums import LedgerNode
from bevel_tui.platforms.common.shared_names import untruncated_name
from bevel_tui.platforms.corda import names
from bevel_tui.platforms.corda.probes import check_listed_nodes
from bevel_tui.platforms.names_and_ports import p2p_ports
from bevel_tui.reachability.protocols.peer_ports import greet_peer
from bevel_tui.reachability.protocols.streams import ProbeError
from bevel_tui.records.network import Network


async def _greet_node(session: QuestionSession) -> None:
    try:
        has_reacted = await greet_peer(await session.forward_port(names.P2P_PORT), {}, "stream")
    except ProbeError as error:  # its message names the local end of the forwarded port
        raise ProbeError(error.kind, f"the node is not listening on port {names.P2P_PORT}") from error
    if not has_reacted:
        raise ProbeError("timeout", f"no response on port {names.P2P_PORT} within {session.seconds:g} s")


async def _list_addresses(session: QuestionSession) -> dict[str, tuple[str, int]]:
    ports = p2p_ports(session.network)
    addresses = {}
    for owner, release in names.list_parties(session.network):
        for host in names.hosts(session.network, owner, release, ports)[-1:]:
            addresses[release.name] = (host.host, host.port)
    return addresses


def _locate_network_map(network: Network) -> tuple[LedgerNode, str]:
    owner = founder(network)
    role, suffix = ("network-map", "0") if names.is_enterprise(network) else ("network-service", "nms-0")
    release = next(one for one in names.releases(network, owner) if one.role == role)
    service = LedgerNode(owner.name, owner.cluster, namespace_of(network, owner), release.name, role, owner.managed)
    return service, f"{untruncated_name(release.chart, release.name)}-{suffix}"


async def _ask_network_map(session: QuestionSession) -> None:
    network = session.network
    is_enterprise = names.is_enterprise(network)
    target = await session.forward_port(names.CENM_PORT if is_enterprise else names.SERVICE_PORT)
    nodes, notaries = names.list_legal_names(network, ours=True)
    over_tls = not is_enterprise and network.gateway.type != "none"
    await check_listed_nodes(target, None, over_tls=over_tls, nodes=nodes, notaries=notaries)


INQUIRY = NodeInquiry(
    ask=_greet_node, list_addresses=_list_addresses, directory=NodeDirectory(_locate_network_map, _ask_network_map)
)
