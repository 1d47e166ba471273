"""Select the endpoints that are reached through a gateway, and tell this operator's from the others'."""

from __future__ import annotations

from collections.abc import Iterable, Sequence

from bevel_tui.plan.decide.proposal import Proposal
from bevel_tui.plan.step_queries import select_releases
from bevel_tui.records.steps import AddressStep, Endpoint, Step


def list_gateway_endpoints(steps: Iterable[Step]) -> list[Endpoint]:
    """Return the endpoints that are reached through a gateway."""
    endpoints = (endpoint for release in select_releases(steps) for endpoint in release.endpoints)
    return list(dict.fromkeys(one for one in endpoints if one.exposed and not one.node_port))


def list_own_endpoints(steps: Sequence[Step]) -> list[Endpoint]:
    """Return the endpoints behind this operator's gateways. Another operator's may not exist yet."""
    clusters = {step.cluster for step in steps if isinstance(step, AddressStep) and step.managed}
    return [endpoint for endpoint in list_gateway_endpoints(steps) if endpoint.cluster in clusters]


def list_foreign_endpoints(proposal: Proposal) -> list[Endpoint]:
    """Return the endpoints behind the other operators' gateways.

    This operator leaves out a cluster of their own to work around its outage, so that one is not tested. Only a
    gateway's operator can look up an address that the preset does not state.
    """
    own_clusters = {step.cluster for step in proposal.plan.steps if isinstance(step, AddressStep) and step.managed}
    endpoints = [one for one in list_gateway_endpoints(proposal.plan.steps) if one.cluster not in own_clusters]
    return [one for one in endpoints if one.address is None and not proposal.attendance.is_absent(one.organization)]
