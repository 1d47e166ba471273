"""Build the Job that replaces an organization's certificates in its channels' configurations.

A channel stores each member's CA certificate and, without NodeOUs, its administrator's certificate as well. The
organization's own administrator is allowed to change both (hyperledger/fabric: sampleconfig/configtx.yaml, policy
Admins). The Job uses Fabric's own tools to fetch, compare and submit the configuration.
"""

from __future__ import annotations

import base64
from collections.abc import Container, Iterable, Sequence

from bevel_tui.kubernetes_objects.restricted_job import JobVolume, read_reports
from bevel_tui.platforms.common.certificates.enrolment_records import BEFORE, LISTS_KEY, REVOCATIONS, CertificateChange
from bevel_tui.platforms.common.certificates.script_job import PULL_SECONDS, ScriptJob
from bevel_tui.platforms.fabric import charts
from bevel_tui.platforms.fabric.charts.chart_facts import list_admin_msp_items
from bevel_tui.platforms.fabric.images import choose_tools_image
from bevel_tui.platforms.fabric.names import channels, fabric_roles, has_system_channel
from bevel_tui.platforms.fabric.steps.channel_updates import CREATION_CHARTS
from bevel_tui.platforms.fabric.steps.release_builder import FabricView, msp_id
from bevel_tui.records.network import Network, Organization
from bevel_tui.records.steps import ReleaseStep, Step
from bevel_tui.text.shell import read_script

#: the timeout per channel
_TIMEOUT_SECONDS = 90
_SYSTEM_CHANNEL = "syschannel"

_DEFINITIONS = r"""
def text: (try @base64d catch "") | gsub("\\s"; "");
def same($other): type == "string" and text == ($other | text);
"""
#: the jq filter for each kind of `CertificateChange`
CHANGES = {
    "replace": "walk(if same($old) then $new else . end)",
    "add": ".admins |= (if any(.[]?; same($new)) then . else (. // []) + [$new] end)",
    "remove": ".admins |= map(select(same($old) | not))",
    "revoke": ".revocation_list += $lists[0] - (.revocation_list // [])",
}


def changeable_channels(network: Network, organization: Organization) -> tuple[str, ...]:
    """Return the channels in which an organization has certificates and is able to update them."""
    has_orderers = bool(fabric_roles(organization).orderers)
    channel_names = [
        channel.name for channel in channels(network) if has_orderers or organization.name in channel.participants
    ]
    # only orderer organizations can read the system channel
    return (*channel_names, _SYSTEM_CHANNEL) if has_orderers and has_system_channel(network) else tuple(channel_names)


def list_pending_channels(
    network: Network, organization: Organization, steps: Sequence[Step], pending_ids: Container[str]
) -> frozenset[str]:
    """Return the channels that none of the organization's peers has joined, and that none of its orderers serves yet."""
    view = FabricView(network)
    creations = [step for step in steps if isinstance(step, ReleaseStep) and step.chart in CREATION_CHARTS]
    joins = (
        join for join in view.of_role(organization, "join") if view.step_id(organization, join.name) not in pending_ids
    )
    pending = {channel.name for channel in channels(network)} - {join.channel for join in joins}
    if fabric_roles(organization).orderers:
        pending &= {step.release for step in creations if step.id in pending_ids}
    if len(pending) == len(channels(network)):
        pending.add(_SYSTEM_CHANNEL)
    return frozenset(pending)


def build_ledger_job(network: Network, organization: Organization, change: CertificateChange) -> ScriptJob | None:
    """Build the Job that applies a certificate change to the organization's channels, or return None if it has none."""
    channel_names = tuple(
        name for name in changeable_channels(network, organization) if name not in change.skipped_channels
    )
    if not channel_names:
        return None
    view = FabricView(network)
    own_orderers = [
        f"{node.name}.{view.namespace(organization)}:7050" for node in view.of_role(organization, "orderer")
    ]
    nodes = [*view.of_role(organization, "peer"), *view.of_role(organization, "orderer")]
    trust = {"name": view.orderer_ca_map(organization, nodes[0].name), "items": [{"key": "cacert", "path": "ca.crt"}]}
    old_keys = {"signcerts": "signcerts" + BEFORE} if change.signed_before else {}
    items = [{**item, "key": old_keys.get(item["key"], item["key"])} for item in list_admin_msp_items()]
    jq_filter = (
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
        script=read_script(charts.__file__, "find_orderer.sh") + read_script(__file__, "renewal_channels.sh"),
        arguments=channel_names,
        environment={
            "ORDERERS": " ".join(own_orderers or view.orderer_addresses(organization)),
            "CORE_PEER_LOCALMSPID": msp_id(organization),
            "CORE_PEER_MSPCONFIGPATH": "/msp",
            # if none of those responds, the peer names the other orderers
            "CORE_PEER_ADDRESS": f"{nodes[0].name}.{view.namespace(organization)}:7051",
            "CORE_PEER_TLS_ENABLED": "true",
            "CORE_PEER_TLS_ROOTCERT_FILE": "/msp/tlscacerts/tlsca.crt",
            "CHANGE": jq_filter,
            "OLD": base64.b64encode(change.old).decode(),
            "NEW": base64.b64encode(change.new).decode(),
            "PATIENCE": str(_TIMEOUT_SECONDS),
            **({"LISTS": f"/revocations/{LISTS_KEY}"} if is_revocation else {}),
        },
        memory="256Mi",
        seconds=PULL_SECONDS + len(channel_names) * (_TIMEOUT_SECONDS + 30),
        volumes=volumes,
    )


def read_ledger(lines: Iterable[str]) -> dict[str, tuple[bool, str]]:
    """Parse the Job's log into a result per channel: whether the change was applied and, if not, the reason."""
    results: dict[str, tuple[bool, str]] = {}
    for kind, details in read_reports(lines):
        if kind == "channel":
            name, _, message = details.partition(" ")
            state, _, message = message.partition(" ")
            reason = "it contains a different CA certificate" if state == "unknown" else message.strip()
            results[name] = (state == "done", reason)
    return results
