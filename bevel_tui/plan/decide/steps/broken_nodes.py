"""Keep a change that has broken one node from reaching another (see `rollout_marks` for the evidence).

If the run includes the broken node, the preset may be its fix, or the cause may have been removed elsewhere. So the run
is accepted, and `operations.deploy.install.rollout` restarts no other node until that one works.
"""

from __future__ import annotations

import contextlib
from functools import partial

from bevel_tui.plan.decide.decision import will_change
from bevel_tui.plan.decide.proposal import Additions, NodeWork, Proposal
from bevel_tui.plan.observed.observed_state import Forbidden, NoAnswer, ObservedState, pair_each
from bevel_tui.plan.observed.rollout_marks import NodePodState, read_pod_states
from bevel_tui.plan.step_queries import select_releases
from bevel_tui.platforms.common.pod_roles import find_roles
from bevel_tui.records.effects import make_effect
from bevel_tui.records.events import Notice
from bevel_tui.records.steps import ReleaseStep
from bevel_tui.text.enumerations import join_names

#: the code of the refusal for a broken node that the run leaves out, and of the notice for one that it includes
BROKEN_NODE_LEFT_OUT = "broken-node-left-out"
BROKEN_NODE_FIRST = "broken-node-first"


def check_broken_nodes(proposal: Proposal) -> Additions:
    """Add the nodes' marks, and refuse to restart nodes while the run leaves out one that a change has broken."""
    running = proposal.running
    restarting_ids = proposal.nodes.restarting_ids
    roles = find_roles(proposal.network)
    nodes = [step for step in select_releases(proposal.plan.steps) if step.id in roles]
    nodes = [step for step in nodes if step.cluster in running.clusters]
    if not restarting_ids:
        nodes = [step for step in nodes if proposal.attendance.is_present(step.organization)]
    marks = {step.id: mark for step, mark in pair_each(partial(_read_mark, running), nodes) if mark}
    states = read_pod_states(running, (step for step in nodes if step.id in marks and restarting_ids))
    broken = [each.step for each in states if is_broken(proposal, each, marks[each.step.id])]
    if not restarting_ids - {step.id for step in broken}:
        return Additions(nodes=NodeWork(marks=marks))
    effects = []
    notices = []
    for step in broken:
        name = name_nodes([step])
        if proposal.attendance.is_present(step.organization):
            text = f"{name} has not worked since it was changed, so the other nodes restart only after it."
            notices.append(Notice(level="warning", cluster=step.cluster, text=text, code=BROKEN_NODE_FIRST))
        else:
            sentence = f"{name} has not worked since it was changed, and this run leaves it out"
            effects.append(make_effect(BROKEN_NODE_LEFT_OUT, name, sentence, "never"))
    return Additions(effects=effects, gated_effects=effects, notices=notices, nodes=NodeWork(marks=marks))


def is_broken(proposal: Proposal, node: NodePodState, mark: str) -> bool:
    """Return whether a node is down with a change. A stopped node only counts if the run starts it again."""
    is_started = node.state == "stopped" and will_change(node.step, proposal.decisions)
    return (node.state == "failing" or is_started) and mark not in ("", node.templates)


def _read_mark(running: ObservedState, step: ReleaseStep) -> str:
    with contextlib.suppress(Forbidden, NoAnswer):
        records = running.revisions(step)
        return records[-1].worked_with if records else ""
    return ""


def name_nodes(steps: list[ReleaseStep]) -> str:
    """Return a phrase such as ``alpha/peer0 and beta/peer0``."""
    return join_names([f"{step.organization}/{step.release}" for step in steps], most=3)
