"""Find the deleted claims in a snapshot, and keep findings from suggesting a stop of the pods that hold them.

Rules don't have to know about such claims, because `hold_back_stops` looks at the commands of every finished remedy.
"""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from dataclasses import replace

from bevel_tui.diagnosis.finding import find_access
from bevel_tui.diagnosis.indexes import cache_in_snapshot
from bevel_tui.kubernetes_objects.deleted_claims import (
    CLAIM,
    DeletedClaim,
    advise_on_rescue,
    find_deleted_claim,
    list_held_claims,
    select_endangered,
)
from bevel_tui.records.findings import FindingDraft
from bevel_tui.records.objects import KubeObject
from bevel_tui.records.remedy import Remedy
from bevel_tui.records.snapshot import ClusterSnapshot, Snapshot
from bevel_tui.records.steps import ObjectRef


@cache_in_snapshot
def list_deleted_claims(cluster: ClusterSnapshot) -> tuple[DeletedClaim, ...]:
    """Return the claims that are being deleted while a pod holds them."""
    if not any(claim.is_being_deleted for claim in cluster.of(CLAIM)):
        return ()

    def look_up(ref: ObjectRef) -> KubeObject | None:
        found = cluster.find(ref.kind, ref.namespace, ref.name)
        return KubeObject() if found is None and not cluster.knows(ref.kind) else found

    held = ((pod, look_up(ref) or KubeObject()) for pod in cluster.of("Pod") for ref in list_held_claims(pod))
    found = (find_deleted_claim(cluster.cluster, pod, claim, look_up) for pod, claim in held)
    return tuple(one for one in found if one is not None)


def group_by_network(snapshot: Snapshot) -> dict[str, list[DeletedClaim]]:
    """Return the deleted claims in the watched namespaces, by the name of their network, which is "" if it is unknown."""
    groups: dict[str, list[DeletedClaim]] = {}
    for cluster in snapshot.clusters:
        for one in list_deleted_claims(cluster):
            if cluster.covers(one.claim.namespace):
                groups.setdefault(_name_network(snapshot, one), []).append(one)
    return groups


def _name_network(snapshot: Snapshot, deleted: DeletedClaim) -> str:
    owners = (one for one in snapshot.networks if deleted.claim.namespace in one.namespaces.get(deleted.cluster, ()))
    return next((network.name for network in owners), "")


def advise_on_claims(snapshot: Snapshot, claims: Sequence[DeletedClaim]) -> Remedy:
    """Return the remedy that saves the data of one network's claims."""
    return advise_on_rescue(claims, _name_network(snapshot, claims[0]), lambda name: find_access(snapshot, name, None))


def hold_back_stops(snapshot: Snapshot, findings: Iterable[FindingDraft]) -> list[FindingDraft]:
    """Replace each remedy that would stop a pod with a deleted claim. It returns once the volume has a new claim."""
    claims = [one for cluster in snapshot.clusters for one in list_deleted_claims(cluster)]
    if not claims:
        return list(findings)
    held_back = []
    for finding in findings:
        endangered = select_endangered(finding.advice, claims)
        if endangered:
            warning = f"Do not restart {endangered[0].pod.name} yet, because its claim is being deleted. "
            held_back.append(replace(finding, remedies=(warning + advise_on_claims(snapshot, endangered),)))
        else:
            held_back.append(finding)
    return held_back
