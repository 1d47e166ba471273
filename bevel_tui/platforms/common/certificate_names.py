"""The limit for common names in certificates. openssl makes no certificate with a longer one."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Iterator

from bevel_tui.records.network import Network, Organization
from bevel_tui.records.preset_problem import PresetProblem, error

#: RFC 5280, ub-common-name
COMMON_NAME = 64


def check_common_names(network: Network, named: Callable[[Organization], Iterable[str]]) -> Iterator[PresetProblem]:
    """Report organizations for which a chart would make no certificate. `named` returns the common names of an
    organization's certificates."""
    cluster_indexes = {cluster.name: i for i, cluster in enumerate(network.clusters)}
    for organization in network.organizations:
        if organization.state == "existing":
            continue  # it has its certificates
        long = [name for name in named(organization) if len(name) > COMMON_NAME]
        if long and organization.cluster in cluster_indexes:
            worst = max(long, key=len)
            yield error(
                "certificate-name",
                ("clusters", cluster_indexes[organization.cluster], "domain"),
                f"{worst} has {len(worst)} characters, but a certificate's common name is limited to "
                f"{COMMON_NAME}, so Bevel's Job would fail to create the certificate; shorten the domain or the name of "
                f"{organization.name}",
            )
