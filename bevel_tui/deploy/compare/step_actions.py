"""Only for `bundle_export`, until it uses `deploy.decide.step_actions`."""

from bevel_tui.clusters.cached_cluster import CachedCluster
from bevel_tui.clusters.observe import evaluate_in
from bevel_tui.deploy.decide import step_actions
from bevel_tui.deploy.decide.cluster_view import ClusterView
from bevel_tui.records.steps import ReleaseStep


async def inspect_objects(observed: CachedCluster, step: ReleaseStep) -> tuple[str, bool]:
    """Return (damage, whether all objects are ready)."""
    client = observed._client
    return await evaluate_in(client, lambda now: step_actions.inspect_objects(ClusterView(now, client.context), step))
