"""Tell from the metadata of a namespace's objects which of its releases are worth unpacking to look for manual changes.

An edit leaves its manager on the object. Removing a field does not, but the object is then newer than the record of its
release, which Helm writes last. An object with a status is rewritten all the time, so its generation counts instead.
That misses a removed label or annotation, and any removal before another program has rewritten the record.
"""

from __future__ import annotations

from collections.abc import Sequence
from itertools import compress

from bevel_tui.clusters.kube.caching_client import CachingClient
from bevel_tui.clusters.kube.client import ApiError
from bevel_tui.kubernetes_objects.comparison import list_editors
from bevel_tui.kubernetes_objects.kinds import find_kind
from bevel_tui.plan.decide.steps.manual_changes import is_compared
from bevel_tui.plan.observed.release_records import SECRET_PREFIX
from bevel_tui.records.objects import KubeObject
from bevel_tui.records.snapshot import ClusterSnapshot, ReleaseState, SnapshotStep
from bevel_tui.records.steps import ObjectRef
from bevel_tui.tasks import gather_or_stop


async def list_untouched_releases(
    client: CachingClient, cluster: ClusterSnapshot, namespace: str, steps: Sequence[SnapshotStep]
) -> frozenset[str]:
    """Return the releases in a namespace whose planned objects all exist and show no trace of a change."""
    planned = {
        step.release: step.renders for step in steps if (step.cluster, step.namespace) == (cluster.cluster, namespace)
    }
    releases = [release for release in cluster.releases if release.namespace == namespace and release.name in planned]
    if len(releases) < 2:  # unpacking a single release, such as a gateway, costs less than asking
        return frozenset()

    async def is_untouched(release: ReleaseState) -> bool:
        record = cluster.find("Secret", namespace, f"{SECRET_PREFIX}{release.name}.v{release.revision}")
        if record is None:
            return False
        return not any(await gather_or_stop(*(_may_have_changed(client, key, record) for key in planned[release.name])))

    verdicts = await gather_or_stop(*map(is_untouched, releases))
    return frozenset(release.name for release in compress(releases, verdicts))


async def _may_have_changed(client: CachingClient, key: str, record: KubeObject) -> bool:
    kind, namespace, name = key.split("/")
    if not is_compared({"kind": kind, "metadata": {"name": name}}):
        return False
    known_kind = find_kind(kind)
    try:
        live = KubeObject(known_kind and await client.find_metadata(ObjectRef(*known_kind, name, namespace or None)))
    except ApiError:
        return True
    versions = (live.resource_version, record.resource_version)
    if list_editors(live) or not all(map(str.isdecimal, versions)):  # a missing object has no version
        return True
    return live.meta.get("generation") != 1 and int(versions[0]) > int(versions[1])
