"""Track the database format of a node's volume, which is chosen when the node first starts.

Later presets don't reveal it, so an annotation on the claim preserves it, as `volume_marks` does for images.
"""

from __future__ import annotations

from bevel_tui.kubernetes_objects import volume_marks
from bevel_tui.plan.chart_manifests import manifests
from bevel_tui.plan.observed.node_volumes import NodeVolume
from bevel_tui.platforms.common.volumes import StorageFormat
from bevel_tui.platforms.registry import platform
from bevel_tui.records.network import Network
from bevel_tui.records.objects import KubeObject, Pod, Workload
from bevel_tui.records.steps import ReleaseStep

#: backups save all annotations that start with the name of the volume's mark
ANNOTATION = f"{volume_marks.ANNOTATION}.format"


def plan_format(network: Network, step: ReleaseStep, workload: str) -> StorageFormat | None:
    """Return the format that a release configures for one of its StatefulSets, or None if that is unknown."""
    read = platform(network.platform.type).read_storage_format
    if read is None:
        return None
    for planned in map(Workload, manifests(step)):
        if (planned.kind, planned.name) == ("StatefulSet", workload):
            return read(planned.pod_spec, step.patches)
    return None


def read_format(network: Network, volume: NodeVolume, former_step: ReleaseStep | None) -> str:
    """Return the name of a volume's format, or "" if it is unknown.

    `former_step` is the node's release in the last deployment, if that deployment succeeded.
    """
    read = platform(network.platform.type).read_storage_format
    stored = KubeObject(volume.claim).annotations.get(ANNOTATION, "")
    pod = Pod(volume.pod)
    if read is None:
        return ""
    if pod.is_ready:
        configured = read(pod.pod_spec, (former_step or volume.step).patches)
        if configured and configured.is_explicit and stored not in configured.detected:
            return configured.name  # the node would not be ready with another format
    else:
        configured = plan_format(network, former_step, volume.workload) if former_step else None
    return stored or (configured.name if configured else "")
