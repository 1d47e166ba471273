"""Read the consenters, organizations and policies from each channel's configuration, through a peer's Gateway service.

This needs no pod. Fabric 2.2 has no Gateway service, so the recorded state is used there instead. Field numbers are
from [fabric-protos: common/configtx.proto, orderer/configuration.proto, orderer/etcdraft/configuration.proto,
msp/msp_config.proto].
"""

from __future__ import annotations

import asyncio
import contextlib
import secrets
import time
from typing import TYPE_CHECKING

from bevel_tui.platforms.common.access.ledger_access import LedgerUnreadable
from bevel_tui.platforms.fabric.channel_members import (
    APPROVERS,
    SEQUENCE,
    name_definition_list,
    name_list,
    name_msp_list,
)
from bevel_tui.platforms.fabric.configuration.channel_settings import decode_config
from bevel_tui.platforms.fabric.configuration.definition_settings import list_definition_settings
from bevel_tui.platforms.fabric.configuration.preset_differences import list_owners
from bevel_tui.platforms.fabric.definitions.ledger_messages import (
    LedgerDefinition,
    read_channel_policy,
    read_committed_definition,
    read_definitions,
)
from bevel_tui.platforms.fabric.members import hash_public_key
from bevel_tui.platforms.fabric.messages.gateway_messages import EVALUATE, ChaincodeProposal, make_proposal_request
from bevel_tui.platforms.fabric.msp import CHANNEL_PARTS, Msp, MspPart
from bevel_tui.platforms.fabric.names import chaincodes, channels, fabric_roles, has_system_channel, list_partners
from bevel_tui.platforms.fabric.queries.peer_gateway import PeerGateway, open_gateway, query_definitions
from bevel_tui.reachability.protocols.grpc_call import GrpcError
from bevel_tui.reachability.protocols.protobuf import encode, read_bytes, read_fields, read_text
from bevel_tui.records.errors import BevelError
from bevel_tui.system.tasks import run_tasks

if TYPE_CHECKING:
    from bevel_tui.platforms.common.access.contract_access import ContractAccess
    from bevel_tui.records.network import Network, Organization

#: field numbers in a ConfigGroup message
_GROUPS = 2
_VALUES = 3
_POLICIES = 4
_DEFINITION_SECONDS = 3.0
#: how many seconds to wait for the other organizations once every channel has been read
_GRACE_SECONDS = 1.0


async def read_members(network: Network, access: ContractAccess) -> dict[str, dict[str, str]]:
    """Return each channel's members (see `MemberReader.read_members`), omitting channels that no managed peer reports.

    The newest of the organizations' responses counts. A peer may be behind, and one whose organization was removed
    never gets the block that says so.
    """
    if has_system_channel(network):
        raise LedgerUnreadable("Fabric 2.2 peers do not have the Gateway service")
    responses: dict[str, list[dict[str, dict[str, str]]]] = {}

    async def ask(organization: Organization) -> None:
        names = [channel.name for channel in channels(network) if organization.name in channel.participants]
        if not names or not _has_usable_peer(organization, access):
            return
        with contextlib.suppress(BevelError):
            async with open_gateway(network, access, organization) as gateway:
                for name in names:
                    with contextlib.suppress(BevelError, KeyError):
                        lists = await _read_channel(network, gateway, name)
                        responses.setdefault(name, []).append(lists)

    async with run_tasks(*map(ask, network.organizations)) as tasks:
        for finished in asyncio.as_completed(tasks):
            await finished
            if len(responses) == len(channels(network)):
                await asyncio.wait(tasks, timeout=_GRACE_SECONDS)
                break
    if not responses:
        raise LedgerUnreadable("no peer returned a channel configuration")
    return {name: values for own in responses.values() for name, values in max(own, key=_rank_by_progress).items()}


def _rank_by_progress(lists: dict[str, dict[str, str]]) -> tuple[int, int]:
    """Return the sequence of a channel's configuration, and the sum of those of its definitions, which follow it."""
    configuration, *definitions = (int(values[SEQUENCE]) for values in lists.values() if _has_sequence(values))
    return configuration, sum(definitions)


def _has_sequence(values: dict[str, str]) -> bool:
    return values.get(SEQUENCE, "").isdecimal()


async def _read_channel(network: Network, gateway: PeerGateway, channel: str) -> dict[str, dict[str, str]]:
    config = await query_config(gateway, channel)
    lists = read_lists(channel, config)
    decoded = decode_config(config, list_owners(network))
    lists[name_list(channel, "settings")] = {**decoded.values, SEQUENCE: str(decoded.sequence)}
    if list_partners(network, channel):
        definitions = await query_definitions(gateway, channel)
        lists[name_list(channel, "chaincodes")] = {one.name: " ".join(sorted(one.list_msps())) for one in definitions}
    else:  # even without a deployed chaincode, because the preset may add one that the channel already has
        definitions = await _try_definitions(gateway, channel)
    for definition in definitions:
        values = {key: setting.value for key, setting in list_definition_settings(definition).items()}
        values[SEQUENCE] = str(definition.sequence)
        if any(one.name == definition.name for one in chaincodes(network)):
            values |= await _try_approvers(gateway, channel, definition)
        lists[name_definition_list(channel, definition.name)] = values
    return lists


