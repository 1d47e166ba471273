"""Create, rotate or replace the keys with which an operator's organizations sign their bundles."""

from __future__ import annotations

import hashlib
import uuid
from dataclasses import dataclass
from typing import Literal

from bevel_tui.clusters.connected_cluster import ConnectedCluster
from bevel_tui.clusters.exchange.signing_keys import claim_unused_key, read_key, write_key
from bevel_tui.clusters.options import RunOptions
from bevel_tui.network.consortium.signatures import SigningKey
from bevel_tui.network.model import Network, Organization
from bevel_tui.operations.connections import explain_api_errors, open_clusters
from bevel_tui.plan.build import build
from bevel_tui.plan.ownership import list_own_clusters
from bevel_tui.platforms.common.organizations import namespace_of
from bevel_tui.records.commands import next_command
from bevel_tui.records.errors import BevelError, Code
from bevel_tui.records.remedy import advise
from bevel_tui.records.steps import NamespaceStep

KeyChange = Literal["create", "rotate", "replace"]


@dataclass(frozen=True, slots=True)
class OrganizationKey:
    """The public key for an organization's entry in the preset. `is_agreed` means that the preset already vouches for it.

    `consortium_id` is the ID for the preset. It is empty if there is none yet, and the key is not the founder's.
    """

    organization: str
    public_key: str
    is_new: bool
    is_agreed: bool
    consortium_id: str = ""


async def create_keys(
    network: Network, change: KeyChange, options: RunOptions, known_id: str
) -> tuple[OrganizationKey, ...]:
    """Return the key of each managed organization. ``create`` keeps those that exist. Raises BevelError.

    `known_id` is the consortium's ID, or "" if it has none yet.
    """
    organizations = [organization for organization in network.organizations if organization.managed]
    if len(organizations) == len(network.organizations):
        message = "Only an organization's own operator may create its signing key."
        raise BevelError(Code.USAGE, message, remedy="Select your organizations with --as ORG.")
    namespaces = {
        (step.cluster, step.namespace): step for step in build(network).steps if isinstance(step, NamespaceStep)
    }
    keys = []
    async with open_clusters(network, list_own_clusters(network), options.kubeconfig) as clusters:
        for organization in organizations:
            access = clusters[organization.cluster]
            namespace = namespaces[organization.cluster, namespace_of(network, organization)]
            with explain_api_errors(access.client):
                keys.append(await _change_key(network, organization, access, namespace, change, known_id))
    return tuple(keys)


def _derive_consortium_id(founder_key: str) -> str:
    """Return an ID that is as random as the key, and the same whenever the founder asks for it."""
    return str(uuid.UUID(bytes=hashlib.sha256(founder_key.encode()).digest()[:16], version=4))


async def _change_key(
    network: Network,
    organization: Organization,
    access: ConnectedCluster,
    namespace: NamespaceStep,
    change: KeyChange,
    consortium_id: str,
) -> OrganizationKey:
    existing = await read_key(access.client, network, organization)
    if change == "rotate":
        if existing is None or network.consortium is None or organization.signing_key not in existing.public_keys:
            message = f"{organization.name} has no agreed signing key that could vouch for a successor."
            raise BevelError(Code.SIGNING_KEY, message, remedy=advise("Create one: ", next_command("handoff key")))
        key = existing.rotate(network.consortium.id, organization.name)
    else:
        key = existing if existing is not None and change == "create" else SigningKey.generate()
    if key is not existing:
        await write_key(access.client, network, namespace, key)
    else:
        await claim_unused_key(access.client, network, organization)
    is_agreed = organization.signing_key in key.public_keys
    if not consortium_id and organization.name == network.organizations[0].name:
        consortium_id = _derive_consortium_id(key.public_keys[0])
    return OrganizationKey(organization.name, key.public_keys[-1], key is not existing, is_agreed, consortium_id)
