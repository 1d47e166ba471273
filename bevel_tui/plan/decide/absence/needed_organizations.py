"""Decide what a deployment can do without the absent organizations, and refuse the rest before the first change.

Most needs follow from the plan's graph, so they hold for every ledger and every kind of edit. A platform adds those that
only its ledger knows, such as signatures and votes (see `platforms.common.absence`).
"""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence

from bevel_tui.network.changes.membership import list_needed_voters
from bevel_tui.network.changes.pending_names import name_pending_steps
from bevel_tui.plan.changes import list_newly_closed
from bevel_tui.plan.corrections import has_only_jobs
from bevel_tui.plan.decide.absence.absent_steps import find_holder, is_absent_step
from bevel_tui.plan.decide.absence.stored_handoffs import find_stored_content, is_sender_away
from bevel_tui.plan.decide.decision import NOTHING, may_change
from bevel_tui.plan.decide.obsolete_releases import PREFIX
from bevel_tui.plan.decide.proposal import Additions, DecidedProposal, PlannedProposal, Proposal
from bevel_tui.plan.observed.observed_state import select_each
from bevel_tui.plan.ownership import facts_of
from bevel_tui.plan.step_queries import list_rendered, select_releases
from bevel_tui.platforms.common.absence import make_need
from bevel_tui.platforms.common.history_hooks import CompletedJobs
from bevel_tui.platforms.common.permanent_facts import PermanentFacts
from bevel_tui.platforms.registry import platform
from bevel_tui.records.effects import CERTIFICATE, IDENTITY, USER, Effect
from bevel_tui.records.steps import DnsStep, HandoffStep, ReleaseStep, Step
from bevel_tui.text.enumerations import join_names

#: the keys of chart values that say where and with which tools a Job runs, but not what it does
_JOB_SETTINGS = frozenset({"image", "images", "podPolicy", "placement", "version"})


def list_needs(proposal: PlannedProposal) -> list[Effect]:
    """Return an effect for each change that cannot wait for an absent organization."""
    if not proposal.attendance.absent_names:
        return []
    allowed = proposal.command.allowed
    if any(effect.kind in ("found", "never") and effect.name not in allowed for effect in proposal.effects):
        return []  # the change would be refused with everyone present, too
    return [
        *_list_founding_needs(proposal),
        *_list_removal_needs(proposal),
        *_list_revocation_needs(proposal),
        *(list_needed_voters(proposal.former_state, proposal.network) if proposal.former_state else ()),
        *_list_record_needs(proposal),
    ]


def _name_step(step: Step) -> str:
    name = step.id.rpartition("/")[2]
    return f"{step.organization}/{name}" if step.organization else step.id.removeprefix(PREFIX)


def _list_founding_needs(proposal: PlannedProposal) -> Iterator[Effect]:
    facts = proposal.former_state
    has_run = facts is not None and (facts.is_complete or facts.completed is not None or proposal.last.is_installed)
    known = {one.name for one in facts.applied.organizations} if facts else set()
    for organization in proposal.network.organizations:
        if proposal.attendance.is_silent(organization.name) and not has_run:
            yield make_need(organization.name, "the network's first deployment has not finished")
        elif facts is not None and proposal.attendance.is_absent(organization.name) and organization.name not in known:
            yield make_need(organization.name, "it joins the network with this change")


def _list_removal_needs(proposal: PlannedProposal) -> Iterator[Effect]:
    """Yield a need for each organization that would lose data, or that nobody would clean up after."""
    network = proposal.former_state.applied if proposal.former_state else proposal.network
    staying = {one.name for one in proposal.network.organizations}
    names: dict[str, list[str]] = {}
    for step in select_releases(proposal.removals.deferred):
        holder = find_holder(network, step)
        has_data = step.origin == "ledger" and list_rendered(step, "StatefulSet", "PersistentVolumeClaim")
        if holder is not None and (has_data or holder not in staying):
            names.setdefault(holder, []).append(step.release)
    for holder, releases in names.items():
        yield make_need(holder, f"this change removes its {join_names(releases, most=3)}")


