"""Select the objects for a backup: those of Jobs and bevel-tui that charts would not create again with the same
content."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Sequence
from datetime import UTC, datetime

from bevel_tui.network.model import Organization
from bevel_tui.operations.backup.backup_file import Backup
from bevel_tui.operations.backup.decide.completeness import produced_objects
from bevel_tui.operations.backup.decide.restore_conflicts import is_of_controller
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
#: prefixes of annotations that are left out, because kubectl, Helm or bevel-tui write them again
_THEIRS = ("kubectl.kubernetes.io/", "meta.helm.sh/", "bevel-tui.dev/owed", RESTORED)
_TYPES = frozenset({"helm.sh/release.v1", "kubernetes.io/service-account-token"})
_MADE_AGAIN = frozenset({"kube-root-ca.crt", "openshift-service-ca.crt"})


def _list_recreated_objects(step: Step) -> Iterator[tuple[str, str | None, str]]:
    """Kind, namespace and name of the objects that a deployment creates again with the same content.

    These are the objects that charts render, because scripts may have replaced them without Helm's labels. Secrets
    from the preset (a registry's login, Vault's token) belong to them too, because the preset's owner has their
    values.
    """
    if isinstance(step, SecretStep):
        yield "Secret", step.namespace, step.name
    elif isinstance(step, ReleaseStep):
        for item in step.expects:
            yield item.ref.kind, item.ref.namespace, item.ref.name


def select_backup(org: Organization, proposal: Proposal) -> Backup:
    """The objects of an organization. Raises BevelError if it has no keys, or if its cluster is not the recorded one."""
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
        if _is_of_system(obj) or (obj.kind, obj.namespace, obj.name) in recreated:
            continue
        if obj.name in needed or not is_of_controller(obj):
            yield obj


def _is_of_system(obj: KubeObject) -> bool:
    """Whether Helm or the cluster itself writes the object."""
    return obj.text("type") in _TYPES or obj.name in _MADE_AGAIN or obj.labels.get(MANAGED_BY) == "Helm"


def _strip_object(obj: KubeObject) -> MutableObject:
    """An object without the fields that would prevent its creation in another cluster."""
    meta = select_fields(obj.meta, "name", "namespace", "labels")
    annotations = {key: text for key, text in obj.annotations.items() if not key.startswith(_THEIRS)}
    if annotations:
        meta["annotations"] = annotations
    return {**select_fields(obj, *_FIELDS), "metadata": meta}
