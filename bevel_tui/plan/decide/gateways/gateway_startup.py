"""Apply the correction that lets HAProxy Ingress start without an address only to gateways that are stuck.

A gateway that works gains nothing from it. As an ordinary correction, it would restart that gateway as soon as
a new node needs a port, and it would not reach a stuck gateway unless the user asked for corrections.
"""

from __future__ import annotations

from dataclasses import replace

from bevel_tui.gateways.haproxy import DAEMON_SET, SERVICE, START_WITHOUT_ADDRESS
from bevel_tui.kubernetes_objects.readiness import balancer_addresses
from bevel_tui.plan.corrections import list_revisions, require_correction, revert_missing_corrections
from bevel_tui.plan.decide.proposal import PlannedProposal
from bevel_tui.plan.observed.observed_state import ObservedState, apply_to_each
from bevel_tui.records.objects import Workload
from bevel_tui.records.steps import ReleaseStep, Step


def correct_stuck_gateways(proposal: PlannedProposal) -> PlannedProposal:
    """Return the proposal with an upgrade for each stuck gateway, and without the correction for each working one."""
    steps = apply_to_each(lambda step: _choose_form(proposal.running, step), proposal.plan.steps)
    if tuple(steps) == proposal.plan.steps:
        return proposal
    return replace(proposal, plan=replace(proposal.plan, steps=tuple(steps)))


def _choose_form(running: ObservedState, step: Step) -> Step:
    if not isinstance(step, ReleaseStep) or not _is_missing_correction(running, step):
        return step
    gateway = Workload(running.get(step.cluster, DAEMON_SET))
    if not _publishes_service(gateway):
        return step
    has_address = bool(balancer_addresses(running.view(step.cluster, SERVICE)))
    if not has_address and not gateway.status.number("numberReady"):
        return require_correction(step, START_WITHOUT_ADDRESS)
    other_revisions = list_revisions(step)
    del other_revisions[START_WITHOUT_ADDRESS.name]
    return revert_missing_corrections(step, other_revisions)


def _publishes_service(gateway: Workload) -> bool:
    for container in gateway.template.pod_spec.containers:
        if any(argument.startswith("--publish-service") for argument in container.value("args") or ()):
            return True
    return False


def _is_missing_correction(running: ObservedState, step: ReleaseStep) -> bool:
    corrections = [change.correction for change in step.corrections if change.has_effect]
    if START_WITHOUT_ADDRESS not in corrections or not running.is_own(step):
        return False
    deployed = [record for record in running.revisions(step) if record.status == "deployed"]
    return bool(deployed) and START_WITHOUT_ADDRESS.name not in deployed[-1].revisions
