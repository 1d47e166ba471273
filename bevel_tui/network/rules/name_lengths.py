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
from bevel_tui.records.preset_problem import PresetProblem, YamlPath, error

HOST = 253


def derive_names(network: Network, release: NamedRelease) -> Iterator[tuple[str, str, int]]:
    """Triples (kind, name, limit) for a release and the objects that its chart names after it."""
    yield "Helm release", release.name, HELM_RELEASE
    yield from platform(network.platform.type).names().object_names(network, release)


def check_release_lengths(network: Network) -> Iterator[PresetProblem]:
    """Report releases with a name that is too long: the worst one of each organization."""
    for i, organization in enumerate(network.organizations):
        worst: tuple[int, PresetProblem] | None = None
        for release in names_and_ports.releases(network, organization):
            for kind, name, most in derive_names(network, release):
                over = len(name) - most
                if over > 0 and (worst is None or over > worst[0]):
                    cut = f"shorten the organization's name to {max(len(organization.name) - over, 1)} characters"
                    worst = (
                        over,
                        error(
                            "name-too-long",
                            path_of(i, release),
                            f"{kind} {name} of {organization.name} would have {len(name)} characters, but the limit is {most}; {cut}",
                        ),
                    )
        if worst:
            yield worst[1]


def check_host_lengths(network: Network) -> Iterator[PresetProblem]:
    """DNS allows 63 characters per label and 253 in total. Report one host for each organization."""
    ports = names_and_ports.p2p_ports(network)
    for i, organization in enumerate(network.organizations):
        for release in names_and_ports.releases(network, organization):
            bad = next(
                (
                    h.host
                    for h in names_and_ports.hosts(network, organization, release, ports)
                    if len(h.host) > HOST or max(map(len, h.host.split("."))) > LABEL
                ),
                None,
            )
            if bad:
                over = len(bad) > HOST
                label = max(bad.split("."), key=len)
                if over:
                    position = [c.name for c in network.clusters].index(organization.cluster)
                    path: YamlPath = ("clusters", position, "domain")
                    message = (
                        f"host {bad} would have {len(bad)} characters, but the limit is {HOST}; shorten the domain"
                    )
                else:
                    path = ("organizations", i, "name")
                    message = f"host {bad} would contain the label {label} with {len(label)} characters, but the limit is {LABEL}"
                yield error("host-too-long", path, message)
                break


RULES = (check_release_lengths, check_host_lengths)
