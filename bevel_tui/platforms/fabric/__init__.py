"""Register Hyperledger Fabric as a ledger platform."""

from __future__ import annotations

from collections.abc import Iterable, Mapping, Sequence
from typing import TYPE_CHECKING, cast

from bevel_tui.platforms.common.definition.planner import ExistingReleases
from bevel_tui.platforms.common.definition.recovery import DerivedConfigMaps
from bevel_tui.platforms.common.definition.wizard import VoterCounts
from bevel_tui.platforms.common.ledger_ways import LedgerWays
from bevel_tui.platforms.common.platform import Platform
from bevel_tui.platforms.common.versions.version_facts import read_current
from bevel_tui.platforms.common.volumes import VolumeSize
from bevel_tui.platforms.fabric import chart_names
from bevel_tui.platforms.fabric.charts.pod_defaults import POD_DEFAULTS
from bevel_tui.platforms.fabric.images import choose_ca_image, choose_tools_image
from bevel_tui.platforms.fabric.settings import Fabric, FabricRoles

if TYPE_CHECKING:
    from bevel_tui.platforms.common.membership import Departure
    from bevel_tui.platforms.common.permanent_facts import PermanentFacts
    from bevel_tui.platforms.common.private_stores import PrivateStore
    from bevel_tui.platforms.common.quorums import LedgerNode, Service
    from bevel_tui.platforms.common.user_image import UserImage
    from bevel_tui.records.effects import Effect
    from bevel_tui.records.network import Network, Organization
    from bevel_tui.records.steps import ReleaseStep

#: The preset controls no values of a running release, because a network keeps the Fabric version it was created with.
_EXISTING_RELEASES = ExistingReleases(
    # enrolment settings and addresses, which are the same for all nodes of an organization
    copied_values=(
        "certs.orgData.caAddress",
        "certs.orgData.caAdminUser",
        "certs.orgData.caAdminPassword",
        "certs.orgData.orgName",
        "certs.orgData.componentSubject",
        "orderer.localMspId",
        "peer.localMspId",
        "peer.ordererAddress",
    )
)


def _derive_role_settings(organization: Organization) -> dict[str, str]:
    from bevel_tui.platforms.fabric.names import find_msp_id

    return {"msp_id": find_msp_id({}, organization.name)}


def _list_genesis_objects(network: Network) -> Sequence[str]:
    from bevel_tui.platforms.fabric.names import channels

    return [f"{channel.name}-genesis" for channel in channels(network)]


def _list_early_genesis_objects(network: Network) -> Sequence[str]:
    from bevel_tui.platforms.fabric.names import has_system_channel

    return ["syschannel-genesis"] if has_system_channel(network) else []


def _list_departure_risks(facts: PermanentFacts, departure: Departure) -> Iterable[Effect]:
    from bevel_tui.platforms.fabric.rules.departures import list_departure_risks

    return list_departure_risks(facts, departure)


def _map_channel_nodes(facts: PermanentFacts) -> dict[str, list[tuple[str, str]]]:
    from bevel_tui.platforms.fabric.rules.departures import map_channel_nodes

    return map_channel_nodes(facts)


def _refuse_expired_partners(facts: PermanentFacts, now: float) -> None:
    from bevel_tui.platforms.fabric.partners.command_effects import refuse_expired_partners

    refuse_expired_partners(facts, now)


def _list_notes(network: Network) -> Sequence[str]:
    from bevel_tui.platforms.fabric.partners.command_effects import list_plan_notes

    return list_plan_notes(network)


def _describe_releases(network: Network, organization: Organization) -> Mapping[str, str]:
    from bevel_tui.platforms.fabric.names import chaincodes, releases_by_role

    versions = {chaincode.name: chaincode.version for chaincode in chaincodes(network)}
    return {
        release.name: f"version {versions[str(release.chaincode)]} of chaincode {release.chaincode}"
        for release in releases_by_role(network, organization).get("chaincode", ())
    }


def _find_user_image(network: Network, step: ReleaseStep) -> UserImage | None:
    if step.chart != chart_names.SERVER:
        return None
    from bevel_tui.platforms.fabric.definitions.server_images import find_server_image

    return find_server_image(network, step)


def _keep_positions(network: Network, running: Network) -> Network:
    from bevel_tui.platforms.fabric.definitions.kept_positions import keep_positions

    return keep_positions(network, running)


def _fill_entries(network: Network, running: Network | None) -> Network:
    if not any(chaincode.collections for chaincode in cast("Fabric", network.platform).chaincodes):
        return network
    from bevel_tui.platforms.fabric.definitions.required_peers import fill_required_peers

    return fill_required_peers(network, running)


def _list_services(network: Network, nodes: Sequence[LedgerNode]) -> Iterable[Service]:
    from bevel_tui.platforms.fabric.endorsement.endorsers import list_services

    return list_services(network, nodes)


def _list_private_stores(network: Network, nodes: Sequence[LedgerNode]) -> Iterable[PrivateStore]:
    from bevel_tui.platforms.fabric.endorsement.private_data import list_stores

    return list_stores(network, nodes)


def _locate_service_names(network: Network, organization: Organization) -> str:
    """Return a phrase for what permanently stores the organization's Service DNS names, or "" if nothing does.

    In Fabric, this can only be "the chaincode packages". The nodes themselves don't count, because they always address
    each other without the cluster domain.
    """
    from bevel_tui.platforms.fabric.names import chaincodes, is_served_in_cluster

    served = filter(is_served_in_cluster, chaincodes(network))
    return "the chaincode packages" if any(organization.name in each.organizations for each in served) else ""


