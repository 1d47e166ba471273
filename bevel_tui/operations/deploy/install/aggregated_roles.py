"""Work around conflicts between Helm and aggregated ClusterRoles, whose rules Kubernetes collects from other roles.

Emissary's chart applies such a role with empty rules. The clusterrole-aggregation-controller then writes the combined
rules with a forced server-side apply, which makes it the field's owner. Both problems handled here occur with Helm 4
and Kubernetes 1.34.
"""

from __future__ import annotations

from bevel_tui.clusters.interfaces import ClusterClient
from bevel_tui.records.objects import RELEASE_ANNOTATION, KubeObject
from bevel_tui.records.steps import ReleaseStep

_CONTROLLER = "clusterrole-aggregation-controller"


async def release_rules(client: ClusterClient, step: ReleaseStep) -> None:
    """Drop the controller's ownership of the rules, so that Helm's next apply does not conflict with it.

    The effective rules do not change, because the controller fills them in again afterwards. Raises ApiError.
    """
    for role in await _find_aggregated_roles(client, step):
        entries = role.meta.parts("managedFields")
        others = [entry.json for entry in entries if entry.text("manager") != _CONTROLLER]
        if others and len(others) < len(entries):
            await client.replace({**role, "metadata": {**role.meta, "managedFields": others}})


async def remove(client: ClusterClient, step: ReleaseStep) -> None:
    """Delete a release's aggregated roles before Helm uninstalls it. Raises ApiError.

    Helm deletes all roles at once. Each deletion makes the controller reapply the combined rules, which can recreate an
    aggregated role that was already deleted. That role would belong to no release and block the next installation.
    """
    for role in await _find_aggregated_roles(client, step):
        await client.delete(role.ref, uid=role.uid)


async def _find_aggregated_roles(client: ClusterClient, step: ReleaseStep) -> list[KubeObject]:
    """Return the existing aggregated roles that belong to the release."""
    roles = [KubeObject(await client.get(item.ref)) for item in step.expects if item.ref.kind == "ClusterRole"]
    return [
        role
        for role in roles
        if role.flag("aggregationRule") and role.annotations.get(RELEASE_ANNOTATION) == step.release
    ]
