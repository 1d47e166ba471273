"""Validate the external organizations in a Fabric preset."""

from __future__ import annotations

from collections.abc import Iterator

from bevel_tui.platforms.fabric import names
from bevel_tui.platforms.fabric.settings import Fabric
from bevel_tui.records.network import Network
from bevel_tui.records.preset_problem import UNUSABLE, PresetProblem, error, warning

#: the reason for every refusal that protects the majority
WITHOUT_MAJORITY = (
    "If you make this change by hand, every membership change and chaincode commit will need a partner's signature, "
    "even that partner's own removal"
)
_PATH = ("platform", "external_organizations")


def check_requirements(network: Network) -> Iterator[PresetProblem]:
    """Check that partners can reach the network, and that a single run can collect all signatures."""
    if not names.list_partners(network):
        return
    if names.has_system_channel(network):
        yield error("partner-version", _PATH, "external organizations require Fabric 2.5 or later")
    if network.gateway.type == "none":
        yield error(
            "partner-gateway", _PATH, "external organizations need a gateway to reach the orderers; set gateway.type"
        )
    others = [organization.name for organization in network.organizations if not organization.managed]
    if others:
        text = f"external organizations require one operator for the whole preset, but {others[0]} has another operator"
        # `--as` also marks organizations as not managed, so `membership_rules` decides for a running network
        yield error(UNUSABLE, _PATH, text)


def check_identities(network: Network) -> Iterator[PresetProblem]:
    """Check that each external organization has its own name and MSP ID, and participates in a channel."""
    if not isinstance(network.platform, Fabric) or not network.platform.external_organizations:
        return
    ids = names.list_custom_msp_ids(network)
    owners = {names.find_msp_id(ids, organization.name): organization.name for organization in network.organizations}
    participants = {name for channel in network.platform.channels for name in channel.participants}
    for index, partner in enumerate(network.platform.external_organizations):
        name = partner.name
        msp = partner.definition.msp.id
        if name in owners.values():
            yield error("organization-duplicate", (*_PATH, index, "name"), f"two organizations are called {name}")
        elif owners.setdefault(msp, name) != name:
            yield error(
                "organization-msp", (*_PATH, index, "definition"), f"MSP ID {msp} is already used by {owners[msp]}"
            )
        elif name not in participants:
            text = f"{name} is in no channel; to admit it, add it to a channel's `participants`"
            yield warning("partner-unused", (*_PATH, index, "name"), text)


def check_majorities(network: Network) -> Iterator[PresetProblem]:
    """Check that the preset's own organizations are more than half of each channel."""
    for index, channel in enumerate(names.channels(network)):
        own_count = len(channel.participants)
        partner_count = len(names.list_partners(network, channel.name))
        if partner_count and own_count <= partner_count:
            text = (
                f"{channel.name} would have {own_count} of your organizations and {partner_count} external, "
                f"but yours must be more than half; add another one with a peer. {WITHOUT_MAJORITY}"
            )
            yield error("partner-majority", ("platform", "channels", index, "participants"), text)


RULES = (check_requirements, check_identities, check_majorities)
