"""Ask orderers about a channel as one organization's administrator, also before that organization is a member.

Our own orderers are reached through a port forward, and the others through their gateways. An orderer checks that it
serves the channel, then that it has a leader, and only then who is asking [fabric: common/deliver/deliver.go]. So each
response tells something, even to an outsider.
"""

from __future__ import annotations

import base64
from collections.abc import AsyncIterator, Sequence
from contextlib import AsyncExitStack, asynccontextmanager, suppress
from dataclasses import dataclass, replace
from typing import Literal, NamedTuple

from bevel_tui.platforms.common.access.contract_access import ContractAccess
from bevel_tui.platforms.common.access.ledger_access import LedgerUnreadable, NodeAccess
from bevel_tui.platforms.common.organizations import namespace_of
from bevel_tui.platforms.common.shared_names import untruncated_name
from bevel_tui.platforms.fabric import chart_names
from bevel_tui.platforms.fabric.channel_members import list_orderers
from bevel_tui.platforms.fabric.charts.chart_facts import ORDERER_TLS
from bevel_tui.platforms.fabric.charts.orderer_roots import ROOT_PREFIX
from bevel_tui.platforms.fabric.configuration.block_contents import read_config_block, read_last_config
from bevel_tui.platforms.fabric.messages.block_format import find_certificates
from bevel_tui.platforms.fabric.messages.deliver_messages import DELIVER, make_seek_request
from bevel_tui.platforms.fabric.messages.gateway_messages import Signer
from bevel_tui.platforms.fabric.queries.block_hashes import PORTS
from bevel_tui.platforms.fabric.queries.peer_gateway import read_ca_certificate, read_signer
from bevel_tui.platforms.fabric.steps.release_builder import FabricView
from bevel_tui.reachability.protocols.grpc_call import GrpcConnection, GrpcError, connect_grpc
from bevel_tui.reachability.protocols.protobuf import read_bytes, read_number
from bevel_tui.reachability.protocols.streams import ProbeError
from bevel_tui.records.errors import BevelError
from bevel_tui.records.network import Network, Organization
from bevel_tui.records.objects import KubeObject
from bevel_tui.records.steps import ObjectRef
from bevel_tui.system.tasks import gather_or_stop

#: ``absent``: it has not joined the channel, or only follows it. ``forbidden``: it has a leader, but refuses us.
#: ``leaderless``: it is not known to have had a leader. ``stalled``: it has none, but its blocks show that it had one
OrdererState = Literal["delivers", "forbidden", "leaderless", "stalled", "absent", "unknown"]

_STATES: dict[int, OrdererState] = {403: "forbidden", 404: "absent", 503: "leaderless"}
_FAILURES = (ProbeError, GrpcError, LedgerUnreadable, BevelError, OSError)


class OrdererResponse(NamedTuple):
    """What an orderer says about a channel. `config` is the current Config message, if it was requested and delivered."""

    state: OrdererState
    config: bytes = b""

    @property
    def has_leader(self) -> bool:
        """Whether the orderer is known to have a leader for the channel."""
        return self.state in ("delivers", "forbidden")


@dataclass(frozen=True, slots=True)
class OrdererReader:
    """Asks about one channel. `roots` are the CA certificates that verify other operators' orderers, as PEM."""

    network: Network
    access: ContractAccess
    channel: str
    signer: Signer
    roots: str
    own: Sequence[NodeAccess]
    others: Sequence[NodeAccess]

    async def ask_all(self, orderers: Sequence[NodeAccess], *, with_config: bool = False) -> list[OrdererResponse]:
        """Return the response of each orderer."""
        return list(await gather_or_stop(*(self._ask(orderer, with_config=with_config) for orderer in orderers)))

    async def _ask(self, orderer: NodeAccess, *, with_config: bool) -> OrdererResponse:
        with suppress(*_FAILURES):
            async with self._connect(orderer) as connection:
                return await self._read_channel(connection, with_config=with_config)
        return OrdererResponse("unknown")

    async def _read_channel(self, connection: GrpcConnection, *, with_config: bool) -> OrdererResponse:
        response = await self._deliver(connection, None)
        newest = read_bytes(response, 2)
        if not newest:
            state = _STATES.get(read_number(response, 1), "unknown")
            if state == "leaderless" and read_number(
                await self._deliver(connection, None, needs_leader=False), 2, 1, 1
            ):
                state = "stalled"
            return OrdererResponse(state)
        if not with_config:
            return OrdererResponse("delivers")
        block = read_config_block(newest)
        if block is None:
            block = read_config_block(read_bytes(await self._deliver(connection, read_last_config(newest)), 2))
        return OrdererResponse("delivers", block.config) if block else OrdererResponse("unknown")

    async def _deliver(self, connection: GrpcConnection, number: int | None, *, needs_leader: bool = True) -> bytes:
        request = make_seek_request(self.channel, number, self.signer, needs_leader=needs_leader)
        return await connection.call(DELIVER["orderer"], request, self.network.probe.timeout)

    @asynccontextmanager
    async def _connect(self, orderer: NodeAccess) -> AsyncIterator[GrpcConnection]:
        endpoint = orderer.endpoint
        async with AsyncExitStack() as stack:
            target = orderer.target
            roots = orderer.trust.pem if orderer.trust else self.roots
            if orderer in self.own:
                roots = await read_ca_certificate(self.access, orderer)
                pod = f"{untruncated_name(chart_names.ORDERER, endpoint.release)}-0"
                forwarded = await stack.enter_async_context(self.access.forward_port(endpoint, pod, PORTS["orderer"]))
                target = replace(forwarded, host=endpoint.host)
            if target is None or not roots:
                raise LedgerUnreadable(f"{endpoint.host} cannot be reached and verified from this machine")
            yield await stack.enter_async_context(connect_grpc(target, roots))


async def open_orderer_reader(
    network: Network, access: ContractAccess, organization: Organization, channel: str
) -> OrdererReader:
    """Return a reader with the identity of the organization's administrator. Raises BevelError."""
    signer = await read_signer(network, access, organization, "")
    names = list_orderers(network)
    nodes = await access.nodes("fabric-grpc")
    orderers = [node for node in nodes if f"{node.endpoint.organization}/{node.endpoint.release}" in names]
    own_names = {one.name for one in network.organizations if one.managed and one.cluster in access.clusters}
    own = [orderer for orderer in orderers if orderer.endpoint.organization in own_names]
    others = [orderer for orderer in orderers if orderer not in own]
    roots = await _read_stored_roots(network, access, organization, channel)
    return OrdererReader(network, access, channel, signer, roots, own, others)


async def _read_stored_roots(network: Network, access: ContractAccess, organization: Organization, channel: str) -> str:
    """Return the certificates that handoffs have brought: those in the genesis block, and the orderers' CAs."""
    view = FabricView(network)
    names = [f"{peer.name}-{ORDERER_TLS}" for peer in view.of_role(organization, "peer")[:1]]
    names += [ROOT_PREFIX + owner.name for owner in view.orderers]

    async def read_values(name: str) -> list[str]:
        ref = ObjectRef("v1", "ConfigMap", name, namespace_of(network, organization))
        return list(KubeObject(await access.get_object(organization.cluster, ref)).data.values())

    blocks, *config_maps = await gather_or_stop(*map(read_values, (f"{channel}-genesis", *names)))
    files = [*map(base64.b64decode, blocks), *(text.encode() for values in config_maps for text in values)]
    return find_certificates(b"\n".join(files))
