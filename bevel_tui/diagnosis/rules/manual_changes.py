"""The CHANGED rule, for objects that differ from their release and for manually added policies.

A manual change is not a problem in itself, so it gets only a one-line note while the ledger is working. It is reported
as a finding only if it explains another finding, or changes an image or who has access. If a link in the request path is broken, a manual change is the first
suspect.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from functools import reduce
from itertools import chain
from typing import Literal

from bevel_tui.diagnosis.finding import ClusterItem, Pending, cluster_rule
from bevel_tui.diagnosis.object_fields import list_mounted_objects
from bevel_tui.diagnosis.relations.ledger_nodes import index_pods
from bevel_tui.diagnosis.rules.drift_remedies import advise_on_own_release
from bevel_tui.diagnosis.rules.newer_images import advise_on_newer_image
from bevel_tui.kubernetes_objects.changed_objects import (
    ADDED,
    CREATED,
    DELETED,
    REFORMATTED,
    RELEASE,
    WORKLOADS,
    describe_field,
    describe_fields,
    name_object,
)
from bevel_tui.records.commands import ShellCommand, build_rollback, kubectl
from bevel_tui.records.findings import Facts, FindingDraft
from bevel_tui.records.gateways.facts import ROUTE_KINDS
from bevel_tui.records.objects import Pod, matches_selector, parse_time
from bevel_tui.records.remedy import Remedy
from bevel_tui.records.snapshot import ChangedObject, ClusterSnapshot, Snapshot
from bevel_tui.text.display.time_formats import describe_age
from bevel_tui.text.quantities import number
from bevel_tui.text.shell import quoted

#: the kinds that route traffic from a gateway to a node. Their annotations affect their behaviour
_ROUTING_KINDS = frozenset({*ROUTE_KINDS, "Host", "TLSContext", "Listener", "Service", "IngressClass"})
#: the kinds in which a change can break a running workload
_WORKLOAD_RELATED_KINDS = frozenset({*WORKLOADS, "ConfigMap", "Secret", "Service"})
#: a gateway also needs permission to read its routes
_GATEWAY_KINDS = {*_ROUTING_KINDS, *_WORKLOAD_RELATED_KINDS, "ServiceAccount", "Role", "RoleBinding", "ClusterRole", "ClusterRoleBinding"}  # fmt: skip
#: the kinds, and the fields of a Service, that decide who can reach a node or read its keys
_ACCESS_KINDS = {"NetworkPolicy", "Role", "RoleBinding", "ClusterRole", "ClusterRoleBinding"}
_EXPOSING_FIELDS = ("type", "externalIPs", "loadBalancerSourceRanges")


@cluster_rule
def report_changed_objects(snapshot: ClusterSnapshot, pending: Pending) -> Iterator[FindingDraft]:
    """Report each changed object, with the remedy that restores it."""
    for change in snapshot.changed:
        if not has_own_rule(snapshot, change) and not _is_harmless_limit_increase(snapshot, change):
            yield report_change(snapshot, change)


def has_own_rule(snapshot: ClusterSnapshot, change: ChangedObject) -> bool:
    """Return whether a change is already reported as WL-ZERO or HELM-GONE."""
    if change.fields == (DELETED,):
        return snapshot.knows(change.kind)
    obj = snapshot.find(change.kind, change.namespace, change.name)
    return change.fields == ("replicas",) and obj is not None and obj.spec.get("replicas") == 0


def report_change(snapshot: ClusterSnapshot, change: ChangedObject) -> FindingDraft:
    """Return the finding about a changed object."""
    clause = describe_change(change, snapshot.now)
    if change.fields == (CREATED,):
        problem = f"{name_object(change)} is not part of any release"
    elif change.kind == RELEASE:
        problem = f"{name_object(change)} has a revision that bevel-tui did not deploy"
    else:
        problem = f"{name_object(change)} differs from release {change.release}"
    fields = [f"changed: {describe_field(change, path)}" for path in change.fields[:8]]
    return ClusterItem(snapshot.cluster, change.kind, change.namespace, change.name).report(
        "CHANGED",
        f"{problem} ({clause}).",
        advise_on_change(snapshot, change),
        facts=Facts(
            is_risky_change=_is_risky(change), problem=f"{problem}.", change=clause, changed_at=parse_time(change.when)
        ),
        evidence=(*fields, f"{change.by or 'somebody'} {change.when}".strip()),
    )


def _is_risky(change: ChangedObject) -> bool:
    """Return whether a change matters even while the ledger works, because it decides what runs or who has access."""
    if change.kind == "Service":
        return any(field.startswith(_EXPOSING_FIELDS) for field in change.fields)
    if change.kind in _ACCESS_KINDS:
        return bool(change.release) and _is_significant(change)
    return any(field.endswith(".image") for field in change.fields)


def advise_on_change(snapshot: ClusterSnapshot, change: ChangedObject) -> Remedy:
    """Return the remedy that undoes a change."""
    if instead := advise_instead_of_undo(snapshot, change):
        return instead
    if not change.release:
        text = "Ask the policy's owner to allow the ledger's connections or delete the policy."
    else:
        text = f"Undo the manual changes to release {change.release}" if _needs_helm(change) else "Undo the change"
        text += f", and restart the pods that use the {change.kind}." if find_consuming_pods(snapshot, change) else "."
    return Remedy(text, build_undo_command(snapshot, change))


def list_own_changes(cluster: ClusterSnapshot, release: str, pod: Pod) -> list[ChangedObject]:
    """Return the changes to a node's workload and configuration that can affect how it runs."""
    changes = _list_node_changes(cluster, pod.namespace or "", release, [pod]) if cluster.changed else ()
    return [change for change in changes if change.kind != "Service" and _is_suspect(cluster, change)]


