"""Resolve a preset's domains from the records of the deployed network.

``--domain auto`` replaces a preset's example domains with domains that contain an IP address. Users do not repeat that
option in later runs, so a recorded domain of this kind also overrides an example domain in the preset.
"""

from __future__ import annotations

from collections.abc import Container, Iterable, Mapping

from bevel_tui.network.model import Network
from bevel_tui.records.effects import GENESIS
from bevel_tui.records.errors import BevelError, Code
from bevel_tui.text import address_names


def has_example_domains(network: Network) -> bool:
    """Return whether the Network has an example domain, which ``--domain auto`` may have replaced during deployment."""
    return any(address_names.is_example(cluster.domain) for cluster in network.clusters)


def use_recorded_domains(network: Network, records: Iterable[Network], allowed: Container[str] = ()) -> Network:
    """Apply the domains in a network's records to its preset. Later records take precedence.

    `allowed` contains the ``--allow-destructive`` values. If they permit a move to an example domain, that domain is
    kept. Returns the same object if nothing changes.
    """
    domains: dict[str, str] = {}
    for record in records:
        domains |= _list_decided_domains(record)
    replaced_examples = {
        cluster.name: domains[cluster.name]
        for cluster in network.clusters
        if address_names.is_example(cluster.domain)
        and address_names.read_address(domains.get(cluster.name), network.dns.service) is not None
        and not network.has_address_names(cluster)
        and not _may_move(network, cluster.name, allowed)
    }
    return set_undecided_domains(_set_domains(network, replaced_examples), domains)


def use_deployed_domains(preset: Network, deployed: Network) -> Network:
    """Replace the domains that contradict the deployed network. Return the same object if there are none."""
    return _set_domains(preset, _find_other_domains(preset, deployed))


def refuse_other_domains(preset: Network, deployed: Network) -> None:
    """Raise BevelError(USAGE) if one of this operator's clusters runs the network under a different domain.

    This is for commands that write the preset's own settings to files, and therefore cannot use the records.
    """
    own_clusters = {organization.cluster for organization in preset.organizations if organization.managed}
    other_domains = _find_other_domains(use_recorded_domains(preset, (deployed,)), deployed)
    domains = {name: domain for name, domain in other_domains.items() if name in own_clusters}
    if not domains:
        return
    details = [f"cluster {name} runs {domain}, not {preset.cluster(name).domain}" for name, domain in domains.items()]
    options = " ".join(f"--domain {name}={domain}" for name, domain in domains.items())
    raise BevelError(
        Code.USAGE,
        f"The preset's domains differ from those of network {deployed.name} in these clusters.",
        details=tuple(details),
        remedy=f"Add {options}, or select the clusters that you mean with --context.",
    )


def _find_other_domains(preset: Network, deployed: Network) -> dict[str, str]:
    """Return the deployed domain of each cluster for which the preset states a different one."""
    stated = _list_decided_domains(preset)
    return {
        name: domain for name, domain in _list_decided_domains(deployed).items() if stated.get(name, domain) != domain
    }


def _list_decided_domains(network: Network) -> dict[str, str]:
    return {
        cluster.name: cluster.domain
        for cluster in network.clusters
        if cluster.domain is not None and not address_names.is_placeholder(cluster.domain)
    }


def _may_move(network: Network, cluster: str, allowed: Container[str]) -> bool:
    names = [organization.name for organization in network.organizations if organization.cluster == cluster]
    return GENESIS in allowed or (bool(names) and all(name in allowed for name in names))


def set_undecided_domains(network: Network, domains: Mapping[str, str]) -> Network:
    """Replace placeholder domains with those in `domains`, keyed by cluster.

    Return the same object if nothing changes.
    """
    undecided = {cluster.name for cluster in network.clusters if address_names.is_placeholder(cluster.domain)}
    return _set_domains(network, {name: domain for name, domain in domains.items() if name in undecided})


def _set_domains(network: Network, domains: Mapping[str, str]) -> Network:
    clusters = tuple(
        cluster.model_copy(update={"domain": domains[cluster.name]}) if cluster.name in domains else cluster
        for cluster in network.clusters
    )
    return network if clusters == network.clusters else network.model_copy(update={"clusters": clusters})
