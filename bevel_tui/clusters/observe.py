"""`observe`: the one reading of the clusters before a decision. It never writes.

The first round asks all clusters at once for what nearly every decision needs. What else a command needs depends on these
answers, and only the rules know it. So each further round reads, again in parallel, the questions that the rules name.
A fixed list would have to read everything, and need the rights for that. A failed read only ends the command if a rule needs it.
"""

from __future__ import annotations

from collections.abc import Callable, Mapping
from dataclasses import replace
from functools import partial
from typing import TypeVar

from bevel_tui.clusters.connected_cluster import ConnectedCluster
from bevel_tui.clusters.read_answers import Readers, begin_observation, list_first_questions, read_answers
from bevel_tui.network.model import Network
from bevel_tui.plan.decide.decide import decide
from bevel_tui.plan.decide.proposal import Command, Proposal
from bevel_tui.plan.running.running import (
    NotObserved,
    Running,
)
from bevel_tui.records.errors import BevelError

T = TypeVar("T")


async def observe(
    network: Network, clusters: Mapping[str, ConnectedCluster], command: Command, readers: Readers | None = None
) -> Running:
    """Return all that `decide` needs for this command. `readers` answer the questions that are not about Kubernetes."""
    running = begin_observation(network, clusters)
    running = await read_answers(list_first_questions(network, clusters, command), running, clusters, {})
    rules: Callable[[Running], object] = partial(decide, network, command=command)
    while True:
        try:
            rules(running)
        except NotObserved as missing:
            questions, rules = missing.questions, missing.resume or rules
        except BevelError:  # the caller's `decide` raises it
            return running
        else:
            return running
        running = await read_answers(questions, running, clusters, readers or {})


async def evaluate(
    rule: Callable[[Running], T],
    running: Running,
    clusters: Mapping[str, ConnectedCluster],
    readers: Readers | None = None,
) -> T:
    """Observe what a pure rule needs beyond `running`, and return its result. Raises BevelError."""
    while True:
        try:
            return rule(running)
        except NotObserved as missing:
            questions = missing.questions
        running = await read_answers(questions, running, clusters, readers or {})


async def apply_rule(
    rule: Callable[[Proposal], T],
    proposal: Proposal,
    clusters: Mapping[str, ConnectedCluster],
    readers: Readers | None = None,
) -> T:
    """Like `evaluate`, for a rule about a proposal. The rule gets the proposal with the further answers."""
    return await evaluate(lambda running: rule(replace(proposal, running=running)), proposal.running, clusters, readers)
