"""Plan the steps that bring back nodes without their data, as the verdicts of the rules in `start_rules` require.

A stage delays the step that lets a voter take part. That is the voter's own release, except for an empty orderer, which
does nothing until a Job joins it to the channel.
"""

from __future__ import annotations

import re
from collections import defaultdict
from collections.abc import Container, Mapping, Sequence

from bevel_tui.kubernetes_objects.readiness import evaluate_readiness
from bevel_tui.plan.decide.decision import (
    Decision,
    LedgerWait,
    LostResults,
    OrderersWithLostBlocks,
    ReturningNodes,
    pair_releases,
)
from bevel_tui.plan.decide.proposal import Additions, DecidedProposal, ReviewedProposal
from bevel_tui.plan.decide.recovery import second_ledger
from bevel_tui.plan.decide.recovery.ledger_copies import (
    CATCHING_UP,
    REWOUND_TO,
    list_join_steps,
    list_ledger_claims,
    read_completion_times,
)
from bevel_tui.plan.decide.start_rules.start_verdict import LedgerCopy, StartStage, StartVerdict
from bevel_tui.plan.decide.steps.lost_objects import find_lost_results
from bevel_tui.plan.observed.node_roles import (
    find_consensus_container,
    find_loss_pattern,
    is_raft_voter,
    list_consensus_sets,
)
from bevel_tui.plan.observed.observed_state import ObservedState, pair_each, select_each
from bevel_tui.plan.observed.step_questions import LastLogLines
from bevel_tui.plan.step_queries import select_releases
from bevel_tui.platforms.registry import platform
from bevel_tui.records.objects import KubeObject
from bevel_tui.records.steps import ReleaseStep


def plan_returns(proposal: DecidedProposal) -> Additions:
    """Return what must happen before nodes can start without their previous data, and the effects of that.

    A step whose Jobs have lost their results is not ready.
    """
    starts = second_ledger.find_voter_starts(proposal)
    backup_time = _find_rewind_time(proposal, starts.verdicts)
    undone_jobs = _find_undone_jobs(proposal, proposal.decisions, backup_time) if backup_time else {}
    lost = LostResults({**undone_jobs, **find_lost_results(proposal, proposal.decisions).jobs})
    returning_ids = {voter.node.id for verdict in starts.verdicts for voter in verdict.returning}
    waits: defaultdict[str, tuple[LedgerWait, ...]] = defaultdict(tuple)
    for verdict in starts.verdicts:
        for stage in verdict.stages:
            for step_id, wait in _plan_waits(proposal, verdict, stage).items():
                waits[step_id] += (wait,)
    returning = ReturningNodes(
        has_returning_voters=bool(returning_ids),
        rewound_to=backup_time,
        transfers=starts.transfers,
        waits=dict(waits),
        after={step_id: _list_earlier_steps(proposal, step_id, own) for step_id, own in waits.items()},
        catching_up=_list_catching_up(proposal, returning_ids if waits or backup_time else ()),
        forgetful=_plan_leader_reset(proposal, returning_ids),
        lost=lost,
    )
    effects = second_ledger.announce_starts(proposal, starts)
    return Additions(effects=effects, decisions=lost.mark_unready(proposal.decisions), returning=returning)


def is_rewinding(proposal: ReviewedProposal) -> bool:
    """Return whether this run or an interrupted one takes a channel back to a backup."""
    return bool(_find_rewind_time(proposal, second_ledger.find_voter_starts(proposal).verdicts))


def _find_undone_jobs(
    proposal: ReviewedProposal, decisions: Mapping[str, Decision], backup_time: str
) -> dict[str, tuple[str, ...]]:
    """Return the Jobs of unchanged releases that wrote to the ledger after the backup, by step ID."""
    recovery = platform(proposal.network.platform.type).checks().recovery
    charts = recovery.transaction_charts if recovery else ()
    undone = {}
    for step, decision in pair_releases(proposal.plan.steps, decisions):
        if (
            step.chart in charts
            and (decision.action == "none" or decision.restores)
            and step.organization not in proposal.other_names
        ):
            completed = read_completion_times(proposal.running, step)
            if any(time >= backup_time for time in completed.values()):
                undone[step.id] = tuple(completed)
    return undone


def _find_starting_step(proposal: ReviewedProposal, verdict: StartVerdict, copy: LedgerCopy) -> ReleaseStep:
    """Return the step that lets a starting node take part in the verdict's channel."""
    release = next(step for step in select_releases(proposal.plan.steps) if step.id == copy.node.id)
    joins = list_join_steps(proposal.plan.steps, release) if copy.needs_join else []
    return next((join for join in joins if join.release == verdict.service.channel), release)