def _list_revocation_needs(proposal: PlannedProposal) -> Iterator[Effect]:
    """Yield a need for each revocation, because a revoked key must not keep working until a cluster returns."""
    consents = {*proposal.command.allowed, *(effect.name for effect in proposal.effects if effect.is_guarded)}
    for name in proposal.attendance.absent_names:
        prefixes = tuple(f"{kind}{name}/" for kind in (USER, IDENTITY, CERTIFICATE))
        if any(consent.startswith(prefixes) for consent in consents):
            yield make_need(name, "only its CA can revoke its certificates")


def can_change_records(proposal: PlannedProposal) -> bool:
    """Return whether the run is certain to have seen the newest records, and to hold a Lease that any other run needs.

    That takes more than half of this operator's clusters, or exactly half including the first one.
    """
    former = proposal.former_state.applied if proposal.former_state else proposal.network
    known = {cluster.name for cluster in former.clusters}
    own = [cluster for cluster in proposal.attendance.homes.values() if cluster in known]
    away_count = len(set(own) & proposal.attendance.away_clusters.keys())
    surplus = len(set(own)) - 2 * away_count
    return not away_count or surplus > 0 or (surplus == 0 and own[0] not in proposal.attendance.away_clusters)


def _list_record_needs(proposal: PlannedProposal) -> Iterator[Effect]:
    """Yield a need for each organization that is away, if a minority of the clusters would do more than a repair."""
    facts = proposal.former_state
    if facts is not None and not can_change_records(proposal) and not _is_repair(proposal, facts):
        reason = "too few of your clusters respond to rule out that another run has changed the network"
        yield from (make_need(name, reason) for name in proposal.attendance.away_names)


def _is_repair(proposal: PlannedProposal, facts: PermanentFacts) -> bool:
    """Return whether the run only restores what the records already say."""
    changes = proposal.changes
    # who manages an organization is stored apart from the preset
    if any(field.key != "organizations.managed" for field in changes.unstored_edits):
        return False
    if list_newly_closed(facts, proposal.new_state or facts) or proposal.removals.steps:
        return False
    return all(not step.managed or is_absent_step(proposal.attendance, step) for step in changes.steps)


def map_step_needs(proposal: PlannedProposal) -> dict[str, tuple[Effect, ...]]:
    """Return the needs that apply to each present step if it turns out to change something."""
    plan = proposal.changes.plan
    former = {step.id: step for step in proposal.former_steps}
    pending_ids = {step_id for step_ids in proposal.pending.values() for step_id in step_ids}
    needs: dict[str, list[Effect]] = {}
    for step in plan.steps if pending_ids else ():
        if not step.managed or is_absent_step(proposal.attendance, step) or step.kind in ("check", "handoff"):
            continue
        for earlier in _list_inputs(proposal, step):
            if earlier.id in pending_ids and _needs_result(step, earlier, former.get(earlier.id)):
                reason = f"{_name_step(step)} has to wait for {_name_step(earlier)}"
                needs.setdefault(step.id, []).append(make_need(str(find_holder(proposal.network, earlier)), reason))
    for fact, releases in facts_of(plan.steps, proposal.attendance.away_clusters).items():
        for name in (one.name for one in proposal.network.organizations if one.cluster == fact.cluster):
            for step in releases:
                reason = f"{_name_step(step)} needs the address of cluster {fact.cluster}"
                needs.setdefault(step.id, []).append(make_need(name, reason))
    for jobs in list_completed_jobs(proposal, list(select_releases(plan.steps))):
        # the nodes of an organization that is merely left out may well be running
        for name in () if jobs.can_wait else filter(proposal.attendance.is_silent, sorted(jobs.organizations)):
            step = jobs.steps[0]
            reason = f"the Job of {_name_step(step)} needs its nodes, unless --as leaves out {step.organization}"
            needs.setdefault(step.id, []).append(make_need(name, reason))
    return {step_id: tuple(effects) for step_id, effects in needs.items()}


