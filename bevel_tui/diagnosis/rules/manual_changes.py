"""Rule CHANGED: objects that differ from their release, and policies that somebody added.

A change is no problem by itself. While the ledger works, it is one line of information. It is only reported as a finding if it
explains another one, and on a broken link it is the first suspect.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from itertools import chain
from typing import Literal

from bevel_tui.diagnosis.finding import ClusterItem, Pending, advise_rollback, kubectl
from bevel_tui.diagnosis.object_fields import list_mounted_objects
from bevel_tui.diagnosis.relations.ledger_nodes import index_pods
from bevel_tui.records.findings import Facts, Finding
from bevel_tui.records.gateways.facts import ROUTE_KINDS
from bevel_tui.records.kubernetes.changed_objects import (
    ADDED,
    CREATED,
    DELETED,
    WORKLOADS,
    describe_field,
    describe_fields,
    name_object,
)
from bevel_tui.records.objects import Pod, matches_selector, parse_time
from bevel_tui.records.snapshot import ChangedObject, ClusterSnapshot, NetworkFacts, Snapshot
from bevel_tui.records.text.shell import quoted

#: units for times, by their length in seconds
_UNITS = ((86400, "days"), (3600, "hours"), (60, "minutes"))
#: the kinds between a gateway and a node. Their annotations are settings
_WAY_KINDS = frozenset({*ROUTE_KINDS, "Host", "TLSContext", "Listener", "Service", "IngressClass"})
#: the kinds whose changes can stop a running program
_PROGRAM_KINDS = frozenset({*WORKLOADS, "ConfigMap", "Secret", "Service"})
#: a gateway also needs the rights to read its routes
_GATEWAY_KINDS = {*_WAY_KINDS, *_PROGRAM_KINDS, "ServiceAccount", "Role", "RoleBinding", "ClusterRole", "ClusterRoleBinding"}  # fmt: skip


def report_changed_objects(snapshot: ClusterSnapshot, pending: Pending) -> Iterator[Finding]:
    """Report each changed object, with the command that restores it."""
    for change in snapshot.changed:
        if not _has_own_rule(snapshot, change):
            yield _report_change(snapshot, change)


def _has_own_rule(snapshot: ClusterSnapshot, change: ChangedObject) -> bool:
    """Whether WL-ZERO or HELM-GONE reports the change."""
    if change.fields == (DELETED,):
        return snapshot.knows(change.kind)
    obj = snapshot.find(change.kind, change.namespace, change.name)
    return change.fields == ("replicas",) and obj is not None and obj.spec.get("replicas") == 0


def _report_change(snapshot: ClusterSnapshot, change: ChangedObject) -> Finding:
    clause = describe_change(change, snapshot.now)
    if change.fields == (CREATED,):
        problem = f"{name_object(change)} belongs to no release"
        remedy = "Ask the policy's owner to allow the ledger's connections in it, or to delete it."
    else:
        problem = f"{name_object(change)} differs from release {change.release}"
        remedy = f"Undo the manual changes of release {change.release}" if _needs_helm(change) else "Undo the change"
        remedy += ", and restart the pods that read it." if _find_readers(snapshot, change) else "."
    is_image_changed = any(path.endswith(".image") for path in change.fields)
    fields = [f"changed: {describe_field(change, path)}" for path in change.fields[:8]]
    return ClusterItem(snapshot.cluster, change.kind, change.namespace, change.name).report(
        "CHANGED",
        f"{problem} ({clause}).",
        remedy,
        command=build_repair_command(snapshot, change),
        facts=Facts(is_image_changed=is_image_changed, problem=f"{problem}.", change=clause),
        evidence=(*fields, f"{change.by or 'somebody'} {change.when}".strip()),
    )


def build_repair_command(snapshot: ClusterSnapshot, change: ChangedObject) -> str:
    """Return one shell line that undoes a change, with the placeholder CONTEXT. Another owner's policy is only shown."""
    if not change.release:
        return kubectl(change.namespace, f"describe {change.kind.lower()} {change.name}")
    commands = _list_helm_commands(snapshot, change) if _needs_helm(change) else [_build_patch_command(change)]
    pods = _find_readers(snapshot, change) or _find_stuck_pods(snapshot, change)
    if pods:
        commands.append(kubectl(change.namespace, f"delete pod {' '.join(pods)}"))
    return " && ".join(f"({command})" if " || " in command and len(commands) > 1 else command for command in commands)


