"""The rights that a command needs in a cluster, and the question which of them the user lacks."""

from __future__ import annotations

from collections.abc import Iterable
from dataclasses import dataclass

from bevel_tui.network.model import Network
from bevel_tui.plan.running.running import Question
from bevel_tui.platforms.common.organizations import namespace_of


@dataclass(frozen=True, slots=True, order=True)
class Permission:
    """One permission: `verb` on `resource` (plural) of `group` in `namespace` (None: cluster-wide)."""

    namespace: str | None
    group: str
    resource: str
    verb: str


@dataclass(frozen=True, slots=True)
class MissingRights(Question[tuple[Permission, ...]]):
    """Those of `needs` that the user lacks."""

    cluster: str
    needs: frozenset[Permission]


def describe_needs(needs: Iterable[Permission]) -> tuple[str, ...]:
    """Return one line for each namespace and resource: ``namespace x: create, patch deployments.apps``."""
    grouped: dict[tuple[str | None, str, str], list[str]] = {}
    for need in needs:
        grouped.setdefault((need.namespace, need.group, need.resource), []).append(need.verb)
    return tuple(
        f"{f'namespace {namespace}' if namespace else 'cluster-wide'}: {', '.join(verbs)} "
        f"{resource}{f'.{group}' if group else ''}"
        for (namespace, group, resource), verbs in grouped.items()
    )


def render_roles(needs: Iterable[Permission], name: str) -> str:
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


def list_job_rights(namespace: str) -> frozenset[Permission]:
    """The rights to run a Job in this namespace."""
    rights = {
        ("batch", "jobs"): ("create", "list", "delete"),
        ("", "pods"): ("list", "watch"),
        ("", "events"): ("list", "watch"),
        ("", "pods/log"): ("get",),
    }
    return frozenset(Permission(namespace, *resource, verb) for resource, verbs in rights.items() for verb in verbs)


def find_probe_namespace(network: Network, cluster: str) -> str | None:
    """The namespace for a cluster's probe pod: that of this operator's first organization. None if it has none there."""
    ours = [each for each in network.organizations if each.cluster == cluster and each.managed]
    return namespace_of(network, ours[0]) if ours else None
