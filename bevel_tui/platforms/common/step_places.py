"""The fields that place a step in an organization. They are typed dictionaries, so mypy checks ``ReleaseStep(**place)``."""

from __future__ import annotations

from collections.abc import Mapping
from typing import TypedDict

from bevel_tui.platforms.common.organizations import namespace_of
from bevel_tui.platforms.common.step_ids import release_id
from bevel_tui.records.network import Network, Organization

#: the first p2p port of each node, by (cluster, namespace, release)
Ports = Mapping[tuple[str, str, str], int]


class _Owner(TypedDict):
    cluster: str
    namespace: str
    organization: str
    managed: bool


class _ReleaseFields(_Owner):
    id: str
    release: str


class _HandoffFields(_Owner):
    target_cluster: str


def identify_release(network: Network, organization: Organization, release: str) -> str:
    """The id of the step that installs an organization's release."""
    return release_id(organization.cluster, namespace_of(network, organization), release)


def place_release(network: Network, organization: Organization, release: str) -> _ReleaseFields:
    """The id, the name and the place of a `ReleaseStep`."""
    return {**_place(network, organization), "id": identify_release(network, organization, release), "release": release}


def place_handoff(network: Network, source: Organization, target: Organization) -> _HandoffFields:
    """The places of a `HandoffStep`. It is managed only if both organizations are."""
    return {**_place(network, source), "managed": source.managed and target.managed, "target_cluster": target.cluster}


def _place(network: Network, organization: Organization) -> _Owner:
    return _Owner(
        cluster=organization.cluster,
        namespace=namespace_of(network, organization),
        organization=organization.name,
        managed=organization.managed,
    )


def name_account(network: Network) -> str:
    """The ServiceAccount for all releases of a namespace, as in Bevel's sample files for Besu, Corda and Indy."""
    return "bevel-auth" if network.vault is None else "vault-auth"
