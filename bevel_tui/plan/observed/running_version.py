"""Tell which version the nodes run while the deployment that changes it is unfinished.

The record cannot tell. A run stays unfinished if the new version fails to start, but also if it has upgraded every node
and then waits for another operator, is interrupted, or fails at another step.
"""

from __future__ import annotations

from dataclasses import replace
from typing import TypeVar

from bevel_tui.kubernetes_objects.readiness import evaluate_readiness
from bevel_tui.network.model import Organization
from bevel_tui.plan.observed.observed_state import Forbidden, ObservedState, collect_each
from bevel_tui.platforms.common.organizations import namespace_of
from bevel_tui.platforms.common.permanent_facts import PermanentFacts
from bevel_tui.platforms.common.pod_policy import split_image
from bevel_tui.records.objects import Workload

Facts = TypeVar("Facts", bound=PermanentFacts)


def has_open_upgrade(recorded_state: PermanentFacts) -> bool:
    """Return whether the last deployment asked for another version than the last complete one."""
    return recorded_state.applied.platform.read_version() != recorded_state.deployed.platform.read_version()


def mark_upgraded(recorded_state: Facts, running: ObservedState) -> Facts:
    """Set `is_upgraded` if none of this operator's nodes has the earlier version, and the new one is seen to start."""
    if not has_open_upgrade(recorded_state):
        return recorded_state
    network = recorded_state.applied

    def list_workloads(organization: Organization) -> tuple[Workload, ...]:
        objects = running.list(organization.cluster, "apps/v1", "StatefulSet", namespace_of(network, organization))
        return tuple(map(Workload, objects))

    try:
        workloads = collect_each(list_workloads, running.select_own(network))
    except Forbidden:  # the permission check reports this later
        return recorded_state
    if any(_has_tag(workload, recorded_state.deployed.platform.read_version()) for workload in workloads):
        return recorded_state
    upgraded = (workload for workload in workloads if _has_tag(workload, network.platform.read_version()))
    return replace(recorded_state, is_upgraded=any(map(_is_running, upgraded)))


def _has_tag(workload: Workload, version: str) -> bool:
    suffixes = (split_image(container.image)[1] for container in workload.pod_spec.containers)
    return any(suffix.partition("@")[0] == f":{version}" for suffix in suffixes)


def _is_running(workload: Workload) -> bool:
    return workload.replicas > 0 and evaluate_readiness("StatefulSet", workload).state == "ready"