def _is_suspect(cluster: ClusterSnapshot, change: ChangedObject) -> bool:
    is_ignored = has_own_rule(cluster, change) or _is_harmless_limit_increase(cluster, change)
    return _is_significant(change) and not is_ignored


def advise_instead_of_undo(snapshot: ClusterSnapshot, change: ChangedObject) -> Remedy | None:
    """Return the remedy for drift in one of our releases, or for one whose undoing would downgrade a node."""
    namespace = find_release_namespace(snapshot, change)
    if not change.is_drift and not _needs_helm(change):
        return None  # a repair leaves what we never set, and a patch removes only that
    remedy = advise_on_own_release(snapshot, namespace, change.release)
    if remedy or not change.release or not _needs_helm(change):
        return remedy
    return advise_on_newer_image(snapshot, namespace, change.release, change.revision)


def build_undo_command(snapshot: ClusterSnapshot, change: ChangedObject) -> ShellCommand:
    """Return the command that undoes a change which a repair leaves alone.

    For a policy that is not part of a release, the command only shows the policy, because somebody else owns it.
    """
    if not change.release:
        return kubectl(change.namespace, f"describe {change.kind.lower()} {change.name}")
    commands = _list_helm_commands(snapshot, change) if _needs_helm(change) else [_build_patch_command(change)]
    pods = find_consuming_pods(snapshot, change) or _find_stuck_pods(snapshot, change)
    if pods:
        commands.append(kubectl(change.namespace, f"delete pod {' '.join(pods)}"))
    return reduce(ShellCommand.and_then, commands)


def _list_helm_commands(snapshot: ClusterSnapshot, change: ChangedObject) -> list[ShellCommand]:
    """Return the commands that roll back a release, preceded by patches for its changed objects.

    The patches must come first, because Helm applies the whole release and fails on any object with a changed port.
    """
    namespace = find_release_namespace(snapshot, change)
    siblings = [one for one in snapshot.changed if (one.namespace, one.release) == (namespace, change.release)]
    changes = [change, *(sibling for sibling in siblings if sibling is not change and _needs_helm(sibling))]
    patches = [_build_patch_command(patched) for patched in changes if patched.undo]
    return [*patches, build_rollback(change.release, namespace, change.revision)]


def _needs_helm(change: ChangedObject) -> bool:
    return not change.undo or not all(field.endswith(ADDED) for field in change.fields)


def _build_patch_command(change: ChangedObject) -> ShellCommand:
    return kubectl(change.namespace, f"patch {change.kind.lower()} {change.name} --type=json -p {quoted(change.undo)}")


def describe_change(change: ChangedObject, now: float) -> str:
    """Describe a change, for example ``type: LoadBalancer -> ClusterIP, with kubectl-patch, 5 minutes ago``."""
    return ", ".join(filter(None, (describe_fields(change, is_brief=True), describe_provenance(change, now))))


def describe_provenance(change: ChangedObject, now: float) -> str:
    """Say how and when a change was made, as far as Kubernetes has recorded that: ``with kubectl, 5 minutes ago``."""
    return ", ".join(filter(None, (f"with {change.by}" if change.by else "", _describe_age(now, change.when))))


def list_suspects(
    snapshot: Snapshot, cluster: str, namespace: str, release: str, part: Literal["way", "node"]
) -> list[str]:
    """Return the finding IDs of the manual changes that could have broken part of a request path, newest first.

    `part` is ``node`` for the release's workload and its configuration, or ``way`` for the route from the gateway to
    that workload.
    """
    observed = snapshot.cluster(cluster)
    if observed is None or not observed.changed:
        return []
    pods = _list_release_pods(snapshot, observed, namespace, release)
    changes = [change for change in observed.changed if _selects_any(observed, change, pods)]
    if part == "node":
        changes += _list_node_changes(observed, namespace, release, pods)
    else:
        changes += _list_route_changes(snapshot, observed, namespace, release)
    suspects = [change for change in changes if _is_suspect(observed, change)]
    suspects.sort(key=lambda change: change.when, reverse=True)
    return list(dict.fromkeys(report_change(observed, change).id for change in suspects))


def _is_harmless_limit_increase(cluster: ClusterSnapshot, change: ChangedObject) -> bool:
    """Return whether a change only raises a workload's CPU or memory limits, and its pods could still be started."""
    for field in change.fields:
        before, after = (number(value) for value in change.values.get(field, ("", "")))
        if ".resources.limits." not in field or before is None or after is None or after < before:
            return False
    phases = {pod.phase for pod in _list_workload_pods(cluster, change)}
    return bool(change.fields) and phases == {"Running"}


