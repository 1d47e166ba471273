"""Apply a pure rule about one cluster to a cluster in memory."""

from bevel_tui.clusters.connected_cluster import ConnectedCluster
from bevel_tui.clusters.observe import evaluate
from bevel_tui.operations.deploy.readers.step_readers import unpack_record
from bevel_tui.plan.observed.cluster_view import ObservedClusterView
from bevel_tui.plan.observed.observed_state import ObservedState
from bevel_tui.plan.observed.step_questions import UnpackedRecord


async def apply_rule(cluster, rule):
    clusters = {"east": ConnectedCluster("east", "east", None, cluster)}
    return await evaluate(
        lambda now: rule(ObservedClusterView(now, "east")), ObservedState(""), clusters, {UnpackedRecord: unpack_record}
    )
