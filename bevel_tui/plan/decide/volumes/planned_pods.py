"""Find the pod in which a release will mount a volume, so that a pod that fills the volume can run in the same place."""

from __future__ import annotations

from bevel_tui.kubernetes_objects.volume_marks import is_claim_of
from bevel_tui.plan.chart_manifests import manifests
from bevel_tui.plan.observed.data_origins import list_mounted_claims
from bevel_tui.records.objects import Object, Workload
from bevel_tui.records.steps import ReleaseStep


def find_planned_pod(step: ReleaseStep, claim: str) -> Object:
    """Return the spec of the release's pod that mounts a claim, or an empty one if there is no such pod."""
    for workload in map(Workload, manifests(step)):
        is_from_template = bool(workload.claim_templates) and is_claim_of(claim, workload.name)
        if is_from_template or claim in list_mounted_claims(workload.pod_spec):
            return workload.pod_spec.json
    return {}
