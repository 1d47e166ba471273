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
from bevel_tui.records.snapshot import ClusterSnapshot, NetworkFacts, Snapshot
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


def list_network_claims(snapshot: Snapshot, network: NetworkFacts) -> list[DeletedClaim]:
    """Return the deleted claims in a network's namespaces."""
    claims = (one for cluster in snapshot.clusters for one in list_deleted_claims(cluster))
    return [one for one in claims if one.claim.namespace in network.namespaces.get(one.cluster, ())]


def advise_on_claims(snapshot: Snapshot, claims: Sequence[DeletedClaim]) -> Remedy:
    """Return the remedy that saves the claims' data."""
    owners = (network.name for network in snapshot.networks if claims[0] in list_network_claims(snapshot, network))
    return advise_on_rescue(claims, next(owners, ""), lambda cluster: find_access(snapshot, cluster, None))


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
