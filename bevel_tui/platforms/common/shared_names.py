"""Common parts of names: preserved names, and the naming rules of Bevel's charts.

`platforms.names_and_ports` returns the names of a network. It uses this module and the platforms' `names` modules.
"""

from __future__ import annotations

import hashlib
from collections.abc import Iterable
from dataclasses import replace

from bevel_tui.platforms.common.naming import NamedRelease, PortMap
from bevel_tui.platforms.common.organizations import namespace_of
from bevel_tui.records.network import Cluster, Network, Organization

#: the most characters of a label value, which limits most names
LABEL = 63
#: a pod's label controller-revision-hash is ``<StatefulSet>-<up to 10 characters>``, and a label value has a limit
STATEFUL_SET = LABEL - 11
HELM_RELEASE = 53


def shorten_name(name: str, limit: int) -> str:
    """`name` if it has at most `limit` characters, otherwise its beginning and a hash of all of it."""
    if len(name) <= limit:
        return name
    return f"{name[: limit - 7].rstrip('-')}-{hashlib.sha256(name.encode()).hexdigest()[:6]}".lstrip("-")


def with_preserved_names(organization: Organization, releases: Iterable[NamedRelease]) -> tuple[NamedRelease, ...]:
    """The releases with the names that the preset preserves (`release_names`)."""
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
    """The p2p ports that the preset preserves (`release_ports`)."""
    return {
        (organization.cluster, namespace_of(network, organization), release): port
        for organization in network.organizations
        for release, port in organization.release_ports.items()
    }


def cluster_key(cluster: Cluster) -> tuple[str, str]:
    """Identifies a Kubernetes cluster: kubeconfig file (empty: the merged one) and context."""
    return (cluster.kubeconfig or "", cluster.context)


def full_name(chart: str, release: str) -> str:
    """``<chart>.fullname`` of Bevel's charts: only the release's name if it contains the chart's name. At most 63
    characters.

    For a subchart, `chart` is its alias (``tessera``, ``storage``). [besu-node/templates/_helpers.tpl and others]
    """
    name = release if chart in release else f"{chart}-{release}"
    return name[:63].removesuffix("-")


def whole_name(chart: str, release: str) -> str:
    """`full_name` without the limit of 63 characters, to detect names that are too long."""
    return release if chart in release else f"{chart}-{release}"


def storage_class(release: str) -> str:
    """The StorageClass that a release's volumes request."""
    return f"storage-{release}"
