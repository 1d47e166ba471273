"""Write what an external organization needs to join a channel and approve its chaincodes. All of it is public.

The definitions come from the ledger, because an approval only counts if it is identical to the committed one.
"""

from __future__ import annotations

import json
from collections.abc import Iterable

from bevel_tui.platforms.common.access.contract_access import ContractAccess
from bevel_tui.platforms.fabric.channel_members import name_list
from bevel_tui.platforms.fabric.definitions.ledger_messages import LedgerDefinition
from bevel_tui.platforms.fabric.definitions.policies import is_custom_rule
from bevel_tui.platforms.fabric.msp import MspPart
from bevel_tui.platforms.fabric.names import channels, list_partners
from bevel_tui.platforms.fabric.queries.member_reader import query_lists
from bevel_tui.platforms.fabric.queries.peer_gateway import PEER_PORT, open_gateway, query_definitions, read_authority
from bevel_tui.platforms.fabric.settings import Channel, ExternalOrganization
from bevel_tui.platforms.fabric.steps.release_builder import FabricView, msp_id
from bevel_tui.records.errors import BevelError, Code
from bevel_tui.records.network import Network, Organization
from bevel_tui.text.shell import quoted

_POLICY_OPTIONS = {"signaturePolicy": "--signature-policy", "channelConfigPolicy": "--channel-config-policy"}
_SCRIPT = """\
#!/bin/sh
# {purpose} Set the CORE_PEER_* variables for your administrator and peer first.
set -e
here=$(cd "$(dirname "$0")" > /dev/null && pwd)
"""
#: `peer version` only describes the client, so the script cannot check this [fabric: core/peer/peer.go]
_VERSION_NOTICE = (
    "echo 'Your peer needs Fabric 2.5 or later (capability V2_5). An older one crashes when it joins.' >&2\n"
)


def list_partner_folders(network: Network) -> dict[str, tuple[ExternalOrganization, Channel]]:
    """Return a folder for each partner and channel, so that no partner learns about channels that it is not in."""
    return {
        f"partners/{name}/{channel.name}": (partner, channel)
        for channel in channels(network)
        for name, partner in list_partners(network, channel.name).items()
    }


async def read_partner_files(network: Network, access: ContractAccess, folder: str) -> dict[str, str]:
    """Return the files in a partner's folder. Raise BevelError if the channel cannot be read or has no such member."""
    partner, channel = list_partner_folders(network)[folder]
    view = FabricView(network)
    members = [one for one in network.organizations if one.name in channel.participants]
    reader = next((one for one in members if one.managed and one.cluster in access.clusters), members[0])
    async with open_gateway(network, access, reader) as gateway:
        lists = await query_lists(gateway, channel.name)
        definitions = await query_definitions(gateway, channel.name)
    if partner.definition.msp.id not in lists[name_list(channel.name, "Application")]:
        raise BevelError(Code.USAGE, f"{partner.name} is not a member of channel {channel.name}.")
    orderers = [address for owner in view.orderers for address in view.orderer_addresses(owner)]
    peers = {
        msp_id(one): [view.address(one, peer.name, PEER_PORT) for peer in view.of_role(one, "peer")] for one in members
    }
    orderer_options = f'-o "${{ORDERER_ADDRESS:-{orderers[0]}}}" --tls --cafile "$here/orderer-ca.crt"'
    files = {
        "addresses.json": _to_json({"channel": channel.name, "orderers": orderers, "peers": peers}),
        "orderer-ca.crt": await _bundle_authorities(network, access, view.orderers),
        "peer-ca.crt": await _bundle_authorities(network, access, members),
        "join.sh": _SCRIPT.format(purpose=f"Joins channel {channel.name}.")
        + _VERSION_NOTICE
        + f'peer channel fetch 0 "$here/genesis.block" -c {channel.name} {orderer_options}\n'
        + 'peer channel join -b "$here/genesis.block"\n',
    }
    for definition in definitions:
        files[f"approve-{definition.name}.sh"] = _format_approval(definition, channel.name, orderer_options)
        if definition.collections:
            files[f"collections-{definition.name}.json"] = _to_json(definition.collections)
    return {f"{folder}/{name}": text for name, text in files.items()}


async def _bundle_authorities(network: Network, access: ContractAccess, organizations: Iterable[Organization]) -> str:
    return "".join([await read_authority(network, access, one, MspPart.TLS_ROOTS) for one in organizations])


def _format_approval(definition: LedgerDefinition, channel: str, orderer_options: str) -> str:
    name = definition.name
    if any(map(is_custom_rule, definition.list_policies())):
        reason = f"The peer command cannot express the policies of {name}. Approve it with the tool that defined it."
        return f"#!/bin/sh\necho '{reason}' >&2\nexit 1\n"
    lines = [
        f"peer lifecycle chaincode approveformyorg {orderer_options}",
        f"--channelID {channel} --name {name} --version {quoted(definition.version)} --sequence {definition.sequence}",
        *(f"{_POLICY_OPTIONS[kind]} {quoted(text)}" for kind, text in definition.policy.items()),
    ]
    if definition.needs_init:
        lines.append("--init-required")
    if definition.collections:
        lines.append(f'--collections-config "$here/collections-{name}.json"')
    lines.append('--package-id "${1:?pass the ID of your installed package}"')
    return _SCRIPT.format(purpose=f"Approves chaincode {name}.") + " \\\n  ".join(lines) + "\n"


def _to_json(value: object) -> str:
    return json.dumps(value, indent=2) + "\n"
