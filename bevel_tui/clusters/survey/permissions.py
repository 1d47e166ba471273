"""Check of permissions before a deployment changes a cluster, with SelfSubjectAccessReviews in parallel.

Bevel discovers a missing permission only in the middle of a deployment. This module lists all missing permissions at
once, with a Role that the cluster's owner can apply.
"""

from __future__ import annotations

import asyncio
from collections.abc import Iterable
from dataclasses import dataclass
from typing import Any, Protocol

from bevel_tui.plan.running.running import Question
from bevel_tui.records.objects import Object, get_status

#: number of parallel reviews per cluster
_AT_ONCE = 8


class ReviewClient(Protocol):
    """Interface of the client that the check uses."""

    async def create(self, obj: Object) -> dict[str, Any]: ...


@dataclass(frozen=True, slots=True, order=True)
class Need:
    """One permission: `verb` on `resource` (plural) of `group` in `namespace` (None: cluster-wide)."""

    namespace: str | None
    group: str
    resource: str
    verb: str


@dataclass(frozen=True, slots=True)
class MissingRights(Question[tuple[Need, ...]]):
    """Those of `needs` that the user lacks."""

    cluster: str
    needs: frozenset[Need]


async def find_missing_rights(client: ReviewClient, needs: Iterable[Need]) -> tuple[Need, ...]:
    """Return the needs that are not allowed, sorted. Raises ApiError if the server does not respond.

    The first review checks whether the user may do everything, which is true for most users.
    """
    sorted_needs = sorted(set(needs), key=lambda n: (n.namespace or "", n.group, n.resource, n.verb))
    if not sorted_needs or await _is_allowed(client, Need(None, "*", "*", "*")):
        return ()
    limit = asyncio.Semaphore(_AT_ONCE)

    async def ask(need: Need) -> bool:
        async with limit:
            return await _is_allowed(client, need)

    scopes = sorted({need.namespace or "" for need in sorted_needs})
    full_access = dict(
        zip(
            scopes,
            await asyncio.gather(*(ask(Need(scope, "*", "*", "*")) if scope else _answer_no() for scope in scopes)),
            strict=True,
        )
    )
    open_needs = [need for need in sorted_needs if not full_access[need.namespace or ""]]
    answers = await asyncio.gather(*(ask(need) for need in open_needs))
    return tuple(need for need, allowed in zip(open_needs, answers, strict=True) if not allowed)


async def _answer_no() -> bool:
    return False


async def _is_allowed(client: ReviewClient, need: Need) -> bool:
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


def describe_needs(needs: Iterable[Need]) -> tuple[str, ...]:
    """Return one line for each namespace and resource: ``namespace x: create, patch deployments.apps``."""
    grouped: dict[tuple[str | None, str, str], list[str]] = {}
    for need in needs:
        grouped.setdefault((need.namespace, need.group, need.resource), []).append(need.verb)
    return tuple(
        f"{f'namespace {namespace}' if namespace else 'cluster-wide'}: {', '.join(verbs)} "
        f"{resource}{f'.{group}' if group else ''}"
        for (namespace, group, resource), verbs in grouped.items()
    )


def render_roles(needs: Iterable[Need], name: str) -> str:
    """Return Roles and a ClusterRole that grant exactly these needs, as YAML for kubectl apply."""
    lines: list[str] = []
    needs = tuple(needs)
    for namespace in sorted({need.namespace or "" for need in needs}):
        here = [need for need in needs if (need.namespace or "") == namespace]
        lines += [
            "---",
            "apiVersion: rbac.authorization.k8s.io/v1",
            f"kind: {'Role' if namespace else 'ClusterRole'}",
            f"metadata: {{name: {name}{f', namespace: {namespace}' if namespace else ''}}}",
            "rules:",
        ]
        rules: dict[tuple[str, tuple[str, ...]], list[str]] = {}
        by_resource: dict[tuple[str, str], list[str]] = {}
        for need in here:
            by_resource.setdefault((need.group, need.resource), []).append(need.verb)
        for (group, resource), verbs in by_resource.items():
            rules.setdefault((group, tuple(verbs)), []).append(resource)
        lines += [
            f'- {{apiGroups: ["{group}"], resources: [{", ".join(resources)}], verbs: [{", ".join(verbs)}]}}'
            for (group, verbs), resources in rules.items()
        ]
    return "\n".join(lines) + "\n" if lines else ""
