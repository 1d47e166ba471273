"""Determine the permissions that a run needs for bevel-tui's writes and watches, and for Helm's writes.

This module performs no I/O. The denied permissions come from the observed state, through the `MissingPermissions`
query.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Mapping
from itertools import product

from bevel_tui.kubernetes_objects.kinds import known_resource
from bevel_tui.network.model import Network
from bevel_tui.plan.chart_manifests import manifests
from bevel_tui.plan.decide.decision import Decision, will_change
from bevel_tui.plan.decide.proposal import Additions, DecidedProposal
from bevel_tui.plan.observed.observed_state import ObservedState, apply_to_each
from bevel_tui.plan.observed.rbac import (
    MissingPermissions,
    Permission,
    describe_needs,
    find_probe_namespace,
    list_job_permissions,
)
from bevel_tui.plan.removal_order import cluster_of, step_object
from bevel_tui.plan.step_queries import list_rendered
from bevel_tui.records.commands import ANY_PRESET, ShellCommand, bevel_tui_command
from bevel_tui.records.errors import BevelError, Code
from bevel_tui.records.events import Notice
from bevel_tui.records.labels import HOME
from bevel_tui.records.remedy import join_advice
from bevel_tui.records.steps import (
    AddressStep,
    CheckStep,
    DnsStep,
    KeysStep,
    NamespaceStep,
    ObjectRef,
    PasswordsStep,
    ReleaseStep,
    Step,
)

_WRITE = ("get", "list", "create", "patch", "delete")
_WATCH = ("get", "list", "watch")
_WATCHED = ("Pod", "Event", "Job", "StatefulSet", "PersistentVolumeClaim", "Secret", "ConfigMap")
CREATE_NAMESPACES = Permission(None, "", "namespaces", "create")
_FOR_RECORDS = (
    *(Permission(HOME, "", "configmaps", verb) for verb in ("get", "list", "create", "update")),
    *(Permission(HOME, "coordination.k8s.io", "leases", verb) for verb in ("get", "create", "update", "delete")),
)
_VERSION = {"Job": "batch/v1", "StatefulSet": "apps/v1"}


def needed_permissions(steps: Iterable[Step], decisions: Mapping[str, Decision]) -> dict[str, set[Permission]]:
    """Return the permissions required by the steps that change something, by cluster."""
    steps = tuple(steps)
    changing = [step for step in steps if will_change(step, decisions)]
    permissions: dict[str, set[Permission]] = {}
    for step in changing:
        permissions.setdefault(cluster_of(step), set(_FOR_RECORDS)).update(_permissions_of(step))
    for step in steps:
        if isinstance(step, AddressStep) and step.managed and step.cluster in permissions:
            permissions[step.cluster].update(_permissions_on_gateway(step, changing))
    return permissions


def _permissions_on_gateway(gateway: AddressStep, changing: Iterable[Step]) -> Iterator[Permission]:
    """Yield the permissions to read the gateway Service's address and to update its external-dns annotation.

    These are needed for an existing gateway too.
    """
    if gateway.address is None:
        yield from _permissions_on(gateway.service, _WATCH)
    if any(isinstance(s, DnsStep) and (s.address_step, s.mode) == (gateway.id, "external-dns") for s in changing):
        yield from _permissions_on(gateway.annotated_service, ("get", "update"))


def _permissions_of(step: Step) -> Iterator[Permission]:
    if isinstance(step, NamespaceStep):
        yield CREATE_NAMESPACES
    elif isinstance(step, ReleaseStep):
        for ref in list_rendered(step):
            yield from _permissions_on(ref, _WRITE)
        # Helm stores its records in Secrets, and the engine watches them.
        yield from _permissions_on(ObjectRef("v1", "Secret", "", step.namespace), ("update", *_WRITE))
        for kind in _WATCHED:
            yield from _permissions_on(ObjectRef(_VERSION.get(kind, "v1"), kind, "", step.namespace), _WATCH)
        yield Permission(step.namespace, "", "pods/log", "get")
        yield from _permissions_in_roles(step)
    elif (own_object := step_object(step)) is not None:
        is_permanent = isinstance(step, KeysStep) and not isinstance(step, PasswordsStep)
        yield from _permissions_on(own_object, ("get", "create") if is_permanent else ("get", "create", "update"))


def _permissions_in_roles(step: ReleaseStep) -> Iterator[Permission]:
    """Yield the permissions that the release's Roles grant, since users can only grant permissions that they have."""
    if step.origin == "gateways" or not list_rendered(step, "Role"):
        return
    for manifest in manifests(step):
        for rule in manifest.get("rules") or () if manifest["kind"] == "Role" else ():
            for group, resource, verb in product(rule["apiGroups"], rule["resources"], rule["verbs"]):
                yield Permission(step.namespace, group, resource, verb)


