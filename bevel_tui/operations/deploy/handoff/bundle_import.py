"""Import a bundle that was carried by hand.

In a consortium, it is verified like one from the exchange. Otherwise, nothing proves who wrote it, so the plan acts as an
allowlist: each `HandoffStep` specifies the object, data keys, members and fields. Every item goes through the same filter
as a handoff between the operator's own clusters, and must come out unchanged.
"""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import dataclass

from bevel_tui.clusters.connected_cluster import ConnectedCluster
from bevel_tui.clusters.exchange.verify_bundle import is_foreign_step, refuse_other_ledger, verify_bundle
from bevel_tui.clusters.options import RunOptions
from bevel_tui.clusters.state import received_bundles
from bevel_tui.clusters.state.bundle_file import (
    Bundle,
    bundle_error,
    check_bundle,
    declared_private,
    explain_item_mismatch,
)
from bevel_tui.clusters.state.received_bundles import ReceivedContent
from bevel_tui.network.model import Network
from bevel_tui.network.ownership import managed_organizations
from bevel_tui.operations.connections import explain_api_errors, open_clusters
from bevel_tui.operations.deploy.backends import Backends
from bevel_tui.plan.graph import Plan
from bevel_tui.plan.ownership import awaited_steps, facts_of, list_own_clusters, list_required_clusters, owners_of
from bevel_tui.records.steps import HandoffStep
from bevel_tui.system.tasks import gather_all
from bevel_tui.text.address_names import is_ipv4


@dataclass(frozen=True, slots=True)
class Taken:
    """The result of an import.

    `stored` lists the clusters that now hold the bundle, and `changed` lists those that did not have it before.
    """

    stored: tuple[str, ...]
    changed: tuple[str, ...]
    notes: tuple[str, ...] = ()


@dataclass(frozen=True, slots=True)
class BundleFit:
    """The result of checking a bundle against this operator's plan.

    `content` is the part of the bundle to store, and `clusters` lists the clusters that need it.
    """

    content: Bundle
    clusters: tuple[str, ...]


def check_against_plan(network: Network, plan: Plan, bundle: Bundle) -> BundleFit:
    """Check a bundle against the preset and the plan, without comparing it with those that were received before.

    Raises BevelError(HANDOFF_REFUSED), listing every reason for the refusal.
    """
    check_bundle(bundle)
    reasons = list(_check_addressing(network, bundle))
    if reasons:
        raise bundle_error("The handoff bundle is not intended for you", *reasons)
    if bundle.signatures or network.consortium is not None:
        return BundleFit(verify_bundle(network, bundle, ReceivedContent()), tuple(sorted(list_own_clusters(network))))
    content = bundle.select_for(managed_organizations(network))
    refuse_other_ledger(network, content, ReceivedContent(), ())
    clusters: set[str] = set()
    for check_content in (_check_items, _check_done_steps, _check_addresses):
        clusters |= check_content(network, plan, content, reasons)
    if reasons:
        raise bundle_error("The handoff bundle contains material that this operator's plan does not need", *reasons)
    if not clusters:
        raise bundle_error(
            "The handoff bundle contains nothing that you need", remedy="Ask the sender for a newer handoff bundle."
        )
    return BundleFit(content, tuple(sorted(clusters)))


def _check_addressing(network: Network, bundle: Bundle) -> Iterator[str]:
    """Yield the reasons why a bundle is not intended for this operator."""
    own_names = set(managed_organizations(network))
    if bundle.network != network.name:
        yield f"it belongs to network {bundle.network}, not to {network.name}"
    if bundle.platform != network.platform.type:
        yield f"it belongs to a {bundle.platform} network, not to a {network.platform.type} network"
    if own_names.isdisjoint(bundle.receivers):
        side = f"you are {', '.join(sorted(own_names))}" if own_names else "you do not deploy any organizations"
        yield f"it is for {', '.join(bundle.receivers)}; {side} (see --as)"
    for name in bundle.senders:
        if name in own_names:
            yield f"it comes from {name}, which you deploy yourself (see --as)"
        elif all(organization.name != name for organization in network.organizations):
            yield f"it comes from {name}, which is not an organization in the network"


