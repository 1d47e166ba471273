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
    return tuple(
        f"{f'namespace {namespace}' if namespace else 'cluster-wide'}: {', '.join(verbs)} "
        f"{resource}{f'.{group}' if group else ''}"
        for (namespace, group, resource), verbs in _group_verbs(needs).items()
    )


def _group_verbs(needs: Iterable[Permission]) -> dict[tuple[str, str, str], list[str]]:
    """Return the verbs by namespace (empty: cluster-wide), group and resource."""
    verbs: dict[tuple[str, str, str], list[str]] = {}
    for need in needs:
        verbs.setdefault((need.namespace or "", need.group, need.resource), []).append(need.verb)
    return verbs


def render_roles(needs: Iterable[Permission], name: str) -> str:
    """Return Roles and a ClusterRole that grant exactly these needs, as YAML for kubectl apply."""
    roles: dict[str, dict[tuple[str, str], list[str]]] = {}
    for (namespace, group, resource), verbs in _group_verbs(needs).items():
        roles.setdefault(namespace, {}).setdefault((group, ", ".join(verbs)), []).append(resource)
    lines = []
    for namespace, rules in sorted(roles.items()):
        lines += [
            "---",
            "apiVersion: rbac.authorization.k8s.io/v1",
            f"kind: {'Role' if namespace else 'ClusterRole'}",
            f"metadata: {{name: {name}{f', namespace: {namespace}' if namespace else ''}}}",
            "rules:",
        ]
        for (group, listed_verbs), resources in rules.items():
            lines.append(f'- {{apiGroups: ["{group}"], resources: [{", ".join(resources)}], verbs: [{listed_verbs}]}}')
    return "".join(f"{line}\n" for line in lines)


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
