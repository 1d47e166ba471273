"""Aggregated ClusterRoles, which Kubernetes fills with the rules of other roles, and their conflicts with Helm.

Emissary's chart applies such a role with empty rules. The clusterrole-aggregation-controller then writes the sum of the
rules with a forced server-side apply, and thus owns the field. Both problems below occur with Helm 4 and Kubernetes
1.34.
"""

from __future__ import annotations

from bevel_tui.clusters.interfaces import ClusterClient
from bevel_tui.records.objects import KubeObject
from bevel_tui.records.steps import ReleaseStep

_CONTROLLER = "clusterrole-aggregation-controller"
_OWNER = "meta.helm.sh/release-name"


async def release_rules(client: ClusterClient, step: ReleaseStep) -> None:
    """Remove the controller's ownership of the rules before Helm applies again. Otherwise the apply has a conflict.

    The effective rules stay the same, because the controller fills them again after Helm. Raises ApiError.
    """
    for role in await _find_aggregated_roles(client, step):
        entries = role.meta.parts("managedFields")
        others = [entry.json for entry in entries if entry.text("manager") != _CONTROLLER]
        if others and len(others) < len(entries):
            await client.replace({**role, "metadata": {**role.meta, "managedFields": others}})


async def remove(client: ClusterClient, step: ReleaseStep) -> None:
    """Delete the aggregated roles of a release before Helm uninstalls it.

    Helm deletes all roles at once. When one of them disappears, the controller applies the new sum, and thus recreates
    an aggregated role that is already deleted. It then belongs to no release and blocks the next installation. Raises
    ApiError.
    """
    for role in await _find_aggregated_roles(client, step):
        await client.delete(role.ref, uid=role.uid)


async def _find_aggregated_roles(client: ClusterClient, step: ReleaseStep) -> list[KubeObject]:
    """Return the existing aggregated roles that belong to the release."""
    roles = [KubeObject(await client.get(item.ref)) for item in step.expects if item.ref.kind == "ClusterRole"]
    return [role for role in roles if role.flag("aggregationRule") and role.annotations.get(_OWNER) == step.release]
