"""Version-dependent behaviour of Besu: the defaults for a new network, and the patches that Bevel's chart needs for
each version.

Bevel's chart was written for 23.10.2. Versions that the chart can start as is get no patch, so their releases stay
unchanged.
"""

from __future__ import annotations

from typing import cast

from bevel_tui.platforms.common.versions import version_facts
from bevel_tui.platforms.common.versions.supported_node_versions import Version, format_version, parse_version
from bevel_tui.platforms.common.versions.version_facts import VERSION_PATCH
from bevel_tui.platforms.ethereum.besu_settings import FORKS, Besu
from bevel_tui.platforms.ethereum.node_versions import NEWEST_TAGS
from bevel_tui.records.network import Network

#: patch names
CURRENT_OPTIONS = f"{VERSION_PATCH}besu-options"
NO_PRIVACY_APIS = f"{VERSION_PATCH}besu-apis"
FOREST = f"{VERSION_PATCH}besu-forest"
LEGACY_ENCODING = f"{VERSION_PATCH}besu-legacy-encoding"

PRIVACY_APIS = ("EEA", "PRIV")


def read_settings(network: Network) -> Besu:
    """Return the network's Besu settings."""
    return cast("Besu", network.platform)


def read_version(network: Network) -> Version | None:
    """Return the Besu version of a resolved network, or None if the image tag is not recognized.

    A custom tag is treated as the current version if the network uses the current defaults.
    """
    tag = read_settings(network).version
    version = parse_version(tag)
    if version is None and (tag in NEWEST_TAGS or network.founded_with_current_defaults):
        return parse_version(version_facts.read_current("besu"))
    return version


def has_change(version: Version | None, change: str) -> bool:
    """Return whether a version is known to include the named change from `versions.toml`."""
    return version is not None and version >= version_facts.read_since("besu", change)


def requires_balance(version: Version | None) -> bool:
    """Return whether a version requires the sender of a transaction to have a balance, even if gas is free.

    By default, such a version never includes transactions from accounts with no balance in a block.
    """
    return has_change(version, "balance_check") and not has_change(version, "free_gas_without_balance")


def list_forks(version: Version | None, consensus: str) -> list[str]:
    """Return the forks that this version supports in a genesis, oldest first. Clique supports nothing after London."""
    return [FORKS[0], *(fork for fork in FORKS[1:] if consensus != "clique" and has_change(version, fork))]


def find_fork_fix_version(version: Version | None, fork: str) -> Version | None:
    """Return the version that fixes this version's bug with `fork`, or None if it has no such bug.

    Some versions support a fork, but cannot run it with bevel-tui's configuration.
    """
    for faulty_fork, first, corrected in version_facts.list_fork_faults("besu"):
        if version is not None and first <= version < corrected and FORKS.index(fork) >= FORKS.index(faulty_fork):
            return corrected
    return None


def list_working_forks(version: Version | None, consensus: str) -> list[str]:
    """Return the forks that this version can actually run, for a new chain or an upgrade, oldest first."""
    return [fork for fork in list_forks(version, consensus) if find_fork_fix_version(version, fork) is None]


def choose_new_settings(network: Network) -> dict[str, object]:
    """Return the defaults for a new network.

    These are the newest version that supports the network's features, the newest fork that the chosen version can run,
    and short Service names.
    """
    besu = read_settings(network)
    choices = (besu.consensus, besu.transaction_manager)
    limits = [limit for limit in version_facts.read_limits("besu") if limit.only_with in choices]
    last = min((limit.version for limit in limits if limit.side == "last"), default=None)
    newest = version_facts.read_current("besu") if last is None else format_version(last)
    version = (parse_version(besu.version) if "version" in besu.model_fields_set else None) or parse_version(newest)
    # private transactions have not been tested with later forks, and a joined chain has its forks in its genesis
    fork = (
        FORKS[0]
        if besu.transaction_manager == "tessera" or besu.joins_chain
        else list_working_forks(version, besu.consensus)[-1]
    )
    return {"version": newest, "evm_version": fork, "service_names": "short"}


def list_patches(network: Network, founding: Network, *, has_tessera: bool) -> tuple[str, ...]:
    """Return the patches that a node needs for its Besu version. `founding` is the network as it was first deployed."""
    version = read_version(network)
    founded = read_version(founding)
    # Besu does not allow Bonsai with Tessera
    needs_forest = has_change(version, "bonsai_default") and (
        has_tessera or (founded is not None and not has_change(founded, "bonsai_default"))
    )
    has_removed_options = has_change(version, "no_onchain_groups" if has_tessera else "no_kubernetes_nat")
    # an export does not know the founding version
    may_meet_older_validators = not (has_change(founded, "new_bft_encoding") and network.founded_with_current_defaults)
    patch_conditions = (
        (CURRENT_OPTIONS, has_removed_options),
        (NO_PRIVACY_APIS, has_change(version, "no_privacy_apis")),
        (FOREST, needs_forest),
        (LEGACY_ENCODING, has_change(version, "legacy_bft_encoding") and may_meet_older_validators),
    )
    return tuple(name for name, is_needed in patch_conditions if is_needed)
