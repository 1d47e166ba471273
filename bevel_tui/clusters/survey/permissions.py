"""Check of permissions before a deployment changes a cluster, with SelfSubjectAccessReviews in parallel.

Bevel discovers a missing permission only in the middle of a deployment. This module lists all missing permissions at
once, with a Role that the cluster's owner can apply.
"""

from __future__ import annotations

import asyncio
from collections.abc import Iterable
from typing import Any, Protocol

from bevel_tui.plan.running.rights import Permission
from bevel_tui.records.objects import Object, get_status

#: number of parallel reviews per cluster
_AT_ONCE = 8


class ReviewClient(Protocol):
    """Interface of the client that the check uses."""

    async def create(self, obj: Object) -> dict[str, Any]: ...


async def find_missing_rights(client: ReviewClient, needs: Iterable[Permission]) -> tuple[Permission, ...]:
    """Return the needs that are not allowed, sorted. Raises ApiError if the server does not respond.

    The first review checks whether the user may do everything, which is true for most users.
    """
    sorted_needs = sorted(set(needs), key=lambda n: (n.namespace or "", n.group, n.resource, n.verb))
    if not sorted_needs or await _is_allowed(client, Permission(None, "*", "*", "*")):
        return ()
    limit = asyncio.Semaphore(_AT_ONCE)

    async def ask(need: Permission) -> bool:
        async with limit:
            return await _is_allowed(client, need)

    scopes = sorted({need.namespace or "" for need in sorted_needs})
    full_access = dict(
        zip(
            scopes,
            await asyncio.gather(
                *(ask(Permission(scope, "*", "*", "*")) if scope else _answer_no() for scope in scopes)
            ),
            strict=True,
        )
    )
    open_needs = [need for need in sorted_needs if not full_access[need.namespace or ""]]
    answers = await asyncio.gather(*(ask(need) for need in open_needs))
    return tuple(need for need, allowed in zip(open_needs, answers, strict=True) if not allowed)


async def _answer_no() -> bool:
    return False


async def _is_allowed(client: ReviewClient, need: Permission) -> bool:
    attributes = {"verb": need.verb, "group": need.group, "resource": need.resource}
    if need.namespace is not None:
        attributes["namespace"] = need.namespace
    answer = await client.create(
        {
            "apiVersion": "authorization.k8s.io/v1",
            "kind": "SelfSubjectAccessReview",
            "metadata": {},
            "spec": {"resourceAttributes": attributes},
        }
    )
    return bool(get_status(answer).get("allowed"))
