"""Decide what `cleanup` removes from a restore drill cluster or a retired cluster, and when to refuse.

The live network may share its Vault, DNS zone and snapshots with that cluster. The plan therefore only contains steps
inside the cluster, and skips any object whose removal would make a controller delete something outside it.
"""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import replace

from bevel_tui.network.model import Network
from bevel_tui.plan.decide import loss_gate, removals
from bevel_tui.plan.decide.other_networks import find_other_networks
from bevel_tui.plan.decide.placement_rules import format_stop_command, list_running_nodes
from bevel_tui.plan.decide.proposal import Command, Proposal
from bevel_tui.plan.observed import stored_records
from bevel_tui.plan.observed.observed_state import Forbidden, ObservedState, UnknownKind
from bevel_tui.plan.observed.placement import NetworkSite, Standing, find_standing
from bevel_tui.plan.removal_order import cluster_of, removal_order
from bevel_tui.plan.step_queries import select_releases
from bevel_tui.platforms.common.organizations import namespace_of
from bevel_tui.platforms.common.step_ids import external_dns_id
from bevel_tui.reachability.dns.external_dns import ExternalDnsController, find_controllers
from bevel_tui.records.errors import BevelError, Code
from bevel_tui.records.objects import KubeObject
from bevel_tui.records.steps import DnsStep, NamespaceStep, ObjectRef, Step
from bevel_tui.records.text.shell import kubectl, quoted

_SNAPSHOT_API = "snapshot.storage.k8s.io/v1"


def decide_cleanup(
    network: Network, others: Sequence[NetworkSite], command: Command, running: ObservedState
) -> Proposal:
    """Return a proposal to remove the network from the only cluster in `running`.

    `others` holds the network's records in all other contexts. Raise BevelError if the cluster may be live, or if the
    removal would delete DNS records.
    """
    (cluster,) = running.clusters
    site = running.placement.standings[cluster].site
    _refuse_live_cluster(site, others, command)
    _refuse_running_nodes(network, site, running, command)
    try:
        recorded_state = stored_records.parse_founding(site.history.founding) if site.history.founding else None
    except stored_records.UNREADABLE as error:
        raise stored_records.describe_unreadable(network.name, error) from None
    plan = command.planner(network, recorded_state and replace(recorded_state, applied=network))
    steps = tuple(step for step in plan.steps if cluster_of(step) == cluster and not isinstance(step, DnsStep))
    shared = find_other_networks(running, command.planner)
    proposal = Proposal(
        command=command, running=running, network=network, plan=replace(plan, steps=steps), shared=shared
    )
    proposal = _protect_snapshots(_protect_dns_records(proposal, cluster), cluster)
    order = removal_order(proposal.plan.steps)
    present = removals.select_present(proposal, order, purge=True)
    effects = removals.list_for_destroy(proposal, present)
    proposal = replace(proposal.evaluate(effects), permit=loss_gate.issue_permit(effects), removed=present)
    staying = (*removals.describe_staying_releases(proposal, order), *loss_gate.describe_kept(proposal.refusals))
    return replace(proposal, staying=(*proposal.staying, *staying))


def _is_overridden(site: NetworkSite, command: Command) -> bool:
    return f"cluster/{site.cluster}" in command.allowed


def _refuse_live_cluster(site: NetworkSite, others: Sequence[NetworkSite], command: Command) -> None:
    verdict = find_standing(site, others)
    is_replaced = verdict.rival is not None and any(other.identity == verdict.rival.uid for other in others)
    is_spare = verdict.standing in (Standing.COPY, Standing.RETIRED, Standing.DROPPED)
    if is_spare or (verdict.standing is Standing.DISPUTED and is_replaced) or _is_overridden(site, command):
        return
    raise BevelError(
        Code.DESTRUCTIVE,
        f"Context {quoted(site.context)} may be the live cluster {site.cluster} of network {site.network}. "
        "Nothing was changed.",
        details=("neither this cluster nor any other reachable one has a record of it being replaced",),
        remedy="Check the context, and use a kubeconfig that also reaches the live clusters. To remove a live network, use "
        f"`destroy`. Only if you are sure that this cluster is not live, add: --allow-destructive cluster/{site.cluster}",
    )


