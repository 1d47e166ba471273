"""The volume sizes of an adopted network, so that the preset shows them and nodes that join later get the same."""

from __future__ import annotations

from collections.abc import Iterable
from typing import Any

from bevel_tui.network.model import Network
from bevel_tui.plan.build import build
from bevel_tui.platforms.common.adoption_records import Member
from bevel_tui.platforms.common.chart_values import text
from bevel_tui.platforms.names_and_ports import releases
from bevel_tui.platforms.registry import platform
from bevel_tui.records.quantities import number
from bevel_tui.records.steps import ReleaseStep


def describe_volumes(network: Network, members: Iterable[Member]) -> dict[str, Any]:
    """Return `pods.roles` with each size that all nodes of a role state, unless a new node would get it anyway."""
    planned = {
        (step.organization, step.release): step for step in build(network).steps if isinstance(step, ReleaseStep)
    }
    volumes = platform(network.platform.type).volumes
    sizes: dict[tuple[str, str], set[tuple[str, str]]] = {}
    for organization, member in zip(network.organizations, members, strict=True):
        installed = {release.name: release for release in member.place.releases}
        for release in releases(network, organization):
            step = planned.get((organization.name, release.name))
            for volume in volumes.get(release.chart, ()) if step is not None and release.name in installed else ():
                field = "database_volume" if volume.kind == "database" else "volume"
                pair = (installed[release.name].text(volume.path), text(step.values if step else {}, volume.path))
                sizes.setdefault((volume.role or release.role, field), set()).add(pair)
    roles: dict[str, Any] = {}
    for (role, field), pairs in sizes.items():
        size, default = min(pairs)
        if len(pairs) == 1 and default and size != default and (number(size) or 0) >= 10**6:
            roles.setdefault(role, {})[field] = size
    return roles