def _find_orderer_ca_source(config_map: str) -> str | None:
    from bevel_tui.platforms.fabric.charts.chart_facts import ORDERER_TLS

    return "admin-tls" if config_map == ORDERER_TLS else None


def _derive_orderer_ca(secret: Mapping[str, bytes]) -> dict[str, str]:
    if not secret.get("cacrt"):
        raise ValueError("the Secret has no CA certificate")
    return {"cacert": secret["cacrt"].decode()}


PLATFORM = Platform(
    name="fabric",
    title="Hyperledger Fabric",
    purpose="Several ledgers (channels) in one network",
    sentence="Several ledgers (channels) in one network. Each is visible only to its organizations.",
    needs="three orderers (one can fail), a CA and a peer per organization",
    tried_on="real nodes and gateways",
    maintenance="maintained",
    settings=Fabric,
    roles=FabricRoles,
    roles_field="fabric",
    derive_role_settings=_derive_role_settings,
    roles_description="The organization's nodes in a Fabric network.",
    namespace_suffix="net",
    ways_in=LedgerWays(
        {"passwords": "Anyone who reaches a CA with the passwords of Bevel's charts can enrol as an administrator."}
    ),
    pod_defaults=POD_DEFAULTS,
    job_images=lambda network: (choose_tools_image(network), choose_ca_image(network)),
    gateway="haproxy",
    protocols=frozenset({"tls", "http"}),
    vault_ca=True,
    list_departure_risks=_list_departure_risks,
    map_channel_nodes=_map_channel_nodes,
    refuse_expired_partners=_refuse_expired_partners,
    list_notes=_list_notes,
    describe_releases=_describe_releases,
    find_user_image=_find_user_image,
    keep_positions=_keep_positions,
    fill_entries=_fill_entries,
    list_services=_list_services,
    list_private_stores=_list_private_stores,
    proposed_nodes=lambda index, count: {"orderers": 0 if index else 3, "peers": 1},
    # An even number of orderers tolerates no more failures than the odd number below it.
    voter_counts=VoterCounts("orderers", step=2),
    main_settings=("state_database",),
    settings_not_asked=("channels", "chaincodes", "external_organizations", "service_names"),
    settings_without_table=("external_organizations",),
    new_settings=lambda network: {"version": read_current("fabric"), "service_names": "short"},
    locate_service_names=_locate_service_names,
    proposed_settings={"channels": {"batch": {"timeout": "500ms", "max_messages": 500}}},
    subjects=True,
    profiles_as_yaml=True,
    members_in_genesis=True,
    derived_config_maps=DerivedConfigMaps(_find_orderer_ca_source, _derive_orderer_ca),
    genesis_objects=_list_genesis_objects,
    early_genesis_objects=_list_early_genesis_objects,
    fixed_size_charts=(chart_names.SERVER,),
    requests={
        chart_names.ORDERER: {"": (250, 512 * 10**6)},
        chart_names.PEER: {"": (250, 512 * 10**6)},
    },
    only_in_volumes={
        chart_names.CA: {"": "users and revocations registered with the CA"},
        chart_names.PEER: {"": "private data that no other organization has"},
        chart_names.ORDERER: {"": "the channels, if all orderers are lost"},
    },
    first_chart_versions={chart_names.ORDERER: (1, 1, 0), chart_names.PEER: (1, 1, 0)},
    volumes={
        chart_names.CA: (VolumeSize("storage.size", "fixed"),),
        chart_names.ORDERER: (VolumeSize("storage.size", "ledger"),),
        chart_names.PEER: (VolumeSize("storage.peer", "ledger"), VolumeSize("storage.couchdb", "database")),
    },
    existing_releases=_EXISTING_RELEASES,
    modules={
        "names": "bevel_tui.platforms.fabric.names",
        "rules": "bevel_tui.platforms.fabric.rules.preset_rules",
        "members": "bevel_tui.platforms.fabric.members",
        "orderer_trial": "bevel_tui.platforms.fabric.health.orderer_trial",
        "visible_steps": "bevel_tui.platforms.fabric.steps.visible_steps",
        "hash_reader": "bevel_tui.platforms.fabric.queries.block_hashes",
        "private_data_reader": "bevel_tui.platforms.fabric.queries.private_blocks",
        "member_reader": "bevel_tui.platforms.fabric.queries.member_reader",
        "change_rules": "bevel_tui.platforms.fabric.rules.change_rules",
        "partners": "bevel_tui.platforms.fabric.partners.command_effects",
        "sources": "bevel_tui.platforms.fabric.definitions.sources",
        "planner": "bevel_tui.platforms.fabric.steps.planner",
        "history": "bevel_tui.platforms.fabric.history",
        "changes": "bevel_tui.platforms.fabric.steps.network_changes",
        "early_starts": "bevel_tui.platforms.fabric.steps.early_starts",
        "enrolment": "bevel_tui.platforms.fabric.certificates.enrolment",
        "certificates": "bevel_tui.platforms.fabric.certificates.advice",
        "checks": "bevel_tui.platforms.fabric.health.checks",
        "stored_chains": "bevel_tui.platforms.fabric.stored_data.stored_chains",
    },
    change_charts=("bevel_tui.platforms.fabric.charts.channel_update_chart",),
    explorer_modules={
        "connection": "bevel_tui.platforms.fabric.explorer.connection",
        "ledger_reader": "bevel_tui.platforms.fabric.explorer.ledger_reader",
        "contracts": "bevel_tui.platforms.fabric.explorer.contract_calls",
        "tool_files": "bevel_tui.platforms.fabric.explorer.tool_files",
    },
    interop_modules={
        "adoption": "bevel_tui.platforms.fabric.interop.adoption",
        "bevel_yaml": "bevel_tui.platforms.fabric.interop.network_yaml",
    },
)
