"""`observe`: the one reading of the clusters before a decision. It never writes.

The first round asks all clusters at once for what nearly every decision needs. What else a command needs depends on these
answers, and only the rules know it. So each further round reads, again in parallel, the questions that the rules name.
A fixed list would have to read everything, and need the rights for that. A failed read only ends the command if a rule needs it.
"""

from __future__ import annotations

import asyncio
from collections.abc import Callable, Container, Iterator, Mapping
from dataclasses import replace
from functools import partial
from typing import Any, TypeVar

from bevel_tui.clusters.connected_cluster import ConnectedCluster
from bevel_tui.clusters.kube.deduplicating_client import is_remembering
from bevel_tui.clusters.read_answers import (
    Readers,
    begin_observation,
    list_first_questions,
    list_namespace_questions,
    read_answers,
)
from bevel_tui.network.model import Network
from bevel_tui.plan.decide.decide import decide
from bevel_tui.plan.decide.proposal import Command, Proposal
from bevel_tui.plan.running.running import NotObserved, ObjectList, OneObject, Question, Running
from bevel_tui.records.errors import BevelError
from bevel_tui.records.steps import ReleaseStep

T = TypeVar("T")
#: what the checks at the end of a deployment read in each namespace
_CHECKED_KINDS = (
    ("v1", "Pod"),
    ("apps/v1", "Deployment"),
    ("discovery.k8s.io/v1", "EndpointSlice"),
    ("networking.k8s.io/v1", "Ingress"),
)


async def observe(
    network: Network, clusters: Mapping[str, ConnectedCluster], command: Command, readers: Readers | None = None
) -> Running:
    """Return all that `decide` needs for this command. `readers` answer the questions that are not about Kubernetes."""
    running = begin_observation(network, clusters)
    first_questions = list(list_first_questions(network, clusters, command))
    # only the clients keep these answers, so a rule still gets nothing that it has not asked for
    remembering = {name for name, access in clusters.items() if is_remembering(access.client)}
    likely_questions = set(_list_likely_questions(network, remembering, command)).difference(first_questions)
    running, _ = await asyncio.gather(
        read_answers(first_questions, running, clusters, {}), read_answers(likely_questions, running, clusters, {})
    )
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


def _list_likely_questions(network: Network, clusters: Container[str], command: Command) -> Iterator[Question[Any]]:
    """Yield what the rules and checks of a deployment would ask one round after the other."""
    if not command.goal.runs_preset or command.scope == "plan":
        return
    for step in (command.plan or command.planner(network, None)).steps:
        if isinstance(step, ReleaseStep) and step.managed and step.cluster in clusters:
            yield from _list_release_questions(step)


def _list_release_questions(step: ReleaseStep) -> Iterator[Question[Any]]:
    yield ObjectList(step.cluster, "v1", "Node")
    yield from list_namespace_questions(step.cluster, str(step.namespace))
    for api_version, kind in _CHECKED_KINDS:
        yield ObjectList(step.cluster, api_version, kind, step.namespace)
    for ref in (item.ref for item in step.expects if not item.hook and item.ref.kind != "Secret"):
        listed = ObjectList(step.cluster, ref.api_version, ref.kind, ref.namespace)
        yield listed if ref.namespace else OneObject(step.cluster, ref)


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
