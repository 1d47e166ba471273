"""Fit a network's plan to the other networks in its clusters, or record the conflict that prevents it."""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from dataclasses import replace

from bevel_tui.plan.decide.gateways import shared_gateways
from bevel_tui.plan.decide.gateways.node_ports import compare_shared_gateways
from bevel_tui.plan.decide.moves import cluster_rules
from bevel_tui.plan.decide.neighbour_networks import OtherNetworks
from bevel_tui.plan.decide.neighbours import dns_controller, dns_owners
from bevel_tui.plan.decide.proposal import PlannedProposal
from bevel_tui.plan.step_queries import locate_release, select_releases
from bevel_tui.platforms.common.step_ids import gateway_ready_id
from bevel_tui.platforms.names_and_ports import p2p_range
from bevel_tui.records.errors import BevelError, Code
from bevel_tui.records.events import Notice
from bevel_tui.records.steps import AddressStep, Step


def share_clusters(proposal: PlannedProposal) -> PlannedProposal:
    """Configure the shared releases for all networks in their cluster, or set the proposal's `conflict`."""
    steps = proposal.plan.steps
    command = proposal.command
    shared = proposal.shared.without(_list_releases(proposal.former_steps) - _list_releases(steps))
    try:
        shared_gateways.refuse_shared_domains(proposal.installed_steps, shared)
        joined = shared_gateways.join_shared_releases(steps, shared, proposal.network.name)
        _refuse_shared_namespaces(proposal)
        proposal = _check_gateways(proposal, shared)
        proposal = proposal.add_notices(dns_controller.compare_settings(proposal))
        dns_owners.refuse_taken_owner_ids(proposal)
    except BevelError as conflict:
        # other commands don't change anything that the networks share, and backups must remain possible
        return replace(proposal, conflict=conflict) if command.goal.changes_releases else proposal
    if command.goal.changes_releases:
        joined = cluster_rules.exclude_clusters(joined, proposal.attendance.lost_clusters)
    joined = dns_controller.keep_owner_ids(proposal, joined)
    return proposal if joined == steps else replace(proposal, plan=replace(proposal.plan, steps=joined))


def _list_releases(steps: Iterable[Step]) -> set[tuple[str, str, str]]:
    return set(map(locate_release, select_releases(steps)))


def _refuse_shared_namespaces(proposal: PlannedProposal) -> None:
    """Raise BevelError(GATEWAY_SHARED) if an organization would move in with another network's organization.

    A namespace has one NetworkPolicy and one set of disruption budgets, which select the nodes of both networks.
    """
    problems = []
    added = _list_namespaces(proposal.installed_steps) - _list_namespaces(proposal.former_steps)
    for cluster, namespace in sorted(added):
        for neighbour in proposal.shared.neighbours.get(cluster, ()):
            if any(namespace == taken for _, taken in _list_namespaces(neighbour.steps)):
                problems.append(f"cluster {cluster}: namespace {namespace} belongs to network {neighbour.network}")
    if problems:
        raise BevelError(
            Code.GATEWAY_SHARED,
            "Two networks cannot run their nodes in the same namespace. Nothing was changed.",
            details=tuple(problems),
            remedy="Choose another namespace with `organizations[].namespace`.",
        )


def _list_namespaces(steps: Iterable[Step]) -> set[tuple[str, str]]:
    """Return the cluster and namespace of each organization that has releases."""
    return {(step.cluster, str(step.namespace)) for step in select_releases(steps) if step.origin == "ledger"}


def _check_gateways(proposal: PlannedProposal, shared: OtherNetworks) -> PlannedProposal:
    """Warn about settings that a shared gateway ignores. Raise BevelError if it cannot serve this network."""
    steps = proposal.installed_steps
    name = proposal.network.name
    shared_gateways.refuse_taken_ports(steps, shared)
    proposal = proposal.add_notices(compare_shared_gateways(steps, shared, name))
    shared_gateways.refuse_unenforced_ranges(steps, shared, name)
    texts = shared_gateways.describe_ignored_annotations(steps, shared, name)
    proposal = proposal.add_notices(
        Notice(level="warning", text=text, code="gateway-annotations-differ") for text in texts
    )
    return proposal.add_notices([*_report_ignored_values(proposal), *_report_full_port_ranges(proposal, shared)])


def _report_full_port_ranges(proposal: PlannedProposal, shared: OtherNetworks) -> Iterator[Notice]:
    """Warn if other networks have pushed a node's port beyond the range, which is all that a firewall may allow."""
    port_range = p2p_range(proposal.network)
    taken_ports = shared.list_used_ports()
    for step in proposal.installed_steps:
        if not isinstance(step, AddressStep) or not taken_ports.get(step.cluster):
            continue
        highest = max(set(step.ports) - {80, 443}, default=0)
        if highest > port_range[-1]:
            text = (
                f"The networks in cluster {step.cluster} have used up ports {proposal.network.gateway.p2p_ports}, so this "
                f"network uses ports up to {highest}. Allow them in your firewall, and extend `gateway.p2p_ports`."
            )
            yield Notice(level="warning", cluster=step.cluster, text=text, code="gateway-ports-full")


def _report_ignored_values(proposal: PlannedProposal) -> Iterator[Notice]:
    """Warn if the preset has Helm values for a gateway that runs with the values of another network."""
    network = proposal.network
    for step in select_releases(proposal.installed_steps):
        if step.id != gateway_ready_id(step.cluster) or step.origin != "gateways":
            continue
        owner = proposal.shared.owner(step, network.name)
        values = network.pod_settings(step.cluster, "gateway").values
        for neighbour, release in proposal.shared.list_users(step):
            if not values or neighbour.network != owner or neighbour.preset is None:
                continue
            if values != neighbour.preset.pod_settings(release.cluster, "gateway").values:
                text = (
                    f"The gateway in cluster {step.cluster} has the Helm values of network {owner}, which installed it, "
                    "so this preset's values for the gateway have no effect. Set them in both presets."
                )
                yield Notice(level="warning", cluster=step.cluster, text=text, code="gateway-values-differ")
