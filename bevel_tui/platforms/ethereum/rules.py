"""Common rules for Besu and GoQuorum: validators, versions, and requirements of the transaction manager."""

from __future__ import annotations

import re
from collections.abc import Iterator

from bevel_tui.platforms.common import organizations, shared_names
from bevel_tui.platforms.common.versions.supported_node_versions import report_obstacle
from bevel_tui.platforms.ethereum import names, node_versions
from bevel_tui.platforms.ethereum.besu_settings import Besu
from bevel_tui.platforms.ethereum.consensus_limits import count_validators
from bevel_tui.platforms.ethereum.quorum_settings import Quorum
from bevel_tui.platforms.ethereum.settings import read_settings
from bevel_tui.records.gateways.facts import GATEWAYS
from bevel_tui.records.network import Network, Organization
from bevel_tui.records.preset_problem import PresetProblem, error, warning

#: the least number of validators with which one can fail
BFT_VALIDATORS = 4


def check_validators(network: Network) -> Iterator[PresetProblem]:
    """The genesis needs a validator of the first organization. Bevel requires at least four for GoQuorum."""
    platform = read_settings(network)
    first = names.ethereum_roles(network, organizations.founder(network)).validators
    path = ("organizations", 0, platform.type, "validators")
    if first == 0:
        yield error(
            "validators-missing",
            path,
            f"the first organization, {organizations.founder(network).name}, creates the network and needs validators: "
            f"without them, no blocks are created (4 validators tolerate one failure)",
        )
    elif (total := first if isinstance(platform, Quorum) else count_validators(network)) < BFT_VALIDATORS:
        reason = f"with {total} validator{'s' if total > 1 else ''}, the network cannot tolerate a validator failure; "
        if isinstance(platform, Quorum):
            yield error(
                "validators-few", path, f"{reason}Bevel requires at least {BFT_VALIDATORS} in a GoQuorum network"
            )
        else:
            yield warning(
                "validators-few",
                path,
                f"{reason}Byzantine fault tolerance needs at least {BFT_VALIDATORS} (use fewer only for tests)",
            )


def check_later_validators(network: Network) -> Iterator[PresetProblem]:
    """Other organizations can have validators only in a Besu network whose organizations with validators bevel-tui deploys."""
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
    """Every organization needs a node."""
    for i, organization in enumerate(network.organizations[1:], start=1):
        roles = names.ethereum_roles(network, organization)
        if roles.members + roles.validators == 0:
            path = ("organizations", i, network.platform.type, "members")
            yield error("organization-empty", path, f"{organization.name} would have no nodes")


def check_transaction_manager(network: Network) -> Iterator[PresetProblem]:
    """Behind Ambassador, a transaction manager needs TLS, and it gets its certificates only from Vault.

    The Host of a node rejects plain HTTP. The tls Job creates its Secret, and it needs Vault.
    """
    if read_settings(network).transaction_manager == "none":
        return
    if GATEWAYS[network.gateway.type].protocols:
        text = "Tessera needs a gateway that opens a second TLS connection to it; set gateway.type to ambassador"
        yield error("gateway-setting", ("platform", "transaction_manager"), text)
    if network.gateway.type == "ambassador" and network.vault is None:
        yield error(
            "tessera-vault",
            ("platform", "transaction_manager"),
            "tessera behind ambassador needs `vault`: the gateway accepts only TLS, and Tessera gets its certificates "
            "through Vault; without Vault, use gateway `none` in a single cluster",
        )


def check_version(network: Network) -> Iterator[PresetProblem]:
    """The chart must be able to start the nodes. Any tag is allowed, but one that resembles a version may be mistyped."""
    title = "Besu" if isinstance(network.platform, Besu) else "GoQuorum"
    tag = read_settings(network).version
    yield from report_obstacle(network, title, node_versions.find_obstacle_of(network))
    if re.search(r"[0-9]\.|\.[0-9]", tag) and not re.fullmatch(r"[0-9]+\.[0-9]+\.[0-9]+(-.+)?", tag):
        message = f"{tag} is not the version of a release of {title}, which consists of three numbers"
        yield warning("version-unlikely", ("platform", "version"), message)


def check_certificate_names(network: Network) -> Iterator[PresetProblem]:
    """The certificates of a transaction manager have the host of its node as their common name.

    [besu-tlscert-gen and quorum-tlscert-gen, templates/job.yaml]
    """
    if network.vault is None or network.gateway.type == "none":
        return

    def managers(organization: Organization) -> list[str]:
        domain = organizations.domain_of(network, organization)
        return [f"{release.name}.{domain}" for release in names.list_managers(network, organization)[:1] if domain]

    yield from shared_names.check_common_names(network, managers)


RULES = (
    check_validators,
    check_later_validators,
    check_nodes,
    check_transaction_manager,
    check_version,
    check_certificate_names,
)
