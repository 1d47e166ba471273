"""The tools that a deployment needs besides the Kubernetes API: Helm, charts, secrets and probes.

They are separate from the run because `plan --diff` uses them too.
"""

from __future__ import annotations

import contextlib
from collections.abc import AsyncIterator, Mapping
from dataclasses import dataclass
from pathlib import Path
from urllib.parse import quote

from bevel_tui.clusters.connected_cluster import ConnectedCluster
from bevel_tui.clusters.exchange.inbox import Inbox, open_exchange
from bevel_tui.clusters.helm.driver import HelmDriver, HelmOperation, Verb
from bevel_tui.clusters.interfaces import ChartProvider
from bevel_tui.clusters.object_watches import Watcher
from bevel_tui.clusters.options import RunOptions
from bevel_tui.clusters.secret_references import Secrets, environment_without_secrets, read_secret
from bevel_tui.network.model import Network
from bevel_tui.operations.connections import explain_api_errors
from bevel_tui.operations.deploy.run.backend_interface import BackendFactories
from bevel_tui.operations.deploy.run.reachability_interface import Reachability
from bevel_tui.operations.deploy.run.workdir import workdir
from bevel_tui.plan.build import list_sections
from bevel_tui.plan.decide.proposal import Proposal
from bevel_tui.plan.graph import Plan
from bevel_tui.plan.step_queries import select_releases
from bevel_tui.platforms.common.release_steps import secret_reference
from bevel_tui.records.errors import BevelError
from bevel_tui.records.fields import SecretRef
from bevel_tui.records.snapshot import ReleaseState
from bevel_tui.records.steps import ReleaseStep


@dataclass(frozen=True, slots=True, kw_only=True)
class StepTools:
    """The tools that are available to a deployment's steps.

    `inbox` holds the bundles from other operators. `folder` is a private temporary directory for copies of charts.
    """

    clusters: Mapping[str, ConnectedCluster]
    options: RunOptions
    driver: HelmDriver
    charts: ChartProvider
    reach: Reachability
    secrets: Secrets
    inbox: Inbox
    watcher: Watcher
    folder: Path


def describe_operation(verb: Verb, step: ReleaseStep, access: ConnectedCluster) -> HelmOperation:
    """Return a Helm operation on a release, leaving the chart and values for the caller to fill in."""
    namespace = str(step.namespace)
    kubeconfig = access.kubeconfig
    return HelmOperation(
        verb=verb, release=step.release, namespace=namespace, kubeconfig=kubeconfig, context=access.context
    )


def has_unset_or_special_secrets(preset: Network) -> bool:
    """Return whether any of the preset's secrets is unset or contains special characters.

    This is only a quick test. Whether such a secret is really a problem depends on the steps in the plan.
    """
    try:
        values = [read_secret(secret_reference(ref)) for ref in list_sections(preset) if isinstance(ref, SecretRef)]
    except BevelError:
        return True
    return any(not value.isascii() or quote(value, safe="") != value for value in values)


def resolve_secrets(plan: Plan) -> Secrets:
    """Return the values of the secrets that this operator's steps refer to. Raises BevelError if one is missing."""
    return Secrets.resolve([step for step in plan.steps if step.managed])


@contextlib.asynccontextmanager
async def open_tools(
    proposal: Proposal,
    clusters: Mapping[str, ConnectedCluster],
    options: RunOptions,
    backends: BackendFactories,
    inbox: Inbox,
) -> AsyncIterator[StepTools]:
    """Set up and yield the tools for a proposal's plan. Raises BevelError."""
    network = proposal.network
    plan = proposal.plan
    if not all(organization.managed for organization in network.organizations):
        with explain_api_errors(next(iter(clusters.values())).client):
            await inbox.read()
    watcher = Watcher(_group_own_releases(proposal))
    with workdir() as folder:
        try:
            yield StepTools(
                clusters=clusters,
                options=options,
                secrets=Secrets.resolve_available(plan.steps) if options.repair else resolve_secrets(plan),
                driver=await backends.driver(options, environment_without_secrets(plan.steps)),
                charts=backends.charts(network, options, clusters),
                reach=backends.reach(proposal.reachable_network, options),
                inbox=inbox,
                watcher=watcher,
                folder=folder,
            )
        finally:
            await watcher.close()


def _group_own_releases(proposal: Proposal) -> dict[str, list[ReleaseState]]:
    """Return the releases that bevel-tui installs for this operator, by cluster. Adopted ones are not among them."""
    network = proposal.network
    adopted = {organization.name for organization in network.organizations if organization.state != "new"}
    releases: dict[str, list[ReleaseState]] = {}
    for step in select_releases(proposal.plan.steps):
        if step.managed and step.organization not in adopted:
            release = ReleaseState(str(step.namespace), step.release, 0, "planned", network=network.name)
            releases.setdefault(step.cluster, []).append(release)
    return releases


def open_inbox(
    network: Network,
    clusters: Mapping[str, ConnectedCluster],
    options: RunOptions,
    resources: contextlib.AsyncExitStack,
) -> Inbox:
    """Return an inbox that has read nothing yet, and that can be used until `resources` is closed."""
    place = open_exchange(network, lambda: resources.enter_context(workdir()))
    return Inbox(network, (access.client for access in clusters.values()), place, options.allow_destructive)
