"""Length limits of Helm, Kubernetes and DNS for the final names.

Namespaces need no rule: a name of 30 characters with the longest suffix has fewer than 63.
"""

from __future__ import annotations

from collections.abc import Iterator

from bevel_tui.network.model import Network
from bevel_tui.network.rules.name_conflicts import path_of
from bevel_tui.platforms import names_and_ports
from bevel_tui.platforms.common.naming import NamedRelease
from bevel_tui.platforms.common.shared_names import HELM_RELEASE, LABEL
from bevel_tui.platforms.registry import platform
from bevel_tui.records.preset_problem import PresetProblem, error

HOST = 253


def derive_names(network: Network, release: NamedRelease) -> Iterator[tuple[str, str, int]]:
    """Triples (kind, name, limit) for a release and the objects that its chart names after it."""
    yield "Helm release", release.name, HELM_RELEASE
    yield from platform(network.platform.type).names().object_names(network, release)


def check_release_lengths(network: Network) -> Iterator[PresetProblem]:
    """Report releases with a name that is too long: the worst one of each organization."""
    for i, organization in enumerate(network.organizations):
        excesses = [
            (
                len(name) - most,
                release,
                f"{kind} {name} of {organization.name} would have {len(name)} characters, but the limit is {most}",
            )
            for release in names_and_ports.releases(network, organization)
            for kind, name, most in derive_names(network, release)
            if len(name) > most
        ]
        if excesses:
            over, release, fact = max(excesses, key=lambda excess: excess[0])
            cut = f"shorten the organization's name to {max(len(organization.name) - over, 1)} characters"
            yield error("name-too-long", path_of(i, release), f"{fact}; {cut}")


def check_host_lengths(network: Network) -> Iterator[PresetProblem]:
    """DNS allows 63 characters per label and 253 in total. Report one host for each organization."""
    ports = names_and_ports.p2p_ports(network)
    for i, organization in enumerate(network.organizations):
        releases = names_and_ports.releases(network, organization)
        for host in (
            h.host for release in releases for h in names_and_ports.hosts(network, organization, release, ports)
        ):
            label = max(host.split("."), key=len)
            if len(host) > HOST:
                position = [cluster.name for cluster in network.clusters].index(organization.cluster)
                message = f"host {host} would have {len(host)} characters, but the limit is {HOST}; shorten the domain"
                yield error("host-too-long", ("clusters", position, "domain"), message)
                break
            if len(label) > LABEL:
                message = f"host {host} would contain the label {label} with {len(label)} characters, but the limit is {LABEL}"
                yield error("host-too-long", ("organizations", i, "name"), message)
                break


RULES = (check_release_lengths, check_host_lengths)
