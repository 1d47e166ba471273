"""Refuse an external-dns that would have the zone and the owner ID of another environment's.

The default ID consists of the names of the network and the cluster, which the environments of one preset have in
common. Controllers with the same ID delete each other's records. Only the kubeconfig's contexts can be searched.
"""

from __future__ import annotations

from collections.abc import Iterator

from bevel_tui.gateways import external_dns
from bevel_tui.network.model import Cluster
from bevel_tui.plan.decide.neighbour_networks import is_dns_controller, serves_domain
from bevel_tui.plan.decide.proposal import PlannedProposal
from bevel_tui.plan.observed.placement import NetworkSite
from bevel_tui.plan.observed.site_search import SiteSearch
from bevel_tui.records.errors import BevelError, Code
from bevel_tui.records.steps import ReleaseStep

_SEARCH_SECONDS = 5.0


def refuse_taken_owner_ids(proposal: PlannedProposal) -> None:
    """Raise BevelError(GATEWAY_SHARED) if a new zone or owner ID would let external-dns delete another's records."""
    network = proposal.network
    settings = network.dns.external_dns
    if settings is None or settings.zone is None:
        return
    for step in _list_new_controllers(proposal):
        if proposal.shared.owner(step, network.name) != network.name:
            continue
        for result in proposal.running.answer(SiteSearch(network.name, timeout=_SEARCH_SECONDS)):
            domain = _find_endangered_domain(step, network.cluster(step.cluster), result.site)
            if domain and result.site.identity != proposal.running.identity(step.cluster):
                raise BevelError(
                    Code.GATEWAY_SHARED,
                    f"Network {network.name} also runs in context {result.site.context}, with the external-dns owner ID "
                    f"{step.values['txtOwnerId']}. This cluster would delete the records of {domain}. Nothing was changed.",
                    remedy="Give each environment its own `dns.external_dns.owner`, or remove `zone`.",
                )


def _list_new_controllers(proposal: PlannedProposal) -> Iterator[ReleaseStep]:
    """Yield the controllers that this run installs, or gives another zone or owner."""
    former_state = proposal.former_state
    former = former_state.deployed.dns.external_dns if former_state else None
    wanted = proposal.network.dns.external_dns
    is_same = former is not None and wanted is not None and (former.zone, former.owner) == (wanted.zone, wanted.owner)
    former_ids = {step.id for step in proposal.former_steps} if is_same else set()
    for step in proposal.installed_steps:
        is_connected = step.cluster in proposal.running.clusters
        if is_dns_controller(step) and step.managed and is_connected and step.id not in former_ids:
            yield step


def _find_endangered_domain(controller: ReleaseStep, own: Cluster, site: NetworkSite) -> str:
    """Return the site's domain if the controller would take its records for its own, and otherwise ""."""
    other = site.stored_preset
    if other is None or not site.history.inventory:
        return ""
    for cluster in other.clusters:
        settings = external_dns.find_settings(other, cluster)
        # a cluster with the same domain is one that this cluster replaces
        if settings is None or cluster.name != site.cluster or cluster.domain == own.domain:
            continue
        has_same_id = external_dns.format_owner_id(other, cluster, settings) == controller.values["txtOwnerId"]
        if has_same_id and serves_domain(controller, str(cluster.domain)):
            return str(cluster.domain)
    return ""
