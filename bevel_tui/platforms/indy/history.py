"""Track the ports of every node that a running Indy pool has ever listed.

The pool rejects a node that has the same address as another, even if the other is no longer running [indy-plenum:
server/request_handlers/node_handler.py]. A node's ports can therefore never be reused.
"""

from __future__ import annotations

import json
from collections.abc import Mapping

from bevel_tui.platforms.common.history_hooks import HistoryHooks
from bevel_tui.platforms.common.naming import PortMap
from bevel_tui.platforms.common.permanent_facts import Installed, PermanentFacts
from bevel_tui.platforms.common.shared_names import given_ports
from bevel_tui.platforms.common.step_ids import release_id
from bevel_tui.platforms.names_and_ports import p2p_ports, p2p_range, parse_ports
from bevel_tui.records.network import Network

#: the data key in the ConfigMap; earlier versions of bevel-tui did not write it
_KEY = "pool-ports.json"


def list_ports(recorded_state: PermanentFacts) -> PortMap:
    """Return the first port of each node that the pool may currently list, keyed by (cluster, namespace, release)."""
    # earlier versions did not store ports but assigned them by position, and the genesis has the original ones
    return dict(recorded_state.ledger or {**p2p_ports(recorded_state.applied), **p2p_ports(recorded_state.founding)})


def after(recorded_state: PermanentFacts, network: Network) -> PortMap:
    """Return the first port of every past and planned node, keyed by (cluster, namespace, release).

    New nodes get the lowest free ports. As in `names_and_ports.p2p_ports`, ports are allocated past the end of the
    range if it is too short.
    """
    ports = list_ports(recorded_state)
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


def settle(recorded_state: PermanentFacts, releases: Mapping[str, Installed]) -> object:
    """Return the history without the nodes that a failed deployment never installed.

    If the network has other operators, keep all nodes, because their histories would still include them.
    """
    if recorded_state.completed is None or not all(
        organization.managed for organization in recorded_state.applied.organizations
    ):
        return recorded_state.ledger
    added = (
        p2p_ports(recorded_state.applied).keys()
        - p2p_ports(recorded_state.completed).keys()
        - p2p_ports(recorded_state.founding).keys()
    )
    absent = {step_id for step_id, release in releases.items() if release.progress == "absent"}
    return {
        node: port
        for node, port in list_ports(recorded_state).items()
        if not (node in added and release_id(*node) in absent)
    }


def grew(recorded_state: PermanentFacts) -> bool:
    """Return whether member organizations need this history, because the ports differ from what the preset implies."""
    ports = after(recorded_state, recorded_state.applied)
    return any(ports[node] != port for node, port in p2p_ports(recorded_state.applied).items())


def to_data(ledger: PortMap) -> dict[str, str]:
    """Serialize the history as ConfigMap data."""
    return {_KEY: json.dumps({"/".join(node): port for node, port in sorted(ledger.items())}, indent=1)}


def of_data(data: Mapping[str, str], founding: Network) -> PortMap:
    """Parse the history from ConfigMap data. Raise ValueError if the data is invalid."""
    return parse_ports(data.get(_KEY, ""))


HOOKS = HistoryHooks()
