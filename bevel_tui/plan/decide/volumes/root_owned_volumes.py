"""Warn about volumes that a node can no longer write to once it stops running as root.

Kubernetes changes the group of a volume's files to the pod's ``fsGroup``, but not for every volume type. This is only a
warning, because the user may already have changed the owner.
"""

from __future__ import annotations

from collections.abc import Iterator

from bevel_tui.plan.decide.proposal import PlannedProposal
from bevel_tui.plan.pod_settings import has_restricted_pods
from bevel_tui.platforms.common.organizations import namespace_of
from bevel_tui.records.errors import BevelError
from bevel_tui.records.events import Notice
from bevel_tui.records.objects import KubeObject

#: Kubernetes does not apply the pod's ``fsGroup`` to these volume types
_TYPES_WITHOUT_GROUP = ("hostPath", "nfs")


def warn_about_root_owned_volumes(proposal: PlannedProposal) -> Iterator[Notice]:
    """Yield a notice for each cluster with volumes that a node cannot write to once it stops running as root."""
    former_state = proposal.former_state
    network = proposal.network
    if former_state is None or has_restricted_pods(former_state.applied) or not has_restricted_pods(network):
        return
    for name in proposal.running.clusters:
        folders = _list_folders(proposal, name)
        if folders:
            text = (
                f"The nodes in cluster {name} will stop running as root, but Kubernetes does not change the owner of the files in "
                f"{', '.join(folders)}. If a node fails with 'permission denied', run `chown -R 1000:1000` on its directory."
            )
            yield Notice(level="warning", cluster=name, text=text)


def _list_folders(proposal: PlannedProposal, cluster: str) -> list[str]:
    namespaces = {namespace_of(proposal.network, org) for org in proposal.own_organizations if org.cluster == cluster}
    try:
        volumes = map(KubeObject, proposal.running.list(cluster, "v1", "PersistentVolume"))
    except BevelError:
        return []
    specs = [volume.spec for volume in volumes if volume.spec.text("claimRef", "namespace") in namespaces]
    return sorted(spec.text(kind, "path") for spec in specs for kind in _TYPES_WITHOUT_GROUP if kind in spec)
