"""Read and update the stored fact of who runs each organization.

An operator has no name or key, so it is known by the organizations that it runs. For each organization in a cluster,
that cluster's inventory lists the organizations of the same operator. An organization's first deployment stores the
list, and only ``deploy --set-owner`` replaces it. ``--as`` and the preset's `managed` fields only select organizations
for one run.

Inventories from version 0.9.0 and earlier have no such lists, so the `managed` fields of their preset are used instead.
"""

from __future__ import annotations

import json
from collections.abc import Iterable, Mapping

from bevel_tui.network.model import Network
from bevel_tui.network.ownership import managed_organizations, seen_by
from bevel_tui.plan.observed import stored_records
from bevel_tui.plan.observed.observed_state import ObservedState
from bevel_tui.plan.observed.stored_records import StoredHistory

#: inventory key that holds the `Operators` of the cluster's organizations
OPERATORS_KEY = "operators.json"

#: organization -> all organizations of its operator, including itself
Operators = Mapping[str, frozenset[str]]


def find_own_names(network: Network, running: ObservedState) -> frozenset[str]:
    """Return the organizations in `network` that this operator runs, whether or not their clusters are connected.

    These are the selected organizations (`managed`), and those that are stored as having the same operator.
    """
    return select_own_names(network, read_operators(running.network, running.records.values()))


def include_own(network: Network, running: ObservedState) -> tuple[Network, tuple[str, ...]]:
    """Return the network with all of this operator's organizations managed, and those that it had left out."""
    own_names = find_own_names(network, running)
    left_out = own_names.difference(managed_organizations(network))
    return (seen_by(network, own_names) if left_out else network), tuple(sorted(left_out))


def select_own_names(network: Network, operators: Operators) -> frozenset[str]:
    """Like `find_own_names`, for records that have already been read."""
    own_names: set[str] = set()
    waiting = set(managed_organizations(network))
    while waiting:  # a cluster that was away doesn't list the organizations that joined in the meantime
        name = waiting.pop()
        own_names.add(name)
        waiting |= operators.get(name, frozenset()) - own_names
    return frozenset(own_names & {organization.name for organization in network.organizations})


def read_operators(network_name: str, histories: Iterable[StoredHistory]) -> Operators:
    """Return what the clusters store about their own organizations. Raise BevelError if a record is unreadable."""
    operators: dict[str, frozenset[str]] = {}
    inventories: dict[str, Mapping[str, str]] = {}
    try:
        for history in histories:
            stored = _read_inventory(network_name, history.last_inventory)
            operators |= stored
            inventories |= dict.fromkeys(stored, history.last_inventory)
        return {name: _add_later_members(network_name, name, inventories[name], operators) for name in operators}
    except stored_records.UNREADABLE as error:
        raise stored_records.describe_unreadable(network_name, error) from None


def _add_later_members(network_name: str, name: str, data: Mapping[str, str], operators: Operators) -> frozenset[str]:
    """Return the group of `name`, with the organizations that joined it after its inventory `data` was written.

    A restored inventory cannot list them. One that knows an organization and omits it has handed it over.
    """
    unlisted = {other for other, group in operators.items() if name in group} - operators[name]
    if not unlisted or not data.get(stored_records.NETWORK_KEY):
        return operators[name]
    known = stored_records.parse_inventory(network_name, data[stored_records.NETWORK_KEY]).organizations
    return operators[name] | (unlisted - {organization.name for organization in known})


def _read_inventory(network_name: str, data: Mapping[str, str]) -> Operators:
    if OPERATORS_KEY in data:
        return {name: frozenset(names) for name, names in json.loads(data[OPERATORS_KEY]).items()}
    if not data.get(stored_records.NETWORK_KEY):
        return {}
    stored = stored_records.parse_inventory(network_name, data[stored_records.NETWORK_KEY])
    own_names = frozenset(managed_organizations(stored))
    return {one.name: own_names for one in stored.organizations if one.managed and one.cluster == data.get("cluster")}


def predict_operators(network: Network, stored: Operators, *, sets_owner: bool = False) -> Operators:
    """Return the operators after a deployment of the managed organizations in `network`.

    Organizations that are deployed for the first time join the operator of the others. With `sets_owner`, the managed
    organizations get an operator of their own, regardless of what is stored.
    """
    names = frozenset(organization.name for organization in network.organizations)
    selected = frozenset(managed_organizations(network))
    operators = {name: group & names for name, group in stored.items() if name in names}
    if sets_owner:
        return {name: group - selected for name, group in operators.items()} | dict.fromkeys(selected, selected)
    newcomers = selected - operators.keys()
    for name in selected - newcomers:
        operators[name] |= {newcomer for newcomer in newcomers if not _is_listed(newcomer, stored)}
        operators[name] |= {other for other in selected - newcomers if _has_joined(other, name, stored)}
    for name in newcomers:  # an absent organization, or one in a replacement cluster, is only known from the others
        listing = [group for group in operators.values() if name in group]
        operators[name] = frozenset().union(*listing) if listing else selected
    return operators


def _is_listed(name: str, stored: Operators) -> bool:
    return any(name in group for group in stored.values())


def _has_joined(newer: str, older: str, stored: Operators) -> bool:
    """Return whether `newer` joined the operator of `older` while the cluster of `older` was away."""
    return any(newer in stored[name] for name in stored[older] if name in stored)


def format_operators(network: Network, cluster: str, operators: Operators) -> dict[str, str]:
    """Return the inventory data that stores the operators of one cluster's organizations."""
    names = [one.name for one in network.organizations if one.cluster == cluster and one.name in operators]
    return {OPERATORS_KEY: json.dumps({name: sorted(operators[name]) for name in names}, sort_keys=True)}
