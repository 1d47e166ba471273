"""Preset validation rules for GoQuorum: unsupported settings, and names that would clash in the charts' hooks."""

from __future__ import annotations

from collections.abc import Iterator

from bevel_tui.platforms.common import organizations
from bevel_tui.platforms.ethereum import names, rules
from bevel_tui.platforms.ethereum.settings import read_settings
from bevel_tui.records.network import Network
from bevel_tui.records.preset_problem import PresetProblem, error, warning

#: members are numbered from 0, and `member-x-1` is a substring of `member-x-10`
MAX_TESSERA_MEMBERS = 10


def check_consensus(network: Network) -> Iterator[PresetProblem]:
    """Refuse raft, which the genesis chart supports but the node chart does not.

    The node chart starts geth without ``--raft``, and its hook adds nodes to the peer list without a raft port. Each
    node also starts with whichever peers are known at the time, but raft requires the same initial member list on all
    nodes. [quorum-node/templates/node-statefulset.yaml, node-hooks-pre-install.yaml]
    """
    if read_settings(network).consensus == "raft":
        yield error(
            "raft-charts",
            ("platform", "consensus"),
            "Bevel's chart starts GoQuorum without --raft and lists peers without a raft port, so a raft network "
            "would never create a block; use qbft or ibft",
        )


def check_tessera_members(network: Network) -> Iterator[PresetProblem]:
    """Check that an organization has at most `MAX_TESSERA_MEMBERS` members if the network uses Tessera.

    Uninstalling a member deletes every Tessera URL that contains its release name, so removing ``member-<org>-1``
    would also remove ``member-<org>-10``. The nodes' peer list is not affected, because GoQuorum's hooks add and delete
    exact entries.
    """
    if read_settings(network).transaction_manager == "none":
        return
    for i, organization in enumerate(network.organizations):
        if names.ethereum_roles(network, organization).members > MAX_TESSERA_MEMBERS:
            yield error(
                "members-many",
                ("organizations", i, "quorum", "members"),
                f"at most {MAX_TESSERA_MEMBERS} with tessera: Bevel's hooks remove transaction managers by matching part of "
                f"their address, so removing member-{organization.name}-1 would also remove "
                f"member-{organization.name}-10",
            )


def check_version(network: Network) -> Iterator[PresetProblem]:
    """Warn about the `latest` tag, with which the nodes of a network can end up running different versions."""
    if read_settings(network).version == "latest":
        yield warning(
            "quorum-version",
            ("platform", "version"),
            "the image tagged `latest` changes over time, so a node can get a different image when it restarts; set a version (the "
            "charts are written for 24.4.1)",
        )


def check_vault_leftovers(network: Network) -> Iterator[PresetProblem]:
    """Warn that Vault may still have keys from an earlier network with the same name.

    The charts would restore those keys with empty fields, and the new genesis would not contain them.
    """
    if network.vault is not None:
        place = f"{network.vault.secret_engine}/{network.name}-{organizations.founder(network).name}"
        yield warning(
            "vault-leftovers",
            ("vault",),
            f"if Vault still has keys under {place} from an earlier network with this name, delete them first: Bevel's "
            f"charts would restore them incompletely, with a new genesis that does not contain them",
        )


RULES = (*rules.RULES, check_consensus, check_tessera_members, check_version, check_vault_leftovers)