def _list_node_changes(
    cluster: ClusterSnapshot, namespace: str, release: str, pods: Sequence[Pod]
) -> Iterator[ChangedObject]:
    mounted = {pair for pod in pods for pair in list_read_objects(pod)}
    for change in cluster.changed:
        is_read = change.release == release or (change.kind, change.name) in mounted
        if change.namespace == namespace and change.kind in _WORKLOAD_RELATED_KINDS and is_read:
            yield change


def _list_route_changes(
    snapshot: Snapshot, cluster: ClusterSnapshot, namespace: str, release: str
) -> Iterator[ChangedObject]:
    """Yield the changes to a node's routes and to its gateway."""
    endpoints = (endpoint for endpoint in snapshot.list_endpoints(cluster.cluster) if endpoint.gateway)
    gateways = {endpoint.gateway.partition("/")[0] for endpoint in endpoints if endpoint.service_namespace == namespace}
    gateway_pods = [pod for pod in cluster.of("Pod") if pod.namespace in gateways]
    for change in cluster.changed:
        if find_release_namespace(cluster, change) in gateways:
            if change.kind in _GATEWAY_KINDS or _selects_any(cluster, change, gateway_pods):
                yield change
        elif change.namespace == namespace and _is_on_route(change, release):
            yield change


def _is_on_route(change: ChangedObject, release: str) -> bool:
    """Return whether a change affects the route to a release's node.

    A node's routes may be in a separate release that is named after the node's release.
    """
    is_route_of_node = change.kind != "Service" and change.release.rpartition("-")[0] == release
    return change.kind in _ROUTING_KINDS and (change.release == release or is_route_of_node)


def _is_significant(change: ChangedObject) -> bool:
    """Return whether a change involves more than formatting, labels and purely informational annotations."""
    harmless = ("labels.",) if change.kind in _ROUTING_KINDS else ("labels.", "annotations.")
    return not all(field.startswith(harmless) or field.endswith(REFORMATTED) for field in change.fields)


def _selects_any(cluster: ClusterSnapshot, change: ChangedObject, pods: Sequence[Pod]) -> bool:
    """Return whether the changed object is a network policy that selects any of these pods."""
    policy = cluster.find(change.kind, change.namespace, change.name) if change.kind == "NetworkPolicy" else None
    if policy is None:
        return False
    selector = policy.spec.part("podSelector")
    return any(pod.namespace == change.namespace and matches_selector(selector, pod.labels) for pod in pods)


def _list_release_pods(snapshot: Snapshot, cluster: ClusterSnapshot, namespace: str, release: str) -> list[Pod]:
    steps = (step for network in snapshot.networks for step in network.steps if step.cluster == cluster.cluster)
    rendered = chain(*(step.renders for step in steps if (step.namespace, step.release) == (namespace, release)))
    return [pod for key in rendered if not key.startswith("Job/") for pod in index_pods(cluster).get(key, ())]


def find_release_namespace(snapshot: ClusterSnapshot, change: ChangedObject) -> str:
    """Return the namespace of a changed object or, for a cluster-scoped object, the namespace of its release."""
    return change.namespace or next((one.namespace for one in snapshot.releases if one.name == change.release), "")


def _find_stuck_pods(snapshot: ClusterSnapshot, change: ChangedObject) -> list[str]:
    """Return the names of a StatefulSet's pods that are not ready, and would keep the changed template after a
    rollback.
    """
    if change.kind != "StatefulSet" or not any(path.startswith("template.") for path in change.fields):
        return []
    return [pod.name for pod in _list_workload_pods(snapshot, change) if not pod.is_ready]


def _list_workload_pods(snapshot: ClusterSnapshot, change: ChangedObject) -> Sequence[Pod]:
    return index_pods(snapshot).get(f"{change.kind}/{change.namespace}/{change.name}", ())


def find_consuming_pods(snapshot: ClusterSnapshot, change: ChangedObject) -> list[str]:
    """Return the names of the pods that use a changed ConfigMap or Secret.

    These pods need a restart, because most containers read their configuration only at startup.
    """
    pods = (pod for pod in snapshot.of("Pod") if pod.namespace == change.namespace and not pod.has_ended)
    return [pod.name for pod in pods if (change.kind, change.name) in list_read_objects(pod)]


def list_read_objects(pod: Pod) -> Iterator[tuple[str, str]]:
    """Yield ``(kind, name)`` for each object that a pod mounts or imports with ``envFrom``."""
    yield from list_mounted_objects(pod)
    for container in pod.pod_spec.containers:
        for source in container.parts("envFrom"):
            for field, kind in (("configMapRef", "ConfigMap"), ("secretRef", "Secret")):
                if field in source:
                    yield kind, source.text(field, "name")


def _describe_age(now: float, when: str) -> str:
    then = parse_time(when)
    return "" if then is None else describe_age(now - then)
