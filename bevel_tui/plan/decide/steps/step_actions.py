"""What each step does, from a comparison of the plan with the clusters. `plan --diff` shows the result."""

from __future__ import annotations

import contextlib
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field, replace
from functools import partial

from bevel_tui.plan.decide.decision import NOTHING, Decision
from bevel_tui.plan.decide.lost_keys import has_failed_to_found
from bevel_tui.plan.decide.proposal import Proposal
from bevel_tui.plan.decide.repair_table import FOUND_AGAIN, TABLE, find_situation, hooks_of
from bevel_tui.plan.decide.steps import foreign_releases
from bevel_tui.plan.decide.steps.adopted_release_values import KEPT, decide_kept_release, keeps_values
from bevel_tui.plan.decide.steps.installed_release import compare_release
from bevel_tui.plan.decide.steps.manual_changes import changed_workload, is_in_manifest
from bevel_tui.plan.decide.steps.object_actions import (
    decide_after_releases,
    decide_object,
    defer_for_sources,
    followed_files,
)
from bevel_tui.plan.decide.steps.secret_variables import has_old_secrets
from bevel_tui.plan.ownership import acting_in
from bevel_tui.plan.running.running import Question, apply_to_each
from bevel_tui.plan.running.running_cluster import RunningCluster
from bevel_tui.plan.running.step_questions import (
    GivenSecrets,
)
from bevel_tui.records.errors import BevelError
from bevel_tui.records.kubernetes.readiness import (
    has_readiness_rule,
    is_being_deleted,
    is_complete,
    judge_readiness,
)
from bevel_tui.records.located_chart import LocatedChart
from bevel_tui.records.release_revision import Record
from bevel_tui.records.steps import (
    ReleaseStep,
    Step,
)


@dataclass(frozen=True, slots=True)
class PlannedCharts(Question[Mapping[str, LocatedChart]]):
    """The chart of each of these releases, by step. It is the first question that needs Helm, charts and passwords."""

    is_large = True
    proposal: Proposal = field(compare=False, repr=False)
    releases: tuple[ReleaseStep, ...] = field(compare=False, repr=False)


def add_decisions(proposal: Proposal, only: str | None = None) -> Proposal:
    """Decide each step of this operator that can change something, or `only` one. Other decisions stay. Raises BevelError."""
    running = proposal.running
    steps = [step for step in proposal.plan.steps if step.managed and only in (None, step.id)]
    steps = [step for step in steps if all(name in running.clusters for name in acting_in(step))]
    charts = running.answer(PlannedCharts(proposal, tuple(step for step in steps if isinstance(step, ReleaseStep))))
    running.answer(GivenSecrets())  # asked early, so that it costs the rules below no round
    observed = {name: RunningCluster(running, name) for name in running.clusters}
    decisions = {name: decision for name, decision in proposal.decisions.items() if only not in (None, name)}

    def decide_alone(step: Step) -> Decision | None:
        if isinstance(step, ReleaseStep):
            return _decide_release(proposal, observed, step, charts[step.id])
        return decide_object(proposal, observed, step)

    for decide_step in (decide_alone, partial(decide_after_releases, proposal, observed, decisions)):
        for step, decision in zip(steps, apply_to_each(decide_step, steps), strict=True):
            # in the order of the plan, because a release waits if the source of a followed file will change
            if decision is not None and isinstance(step, ReleaseStep):
                decisions[step.id] = defer_for_sources(proposal, step, decision, decisions)
            elif decision is not None:
                decisions[step.id] = decision
    left_alone = [step for step in steps if step.organization in proposal.command.left_alone and step.kind != "handoff"]
    ignored = {step.id: NOTHING for step in left_alone if step.id in decisions}
    skipped = proposal.skipped | {name for name in ignored if decisions[name].changes}
    return replace(proposal, decisions=decisions | ignored, skipped=skipped)


