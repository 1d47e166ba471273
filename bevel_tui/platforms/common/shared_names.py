"""Shared naming helpers: length limits, preserved names, and the naming rules of Bevel's charts.

`platforms.names_and_ports` combines this module with the platforms' `names` modules to compute a network's names.
"""

from __future__ import annotations

import hashlib
from collections.abc import Callable, Iterable, Iterator
from dataclasses import replace

from bevel_tui.platforms.common.naming import NamedRelease, PortMap
from bevel_tui.platforms.common.organizations import namespace_of
from bevel_tui.records.network import Cluster, Network, Organization
from bevel_tui.records.preset_problem import PresetProblem, error

#: maximum length of a label value, which limits most names
LABEL = 63
#: a pod's controller-revision-hash label is ``<StatefulSet>-<up to 10 characters>``, and must fit in a label value
STATEFUL_SET = LABEL - 11
HELM_RELEASE = 53
#: RFC 5280's ub-common-name; openssl does not create certificates with a longer common name
COMMON_NAME = 64


def shorten_name(name: str, limit: int) -> str:
    """Shorten `name` to `limit` characters if necessary, by truncating it and appending a hash of the full name."""
    if len(name) <= limit:
        return name
    return f"{name[: limit - 7].rstrip('-')}-{hashlib.sha256(name.encode()).hexdigest()[:6]}".lstrip("-")


def check_common_names(network: Network, named: Callable[[Organization], Iterable[str]]) -> Iterator[PresetProblem]:
    """Report organizations with a common name that is too long for a certificate.

    `named` returns the common names of an organization's certificates.
    """
    cluster_indexes = {cluster.name: i for i, cluster in enumerate(network.clusters)}
    for organization in network.organizations:
        if organization.state == "existing":
            continue  # its certificates already exist
        long = [name for name in named(organization) if len(name) > COMMON_NAME]
        if long and organization.cluster in cluster_indexes:
            worst = max(long, key=len)
            yield error(
                "certificate-name",
                ("clusters", cluster_indexes[organization.cluster], "domain"),
                f"{worst} is {len(worst)} characters long, but a certificate's common name is limited to "
                f"{COMMON_NAME}, so Bevel's Job would fail to create the certificate; shorten the domain or the name of "
                f"{organization.name}",
            )


def with_preserved_names(organization: Organization, releases: Iterable[NamedRelease]) -> tuple[NamedRelease, ...]:
    """Rename releases according to the preset's `release_names`."""
    preserved_names = organization.release_names
    if not preserved_names:
        return tuple(releases)
    return tuple(
        replace(
            release,
            name=preserved_names.get(release.name, release.name),
            peer=None if release.peer is None else preserved_names.get(release.peer, release.peer),
        )
        for release in releases
    )


def given_ports(network: Network) -> PortMap:
    """Return the p2p ports that the preset pins in `release_ports`."""
    return {
        (organization.cluster, namespace_of(network, organization), release): port
        for organization in network.organizations
        for release, port in organization.release_ports.items()
    }


def cluster_key(network: Network, cluster: Cluster) -> tuple[str, str]:
    """Return a key that identifies a Kubernetes cluster: its kubeconfig file (empty for the merged default) and context.

    Operators choose their contexts independently, so the name stands in for those of a consortium, and for a missing one.
    """
    if network.consortium is not None or not cluster.context:
        return (cluster.name, "")
    return (cluster.kubeconfig or "", cluster.context)


def full_name(chart: str, release: str) -> str:
    """Compute ``<chart>.fullname`` as Bevel's charts do, truncated to 63 characters.

    The chart's name is prepended unless the release name already contains it. For a subchart, `chart` is its alias
    (``tessera``, ``storage``). [besu-node/templates/_helpers.tpl and others]
    """
    return untruncated_name(chart, release)[:LABEL].removesuffix("-")


def untruncated_name(chart: str, release: str) -> str:
    """Return `full_name` without truncating it to 63 characters, to detect names that are too long."""
    return release if chart in release else f"{chart}-{release}"


def storage_class(release: str) -> str:
    """Return the name of the StorageClass that a release's volumes request."""
    return f"storage-{release}"
