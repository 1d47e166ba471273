"""Divide the work on a network between this run and the organizations that are absent from it."""

from __future__ import annotations

from collections.abc import Iterable, Mapping, Set
from dataclasses import replace

from bevel_tui.network.model import Network
from bevel_tui.plan.changes import PlannedChanges
from bevel_tui.plan.decide.attendance import Attendance
from bevel_tui.plan.decide.obsolete_releases import RemovalSteps
from bevel_tui.plan.graph import Plan
from bevel_tui.plan.removal_order import cluster_of
from bevel_tui.plan.step_queries import select_releases
from bevel_tui.records.steps import CheckStep, DnsStep, HandoffStep, Step, StepNeed


def find_home(step: Step) -> str:
    """Return the cluster that a step writes to or, for a handoff to another operator, reads from."""
    return step.cluster if isinstance(step, HandoffStep) and step.crossing == "export" else cluster_of(step)


def find_holder(network: Network, step: Step) -> str | None:
    """Return the organization that a step changes. A cluster's shared steps count towards its first organization."""
    if step.organization is not None and not isinstance(step, HandoffStep):
        return step.organization
    return next((one.name for one in network.organizations if one.managed and one.cluster == find_home(step)), None)


def is_absent_step(attendance: Attendance, step: Step) -> bool:
    """Return whether the command cannot run one of this operator's steps, or must not."""
    if not step.managed or not attendance.absent_names:
        return False
    is_left_alone = attendance.is_absent(step.organization) and not isinstance(step, HandoffStep)
    return is_left_alone or find_home(step) in attendance.skipped_clusters


def defer_removals(attendance: Attendance, removals: RemovalSteps) -> RemovalSteps:
    """Set aside the removals that only absent organizations can perform."""
    early = tuple(step for step in removals.early if not is_absent_step(attendance, step))
    late = tuple(step for step in removals.late if not is_absent_step(attendance, step))
    deferred = tuple(step for step in removals.steps if is_absent_step(attendance, step))
    return replace(removals, early=early, late=late, deferred=deferred)


def plan_present_steps(attendance: Attendance, changes: PlannedChanges) -> Plan:
    """Return the plan of this run, which neither performs nor waits for the steps in skipped clusters.

    The checks also skip the nodes that absent organizations have yet to install.
    """
    if not attendance.absent_names:
        return changes.plan
    steps = changes.plan.steps
    former_ids = {step.id for step in changes.former_steps}
    absent = [step for step in steps if is_absent_step(attendance, step)]
    away_ids = {step.id for step in absent if find_home(step) in attendance.skipped_clusters}
    away_hosts = {host for step in steps if isinstance(step, DnsStep) and step.id in away_ids for host in step.hosts}
    missing = {(step.organization, step.release) for step in select_releases(absent) if step.id not in former_ids}
    bypasses: dict[str, tuple[str, ...]] = {}
    scheduled = []
    for step in steps:
        needs = _bypass(step.needs, bypasses)
        waits = _drop_absent_waits(step.waits, away_ids, away_hosts)
        changed = replace(step, needs=needs, waits=waits, managed=step.managed and step.id not in away_ids)
        if isinstance(changed, CheckStep):
            endpoints = tuple(one for one in changed.endpoints if (one.organization, one.release) not in missing)
            changed = replace(changed, endpoints=endpoints)
        if step.id in away_ids:
            bypasses[step.id] = needs
        scheduled.append(changed)
    return replace(changes.plan, steps=tuple(scheduled))


def _drop_absent_waits(waits: Iterable[StepNeed], away_ids: Set[str], away_hosts: Set[str]) -> tuple[StepNeed, ...]:
    """Remove the waits for absent steps and hostnames. A lost cluster's DNS records may be gone too."""
    kept = []
    for wait in waits:
        names = tuple(name for name in wait.names if name not in away_hosts)
        if wait.step not in away_ids and (names or not wait.names):
            kept.append(replace(wait, names=names))
    return tuple(kept)


def _bypass(needs: Iterable[str], bypasses: Mapping[str, tuple[str, ...]]) -> tuple[str, ...]:
    """Replace each skipped step with its own dependencies, so that the remaining steps keep their order."""
    return tuple(dict.fromkeys(step_id for need in needs for step_id in bypasses.get(need, (need,))))
