"""Pebble: a ledger that nobody has, to show all that a platform needs: this folder and its name in the registry.

The folder `simulated` becomes `sandbox/ledgers/pebble`.
"""

from __future__ import annotations

from bevel_tui.platforms.pebble.settings import Pebble, PebbleRoles

from bevel_tui.platforms.common.ledger_ways import LedgerWays
from bevel_tui.platforms.common.platform import Platform

PLATFORM = Platform(
    name="pebble",
    title="Pebble",
    sentence="A ledger for tests.",
    needs="one node for each organization",
    settings=Pebble,
    roles=PebbleRoles,
    roles_field="pebble",
    roles_description="Its nodes, in a Pebble network.",
    namespace_suffix="peb",
    ways_in=LedgerWays({"pods": "Pods in any namespace can connect to the nodes."}),
    proposed_nodes=lambda index, count: {"nodes": 1},
    modules={
        "names": "bevel_tui.platforms.pebble.names",
        "rules": "bevel_tui.platforms.pebble.rules",
        "planner": "bevel_tui.platforms.pebble.planner",
        "checks": "bevel_tui.platforms.pebble.checks",
    },
)
