"""Write the firewall rules for links that no pod has tested, in the form that a link test gives them."""

from __future__ import annotations

from collections.abc import Iterable

from bevel_tui.diagnosis.health.link_tests import find_gateway_addresses
from bevel_tui.diagnosis.health.model import Direction
from bevel_tui.reachability.trace.explain import advise_on_firewall
from bevel_tui.reachability.trace.layout import list_machine_addresses
from bevel_tui.records.snapshot import NetworkFacts, Snapshot
from bevel_tui.records.trace import PathFacts, PathTrace


def advise_on_directions(snapshot: Snapshot, network: NetworkFacts, directions: Iterable[Direction]) -> list[str]:
    """Return the lines of the remedy that opens all ports of each target's gateway: an introduction, and the rules."""
    introductions = []
    rules = []
    for origin, target in sorted(directions):
        cluster = snapshot.cluster(origin)
        facts = PathFacts(
            blocked_addresses=find_gateway_addresses(snapshot, network, target) or ("its gateway",),
            blocked_ports=tuple(one.port for one in network.endpoints if one.cluster == target),
            source_addresses=list_machine_addresses(cluster.of("Node")) if cluster else (),
        )
        introduction, rule = advise_on_firewall(origin, [PathTrace("", target, "timeout", (), facts)]).splitlines()
        introductions.append(introduction)
        rules.append(rule)
    return [*introductions[:1], *rules]
