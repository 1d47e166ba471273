"""A Job that replaces an organization's certificates in the configuration of its channels.

A channel contains the CA certificate of each member, and without NodeOUs also the administrator's certificate. The
organization's own administrator may change both (hyperledger/fabric: sampleconfig/configtx.yaml, policy Admins).
Fabric's own tools read, compare and submit the configuration.
"""

from __future__ import annotations

import base64
from collections.abc import Iterable

from bevel_tui.platforms.common.renewal.renewal_records import BEFORE, LISTS_KEY, REVOCATIONS, CertificateChange
from bevel_tui.platforms.common.renewal.script_job import PULL_SECONDS, ScriptJob
from bevel_tui.platforms.fabric.chart_facts import ADMIN_MSP
from bevel_tui.platforms.fabric.images import choose_tools_image
from bevel_tui.platforms.fabric.names import channels, fabric_roles, has_system_channel
from bevel_tui.platforms.fabric.steps.release_builder import FabricView, msp_id
from bevel_tui.records.network import Network, Organization
from bevel_tui.records.restricted_job import JobVolume, read_reports
from bevel_tui.records.text.shell import read_script

#: seconds for one channel
PATIENCE = 90
_SYSTEM_CHANNEL = "syschannel"

_DEFINITIONS = r"""
def text: (try @base64d catch "") | gsub("\\s"; "");
def same($other): type == "string" and text == ($other | text);
"""
#: by kind of `CertificateChange`
CHANGES = {
    "replace": "walk(if same($old) then $new else . end)",
    "add": ".admins |= (if any(.[]?; same($new)) then . else (. // []) + [$new] end)",
    "remove": ".admins |= map(select(same($old) | not))",
    "revoke": ".revocation_list += $lists[0] - (.revocation_list // [])",
}


def changeable_channels(network: Network, organization: Organization) -> tuple[str, ...]:
    """The channels with certificates of an organization that it can change."""
    orders = bool(fabric_roles(organization).orderers)
    channel_names = [
        channel.name for channel in channels(network) if orders or organization.name in channel.participants
    ]
    # only orderer organizations can read the system channel
    return (*channel_names, _SYSTEM_CHANNEL) if orders and has_system_channel(network) else tuple(channel_names)


def build_ledger_job(network: Network, organization: Organization, change: CertificateChange) -> ScriptJob | None:
    """The Job that makes a change. None for an organization without channels."""
    channel_names = changeable_channels(network, organization)
    if not channel_names:
        return None
    view = FabricView(network)
    own_orderers = [
        f"{node.name}.{view.namespace(organization)}:7050" for node in view.of_role(organization, "orderer")
    ]
    nodes = [*view.of_role(organization, "peer"), *view.of_role(organization, "orderer")]
    trust = {"name": view.orderer_ca_map(organization, nodes[0].name), "items": [{"key": "cacert", "path": "ca.crt"}]}
    old_keys = {"signcerts": "signcerts" + BEFORE} if change.signed_before else {}
    items = [{"key": old_keys.get(key, key), "path": f"{key}/{file}"} for key, file in ADMIN_MSP]
    change_mine = (
        f'{_DEFINITIONS}(.. | objects | select(.name? == $msp and has("root_certs"))) |= ({CHANGES[change.kind]})'
    )
    volumes = [
        JobVolume("msp", "/msp", {"secret": {"secretName": "admin-msp", "items": items}}),
        JobVolume("orderer", "/orderer", {"configMap": trust}),
    ]
    is_revocation = change.kind == "revoke"
    if is_revocation:
        volumes.append(JobVolume("revocations", "/revocations", {"configMap": {"name": REVOCATIONS}}))
    return ScriptJob(
        role="channel-certificates",
        own_image=choose_tools_image(network),
        script=read_script(__file__, "renewal_channels.sh"),
        arguments=channel_names,
        environment={
            "ORDERERS": " ".join(own_orderers or view.orderer_addresses(organization)),
            "CORE_PEER_LOCALMSPID": msp_id(organization),
            "CORE_PEER_MSPCONFIGPATH": "/msp",
            "CHANGE": change_mine,
            "OLD": base64.b64encode(change.old).decode(),
            "NEW": base64.b64encode(change.new).decode(),
            "PATIENCE": str(PATIENCE),
            **({"LISTS": f"/revocations/{LISTS_KEY}"} if is_revocation else {}),
        },
        memory="256Mi",
        seconds=PULL_SECONDS + len(channel_names) * (PATIENCE + 30),
        volumes=volumes,
    )


def read_ledger(lines: Iterable[str]) -> dict[str, tuple[bool, str]]:
    """The result for each channel from the Job's log: whether it contains the change, or else the last message of
    Fabric's tools."""
    results: dict[str, tuple[bool, str]] = {}
    for kind, details in read_reports(lines):
        if kind == "channel":
            name, _, message = details.partition(" ")
            state, _, message = message.partition(" ")
            reason = "it contains a different CA certificate" if state == "unknown" else message.strip()
            results[name] = (state == "done", reason)
    return results