def _list_helm_commands(snapshot: ClusterSnapshot, change: ChangedObject) -> list[str]:
    """Helm applies the whole release, and fails at any object with a changed port. So patches precede the rollback."""
    namespace = _find_release_namespace(snapshot, change)
    siblings = [one for one in snapshot.changed if (one.namespace, one.release) == (namespace, change.release)]
    changes = [change, *(sibling for sibling in siblings if sibling is not change and _needs_helm(sibling))]
    patches = [_build_patch_command(patched) for patched in changes if patched.undo]
    return [*patches, advise_rollback(change.release, namespace, change.revision)[1]]


def _needs_helm(change: ChangedObject) -> bool:
    return not change.undo or not all(field.endswith(ADDED) for field in change.fields)


def _build_patch_command(change: ChangedObject) -> str:
    return kubectl(change.namespace, f"patch {change.kind.lower()} {change.name} --type=json -p {quoted(change.undo)}")


def describe_change(change: ChangedObject, now: float) -> str:
    """``type: LoadBalancer -> ClusterIP, with kubectl-patch, 5 minutes ago``."""
    parts = (describe_fields(change), f"with {change.by}" if change.by else "", _describe_age(now, change.when))
    return ", ".join(filter(None, parts))


def summarize_changes(snapshot: Snapshot, network: NetworkFacts | None = None) -> str:
    """Return the line of information about the changes of a network, or of all. It names the newest. Empty if there are none."""
    changes = [
        (cluster, change)
        for cluster in snapshot.clusters
        for change in cluster.changed
        if network is None or _find_release_namespace(cluster, change) in network.namespaces.get(cluster.cluster, ())
    ]
    if not changes:
        return ""
    cluster, newest = max(changes, key=lambda pair: pair[1].when)
    others = len(changes) - 1
    more = f", and {others} more object{'s' if others > 1 else ''}" if others else ""
    return f"{name_object(newest)} in {cluster.cluster} ({describe_change(newest, cluster.now)}){more}"


def list_suspects(
    snapshot: Snapshot, cluster: str, namespace: str, release: str, part: Literal["way", "node"]
) -> list[str]:
    """Return the ids of the findings about changes that can break a link, the newest change first.

    ``node`` is the program of a release with its settings. ``way`` leads from the gateway to it.
    """
    observed = snapshot.cluster(cluster)
    if observed is None or not observed.changed:
        return []
    pods = _list_release_pods(snapshot, observed, namespace, release)
    changes = [change for change in observed.changed if _selects_any(observed, change, pods)]
    if part == "node":
        changes += _list_program_changes(observed, namespace, release, pods)
    else:
        changes += _list_way_changes(snapshot, observed, namespace, release)
    suspects = [change for change in changes if _is_significant(change) and not _has_own_rule(observed, change)]
    suspects.sort(key=lambda change: change.when, reverse=True)
    return list(dict.fromkeys(_report_change(observed, change).id for change in suspects))


def _list_program_changes(
    cluster: ClusterSnapshot, namespace: str, release: str, pods: Sequence[Pod]
) -> Iterator[ChangedObject]:
    mounted = {pair for pod in pods for pair in list_read_objects(pod)}
    for change in cluster.changed:
        is_read = change.release == release or (change.kind, change.name) in mounted
        if change.namespace == namespace and change.kind in _PROGRAM_KINDS and is_read:
            yield change


