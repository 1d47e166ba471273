"""Ask `decide` what deploying a network's stored preset would restore and restart, so that `status` can suggest it.

Unlike `plan --diff`, nobody has asked for this. So it downloads no chart, sends no dry run, and contacts only the
clusters and name servers that the checks contact too.
"""

from __future__ import annotations

import contextlib
from collections import ChainMap
from collections.abc import Collection, Iterable, Mapping
from dataclasses import replace
from functools import partial
from typing import NoReturn

from bevel_tui.clusters.connected_cluster import ConnectedCluster
from bevel_tui.clusters.helm.chart_sources import ChartLocator
from bevel_tui.clusters.observe import observe
from bevel_tui.clusters.options import RunOptions
from bevel_tui.clusters.read_answers import Readers
from bevel_tui.network.model import Network
from bevel_tui.operations.deploy.backends import Backends, choose_charts
from bevel_tui.operations.deploy.build_images import read_versions
from bevel_tui.operations.deploy.deployment_readers import list_deployment_readers
from bevel_tui.operations.deploy.probe.reachability import LiveReachability
from bevel_tui.operations.deploy.propose import list_used_clusters, make_command
from bevel_tui.operations.deploy.run.step_tools import StepTools, open_tools
from bevel_tui.plan.decide.command import Planner
from bevel_tui.plan.decide.decide import decide
from bevel_tui.plan.decide.decision import Decision, pair_releases, will_change
from bevel_tui.plan.decide.proposal import Proposal
from bevel_tui.plan.decide.steps.admission import AdmissionTrial
from bevel_tui.plan.observed.step_questions import ZoneChange
from bevel_tui.records.errors import BevelError, Code
from bevel_tui.records.invocation import get_invocation
from bevel_tui.records.problem import Problem
from bevel_tui.records.snapshot import DeploymentForecast
from bevel_tui.records.steps import DnsStep

#: the codes of the effects that replace running pods
_RESTARTS = frozenset({"nodes-restart", "pods-restart", "gateway-changes"})
#: the answer for a zone that was not compared, which makes `decide` leave its records alone
_NOT_COMPARED = ("found", "")


async def forecast_deployment(
    network: Network,
    clusters: Mapping[str, ConnectedCluster],
    names: Mapping[str, str],
    *,
    broken_names: Collection[str],
    planner: Planner,
    kubeconfig: str | None,
) -> DeploymentForecast | None:
    """Return what a deployment of `network` would do, or None if it would be refused or do more than repair.

    `names` maps the network's clusters to their names in the snapshot. Only the zones that hold `broken_names` are
    read. Raises BevelError or ApiError if the answer needs anything that is not at hand.
    """
    network = read_versions(network)
    invocation = get_invocation()
    options = RunOptions(kubeconfig=kubeconfig, charts=invocation.charts, gateway_charts=invocation.gateway_charts)
    command = replace(make_command("deploy", options, scope="preview"), planner=planner)
    if not list_used_clusters(network, command) <= clusters.keys():
        return None
    connected = dict(clusters)
    backends = Backends(
        connect=_refuse_connection, charts=partial(choose_charts, locator=ChartLocator(is_offline=True))
    )
    async with contextlib.AsyncExitStack() as stack:

        async def open_step_tools(planned: Proposal) -> StepTools:
            return await stack.enter_async_context(open_tools(planned, connected, options, backends))

        readers = list_deployment_readers(connected, options, backends, open_step_tools)
        read_zone = partial(_read_zone, readers, LiveReachability(network, options), connected, broken_names)
        quiet_readers: Readers = ChainMap({AdmissionTrial: _skip_admission, ZoneChange: read_zone}, readers)  # type: ignore[arg-type] # only read
        proposal = decide(network, await observe(network, connected, command, quiet_readers), command)
    return _summarize_proposal(proposal, names) if _is_only_repair(proposal) else None


async def _refuse_connection(context: str, *_: object) -> NoReturn:
    raise BevelError(Code.CLUSTER_UNREACHABLE, f"Context {context} is not being watched.")


async def _skip_admission(question: AdmissionTrial) -> list[Problem]:
    return []


async def _read_zone(
    readers: Readers,
    reach: LiveReachability,
    clusters: Mapping[str, ConnectedCluster],
    broken_names: Collection[str],
    question: ZoneChange,
) -> object:
    step = question.step
    is_broken = any(f".{name}".endswith(f".{step.domain}") for name in broken_names)
    if not is_broken or not await reach.is_update_server_listed(clusters[step.cluster], step):
        return _NOT_COMPARED
    change = await readers[ZoneChange](question)
    return _NOT_COMPARED if isinstance(change, Problem) and not change.is_final else change


def _is_only_repair(proposal: Proposal) -> bool:
    """Return whether the deployment would be accepted, and would neither remove nor edit anything."""
    if proposal.error is not None or proposal.removed or any(effect.is_guarded for effect in proposal.effects):
        return False
    return not any(decision.action == "refuse" or _is_edit(decision) for decision in proposal.decisions.values())


def _is_edit(decision: Decision) -> bool:
    """Return whether a deployed release would get other values or another chart, as after an interrupted change."""
    newest = decision.records[-1] if decision.records else None
    is_deployed = newest is not None and newest.status == "deployed"
    return decision.changes and is_deployed and newest is not None and decision.digest not in (None, newest.digest)


def _summarize_proposal(proposal: Proposal, names: Mapping[str, str]) -> DeploymentForecast:
    def rename_clusters(places: Iterable[str]) -> tuple[str, ...]:
        parts = (place.partition("/") for place in places)
        return tuple(sorted({f"{names.get(cluster, cluster)}/{rest}" for cluster, _, rest in parts}))

    restarts = (effect for effect in proposal.effects if effect.code in _RESTARTS)
    dns_steps = (step for step in proposal.plan.steps if isinstance(step, DnsStep))
    releases = pair_releases(proposal.plan.steps, proposal.decisions)
    return DeploymentForecast(
        proposal.network.name,
        restored=rename_clusters(proposal.restored),
        started=rename_clusters(proposal.started),
        restarted=rename_clusters(place for effect in restarts for place in effect.objects),
        domains=tuple(step.domain for step in dns_steps if will_change(step, proposal.decisions)),
        has_unready_releases=any(decision.action == "none" and not decision.ready for _, decision in releases),
    )
