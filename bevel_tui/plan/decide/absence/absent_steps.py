"""Find the steps that a run leaves to absent organizations, and take them out of its schedule."""

from __future__ import annotations

from collections.abc import Iterable, Mapping, Set
from dataclasses import replace

from bevel_tui.network.model import Network
from bevel_tui.plan.decide.proposal import Proposal
from bevel_tui.plan.removal_order import cluster_of
from bevel_tui.plan.step_queries import select_releases
from bevel_tui.records.steps import AddressStep, CheckStep, DnsStep, HandoffStep, ReleaseStep, Step, StepNeed


def find_home(step: Step) -> str:
    """Return the cluster that a step writes to or, for a handoff to another operator, reads from."""
    return step.cluster if isinstance(step, HandoffStep) and step.crossing == "export" else cluster_of(step)


def find_holder(network: Network, step: Step) -> str | None:
    """Return the organization that a step changes. A cluster's shared steps count towards its first organization."""
    if step.organization is not None and not isinstance(step, HandoffStep):
        return step.organization
    return next((one.name for one in network.organizations if one.managed and one.cluster == find_home(step)), None)


def is_absent_step(proposal: Proposal, step: Step) -> bool:
    """Return whether the command cannot run one of this operator's steps, or must not."""
    if not step.managed or not proposal.command.left_alone:
        return False
    is_left_alone = proposal.is_absent(step.organization) and not isinstance(step, HandoffStep)
    return is_left_alone or find_home(step) in proposal.absent_clusters


def list_changed_steps(steps: Iterable[Step], former_steps: Iterable[Step]) -> list[Step]:
    """Return the steps that create something new, or differ from their earlier form, judging only by the plans."""
    former = {step.id: step for step in former_steps}
    lasting = [step for step in steps if not isinstance(step, AddressStep | CheckStep | HandoffStep)]
    return [step for step in lasting if step.id not in former or _has_changed(step, former[step.id])]


def _has_changed(step: Step, former: Step) -> bool:
    if isinstance(step, ReleaseStep) and isinstance(former, ReleaseStep):
        return not step.once and (step.chart, step.values) != (former.chart, former.values)
    return replace(step, needs=former.needs, waits=former.waits, managed=former.managed) != former


def unschedule_absent_steps(proposal: Proposal) -> tuple[Step, ...]:
    """Return the plan's steps, changed so that the run neither performs nor waits for those in absent clusters.

    The checks also skip the nodes that absent organizations have yet to install.
    """
    steps = proposal.plan.steps
    former_ids = {step.id for step in proposal.former_steps}
    absent = [step for step in steps if is_absent_step(proposal, step)]
    away_ids = {step.id for step in absent if find_home(step) in proposal.absent_clusters}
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
    return tuple(scheduled)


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
