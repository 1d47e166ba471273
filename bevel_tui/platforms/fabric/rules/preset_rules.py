"""Validate the orderers, channels, users and certificate subjects in a Fabric preset."""

from __future__ import annotations

import re
from collections.abc import Iterator, Mapping

from bevel_tui.platforms.common import organizations, shared_names
from bevel_tui.platforms.fabric import names
from bevel_tui.platforms.fabric.partners import preset_rules
from bevel_tui.platforms.fabric.rules import chaincode_rules, rejected_values
from bevel_tui.platforms.fabric.settings import Channel, Fabric, FabricRoles
from bevel_tui.records.network import Network, Organization
from bevel_tui.records.preset_problem import PresetProblem, error, warning
from bevel_tui.text.enumerations import join_names
from bevel_tui.text.spelling_suggestions import suggest_word
from bevel_tui.text.yaml_paths import YamlPath

#: attributes that both fabric-ca-client (`--csr.names`) and the chart's openssl support [fabric-ca: clientconfig]
CA_SUBJECT_KEYS = ("C", "ST", "L", "O", "OU")


def check_organization_names(network: Network) -> Iterator[PresetProblem]:
    """Check that organization names start with a letter and contain only letters and digits.

    The anchor peer Job uses ``<org>MSP`` as an unquoted key in a jq path.
    [fabric-channel-join/templates/anchorpeer.yaml]
    """
    for i, organization in enumerate(network.organizations):
        if not re.fullmatch(r"[a-z][a-z0-9]*", organization.name):
            yield error(
                "organization-msp",
                ("organizations", i, "name"),
                f"{organization.name}: Fabric organization names must start with a letter and contain only letters and "
                "digits; the Job that sets the anchor peer interprets other characters as arithmetic",
            )


def check_msp_ids(network: Network) -> Iterator[PresetProblem]:
    """Check that MSP IDs are unique, because channels identify organizations by them."""
    stated_ids = names.list_custom_msp_ids(network)
    owners: dict[str, str] = {}
    for i, organization in enumerate(network.organizations):
        msp = names.find_msp_id(stated_ids, organization.name)
        if owners.setdefault(msp, organization.name) != organization.name:
            path = ("organizations", i, "fabric", "msp_id")
            yield error("organization-msp", path, f"MSP ID {msp} is already used by {owners[msp]}; choose another one")


def check_orderers(network: Network) -> Iterator[PresetProblem]:
    """Check that the first organization has orderers, and that the total number of orderers is odd.

    The first organization needs orderers because the genesis block is created in its namespace, and because
    organizations without their own orderers connect to them. All orderers in the network form one Raft cluster.
    """
    founder = names.fabric_roles(organizations.founder(network)).orderers
    count = sum(names.fabric_roles(organization).orderers for organization in network.organizations)
    path = ("organizations", 0, "fabric", "orderers")
    if founder == 0:
        yield error(
            "orderers-missing",
            path,
            f"the first organization, {organizations.founder(network).name}, creates the network and needs orderers "
            "(use 1 for testing, 3 to tolerate one failure, or 5 to tolerate two)",
        )
    elif count % 2 == 0:
        yield warning(
            "orderers-even",
            path,
            f"{count} Raft orderers tolerate no more failures than {count - 1}; use an odd number",
        )


def check_nodes(network: Network) -> Iterator[PresetProblem]:
    """Check that each organization has a peer or an orderer, and that a CLI or users are only configured with a peer."""
    for i, organization in enumerate(network.organizations):
        roles = names.fabric_roles(organization)
        if roles.peers:
            continue
        path = ("organizations", i, "fabric")
        if i > 0 and not roles.orderers:
            yield error("organization-empty", (*path, "peers"), f"{organization.name} would have no nodes")
        if roles.cli:
            yield error("cli-without-peer", (*path, "cli"), "a CLI needs a peer, but this organization has no peers")
        if roles.users:
            text = "users are enrolled by the first peer's Job, but this organization has no peers"
            yield error("users-without-peer", (*path, "users"), text)


def check_channels(network: Network) -> Iterator[PresetProblem]:
    """Check that channel names are unique, and that all participants exist and have peers."""
    if not isinstance(network.platform, Fabric):
        return
    peer_counts = {o.name: names.fabric_roles(o).peers for o in network.organizations}
    channel_names: set[str] = set()
    for i, channel in enumerate(network.platform.channels):
        path = ("platform", "channels", i)
        if channel.name in channel_names:
            yield error(
                "channel-duplicate", (*path, "name"), f"two channels are called {channel.name}; rename one of them"
            )
        channel_names.add(channel.name)
        yield from _check_participants(channel, dict.fromkeys(names.list_partners(network), 1) | peer_counts, path)
        if channel.creator is not None:
            yield from _check_creator(network, channel, path)
        elif names.has_system_channel(network):
            yield from _check_consortium(names.channels(network)[0], names.channels(network)[i], path)
    if not any(peer_counts.values()):
        yield error(
            "channel-empty", ("organizations",), "no organization has a peer, so no organization can join a channel"
        )