def _refuse_running_nodes(network: Network, site: NetworkSite, running: ObservedState, command: Command) -> None:
    namespaces = [namespace_of(network, org) for org in network.organizations if org.cluster == site.cluster]
    nodes = {} if _is_overridden(site, command) else list_running_nodes(running, site.cluster, namespaces)
    if nodes:
        raise BevelError(
            Code.DESTRUCTIVE,
            f"Nodes of network {site.network} are still running in context {quoted(site.context)}. Nothing was changed.",
            remedy=f"If the network no longer needs them, stop them first: {format_stop_command(site, nodes)}",
        )


def _protect_dns_records(proposal: Proposal, cluster: str) -> Proposal:
    """Keep the gateway if an external-dns instance would remain and delete the gateway's DNS records.

    The gateway can be removed if the cluster's only instance is removed first. Raise BevelError if a remaining instance
    would delete the DNS records of the removed routes.
    """
    network = proposal.network
    running = proposal.running
    steps = proposal.plan.steps
    own = [step for step in select_releases(steps) if step.id == external_dns_id(cluster)]
    leaving = [step for step in removals.select_present(proposal, own, purge=True) if not proposal.shared.used_by(step)]
    controllers = find_controllers(running.list_if_allowed(cluster, "apps/v1", "Deployment"))
    staying = [each for each in controllers if each.namespace not in {step.namespace for step in leaving}]
    installed = select_releases(removals.select_present(proposal, select_releases(steps), purge=True))
    if any(step.organization for step in installed):
        _refuse_route_watchers(staying, running, cluster)
    has_unseen_controller = network.dns_mode(network.cluster(cluster)) == "external-dns" and not own
    gateway = [step for step in installed if step.origin == "gateways" and not step.organization and step not in own]
    if not gateway or not (staying or has_unseen_controller):
        return proposal
    releases = ", ".join(f"{step.namespace}/{step.release}" for step in gateway)
    note = (
        f"The gateway is kept because external-dns would delete its DNS records. Once external-dns no longer runs in this "
        f"cluster, uninstall these Helm releases: {releases}."
    )
    namespaces = {step.namespace for step in gateway}
    return _exclude_steps(
        proposal, [step for step in steps if not step.organization and step.namespace in namespaces], note
    )


def _refuse_route_watchers(controllers: Sequence[ExternalDnsController], running: ObservedState, cluster: str) -> None:
    """Raise BevelError if an external-dns instance would delete the DNS records of the removed routes.

    The routes belong to the nodes' releases, so they cannot be kept.
    """
    for controller in controllers:
        reads_routes = set(controller.option("source")) - {"service", "crd", "node", "pod"}
        if reads_routes and controller.first_option("policy", "sync") == "sync":
            observed = running.clusters[cluster]
            command = kubectl(observed.context, controller.namespace, kubeconfig=observed.kubeconfig)
            raise BevelError(
                Code.DESTRUCTIVE,
                f"external-dns {controller.full_name} would delete the DNS records of the routes that this command "
                "removes. Nothing was changed.",
                remedy=f"Uninstall it, or run it with --policy=upsert-only: {command} edit deployment {controller.name}",
            )


def _protect_snapshots(proposal: Proposal, cluster: str) -> Proposal:
    """Keep each namespace whose deletion would delete a stored snapshot."""
    for step in proposal.plan.steps:
        if isinstance(step, NamespaceStep) and _has_deletable_snapshots(proposal.running, cluster, step.namespace):
            note = f"Namespace {step.namespace} is kept because deleting it could delete its volume snapshots."
            proposal = _exclude_steps(proposal, [step], note)
    return proposal


def _has_deletable_snapshots(running: ObservedState, cluster: str, namespace: str | None) -> bool:
    try:
        snapshots = running.list(cluster, _SNAPSHOT_API, "VolumeSnapshot", namespace)
        names = [KubeObject(snapshot).status.text("boundVolumeSnapshotContentName") for snapshot in snapshots]
        refs = [ObjectRef(_SNAPSHOT_API, "VolumeSnapshotContent", name) for name in names if name]
        return any(running.view(cluster, ref).spec.text("deletionPolicy") == "Delete" for ref in refs)
    except UnknownKind:
        return False
    except Forbidden:
        return True


def _exclude_steps(proposal: Proposal, kept: Sequence[Step], note: str) -> Proposal:
    steps = tuple(step for step in proposal.plan.steps if step not in kept)
    return replace(proposal, plan=replace(proposal.plan, steps=steps), staying=(*proposal.staying, note))