def _decide_release(
    proposal: Proposal, observed: Mapping[str, RunningCluster], step: ReleaseStep, located: LocatedChart
) -> Decision:
    cluster = observed[step.cluster]
    records = cluster.records(str(step.namespace), step.release)
    if keeps_values(step, records):
        return _decide_kept_release(proposal, cluster, step, records, located)
    foreign_repair = foreign_releases.choose_action(proposal, cluster, step, records)
    if foreign_repair is not None:
        return Decision(foreign_repair.action, foreign_repair.cause, True, foreign_repair, records, located)
    if records and records[-1].status == "deployed" and has_failed_to_found(proposal, step):
        return Decision(FOUND_AGAIN.action, FOUND_AGAIN.cause, False, FOUND_AGAIN, records, located)
    if records and records[-1].status == "deployed":  # asked early, so that the digests are not computed for each round
        with contextlib.suppress(BevelError):
            cluster.find_all(item.ref for item in step.expects if not item.hook)
    files = followed_files(proposal, observed, step) if records else None
    compared = compare_release(proposal, cluster, step, records, located, files)
    network = proposal.shared.owner(step, proposal.plan.network_name)
    situation = find_situation(records, digest=compared.digest, network=network, now=proposal.running.time)
    cause, ready = "", False
    if situation == "same":
        damage, ready = inspect_objects(cluster, step, records)
        if damage := damage or changed_workload(cluster, step, records):
            situation, cause = "damaged", f"it is installed, but {damage}"
        elif has_old_secrets(proposal, cluster, step, records[-1]):
            situation, cause, ready = "different", "a secret in its `env` has changed", False
        elif compared.corrections and proposal.command.corrections:
            situation, cause, ready = "different", "this version of bevel-tui corrects it", False
    repair = TABLE[situation, hooks_of(step.expects)]
    gitops_repair = foreign_releases.defer_to_gitops(cluster, step, repair)
    if gitops_repair is not repair:
        installed_digest = records[-1].digest
        return Decision(
            gitops_repair.action,
            gitops_repair.cause,
            ready,
            gitops_repair,
            records,
            located,
            installed_digest,
            files=files,
        )
    cause = cause or compared.defect or repair.cause
    decision = Decision(
        repair.action,
        cause,
        ready,
        repair,
        records,
        located,
        compared.digest,
        corrections=compared.corrections,
        files=files,
    )
    if (
        compared.defect and not proposal.command.corrections
    ):  # the preset is unchanged, so the pods must stay if they can
        return replace(decision, located=compared.located, uncorrected=compared.uncorrected)
    if (
        situation == "different" and compared.digest == records[-1].digest
    ):  # its pods change, although the digest does not
        decision = replace(decision, digest=None)
    if decision.changes and decision.corrections:
        names = ", ".join(correction.name for correction in decision.corrections)
        return replace(decision, digest=None, cause=f"{cause}; its pods may restart for these corrections: {names}")
    return decision


def _decide_kept_release(
    proposal: Proposal, observed: RunningCluster, step: ReleaseStep, records: tuple[Record, ...], located: LocatedChart
) -> Decision:
    """Return the decision for a release of an existing organization, which another program deployed."""
    kept_release = decide_kept_release(proposal, observed, step, records, located.version)
    repair, cause, ready = kept_release.repair, kept_release.cause, not kept_release.installed_here
    if repair is not None and repair.word == "unchanged" and kept_release.installed_here:
        damage, ready = inspect_objects(observed, kept_release.step, records)
        damage = damage or changed_workload(observed, kept_release.step, records, adopted=True)
        if damage:
            repair = TABLE["damaged", "none"]
            cause = f"it is installed, but {damage}"
    if repair is None:
        return Decision("refuse", cause, True, None, records, located, KEPT, kept_release.step)
    ready = ready and repair.action == "none"
    return Decision(repair.action, cause, ready, repair, records, located, KEPT, kept_release.step)


def inspect_objects(observed: RunningCluster, step: ReleaseStep, records: Sequence[Record] = ()) -> tuple[str, bool]:
    """Return (damage, whether all objects are ready) of a release that Helm reports as deployed.

    With its `records`, an object that the installed chart does not contain is no damage: an upgrade would not create it.
    """
    refs = (*(item.ref for item in step.produces), *(item.ref for item in step.expects if not item.hook), *step.awaits)
    found = observed.find_all(refs)
    all_produced = all(is_complete(item, found[item.ref]) for item in step.produces)
    ready = all_produced
    for item in step.expects:
        if item.hook:
            continue
        existing_object = found[item.ref]
        if existing_object is None or is_being_deleted(existing_object):
            # A completed Job may have been deleted. Another run could create a second genesis.
            if item.ref.kind == "Job" and all_produced:
                continue
            if existing_object is None and not is_in_manifest(observed, step, records, item.ref):
                continue
            return (
                f"{item.ref.kind} {item.ref.name} is {'missing' if existing_object is None else 'being deleted'}",
                False,
            )
        state = judge_readiness(item.ref.kind, existing_object)
        if item.ref.kind == "Job" and state.state == "failed":
            return f"Job {item.ref.name} has failed", False
        if has_readiness_rule(item.ref.kind) and state.state != "ready" and item.ref not in step.later:
            ready = False
    for ref in step.awaits:
        if judge_readiness(ref.kind, found[ref]).state != "ready":
            ready = False
    return "", ready