def _check_participants(channel: Channel, peer_counts: Mapping[str, int], path: YamlPath) -> Iterator[PresetProblem]:
    for j, participant in enumerate(channel.participants):
        here = (*path, "participants", j)
        if participant in channel.participants[:j]:
            yield error("participant-duplicate", here, f"{participant} is listed twice")
        elif participant not in peer_counts:
            text = f"there is no organization called {participant}{suggest_word(participant, peer_counts)}"
            yield error("participant-unknown", here, text)
        elif not peer_counts[participant]:
            yield error("participant-without-peer", here, f"{participant} has no peer that can join")


def _check_consortium(first: Channel, channel: Channel, path: YamlPath) -> Iterator[PresetProblem]:
    outsiders = sorted(set(channel.participants) - set(first.participants))
    if outsiders:
        yield error(
            "channel-consortium",
            (*path, "participants"),
            f"{', '.join(outsiders)} {'is' if len(outsiders) == 1 else 'are'} not in the first channel: with Fabric "
            "2.2, only participants in the first channel can be in other channels; start the list with a channel "
            "that includes all participants",
        )


def check_channel_hyphens(network: Network) -> Iterator[PresetProblem]:
    """Check that a channel name still makes a valid label when it is truncated.

    The charts keep the first 32 characters and strip only one trailing hyphen.
    [fabric-osnadmin-channel-create/templates/_helpers.tpl, fabric-channel-join/templates/_helpers.tpl]
    """
    for i, channel in enumerate(names.channels(network)):
        if "--" in channel.name[30:]:
            text = "Bevel's charts cannot handle two hyphens in a row after the 30th character; remove one"
            yield error("value", ("platform", "channels", i, "name"), text)


def _check_creator(network: Network, channel: Channel, path: YamlPath) -> Iterator[PresetProblem]:
    full = next(c for c in names.channels(network) if c.name == channel.name)
    if channel.creator not in names.list_all_participants(network, full):
        yield error(
            "creator-unknown",
            (*path, "creator"),
            f"{channel.creator} is not a participant in {channel.name}{suggest_word(str(channel.creator), full.participants)}",
        )
    elif not names.has_system_channel(network):
        yield warning(
            "creator-unused",
            (*path, "creator"),
            "with Fabric 2.5, channels have no creator: the orderers join them directly",
        )


def check_users(network: Network) -> Iterator[PresetProblem]:
    """Check that user names are unique and don't clash with a node or the administrator.

    All of them store their credentials in Secrets named ``<name>-msp`` and ``<name>-tls``.
    """
    for i, organization in enumerate(network.organizations):
        reserved_names = {"admin"} | {
            release.name for release in names.releases(network, organization) if release.role in ("orderer", "peer")
        }
        user_names: set[str] = set()
        for j, user in enumerate(names.fabric_roles(organization).users):
            path = ("organizations", i, "fabric", "users", j, "name")
            if user.name in reserved_names:
                yield error(
                    "user-name",
                    path,
                    f"Secrets {user.name}-msp and {user.name}-tls already belong to {user.name}; rename the user",
                )
            elif user.name in user_names:
                yield error("user-duplicate", path, f"two users are called {user.name}; rename one of them")
            user_names.add(user.name)


def check_subjects(network: Network) -> Iterator[PresetProblem]:
    """Check that subjects only use the attributes that the CA's client supports."""
    for i, organization in enumerate(network.organizations):
        if organization.subject is None or not organization.subject.isprintable():
            continue
        keys = [part.partition("=")[0].strip() for part in organization.subject.split(",")]
        unknown = [key for key in keys if key.upper() not in CA_SUBJECT_KEYS]
        if unknown:
            yield error(
                "subject",
                ("organizations", i, "subject"),
                f"contains {unknown[0]}; Fabric's CA only accepts {join_names(CA_SUBJECT_KEYS)}",
            )


def check_ca_names(network: Network) -> Iterator[PresetProblem]:
    """Check that each CA's hostname is short enough to be its certificate's common name.

    [fabric-ca-server/templates/statefulset.yaml]
    """

    def authority(organization: Organization) -> list[str]:
        domain = organizations.domain_of(network, organization) if network.gateway.type != "none" else None
        host = f"ca.{organizations.namespace_of(network, organization)}"
        return [f"{host}.{domain}" if domain else host]

    yield from shared_names.check_common_names(network, authority)


def check_console_route(network: Network) -> Iterator[PresetProblem]:
    """Check that no console is used with the Gateway API, because it relies on HAProxy Ingress for its certificate."""
    if network.gateway.type != "gateway-api":
        return
    for index, organization in enumerate(network.organizations):
        if organization.nodes("fabric", FabricRoles).console:
            text = "the console has no certificate for a Gateway listener; remove the console, or set gateway.type to haproxy"
            yield error("gateway-setting", ("organizations", index, "fabric", "console"), text)


RULES = (
    check_console_route,
    check_organization_names,
    check_msp_ids,
    check_ca_names,
    check_orderers,
    check_nodes,
    check_channels,
    check_channel_hyphens,
    check_users,
    check_subjects,
    *preset_rules.RULES,
    *chaincode_rules.RULES,
    *rejected_values.RULES,
)