def _plan_waits(proposal: ReviewedProposal, verdict: StartVerdict, stage: StartStage) -> dict[str, LedgerWait]:
    """Return the wait of each step that starts some of a stage's voters, by step ID."""
    starting = [copy for copy in stage.awaited if copy.state == "starting"]
    starting_ids = {copy: _find_starting_step(proposal, verdict, copy).id for copy in starting}
    waits = {}
    for voter in stage.voters:
        step = _find_starting_step(proposal, verdict, voter)
        if stage.list_blocked(voter):  # the verdict has a danger for this
            continue
        joins_first = tuple(copy.node.release for copy in starting if starting_ids[copy] == step.id)
        waits[step.id] = LedgerWait(verdict, stage.awaited, joins_first, stage.needs_new_block)
    return waits


def _list_earlier_steps(
    proposal: ReviewedProposal, step_id: str, waits: Sequence[LedgerWait]
) -> tuple[ReleaseStep, ...]:
    """Return the other steps that start the nodes that a step waits for."""
    steps = {}
    for wait in waits:
        for copy in wait.awaited:
            if copy.state == "starting":
                step = _find_starting_step(proposal, wait.verdict, copy)
                steps[step.id] = step
    return tuple(step for step in steps.values() if step.id != step_id)


def _list_former_voters(proposal: ReviewedProposal) -> list[ReleaseStep]:
    former_ids = {step.id for step in proposal.former_steps}
    return [
        step for step in select_releases(proposal.plan.steps) if step.id in former_ids and list_consensus_sets(step)
    ]


def _pair_voter_claims(proposal: ReviewedProposal) -> list[tuple[ReleaseStep, list[KubeObject]]]:
    """Return the voters that this run manages, each with its claims."""
    running = proposal.running
    own = [step for step in _list_former_voters(proposal) if step.organization not in proposal.other_names]
    return pair_each(lambda step: list_ledger_claims(running, step), filter(running.is_own, own))


def _find_rewind_time(proposal: ReviewedProposal, verdicts: Sequence[StartVerdict]) -> str:
    """Return the time of the backup that this run or an interrupted one takes a channel back to, or ""."""
    times = [verdict.rewinds_to for verdict in verdicts]
    for _, claims in _pair_voter_claims(proposal):
        times += [claim.annotations.get(REWOUND_TO, "") for claim in claims]
    return min(filter(None, times), default="")


def _list_catching_up(proposal: ReviewedProposal, starting_ids: Container[str]) -> tuple[ReleaseStep, ...]:
    """Return the voters in `starting_ids`, and those whose recovery an interrupted run has begun."""
    steps = []
    for step, claims in _pair_voter_claims(proposal):
        is_begun = any(claim.annotations.keys() & {CATCHING_UP, REWOUND_TO} for claim in claims)
        if is_begun or step.id in starting_ids:
            steps.append(step)
    return tuple(steps)


def _plan_leader_reset(proposal: ReviewedProposal, returning_ids: Container[str]) -> OrderersWithLostBlocks | None:
    """Return the orderers whose leader has survived and expects blocks that they have lost, if there are any."""
    running = proposal.running
    orderers = [step for step in _list_former_voters(proposal) if is_raft_voter(step)]
    own = [step for step in orderers if step.managed]
    crashed = select_each(lambda step: _has_lost_blocks(running, step), own)
    returning = [step for step in own if step.id in returning_ids or step in crashed]
    # another tool may have restored the volume of an orderer that has no release
    uninstalled = select_each(lambda step: step not in returning and not running.revisions(step), own)
    if not running.has_records:  # a newcomer's former steps are from the other operators' record
        uninstalled = select_each(lambda step: bool(list_ledger_claims(running, step)), uninstalled)
    if (len(returning) + len(uninstalled)) * 2 < len(orderers):
        returning += uninstalled
    others = tuple(step for step in orderers if step not in returning)
    if not returning or len(others) * 2 <= len(orderers):  # a leader steps down when it loses its majority
        return None
    return OrderersWithLostBlocks(tuple(returning), others, tuple(crashed))


def _has_lost_blocks(running: ObservedState, step: ReleaseStep) -> bool:
    """Return whether a node exited with the error that indicates lost blocks."""
    node = find_consensus_container(step.chart)
    pattern = find_loss_pattern(step)
    if node is None or pattern is None:
        return False
    for ref in list_consensus_sets(step):
        stateful_set = running.get(step.cluster, ref)
        if stateful_set is None or evaluate_readiness("StatefulSet", stateful_set).state == "ready":
            continue
        lines = running.answer(LastLogLines(step.cluster, str(step.namespace), ref.first_pod, node.container))
        if any(re.search(pattern, line) for line in lines):
            return True
    return False
