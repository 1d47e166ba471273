"""Validation rules shared by Besu and GoQuorum presets: validators, versions and the transaction manager."""

from __future__ import annotations

import re
from collections.abc import Iterator

from bevel_tui.platforms.common import organizations, shared_names
from bevel_tui.platforms.common.versions.supported_node_versions import report_obstacle
from bevel_tui.platforms.ethereum import names, node_versions
from bevel_tui.platforms.ethereum.besu_settings import Besu
from bevel_tui.platforms.ethereum.consensus_limits import BFT_VALIDATORS, count_validators, quorum
from bevel_tui.platforms.ethereum.quorum_settings import Quorum
from bevel_tui.platforms.ethereum.settings import read_settings
from bevel_tui.records.gateways.facts import GATEWAYS
from bevel_tui.records.network import Network, Organization
from bevel_tui.records.preset_problem import PresetProblem, error, warning


def check_validators(network: Network) -> Iterator[PresetProblem]:
    """Check that the first organization has a validator for the genesis, and that the network can tolerate a failure.

    Fewer than four validators is a warning for Besu, but an error for GoQuorum, where Bevel requires four.
    """
    if network.platform.joins_chain:
        return
    platform = read_settings(network)
    first = names.ethereum_roles(network, organizations.founder(network)).validators
    path = ("organizations", 0, platform.type, "validators")
    if first == 0:
        yield error(
            "validators-missing",
            path,
            f"the first organization, {organizations.founder(network).name}, creates the network, so it needs validators; "
            f"without them, no blocks are created (4 validators tolerate one failure)",
        )
        return
    total = first if isinstance(platform, Quorum) else count_validators(network)
    if total < BFT_VALIDATORS:
        reason = f"with {total} validator{'s' if total > 1 else ''}, the network cannot tolerate a validator failure; "
        if isinstance(platform, Quorum):
            yield error(
                "validators-few", path, f"{reason}Bevel requires at least {BFT_VALIDATORS} in a GoQuorum network"
            )
        else:
            if quorum(total, platform.consensus) < total:
                reason = f"with {total} validators, the network tolerates one that stops, but not one that misbehaves; "
            yield warning(
                "validators-few",
                path,
                f"{reason}Byzantine fault tolerance needs at least {BFT_VALIDATORS} (use fewer only for tests)",
            )


def check_later_validators(network: Network) -> Iterator[PresetProblem]:
    """Check that only the founder has validators, unless the network runs Besu.

    Even with Besu, another organization can only have validators if neither it nor the founder was adopted.
    """
    platform = read_settings(network)
    for i, organization in enumerate(network.organizations[1:], start=1):
        if not names.ethereum_roles(network, organization).validators:
            continue
        path = ("organizations", i, platform.type, "validators")
        if isinstance(platform, Quorum):
            yield error(
                "validators-elsewhere",
                path,
                "only the first organization can have validators: their keys are created in its namespace, and a "
                "validator elsewhere would get new keys that the genesis does not contain",
            )
        elif "existing" in (organization.state, organizations.founder(network).state):
            yield error(
                "validators-elsewhere", path, "in an adopted network, only the first organization can have validators"
            )


def check_nodes(network: Network) -> Iterator[PresetProblem]:
    """Check that every organization has at least one node."""
    start = 0 if network.platform.joins_chain else 1  # `check_validators` covers a founder
    for i, organization in enumerate(network.organizations[start:], start=start):
        roles = names.ethereum_roles(network, organization)
        if roles.members + roles.validators == 0:
            path = ("organizations", i, network.platform.type, "members")
            yield error("organization-empty", path, f"{organization.name} would have no nodes")


def check_transaction_manager(network: Network) -> Iterator[PresetProblem]:
    """Check that Tessera has a compatible gateway, and that Vault is configured if that gateway is Ambassador.

    A node's Ambassador Host rejects plain HTTP, and the Job that creates its TLS Secret requires Vault.
    """
    if read_settings(network).transaction_manager == "none":
        return
    if GATEWAYS[network.gateway.type].protocols:
        text = "Tessera needs a gateway that re-encrypts traffic to it with TLS; set gateway.type to ambassador"
        yield error("gateway-setting", ("platform", "transaction_manager"), text)
    if network.gateway.type == "ambassador" and network.vault is None:
        yield error(
            "tessera-vault",
            ("platform", "transaction_manager"),
            "tessera behind ambassador needs `vault`: the gateway accepts only TLS, and Tessera gets its certificates "
            "through Vault; without Vault, use gateway `none` in a single cluster",
        )


def check_version(network: Network) -> Iterator[PresetProblem]:
    """Check that the chart can run the requested version. Any tag is allowed, but a likely typo causes a warning."""
    title = "Besu" if isinstance(network.platform, Besu) else "GoQuorum"
    tag = read_settings(network).version
    yield from report_obstacle(network, title, node_versions.find_version_obstacle(network))
    if re.search(r"[0-9]\.|\.[0-9]", tag) and not re.fullmatch(r"[0-9]+\.[0-9]+\.[0-9]+(-.+)?", tag):
        message = f"{tag} does not look like a {title} release; release versions have three numbers"
        yield warning("version-unlikely", ("platform", "version"), message)


def check_certificate_names(network: Network) -> Iterator[PresetProblem]:
    """Check that the hostnames used as common names in Tessera's certificates are within the length limit.

    [besu-tlscert-gen and quorum-tlscert-gen, templates/job.yaml]
    """
    if network.vault is None or network.gateway.type == "none":
        return

    def list_common_names(organization: Organization) -> list[str]:
        domain = organizations.domain_of(network, organization)
        return [f"{release.name}.{domain}" for release in names.list_managers(network, organization)[:1] if domain]

    yield from shared_names.check_common_names(network, list_common_names)


RULES = (
    check_validators,
    check_later_validators,
    check_nodes,
    check_transaction_manager,
    check_version,
    check_certificate_names,
)
