"""Select the organizations that an operator manages.

All members of a consortium use the same preset, and each operator selects their own organizations with `--as`. The
choice is not stored in the preset, so the file is identical for everyone.
"""

from __future__ import annotations

from collections.abc import Iterable

from bevel_tui.network.model import Network
from bevel_tui.platforms.common.organizations import namespace_of
from bevel_tui.records.errors import BevelError, Code


def seen_by(network: Network, organizations: Iterable[str]) -> Network:
    """Return the Network with only the given organizations marked as managed.

    If none are given, the preset's `managed` fields apply. Raises BevelError(USAGE) if a name is unknown.
    """
    selected = frozenset(organizations)
    if not selected:
        return network
    unknown = selected - {organization.name for organization in network.organizations}
    if unknown:
        raise BevelError(
            Code.USAGE,
            f"Network {network.name} has no organization {', '.join(sorted(unknown))}.",
            remedy=f"Specify one of: {', '.join(organization.name for organization in network.organizations)}.",
        )
    return _manage_only(network, selected)


def organizations_in(network: Network, namespaces: Iterable[str], *, strict: bool = True) -> tuple[str, ...]:
    """Return the names of the organizations in the given namespaces, in the Network's order.

    Organizations in different clusters can have the same namespace name. If `strict` is true, raises BevelError(USAGE)
    for a namespace that has no organization.
    """
    chosen_namespaces = frozenset(namespaces)
    namespace_by_name = {
        organization.name: namespace_of(network, organization) for organization in network.organizations
    }
    unknown = chosen_namespaces - set(namespace_by_name.values())
    if unknown and strict:
        raise BevelError(
            Code.USAGE,
            f"Network {network.name} has no organization in namespace {', '.join(sorted(unknown))}.",
            remedy=f"Specify one of: {', '.join(dict.fromkeys(namespace_by_name.values()))}.",
        )
    return tuple(name for name, namespace in namespace_by_name.items() if namespace in chosen_namespaces)


def with_all_managed(network: Network) -> Network:
    """Return the Network with every organization marked as managed, so that it is identical for all operators."""
    return _manage_only(network, frozenset(organization.name for organization in network.organizations))


def managed_organizations(network: Network) -> tuple[str, ...]:
    """Return the names of the organizations that this operator manages."""
    return tuple(organization.name for organization in network.organizations if organization.managed)


def _manage_only(network: Network, names: frozenset[str]) -> Network:
    organizations = tuple(o.model_copy(update={"managed": o.name in names}) for o in network.organizations)
    return network.model_copy(update={"organizations": organizations})
