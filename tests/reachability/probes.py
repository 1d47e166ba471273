"""The probes of all platforms, as `check_cluster` takes those of one."""

from __future__ import annotations

from bevel_tui.platforms.registry import PLATFORMS
from bevel_tui.reachability.ledger_probes import ProtocolProbe

PROBES: dict[str, ProtocolProbe] = {
    name: probe for record in PLATFORMS.values() for name, probe in record.checks().probes.items()
}
# GoQuorum has a probe of the same name, which accepts a port that closes its connections.
PROBES["tcp"] = PLATFORMS["besu"].checks().probes["tcp"]
