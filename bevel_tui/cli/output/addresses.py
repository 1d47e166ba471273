"""Endpoints as users know them: the address at which each organization's applications connect, and the node behind a URL."""

from __future__ import annotations

from collections.abc import Iterable
from typing import TYPE_CHECKING

from bevel_tui.records.checks import split_target

if TYPE_CHECKING:
    from bevel_tui.records.events import EndpointSummary


def list_main_addresses(endpoints: Iterable[EndpointSummary]) -> list[str]:
    """One aligned line for each organization."""
    main = [endpoint for endpoint in endpoints if endpoint.is_main]
    width = max((len(endpoint.organization) for endpoint in main), default=0)
    return [f"{e.organization:<{width}}  {e.url}{'' if e.exposed else ' (inside the cluster)'}" for e in main]


def name_target(target: str, endpoints: Iterable[EndpointSummary]) -> str:
    """The node that answers at a check's target, such as ``peer0 of carrier``. Without one, the target itself."""
    for endpoint in endpoints:
        step = endpoint.id.rpartition("/")[0]
        if step and split_target(endpoint.url) == split_target(target):
            return f"{step.rpartition('/')[2]} of {endpoint.organization}"
    return target
