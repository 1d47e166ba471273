"""Select the objects to back up: those created by Jobs or by bevel-tui, which charts cannot recreate with the same
content.
"""

from __future__ import annotations

from collections.abc import Collection
from datetime import UTC, datetime

from bevel_tui.backup.backup_file import Backup
from bevel_tui.network.model import Organization
from bevel_tui.operations.object_parts import select_fields
from bevel_tui.plan.decide.gate import loss_gate
from bevel_tui.plan.decide.moves.placement_rules import describe_outdated_source
from bevel_tui.plan.decide.proposal import Proposal
from bevel_tui.plan.observed.cluster_identities import MOVED_TO, format_successor
from bevel_tui.plan.observed.irreplaceable_objects import select_irreplaceable
from bevel_tui.plan.observed.placement import Standing
from bevel_tui.records.commands import DEPLOY, next_command
from bevel_tui.records.errors import BevelError, Code
from bevel_tui.records.labels import HOME, PART_OF, RESTORED, RESTORED_FROM
from bevel_tui.records.link_tests import LINK_TEST
from bevel_tui.records.network_record import CREATED
from bevel_tui.records.objects import KubeObject, MutableObject
from bevel_tui.records.remedy import advise
from bevel_tui.text.shell import quoted

_FIELDS = ("apiVersion", "kind", "type", "data", "binaryData", "immutable")
#: prefixes of annotations to omit, because kubectl, Helm or bevel-tui will set them again
_OMITTED_ANNOTATIONS = (
    "kubectl.kubernetes.io/",
    "meta.helm.sh/",
    "bevel-tui.dev/owed",
    RESTORED,
    RESTORED_FROM,
    LINK_TEST,
)


def select_backup(org: Organization, proposal: Proposal, retired_contexts: Collection[str] = ()) -> Backup:
    """Return a backup of the organization's objects.

    Raises BevelError if the organization has no keys, or if its cluster is not the one on record. A cluster that the
    network has left is only accepted if its context is in `retired_contexts`.
    """
    loss_gate.enforce(refusal for refusal in proposal.refusals if refusal.effect.cluster == org.cluster)
    network = proposal.network
    running = proposal.running
    content = proposal.namespace_of(org)
    namespace = content.name
    context = running.clusters[org.cluster].context
    standing = running.placement.standings[org.cluster]
    if standing.standing in (Standing.RETIRED, Standing.DROPPED) and context not in retired_contexts:
        loss_gate.enforce(loss_gate.evaluate([describe_outdated_source(standing)]))
    home = content.manifest
    secrets = content.secrets
    maps = running.list(org.cluster, "v1", "ConfigMap", namespace)
    records = running.list(org.cluster, "v1", "ConfigMap", HOME, labels=f"{PART_OF}={network.name}")
    saved_objects = list(select_irreplaceable(map(KubeObject, (*secrets, *maps)), proposal.plan.steps))
    if home is None or not any(obj.kind == "Secret" for obj in saved_objects):
        if any(f"{CREATED}{org.name}" in KubeObject(record).labels for record in records):
            raise BevelError(
                Code.STEP_FAILED,
                f"The keys of {org.name} are missing from namespace {namespace} in cluster {org.cluster}.",
                remedy=advise(
                    "Restore an earlier backup: ",
                    next_command(f"restore FILE --key KEY-FILE --context {quoted(context)}"),
                ),
            )
        message = f"Namespace {namespace} in cluster {org.cluster} contains no keys: {org.name} is not deployed there."
        raise BevelError(Code.USAGE, message, remedy=advise("Deploy the network first: ", DEPLOY))
    saved_records = [_strip_object(KubeObject(record)) for record in records]
    if standing.standing is Standing.RETIRED and standing.rival is not None:  # the cluster may lack its own mark
        for record in saved_records:
            record["metadata"].setdefault("annotations", {})[MOVED_TO] = format_successor(standing.rival)
    return Backup(
        network=network.name,
        organization=org.name,
        cluster=org.cluster,
        context=context,
        taken=datetime.fromtimestamp(running.time, UTC).strftime("%Y-%m-%dT%H:%M:%SZ"),
        objects=(*(_strip_object(KubeObject(obj)) for obj in (home, *saved_objects)), *saved_records),
    )


def _strip_object(obj: KubeObject) -> MutableObject:
    """Return the object without the fields that would prevent creating it in another cluster."""
    meta = select_fields(obj.meta, "name", "namespace", "labels")
    annotations = {key: text for key, text in obj.annotations.items() if not key.startswith(_OMITTED_ANNOTATIONS)}
    if annotations:
        meta["annotations"] = annotations
    return {**select_fields(obj, *_FIELDS), "metadata": meta}
