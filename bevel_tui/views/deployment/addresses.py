"""Format endpoints for display: the address that each organization's applications use, and the node behind a URL."""

from __future__ import annotations

from collections.abc import Iterable
from typing import TYPE_CHECKING

from bevel_tui.records.checks import split_target

if TYPE_CHECKING:
    from bevel_tui.records.events import EndpointSummary
    from bevel_tui.views.state import RunView

#: the title of the addresses at the end of a deployment
ADDRESS = "CONNECT TO"


def list_main_addresses(endpoints: Iterable[EndpointSummary]) -> list[str]:
    """Return one aligned line per organization, showing its main address."""
    main = [endpoint for endpoint in endpoints if endpoint.is_main]
    width = max((len(endpoint.organization) for endpoint in main), default=0)
    return [f"{e.organization:<{width}}  {e.url}{'' if e.exposed else ' (inside the cluster)'}" for e in main]


def find_addresses(view: RunView) -> dict[str, str]:
    """Return the address for each organization's clients."""
    absent = view.list_absent_clusters()
    main = (endpoint for endpoint in view.endpoints if endpoint.is_main and endpoint.cluster not in absent)
    return {one.organization: one.url if one.exposed else f"{one.url} (inside the cluster)" for one in main}


def name_target(target: str, endpoints: Iterable[EndpointSummary]) -> str:
    """Return the node that serves a check's target, such as ``carrier/peer0``, or the target itself if none does."""
    for endpoint in endpoints:
        step = endpoint.id.rpartition("/")[0]
        if step and split_target(endpoint.url) == split_target(target):
            return f"{endpoint.organization}/{step.rpartition('/')[2]}"
    return target
