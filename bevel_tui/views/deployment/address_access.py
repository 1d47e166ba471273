"""Say who may connect to a list of addresses: which pods inside a cluster, and whether clients need a token."""

from __future__ import annotations

from collections.abc import Iterable, Mapping

from bevel_tui.records.commands import bevel_tui_command
from bevel_tui.records.events import ALL_NAMESPACES, EndpointSummary
from bevel_tui.records.remedy import advise
from bevel_tui.text.enumerations import join_names

_MOST_NAMES = 4


def describe_access(endpoints: Iterable[EndpointSummary]) -> str:
    """Return the note, or "" if there is no such address or it is unknown who may connect."""
    admitted: set[str] = set()
    for endpoint in endpoints:
        if not endpoint.exposed:
            admitted.update(endpoint.admitted_namespaces)
    restricted = sorted(admitted - {ALL_NAMESPACES})
    if not admitted:
        return ""
    if not restricted:
        return "Inside a cluster, pods in any namespace can connect."
    return (
        f"Inside a cluster, only pods in {join_names(restricted, most=_MOST_NAMES)} can connect. "
        "To admit a namespace, add it to `pods.client_namespaces` and deploy."
    )


def describe_token(network: str, endpoints: Iterable[EndpointSummary]) -> str:
    """Return how applications get the token, or "" if no address needs one."""
    if not any(endpoint.needs_token for endpoint in endpoints):
        return ""
    return advise("Applications need a token. To get it, run `", bevel_tui_command(network, "connect"), "`.").spell()


def describe_reported_access(endpoints: Iterable[Mapping[str, object]]) -> str:
    """Return the same note for the endpoints in a report."""
    return describe_access(EndpointSummary.model_validate(dict(endpoint)) for endpoint in endpoints)
