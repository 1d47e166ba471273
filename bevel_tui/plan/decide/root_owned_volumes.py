"""A warning about volumes whose files a node cannot write when it stops running as root.

Kubernetes gives the files of a volume to the pod's ``fsGroup``, but not for all types. It is no refusal, because the
user may have changed the owner already.
"""

from __future__ import annotations

from collections.abc import Iterator

from bevel_tui.plan.decide.proposal import Proposal
from bevel_tui.plan.pod_settings import has_restricted_pods
from bevel_tui.platforms.common.organizations import namespace_of
from bevel_tui.records.errors import BevelError
from bevel_tui.records.events import Notice
from bevel_tui.records.objects import KubeObject

#: Kubernetes does not give the files of these volumes to the pod's ``fsGroup``
_TYPES_WITHOUT_GROUP = ("hostPath", "nfs")


def warn_of_root_owned_volumes(proposal: Proposal) -> Iterator[Notice]:
    """Yield a notice for each cluster with volumes that a node cannot write when it stops running as root."""
    former_state = proposal.former_state
    network = proposal.network
    if former_state is None or has_restricted_pods(former_state.applied) or not has_restricted_pods(network):
        return
    for name in proposal.running.clusters:
        folders = _list_folders(proposal, name)
        if folders:
            text = (
                f"The nodes in cluster {name} will stop running as root, but Kubernetes does not give them the files in "
                f"{', '.join(folders)}. When a node fails with 'permission denied', run `chown -R 1000:1000` on its folder."
            )
            yield Notice(level="warning", cluster=name, text=text)


def _list_folders(proposal: Proposal, cluster: str) -> list[str]:
    namespaces = {namespace_of(proposal.network, org) for org in proposal.own_organizations if org.cluster == cluster}
    try:
        volumes = map(KubeObject, proposal.running.list(cluster, "v1", "PersistentVolume"))
    except BevelError:
        return []
    specs = [volume.spec for volume in volumes if volume.spec.text("claimRef", "namespace") in namespaces]
    return sorted(spec.text(kind, "path") for spec in specs for kind in _TYPES_WITHOUT_GROUP if kind in spec)
