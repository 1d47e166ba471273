"""Select the objects to back up: those created by Jobs or by bevel-tui, which charts cannot recreate with the same
content.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Sequence
from datetime import UTC, datetime

from bevel_tui.network.model import Organization
from bevel_tui.operations.backup.backup_file import Backup
from bevel_tui.operations.backup.decide.completeness import produced_objects
from bevel_tui.operations.backup.decide.restore_conflicts import is_controller_managed
from bevel_tui.operations.object_parts import select_fields
from bevel_tui.plan.decide import loss_gate
from bevel_tui.plan.decide.proposal import Proposal
from bevel_tui.records.errors import BevelError, Code
from bevel_tui.records.labels import HOME, MANAGED_BY, PART_OF, RESTORED
from bevel_tui.records.network_record import CREATED
from bevel_tui.records.objects import KubeObject, MutableObject
from bevel_tui.records.steps import ReleaseStep, SecretStep, Step
from bevel_tui.records.text.shell import quoted

_FIELDS = ("apiVersion", "kind", "type", "data", "binaryData", "immutable")
#: prefixes of annotations to omit, because kubectl, Helm or bevel-tui will set them again
_OMITTED_ANNOTATIONS = ("kubectl.kubernetes.io/", "meta.helm.sh/", "bevel-tui.dev/owed", RESTORED)
_SYSTEM_SECRET_TYPES = frozenset({"helm.sh/release.v1", "kubernetes.io/service-account-token"})
_SYSTEM_CONFIG_MAPS = frozenset({"kube-root-ca.crt", "openshift-service-ca.crt"})


def _list_recreated_objects(step: Step) -> Iterator[tuple[str, str | None, str]]:
    """Yield the kind, namespace and name of each object that a deployment recreates with the same content.

    This includes everything the charts render. These objects are matched by name, because scripts may have replaced
    them and dropped Helm's labels. It also includes the Secrets defined in the preset (registry credentials and the
    Vault token), because the preset's owner has their values.
    """
    if isinstance(step, SecretStep):
        yield "Secret", step.namespace, step.name
    elif isinstance(step, ReleaseStep):
        for item in step.expects:
            yield item.ref.kind, item.ref.namespace, item.ref.name


def select_backup(org: Organization, proposal: Proposal) -> Backup:
    """Return a backup of the organization's objects.

    Raises BevelError if the organization has no keys, or if its cluster is not the one on record.
    """
    loss_gate.enforce(refusal for refusal in proposal.refusals if refusal.effect.cluster == org.cluster)
    network = proposal.network
    running = proposal.running
    content = proposal.namespace_of(org)
    namespace = content.name
    context = running.clusters[org.cluster].context
    home = content.manifest
    secrets = content.secrets
    maps = running.list(org.cluster, "v1", "ConfigMap", namespace)
    records = running.list(org.cluster, "v1", "ConfigMap", HOME, labels=f"{PART_OF}={network.name}")
    saved_objects = list(_select_irreplaceable(map(KubeObject, (*secrets, *maps)), org, proposal.plan.steps))
    if home is None or not any(obj.kind == "Secret" for obj in saved_objects):
        if any(f"{CREATED}{org.name}" in KubeObject(record).labels for record in records):
            raise BevelError(
                Code.STEP_FAILED,
                f"The keys of {org.name} are missing from namespace {namespace} in cluster {org.cluster}.",
                remedy=f"Restore an earlier backup: bevel-tui restore FILE --key KEY-FILE --context {quoted(context)}",
            )
        message = f"Namespace {namespace} in cluster {org.cluster} contains no keys: {org.name} is not deployed there."
        raise BevelError(Code.USAGE, message, remedy="Deploy the network first: bevel-tui deploy --preset FILE")
    return Backup(
        network=network.name,
        organization=org.name,
        cluster=org.cluster,
        context=context,
        taken=datetime.fromtimestamp(running.time, UTC).strftime("%Y-%m-%dT%H:%M:%SZ"),
        objects=tuple(_strip_object(KubeObject(obj)) for obj in (home, *saved_objects, *records)),
    )


def _select_irreplaceable(
    objects: Iterable[KubeObject], org: Organization, steps: Sequence[Step]
) -> Iterator[KubeObject]:
    recreated = {ref for step in steps for ref in _list_recreated_objects(step)}
    needed = {item.ref.name for item in produced_objects(step for step in steps if step.organization == org.name)}
    for obj in objects:
        if _is_system_object(obj) or (obj.kind, obj.namespace, obj.name) in recreated:
            continue
        if obj.name in needed or not is_controller_managed(obj):
            yield obj


def _is_system_object(obj: KubeObject) -> bool:
    """Return whether the object is managed by Helm or by the cluster itself."""
    return (
        obj.text("type") in _SYSTEM_SECRET_TYPES
        or obj.name in _SYSTEM_CONFIG_MAPS
        or obj.labels.get(MANAGED_BY) == "Helm"
    )


def _strip_object(obj: KubeObject) -> MutableObject:
    """Return the object without the fields that would prevent creating it in another cluster."""
    meta = select_fields(obj.meta, "name", "namespace", "labels")
    annotations = {key: text for key, text in obj.annotations.items() if not key.startswith(_OMITTED_ANNOTATIONS)}
    if annotations:
        meta["annotations"] = annotations
    return {**select_fields(obj, *_FIELDS), "metadata": meta}
