"""Add listener names to Gateway API routes. They are read from the live Gateway, so an offline plan has none."""

from __future__ import annotations

from dataclasses import replace

from bevel_tui.plan import route_chart
from bevel_tui.plan.decide.proposal import PlannedProposal
from bevel_tui.plan.observed.observed_state import Forbidden, UnknownKind, apply_to_each
from bevel_tui.records.gateways.facts import GATEWAY_API
from bevel_tui.records.gateways.listeners import find_matching_listener
from bevel_tui.records.steps import ObjectRef, ReleaseStep, Step


def name_listeners(proposal: PlannedProposal) -> PlannedProposal:
    """Add the name of the matching Gateway listener to each route.

    If the Gateway cannot be read, the route refers to the listener by port only.
    """
    if proposal.network.gateway.type != "gateway-api":
        return proposal

    def name(step: Step) -> Step:
        if not isinstance(step, ReleaseStep) or not step.managed or not route_chart.list_needs(step):
            return step
        namespace, _, gateway_name = step.values["gateway"].partition("/")
        ref = ObjectRef(GATEWAY_API, "Gateway", gateway_name, namespace)
        try:
            gateway = proposal.running.get_if_connected(step.cluster, ref)
        except (Forbidden, UnknownKind):
            return step
        return route_chart.name_listeners(
            step, lambda need: (find_matching_listener(gateway or {}, need) or {}).get("name")
        )

    return replace(proposal, plan=replace(proposal.plan, steps=tuple(apply_to_each(name, proposal.plan.steps))))
