"""Choose the links that a deployment tests, and the steps that wait for them. Does no I/O.

Only new links are tested: all those of a new organization, and everyone's links to a new port. In a first deployment,
that is all of them. The steps are not part of the plan, because bundles record the plan's digest.
"""

from __future__ import annotations

from collections.abc import Iterable, Sequence

from bevel_tui.clusters.options import RunOptions
from bevel_tui.network.model import Network
from bevel_tui.operations.deploy.run.gateway_endpoints import list_foreign_endpoints, list_own_endpoints
from bevel_tui.plan.decide.proposal import Proposal
from bevel_tui.plan.step_queries import select_releases
from bevel_tui.platforms.common.organizations import namespace_of
from bevel_tui.platforms.registry import platform
from bevel_tui.records.steps import (
    AddressStep,
    DnsStep,
    Endpoint,
    LinkStep,
    NamespaceStep,
    PasswordsStep,
    ReleaseStep,
    SecretStep,
    Step,
)

_ESTIMATED_SECONDS = 5.0
#: the endpoints of which an organization's nodes must reach at least one
NeededGroup = Sequence[Endpoint]


def list_nodes(steps: Iterable[Step]) -> list[ReleaseStep]:
    """Return this operator's releases of nodes and CAs."""
    return [step for step in select_releases(steps) if step.managed and step.origin == "ledger" and step.endpoints]


def list_new_nodes(proposal: Proposal) -> list[ReleaseStep]:
    """Return this operator's nodes that no complete deployment has installed."""
    created = proposal.former_state.created if proposal.former_state is not None else frozenset()
    established_ids = proposal.list_established_ids()
    adopted = {one.name for one in proposal.network.organizations if one.state != "new"}
    nodes = []
    for node in list_nodes(proposal.plan.steps):
        is_established = node.id in established_ids and node.organization in created
        if (
            not is_established
            and node.organization not in adopted
            and not proposal.attendance.is_absent(str(node.organization))
        ):
            nodes.append(node)
    return nodes


def list_new_organizations(proposal: Proposal) -> set[str]:
    """Return the organizations whose nodes are all new."""
    new_nodes = list_new_nodes(proposal)
    new_ids = {node.id for node in new_nodes}
    others = {node.organization for node in list_nodes(proposal.plan.steps) if node.id not in new_ids}
    return {str(node.organization) for node in new_nodes if node.organization not in others}


def _list_new_endpoints(proposal: Proposal) -> list[Endpoint]:
    names = {(node.organization, node.release) for node in list_new_nodes(proposal)}
    return [one for one in list_own_endpoints(proposal.plan.steps) if (one.organization, one.release) in names]


def plan_link_steps(proposal: Proposal, options: RunOptions) -> tuple[LinkStep, ...]:
    """Return a step for each of this operator's clusters that has a new link."""
    network = proposal.reachable_network
    may_start_pods = options.check and options.vantage != "here" and network.probe.pods
    new_endpoints = _list_new_endpoints(proposal) if may_start_pods and proposal.command.plan is None else []
    if not new_endpoints:
        return ()
    endpoints = list_own_endpoints(proposal.plan.steps)
    known_ports = {(one.cluster, one.port) for one in set(endpoints).difference(new_endpoints)}
    on_new_ports = [one for one in new_endpoints if (one.cluster, one.port) not in known_ports]
    new_names = list_new_organizations(proposal)
    steps: dict[str, LinkStep] = {}
    for organization in sorted(network.organizations, key=lambda one: one.name not in new_names):
        tested = [*endpoints, *list_foreign_endpoints(proposal)] if organization.name in new_names else on_new_ports
        if organization.managed and tested and organization.cluster not in steps:
            namespace = namespace_of(network, organization)
            steps[organization.cluster] = _plan_step(proposal, organization.cluster, namespace, tested)
    return tuple(steps[cluster.name] for cluster in network.clusters if cluster.name in steps)


def _plan_step(proposal: Proposal, cluster: str, namespace: str, endpoints: Sequence[Endpoint]) -> LinkStep:
    """Return a step that waits for its pod's namespace and pull secret, and for the names of its targets."""
    targets = {endpoint.cluster for endpoint in endpoints}
    needs = []
    for step in proposal.plan.steps:
        is_in_namespace = (step.cluster, step.namespace) == (cluster, namespace)
        is_for_pod = isinstance(step, NamespaceStep | SecretStep) and is_in_namespace
        # The pod's resolver would remember that a name does not exist yet.
        is_for_target = isinstance(step, AddressStep | DnsStep) and step.cluster in targets
        if step.managed and (is_for_pod or is_for_target):
            needs.append(step.id)
    return LinkStep(
        id=f"{cluster}/links",
        cluster=cluster,
        namespace=namespace,
        needs=tuple(needs),
        estimate=_ESTIMATED_SECONDS,
        endpoints=tuple(endpoints),
    )


def list_needed_groups(network: Network, organization: str, endpoints: Sequence[Endpoint]) -> list[NeededGroup]:
    """Return what an organization's nodes must reach among `endpoints`."""
    member = next(one for one in network.organizations if one.name == organization)
    return [group for group in platform(network.platform.type).checks().link_needs(network, member, endpoints) if group]


def map_holding_groups(proposal: Proposal) -> dict[str, list[NeededGroup]]:
    """Return the new links that hold the run if they are blocked, by the cluster that needs them.

    With ``dns.mode: skip``, the user has asked not to wait for a cluster's names.
    """
    network = proposal.reachable_network
    steps = proposal.plan.steps
    skipped = {step.cluster for step in steps if isinstance(step, DnsStep) and step.mode == "skip"}
    skipped -= {
        one.name
        for one in network.clusters
        if network.has_address_names(one) and (one.dns or network.dns.mode) != "skip"
    }
    new_names = list_new_organizations(proposal)
    new_endpoints = set(_list_new_endpoints(proposal))
    endpoints = list_own_endpoints(steps)
    groups: dict[str, list[NeededGroup]] = {}
    for organization in network.organizations:
        if not organization.managed:
            continue
        for group in list_needed_groups(network, organization.name, endpoints):
            is_new = organization.name in new_names or new_endpoints.issuperset(group)
            if is_new and skipped.isdisjoint(endpoint.cluster for endpoint in group):
                groups.setdefault(organization.cluster, []).append(group)
    return groups


def list_permanent_steps(proposal: Proposal) -> list[Step]:
    """Return the steps that would tie the new nodes to their domains: a genesis, a CA, a node or a certificate."""
    new_names = list_new_organizations(proposal)
    steps: list[Step] = [*list_new_nodes(proposal)]
    for step in proposal.plan.steps:
        is_ledger_release = isinstance(step, ReleaseStep) and step.origin == "ledger" and not step.endpoints
        is_certificate = isinstance(step, PasswordsStep) and step.certificate_for is not None
        if step.managed and step.organization in new_names and (is_ledger_release or is_certificate):
            steps.append(step)
    return steps
