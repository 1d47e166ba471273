"""The role by which a preset addresses the pods of a release (``pods.roles``)."""

from __future__ import annotations

from typing import cast, get_args

from bevel_tui.platforms.common.organizations import identify_release
from bevel_tui.platforms.names_and_ports import nodes
from bevel_tui.records.network import Network
from bevel_tui.records.pods import Role

_ROLES = frozenset(get_args(Role))

#: begins the workloads of the role `transaction-manager`, which belong to the release of a member
MANAGER_PREFIX = "tessera-"


def find_roles(network: Network) -> dict[str, Role]:
    """Return the role of the long-running pods of the ledger's releases, by step id. Other releases are missing."""
    return {
        identify_release(network, organization, release.name): cast("Role", release.role)
        for organization, release in nodes(network)
        if release.role in _ROLES
    }