def list_completed_jobs(proposal: PlannedProposal, releases: Sequence[ReleaseStep]) -> Sequence[CompletedJobs]:
    """Return the Jobs among `releases` that the records show as done, and that may need other organizations."""
    facts = proposal.former_state
    kind = proposal.network.platform.type
    if facts is None or facts.founding.platform.type != kind:
        return ()
    return platform(kind).history_hooks().list_completed_jobs(facts, proposal.network, releases)


def _list_inputs(proposal: PlannedProposal, step: Step) -> list[Step]:
    """Return the steps that a step depends on directly, or receives material from."""
    inputs = []
    for need in map(proposal.changes.plan.step, step.needs):
        inputs += _list_inputs(proposal, need) if isinstance(need, HandoffStep) else [need]
    return inputs


def _needs_result(step: Step, earlier: Step, former: Step | None) -> bool:
    """Return whether a step needs what a pending step would produce, and not just what that step already has."""
    if isinstance(step, ReleaseStep) and isinstance(earlier, ReleaseStep) and step.lane and step.lane == earlier.lane:
        return False
    if former is None:
        return True
    if isinstance(earlier, ReleaseStep) and isinstance(former, ReleaseStep):
        return has_only_jobs(earlier) and _drop_job_settings(earlier.values) != _drop_job_settings(former.values)
    return not isinstance(earlier, DnsStep)


def _drop_job_settings(values: object) -> object:
    if not isinstance(values, Mapping):
        return values
    kept = {key: _drop_job_settings(value) for key, value in values.items() if key not in _JOB_SETTINGS}
    return {key: value for key, value in kept.items() if value != {}}


def require_step_needs(proposal: DecidedProposal) -> Additions:
    """Refuse the run if a step that changes something depends on an absent organization."""
    if not proposal.attendance.absent_names:
        return Additions()
    changing_ids = {step_id for step_id, decision in proposal.decisions.items() if may_change(decision)}
    needs = [need for step_id, own in map_step_needs(proposal).items() if step_id in changing_ids for need in own]
    handoffs = [
        step for step in proposal.plan.steps if isinstance(step, HandoffStep) and is_sender_away(proposal, step)
    ]
    for step in select_each(lambda handoff: _is_unavailable(proposal, handoff), handoffs):
        reason = f"no other cluster has a copy of its {step.source.kind} {step.source.name}"
        needs.append(make_need(str(step.organization), reason))
    return Additions(gated_effects=list({need.organization: need for need in reversed(needs)}.values()))


def _is_unavailable(proposal: DecidedProposal, step: HandoffStep) -> bool:
    """Return whether the run needs a handoff's material, but cannot get it without the sender."""
    if step.target_object is not None:
        dependants = [proposal.decisions.get(step_id, NOTHING) for step_id in proposal.plan.dependants(step.id)]
        is_needed = any(map(may_change, dependants))
    else:
        is_needed = may_change(proposal.decisions.get(str(step.target_step), NOTHING))
    return is_needed and find_stored_content(proposal, step) is None


def require_useful_run(proposal: Proposal) -> Additions:
    """Refuse the run if only the clusters that are away could have anything to do."""
    attendance = proposal.attendance
    facts = proposal.former_state
    if not attendance.away_clusters or facts is None or proposal.error is not None:
        return Additions()
    has_work = any(map(may_change, proposal.decisions.values())) or proposal.removed or proposal.repairs
    if has_work or proposal.nodes.revoking or not facts.is_complete or proposal.running.pending_checks:
        return Additions()
    needs = []
    for name in attendance.away_names:
        step_ids = proposal.pending.get(name, ())
        is_silent = attendance.is_silent(name)
        is_recorded = step_ids == facts.pending.get(name, ())
        if step_ids and (not is_recorded or (is_silent and proposal.command.scope == "execution")):
            changes = join_names(name_pending_steps(proposal.network, step_ids), most=3)
            needs.append(make_need(name, f"only it has changes to make: {changes}"))
        elif is_silent and not proposal.pending:
            needs.append(make_need(name, "the other organizations have nothing to change"))
    return Additions(gated_effects=needs)
