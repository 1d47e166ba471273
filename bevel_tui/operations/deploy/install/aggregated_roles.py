"""Aggregated ClusterRoles, which Kubernetes fills with the rules of other roles, and their conflicts with Helm.

Emissary's chart applies such a role with empty rules. The clusterrole-aggregation-controller then writes the sum of the
rules with a forced server-side apply, and thus owns the field. Both problems below occur with Helm 4 and Kubernetes
1.34.
"""

from __future__ import annotations

from typing import Any

from bevel_tui.clusters.interfaces import ClusterClient
from bevel_tui.records.objects import get_annotations
from bevel_tui.records.steps import ObjectRef, ReleaseStep

_CONTROLLER = "clusterrole-aggregation-controller"
_OWNER = "meta.helm.sh/release-name"


async def release_rules(client: ClusterClient, step: ReleaseStep) -> None:
    """Remove the controller's ownership of the rules before Helm applies again. Otherwise the apply has a conflict.

    The effective rules stay the same, because the controller fills them again after Helm. Raises ApiError.
    """
    for role in await _find_aggregated_roles(client, step):
        other_entries = [
            entry for entry in role["metadata"].get("managedFields") or () if entry.get("manager") != _CONTROLLER
        ]
        if other_entries and other_entries != role["metadata"].get("managedFields"):
            role["metadata"]["managedFields"] = other_entries
            await client.replace(role)


async def remove(client: ClusterClient, step: ReleaseStep) -> None:
    """Delete the aggregated roles of a release before Helm uninstalls it.

    Helm deletes all roles at once. When one of them disappears, the controller applies the new sum, and thus recreates
    an aggregated role that is already deleted. It then belongs to no release and blocks the next installation. Raises
    ApiError.
    """
    for role in await _find_aggregated_roles(client, step):
        ref = ObjectRef(role["apiVersion"], role["kind"], role["metadata"]["name"])
        await client.delete(ref, uid=role["metadata"].get("uid"))


async def _find_aggregated_roles(client: ClusterClient, step: ReleaseStep) -> list[dict[str, Any]]:
    """Return the existing aggregated roles that belong to the release."""
    roles = [item.ref for item in step.expects if item.ref.kind == "ClusterRole"]
    existing_roles = [role for ref in roles if (role := await client.get(ref)) is not None]
    return [
        role
        for role in existing_roles
        if role.get("aggregationRule") and get_annotations(role).get(_OWNER) == step.release
    ]
