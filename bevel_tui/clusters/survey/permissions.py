"""Check of permissions before a deployment changes a cluster, with SelfSubjectAccessReviews in parallel.

Bevel discovers a missing permission only in the middle of a deployment. This module lists all missing permissions at
once, with a Role that the cluster's owner can apply.
"""

from __future__ import annotations

import asyncio
from collections.abc import Iterable

from bevel_tui.clusters.interfaces import ClusterClient
from bevel_tui.plan.running.rights import Permission
from bevel_tui.records.objects import KubeObject
from bevel_tui.tasks import gather_or_stop

#: number of parallel reviews per cluster
_AT_ONCE = 8


async def find_missing_rights(client: ClusterClient, needs: Iterable[Permission]) -> tuple[Permission, ...]:
    """Return the needs that are not allowed, sorted. Raises ApiError if the server does not respond.

    The first review checks whether the user may do everything, which is true for most users.
    """
    sorted_needs = sorted(set(needs), key=lambda n: (n.namespace or "", n.group, n.resource, n.verb))
    if not sorted_needs or await _is_allowed(client, Permission(None, "*", "*", "*")):
        return ()
    namespaces = sorted({need.namespace for need in sorted_needs if need.namespace})
    limited = await _select_denied(client, [Permission(namespace, "*", "*", "*") for namespace in namespaces])
    owned_namespaces = set(namespaces).difference(need.namespace for need in limited)
    return await _select_denied(client, [need for need in sorted_needs if need.namespace not in owned_namespaces])


async def _select_denied(client: ClusterClient, needs: list[Permission]) -> tuple[Permission, ...]:
    limit = asyncio.Semaphore(_AT_ONCE)

    async def ask(need: Permission) -> bool:
        async with limit:
            return await _is_allowed(client, need)

    answers = await gather_or_stop(*map(ask, needs))
    return tuple(need for need, is_allowed in zip(needs, answers, strict=True) if not is_allowed)


async def _is_allowed(client: ClusterClient, need: Permission) -> bool:
    attributes = {"verb": need.verb, "group": need.group, "resource": need.resource}
    if need.namespace is not None:
        attributes["namespace"] = need.namespace
    review = {"apiVersion": "authorization.k8s.io/v1", "kind": "SelfSubjectAccessReview", "metadata": {}}
    answer = await client.create({**review, "spec": {"resourceAttributes": attributes}})
    return KubeObject(answer).status.flag("allowed")
