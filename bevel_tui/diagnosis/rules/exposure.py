"""The EXPOSED rule, for organizations that expose more to outsiders than they need to.

The rule only summarizes the results of the exposure checks, so that all commands agree.
"""

from __future__ import annotations

from collections.abc import Iterator

from bevel_tui.diagnosis.finding import ClusterItem, bevel_tui_command
from bevel_tui.diagnosis.indexes import group_pairs
from bevel_tui.records.findings import Finding
from bevel_tui.records.snapshot import Snapshot

_PROGRAM = "bevel-tui "
_PRESET_OPTION = " --preset FILE"


def report_exposed_organizations(snapshot: Snapshot) -> Iterator[Finding]:
    """Report one finding per organization that combines all of its failed exposure checks and warnings."""
    exposures = (c for c in snapshot.checks if c.category == "exposure" and c.status in {"warning", "failed"})
    groups = group_pairs(((check.cluster, check.facts.get("organization", check.target)), check) for check in exposures)
    for (cluster, organization), results in groups.items():
        command = next((result.command for result in results if result.command), None)
        yield ClusterItem(cluster, "Organization", "", organization).report(
            "EXPOSED",
            f"Organization {organization} exposes more than it needs to.",
            " ".join(dict.fromkeys(result.remedy for result in results if result.remedy)),
            command=command and _use_stored_preset(snapshot, cluster, organization, command),
            evidence=(result.summary for result in results),
        )


def _use_stored_preset(snapshot: Snapshot, cluster: str, organization: str, command: str) -> str:
    """Replace ``--preset FILE`` in a check's command with the network's name, so that the command can be run as is.

    Checks use the placeholder because they do not know where the preset is.
    """
    for network in snapshot.networks:
        is_member = cluster in network.clusters and organization in network.organizations
        if is_member and command.startswith(_PROGRAM) and _PRESET_OPTION in command:
            return bevel_tui_command(network.name, f"{command.removeprefix(_PROGRAM).replace(_PRESET_OPTION, '')} ")
    return command