def _check_items(network: Network, plan: Plan, bundle: Bundle, reasons: list[str]) -> set[str]:
    """Return the clusters that need the bundle's items, and append the reason for each refused item to `reasons`."""
    imports = {step.id: step for step in plan.steps if isinstance(step, HandoffStep) and step.crossing == "import"}
    clusters: set[str] = set()
    for item in bundle.items:
        step = imports.get(item.handoff)
        if step is None:
            reasons.append(f"{item.handoff}: the plan does not need this material from other operators")
        elif owners_of(network, step).isdisjoint(bundle.senders):
            reasons.append(f"{item.handoff}: this material cannot come from {', '.join(bundle.senders)}")
        else:
            reason = explain_item_mismatch(step, item, declared_private(plan.steps, step))
            if reason:
                reasons.append(f"{item.handoff}: {reason}")
            clusters.update(list_required_clusters(step))
    return clusters


def _check_done_steps(network: Network, plan: Plan, bundle: Bundle, reasons: list[str]) -> set[str]:
    """Return the clusters that wait for the bundle's reports, and append the reason for each refused one to `reasons`.

    The senders also report permanent steps that this plan may lack, because only their records explain them.
    """
    by_id = {step.id: step for step in plan.steps}
    waiting = awaited_steps(plan.steps)
    clusters: set[str] = set()
    for name in bundle.done:
        is_foreign = (
            owners_of(network, by_id[name]).isdisjoint(bundle.senders)
            if name in by_id
            else is_foreign_step(network, name, bundle.senders)
        )
        if is_foreign:
            reasons.append(f"{name}: {', '.join(bundle.senders)} has no such step in your plan")
        clusters.update(cluster for step in waiting.get(name, ()) for cluster in list_required_clusters(step))
    return clusters


def _check_addresses(network: Network, plan: Plan, bundle: Bundle, reasons: list[str]) -> set[str]:
    sender_clusters = {
        organization.cluster for organization in network.organizations if organization.name in bundle.senders
    }
    steps_by_fact = facts_of((step for step in plan.steps if step.managed), sender_clusters)
    clusters: set[str] = set()
    for cluster, address in bundle.addresses.items():
        needing_clusters = {
            step.cluster for fact, steps in steps_by_fact.items() if fact.cluster == cluster for step in steps
        }
        if cluster not in sender_clusters or not is_ipv4(address):
            reasons.append(f"address of cluster {cluster}: it is not the sender's cluster, or the address is not valid")
        clusters |= needing_clusters
    return clusters


async def store_bundle(
    network: Network,
    plan: Plan,
    bundle: Bundle,
    options: RunOptions | None = None,
    *,
    parts: Backends | None = None,
) -> Taken:
    """Validate a bundle and store it in each of this operator's clusters that needs it, unblocking any waiting run.

    No Lease is acquired, because the waiting run holds it. Raises BevelError, in which case nothing has been stored
    unless the error came from a cluster.
    """
    fit = check_against_plan(network, plan, bundle)
    options = options or RunOptions()
    parts = parts or Backends()

    async def store_in(access: ConnectedCluster) -> bool:
        with explain_api_errors(access.client):
            return await received_bundles.update(access.client, network.name, lambda stored: stored.add(fit.content))

    async with open_clusters(network, fit.clusters, options.kubeconfig, parts.connect) as clusters:
        with explain_api_errors(None):
            received = await received_bundles.read((access.client for access in clusters.values()), network.name)
        if bundle.signatures:
            verify_bundle(network, bundle, received.select_trusted(network), options.allow_destructive)
        else:
            refuse_other_ledger(network, fit.content, received, options.allow_destructive)
        new_flags = await gather_all(store_in(clusters[name]) for name in fit.clusters)
    changed_clusters = tuple(name for name, new in zip(fit.clusters, new_flags, strict=True) if new)
    return Taken(fit.clusters, changed_clusters)