def _list_way_changes(
    snapshot: Snapshot, cluster: ClusterSnapshot, namespace: str, release: str
) -> Iterator[ChangedObject]:
    """The changes of a node's routes, and of its gateway."""
    endpoints = (endpoint for endpoint in snapshot.list_endpoints(cluster.cluster) if endpoint.gateway)
    gateways = {endpoint.gateway.partition("/")[0] for endpoint in endpoints if endpoint.service_namespace == namespace}
    gateway_pods = [pod for pod in cluster.of("Pod") if pod.namespace in gateways]
    for change in cluster.changed:
        if _find_release_namespace(cluster, change) in gateways:
            if change.kind in _GATEWAY_KINDS or _selects_any(cluster, change, gateway_pods):
                yield change
        elif change.namespace == namespace and _is_on_way(change, release):
            yield change


def _is_on_way(change: ChangedObject, release: str) -> bool:
    """The routes of a node may have a release of their own that is named after it."""
    is_route_of_node = change.kind != "Service" and change.release.rpartition("-")[0] == release
    return change.kind in _WAY_KINDS and (change.release == release or is_route_of_node)


def _is_significant(change: ChangedObject) -> bool:
    """Whether more has changed than the labels and notes of an object."""
    harmless = ("labels.",) if change.kind in _WAY_KINDS else ("labels.", "annotations.")
    return not all(field.startswith(harmless) for field in change.fields)


def _selects_any(cluster: ClusterSnapshot, change: ChangedObject, pods: Sequence[Pod]) -> bool:
    """Whether the change is one of a network policy for any of these pods."""
    policy = cluster.find(change.kind, change.namespace, change.name) if change.kind == "NetworkPolicy" else None
    if policy is None:
        return False
    selector = policy.spec.part("podSelector")
    return any(pod.namespace == change.namespace and matches_selector(selector, pod.labels) for pod in pods)


def _list_release_pods(snapshot: Snapshot, cluster: ClusterSnapshot, namespace: str, release: str) -> list[Pod]:
    steps = (step for network in snapshot.networks for step in network.steps if step.cluster == cluster.cluster)
    rendered = chain(*(step.renders for step in steps if (step.namespace, step.release) == (namespace, release)))
    return [pod for key in rendered if not key.startswith("Job/") for pod in index_pods(cluster).get(key, ())]


def _find_release_namespace(snapshot: ClusterSnapshot, change: ChangedObject) -> str:
    """An object of the whole cluster has no namespace, but its release has."""
    return change.namespace or next((one.namespace for one in snapshot.releases if one.name == change.release), "")


def _find_stuck_pods(snapshot: ClusterSnapshot, change: ChangedObject) -> list[str]:
    """The pods of a StatefulSet that keep a changed template after a rollback, because they are not ready."""
    if change.kind != "StatefulSet" or not any(path.startswith("template.") for path in change.fields):
        return []
    unready_pods = (pod for pod in snapshot.of("Pod") if pod.namespace == change.namespace and not pod.is_ready)
    return [pod.name for pod in unready_pods if pod.name.rpartition("-")[0] == change.name]


def _find_readers(snapshot: ClusterSnapshot, change: ChangedObject) -> list[str]:
    """The pods that read a ConfigMap or a Secret. They need a restart, because most programs read it only when they start."""
    pods = (pod for pod in snapshot.of("Pod") if pod.namespace == change.namespace and not pod.has_ended)
    return [pod.name for pod in pods if (change.kind, change.name) in list_read_objects(pod)]


def list_read_objects(pod: Pod) -> Iterator[tuple[str, str]]:
    """Yield (kind, name) of what a pod mounts, or takes all variables from."""
    yield from list_mounted_objects(pod)
    for container in pod.pod_spec.containers:
        for source in container.parts("envFrom"):
            for field, kind in (("configMapRef", "ConfigMap"), ("secretRef", "Secret")):
                if field in source:
                    yield kind, source.text(field, "name")


def _describe_age(now: float, when: str) -> str:
    then = parse_time(when)
    if then is None:
        return ""
    for size, unit in _UNITS:
        if now - then >= 2 * size:
            return f"{(now - then) / size:.0f} {unit} ago"
    return "a moment ago"