def _permissions_on(ref: ObjectRef, verbs: Iterable[str]) -> Iterator[Permission]:
    resource = known_resource(ref.api_version, ref.kind)
    # The plural of an unknown kind is nearly always its lowercase name plus "s". If the guess is wrong, the access
    # review is only denied for users who are missing most permissions anyway.
    plural = resource.plural if resource is not None else f"{ref.kind.lower()}s"
    group = ref.api_version.rpartition("/")[0]
    namespace = ref.namespace if resource is None or resource.namespaced else None
    yield from (Permission(namespace, group, plural, verb) for verb in verbs)


def check_deploy_permissions(proposal: DecidedProposal) -> Additions:
    """Reject the proposal if the user is missing permissions for its changes, listing every missing one.

    If the proposal is accepted, add a notice for each cluster where the final checks cannot start a pod. That is not a
    reason to reject it, because the network works without those checks.
    """
    missing_permissions: list[str] = []
    commands: list[ShellCommand] = []
    alternatives: dict[str, None] = {}
    changing = needed_permissions(proposal.plan.steps, proposal.decisions)
    for cluster, denied in _find_denied(proposal.running, changing).items():
        if denied:
            missing_permissions += [f"cluster {cluster}: {line}" for line in describe_needs(denied)]
            commands.append(bevel_tui_command(ANY_PRESET, f"doctor --roles {cluster} > {cluster}-roles.yaml"))
            alternatives |= dict.fromkeys(_list_alternatives(proposal.network, cluster, denied))
    if missing_permissions:
        remedy = "Generate the roles and ask the cluster administrator to apply them: " + join_advice(" && ", commands)
        error = BevelError(
            Code.ACCESS_DENIED,
            "You do not have the permissions required for this deployment. Nothing was changed.",
            details=tuple(missing_permissions),
            remedy=join_advice(" ", (*alternatives, remedy)),
        )
        return Additions(rejection=error)
    if not changing or not proposal.command.checks_inside:
        return Additions()
    checked = [step.cluster for step in proposal.plan.steps if isinstance(step, CheckStep) and step.managed]
    return Additions(notices=list(_describe_skipped_checks(proposal, checked)))


def _find_denied(
    running: ObservedState, needs: Mapping[str, Iterable[Permission]]
) -> dict[str, tuple[Permission, ...]]:
    questions = [MissingPermissions(cluster, frozenset(own_needs)) for cluster, own_needs in needs.items()]
    return dict(zip(needs, apply_to_each(running.answer, questions), strict=True))


def _list_alternatives(network: Network, name: str, denied: Iterable[Permission]) -> Iterator[str]:
    """Yield hints about preset settings that would avoid some of the denied permissions."""
    cluster = next((cluster for cluster in network.clusters if cluster.name == name), None)
    if cluster is None:  # the network is leaving this cluster
        return
    gateway = cluster.existing_gateway
    cluster_wide = {need.resource for need in denied if need.namespace is None}
    if "storageclasses" in cluster_wide and cluster.storage.provisioner is not None:
        yield "With clusters[].storage.class instead of a provisioner, a new network creates no StorageClass."
    if "clusterroles" in cluster_wide and gateway is None:
        yield "With clusters[].existing_gateway, no gateway is installed."
    if "clusterrolebindings" in cluster_wide and network.vault is not None and network.vault.auth_delegator == "create":
        yield "With vault.auth_delegator: existing, no ClusterRoleBinding is created for Vault."
    if gateway is not None and gateway.address is None and any(need.namespace == gateway.namespace for need in denied):
        yield "With clusters[].existing_gateway.address, the gateway's Service is not read."


def _describe_skipped_checks(proposal: DecidedProposal, clusters: Iterable[str]) -> list[Notice]:
    network = proposal.network
    places = {name: find_probe_namespace(network, name) for name in clusters if network.probe.pods}
    needs = {name: list_job_permissions(namespace) for name, namespace in places.items() if namespace is not None}
    return [
        Notice(
            cluster=cluster,
            text=f"bevel-tui will not test connections from inside cluster {cluster}, because you do not have "
            f"permission to start a pod there ({'; '.join(describe_needs(denied))}).",
        )
        for cluster, denied in _find_denied(proposal.running, needs).items()
        if denied
    ]
