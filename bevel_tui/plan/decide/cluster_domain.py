"""Detect networks that use ``cluster.local`` names in a cluster with a different domain.

The nodes of such a network would not be able to find each other.
"""

from __future__ import annotations

import re
from collections.abc import Iterable

from bevel_tui.kubernetes_objects.cluster_dns import COREDNS, DEFAULT_DOMAIN, list_cluster_domains
from bevel_tui.plan.decide.obstacle import make_problem
from bevel_tui.plan.decide.proposal import PlannedProposal
from bevel_tui.plan.observed.observed_state import Forbidden, ObservedState, apply_to_each
from bevel_tui.platforms.common.service_names import SETTING, has_short_names
from bevel_tui.platforms.registry import platform
from bevel_tui.records.errors import BevelError, Code
from bevel_tui.records.network import Network
from bevel_tui.records.objects import KubeObject
from bevel_tui.records.problem import Problem
from bevel_tui.records.steps import ObjectRef, ReleaseStep

#: RKE2 uses its own ConfigMap name. k3s and AKS import extra rules from coredns-custom, and a node-local cache can
#: rewrite names
_DNS_CONFIG_MAPS = (COREDNS.name, "rke2-coredns-rke2-coredns", "coredns-custom", "node-local-dns")
#: also matches the domain inside a regular expression of the `rewrite` plugin
_DEFAULT_DOMAIN = re.compile(r"cluster\W+local")

_CODE = "POD-RESOLVE"
_SERVE_BOTH = (
    f"Make CoreDNS serve both domains: add `{DEFAULT_DOMAIN}` to the `kubernetes` line of its Corefile, "
    "which is in a ConfigMap in the kube-system namespace."
)
_USE_SHORT_NAMES = f"Set `platform.{SETTING}: short` in the preset."


def find_other_domain(running: ObservedState, cluster: str) -> str | None:
    """Return the cluster's domain if its DNS does not serve ``cluster.local``.

    Return None if it does, or if this cannot be determined.
    """
    refs = [ObjectRef("v1", "ConfigMap", name, COREDNS.namespace) for name in _DNS_CONFIG_MAPS]
    try:
        config_maps = apply_to_each(lambda ref: KubeObject(running.get(cluster, ref)), refs)
    except Forbidden:
        return None
    configuration = "\n".join(text for config_map in config_maps for text in config_map.data.values())
    if _DEFAULT_DOMAIN.search(re.sub(r"#.*", "", configuration)):
        return None
    return next(iter(list_cluster_domains(configuration)), None)


def check_cluster_domain(proposal: PlannedProposal, cluster: str, changing: Iterable[ReleaseStep]) -> list[Problem]:
    """Return an obstacle if the DNS names of the changing releases would not resolve in the cluster."""
    network = proposal.network
    releases = [step for step in changing if step.organization]
    stored_in = _find_stored_names(network, cluster)
    hosts = (endpoint.host for step in releases for endpoint in step.endpoints)
    is_affected = bool(stored_in) or any(host.endswith(f".{DEFAULT_DOMAIN}") for host in hosts)
    domain = find_other_domain(proposal.running, cluster) if releases and is_affected else None
    if domain is None:
        return []
    former = proposal.former_state
    was_stored = former is not None and bool(_find_stored_names(former.deployed, cluster))
    can_change = hasattr(network.platform, SETTING) and not was_stored
    cause = _describe_mismatch(domain, stored_in or "the endpoints of this network")
    # nodes that already use these names may be resolving them in a way that the Corefile does not show
    is_certain = bool(stored_in) and not (was_stored and proposal.last.is_installed)
    problem = make_problem(_CODE, cause, _USE_SHORT_NAMES if can_change else _SERVE_BOTH, is_certain=is_certain)
    return [problem.at_step(cluster, releases[0].id)]


def refuse_restore_to_other_domain(network: Network, running: ObservedState, cluster: str) -> None:
    """Raise BevelError(NOT_ADMITTED) if a network's stored DNS names would not resolve in the target cluster."""
    stored_in = _find_stored_names(network, cluster)
    if not stored_in:
        return
    domain = find_other_domain(running, cluster)
    if domain:
        raise BevelError(
            Code.NOT_ADMITTED,
            f"Network {network.name} cannot run in this cluster. Nothing was restored.",
            details=(f"{_describe_mismatch(domain, stored_in)} [{_CODE}]",),
            remedy=_SERVE_BOTH,
        )


def _find_stored_names(network: Network, cluster: str) -> str:
    """Describe where a cluster's organizations store ``cluster.local`` names. Return "" if they store none."""
    if has_short_names(network):
        return ""
    locate_names = platform(network.platform.type).locate_service_names
    places = (locate_names(network, member) for member in network.organizations if member.cluster == cluster)
    return next(filter(None, places), "")


def _describe_mismatch(domain: str, stored_in: str) -> str:
    return f"the cluster domain is {domain}, but {stored_in} contain names that end in {DEFAULT_DOMAIN}"
