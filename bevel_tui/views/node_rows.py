"""The ledger nodes of a snapshot as rows of a table, each with the workload whose logs and events belong to it."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from dataclasses import dataclass

from bevel_tui.records.findings import Diagnosis
from bevel_tui.records.objects import Object, get_spec, get_status
from bevel_tui.records.snapshot import Snapshot
from bevel_tui.views.network_drawings import list_running_nodes
from bevel_tui.views.objects import Subject, find_pods
from bevel_tui.views.overview import OrganizationRow, Overview


@dataclass(frozen=True, slots=True)
class NodeRow:
    """A node by the name of its release. With several channels, `height` is the highest and `peers` the lowest figure."""

    name: str
    organization: OrganizationRow
    state: str
    version: str
    height: int | None
    peers: int | None
    restarts: int | None
    workload: Subject | None

    @property
    def key(self) -> str:
        """What tells the row from all others."""
        place = self.organization.place
        return f"{place.cluster} {place.network} {place.organization} {self.name}"


def list_node_rows(snapshot: Snapshot, overview: Overview, diagnosis: Diagnosis) -> Iterator[NodeRow]:
    """The nodes of all organizations, in the order of the overview."""
    networks = {network.name: network for network in snapshot.networks}
    for row in (row for cluster in overview.clusters for row in cluster.organizations):
        place = row.place
        for release, node in list_running_nodes(snapshot, row, diagnosis):
            figures = [
                each
                for each in snapshot.ledgers
                if (each.cluster, each.organization, each.node) == (place.cluster, place.organization, release)
                and each.network in {"", place.network}
            ]
            workloads = [
                Subject(place.cluster, *key.split("/", 2))
                for step in networks[place.network].steps
                if (step.cluster, step.organization, step.release) == (place.cluster, place.organization, release)
                for key in step.renders
                if key.startswith(("StatefulSet/", "Deployment/"))
            ]
            workload = workloads[0] if workloads else None
            pods = find_pods(snapshot, workload) if workload else []
            statuses = [status for pod in pods for status in get_status(pod).get("containerStatuses") or ()]
            yield NodeRow(
                release,
                row,
                node.state,
                _read_version(pods, networks[place.network].platform, node.role),
                max((each.height for each in figures if each.height is not None), default=None),
                min((each.peers for each in figures if each.peers is not None), default=None),
                sum(int(status.get("restartCount") or 0) for status in statuses) if pods else None,
                workload,
            )


def _read_version(pods: Sequence[Object], platform: str, role: str) -> str:
    """The tag of the node's image. Its pod also has helpers, whose images are not named after the ledger and the role."""
    images = [
        str(container.get("image", "")).partition("@")[0].rpartition("/")[2]
        for pod in pods
        for container in get_spec(pod).get("containers") or ()
    ]
    ledger = platform.partition("-")[0]
    image = max(images, key=lambda name: (ledger in name, f"-{role.lower()}" in name), default="")
    return image.partition(":")[2]
