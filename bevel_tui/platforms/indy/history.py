"""The history of a running Indy pool: the ports of all nodes that it has ever listed.

The pool refuses a node with the address of another one, even if that one no longer runs
[indy-plenum: server/request_handlers/node_handler.py]. So each node keeps its ports for good.
"""

from __future__ import annotations

import json
from collections.abc import Mapping

from bevel_tui.platforms.common.naming import PortMap
from bevel_tui.platforms.common.permanent_facts import Installed, PermanentFacts
from bevel_tui.platforms.common.shared_names import given_ports
from bevel_tui.platforms.common.step_ids import release_id
from bevel_tui.platforms.names_and_ports import p2p_ports, p2p_range, parse_ports
from bevel_tui.records.network import Network

#: entry of the ConfigMap; earlier versions do not write it
_KEY = "pool-ports.json"


def list_ports(past: PermanentFacts) -> PortMap:
    """The first port of each node that the pool may list now, by (cluster, namespace, release)."""
    # an earlier version stored no ports: it assigned them by position, and the genesis has the first ones
    return dict(past.ledger or {**p2p_ports(past.applied), **p2p_ports(past.founding)})


def after(past: PermanentFacts, network: Network) -> PortMap:
    """The first port of all nodes that the pool has listed, by (cluster, namespace, release).

    New nodes get the lowest free ports. As in `names_and_ports.p2p_ports`, ports continue past the end of a range that is too
    short.
    """
    ports = list_ports(past)
    preserved_ports = given_ports(network)
    low = p2p_range(network).start
    for node in p2p_ports(network):
        if node in ports:
            continue
        taken_ports = {
            first + side for (cluster, _, _), first in ports.items() if cluster == node[0] for side in (0, 1)
        }
        port = preserved_ports.get(node, low)
        while node not in preserved_ports and not taken_ports.isdisjoint((port, port + 1)):
            port += 1
        ports[node] = port
    return ports


def settle(past: PermanentFacts, releases: Mapping[str, Installed]) -> object:
    """Forget the nodes that a failed run has never installed. Other operators would not, so with them, all count."""
    if past.completed is None or not all(organization.managed for organization in past.applied.organizations):
        return past.ledger
    added = p2p_ports(past.applied).keys() - p2p_ports(past.completed).keys() - p2p_ports(past.founding).keys()
    absent = {step_id for step_id, release in releases.items() if release.progress == "absent"}
    return {
        node: port for node, port in list_ports(past).items() if not (node in added and release_id(*node) in absent)
    }


def grew(past: PermanentFacts) -> bool:
    """Whether a member needs the recorded past, because nodes have other ports than the preset alone gives them."""
    ports = after(past, past.applied)
    return any(ports[node] != port for node, port in p2p_ports(past.applied).items())


def to_data(ledger: PortMap) -> dict[str, str]:
    """Convert the history to entries of a ConfigMap."""
    return {_KEY: json.dumps({"/".join(node): port for node, port in sorted(ledger.items())}, indent=1)}


def of_data(data: Mapping[str, str], founding: Network) -> PortMap:
    """Read the history from these entries. Raises ValueError for invalid data."""
    return parse_ports(data.get(_KEY, ""))