async def _try_definitions(gateway: PeerGateway, channel: str) -> list[LedgerDefinition]:
    """Return a channel's definitions, or none if the peer refuses or is slow. Unlike the members, they need its database."""
    try:
        return read_definitions(await _query_lifecycle(gateway, channel, "QueryChaincodeDefinitions", b""))
    except GrpcError:
        return []


async def _try_approvers(gateway: PeerGateway, channel: str, definition: LedgerDefinition) -> dict[str, str]:
    """Return the `APPROVERS` entry of a definition's list, unless they are unknown."""
    try:
        result = await _query_lifecycle(gateway, channel, "QueryChaincodeDefinition", encode((1, definition.name)))
    except GrpcError:
        return {}
    committed = read_committed_definition(definition.name, result)
    return {APPROVERS: " ".join(committed.approvers)} if committed.sequence == definition.sequence else {}


async def _query_lifecycle(gateway: PeerGateway, channel: str, function: str, argument: bytes) -> bytes:
    proposal = ChaincodeProposal(channel, "_lifecycle", (function, argument))
    _, request = make_proposal_request(proposal, gateway.signer, secrets.token_bytes(24), int(time.time()))
    return read_bytes(await gateway.connection.call(EVALUATE, request, _DEFINITION_SECONDS), 1, 3)


async def query_config(gateway: PeerGateway, channel: str) -> bytes:
    """Return a channel's current Config message. Raise BevelError if the peer refuses."""
    return await gateway.evaluate(ChaincodeProposal(channel, "cscc", ("GetChannelConfig", channel)))


async def query_lists(gateway: PeerGateway, channel: str) -> dict[str, dict[str, str]]:
    """Return `read_lists` for a channel's current configuration. Raise BevelError if the peer refuses."""
    return read_lists(channel, await query_config(gateway, channel))


async def read_tls_roots(network: Network, access: ContractAccess) -> dict[str, str]:
    """Return the TLS CA certificates of every organization in this operator's channels, as PEM by MSP ID.

    A channel that no peer returns is skipped.
    """
    roots: dict[str, dict[bytes, None]] = {}
    unread = dict.fromkeys(() if has_system_channel(network) else channels(network))
    for organization in network.organizations:
        joined = [channel for channel in unread if organization.name in channel.participants]
        if not joined or not _has_usable_peer(organization, access):
            continue
        with contextlib.suppress(BevelError):
            async with open_gateway(network, access, organization) as gateway:
                for channel in joined:
                    with contextlib.suppress(BevelError, KeyError):
                        for msp in _list_msps(await query_config(gateway, channel.name)):
                            files = (*msp.files[MspPart.TLS_ROOTS], *msp.files[MspPart.TLS_INTERMEDIATES])
                            roots.setdefault(msp.id, {}).update(dict.fromkeys(file.strip() + b"\n" for file in files))
                        del unread[channel]
    return {msp: b"".join(files).decode(errors="replace") for msp, files in roots.items() if files}


def _list_msps(config: bytes) -> list[Msp]:
    groups = _read_map(read_bytes(config, 2), _GROUPS)
    return [_read_msp(one) for name in ("Application", "Orderer") for one in _read_map(groups[name], _GROUPS).values()]


def _has_usable_peer(organization: Organization, access: ContractAccess) -> bool:
    return organization.managed and organization.cluster in access.clusters and fabric_roles(organization).peers > 0


def read_lists(channel: str, config: bytes) -> dict[str, dict[str, str]]:
    """Extract the consenters, both groups of organizations, and the members' policies and MSPs from a Config message.

    Raise KeyError if any is missing.
    """
    groups = _read_map(read_bytes(config, 2), _GROUPS)
    policies = _read_map(groups["Application"], _POLICIES)
    texts = {name: read_channel_policy(read_bytes(policy, 2)) for name, policy in policies.items()}
    msps = map(_read_msp, _read_map(groups["Application"], _GROUPS).values())
    return {
        **{name_msp_list(channel, msp.id): msp.summarize() for msp in msps},
        name_list(channel, "policies"): texts,
        name_list(channel, "consenters"): read_consenters(config),
        name_list(channel, "Application"): _list_organizations(groups["Application"]),
        name_list(channel, "Orderer"): _list_organizations(groups["Orderer"]),
    }


def read_consenters(config: bytes) -> dict[str, str]:
    """Return the hosts of a Config message's consenters, by the hash of their TLS keys. Raise KeyError if it has none."""
    groups = _read_map(read_bytes(config, 2), _GROUPS)
    metadata = read_bytes(_read_map(groups["Orderer"], _VALUES)["ConsensusType"], 2, 2)
    consenters = {}
    for consenter in read_fields(metadata)[1]:
        host = read_text(consenter, 1)
        try:
            consenters[hash_public_key(read_bytes(consenter, 4))] = host
        except ValueError:
            consenters[host] = host
    return consenters


def _list_organizations(group: bytes) -> dict[str, str]:
    """Return the names of the organizations in a config group, keyed by MSP ID."""
    organizations = _read_map(group, _GROUPS)
    return {_read_msp(each).id: name for name, each in organizations.items()}


def _read_msp(organization: bytes) -> Msp:
    config = read_bytes(_read_map(organization, _VALUES)["MSP"], 2, 2)
    fields = read_fields(config)
    return Msp(read_text(config, 1), {part: tuple(fields.get(part.number, ())) for part in CHANNEL_PARTS})


def _read_map(message: bytes, number: int) -> dict[str, bytes]:
    return {read_text(entry, 1): read_bytes(entry, 2) for entry in read_fields(message).get(number, ())}
