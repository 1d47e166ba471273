"""Serve the objects of a `BackupModel` as clusters in memory, so that backups and restores can connect to them."""

from bevel_tui.clusters.connect_clusters import GuardedClient
from bevel_tui.clusters.kube.client import ApiError
from bevel_tui.records.errors import BevelError, Code
from bevel_tui.records.objects import KubeObject
from tests.backup.backup_model import TAKEN, make_object
from tests.operations.deploy.conftest import MemoryCluster

SNAPSHOT_VERSION = "snapshot.storage.k8s.io/v1"


class PatchableCluster(MemoryCluster):
    """Also applies merge patches, unless `is_read_only`, and has a snapshot controller."""

    is_read_only = False
    #: the controller fails for each snapshot whose name contains one of these
    failing_snapshots = ()

    async def create(self, obj):
        created = await super().create(obj)
        if obj["kind"] == "VolumeSnapshot":
            self._take_snapshot(KubeObject(created))
        return created

    def _take_snapshot(self, snapshot):
        status = {"error": {"message": "the driver refuses"}}
        if not any(part in snapshot.name for part in self.failing_snapshots):
            content = snapshot.spec.text("source", "volumeSnapshotContentName") or self._store_content(snapshot)
            status = {"creationTime": TAKEN, "readyToUse": True, "restoreSize": "2Gi"}
            status["boundVolumeSnapshotContentName"] = content
        self.status("VolumeSnapshot", snapshot.namespace, snapshot.name, **status)

    def _store_content(self, snapshot):
        name = f"content-{snapshot.name}"
        fields = {"spec": {"driver": "disk.test"}, "status": {"snapshotHandle": f"handle-{snapshot.name}"}}
        self.put(make_object("VolumeSnapshotContent", name, apiVersion=SNAPSHOT_VERSION, **fields))
        return name

    def list_kind(self, kind):
        return [KubeObject(obj) for key, obj in self.objects.items() if key[1] == kind]

    async def patch(self, ref, changes):
        present = await self.get(ref)
        if present is None or self.is_read_only:
            raise ApiError(403, "Forbidden", f"{ref.name} cannot be patched")
        return await self.replace(_merge(present, changes))

    def find(self, name):
        """Return the object with this name, or an empty one."""
        return KubeObject(next((obj for key, obj in self.objects.items() if key[3] == name), None))

    def list_changes(self):
        """Return the writes as (verb, name) pairs, without those for the Lease."""
        return [(verb, name) for verb, kind, name in self.writes if kind != "Lease"]


def _merge(present, changes):
    if not isinstance(changes, dict):
        return changes
    merged = (present or {}) | {key: _merge((present or {}).get(key), value) for key, value in changes.items()}
    return {key: value for key, value in merged.items() if value is not None}


def serve(model, monkeypatch):
    """Return the clusters by context. A context that is deleted from the result no longer responds."""
    clusters = {}
    for context in ("east", "west", "spare"):
        cluster = clusters[context] = PatchableCluster(context)
        cluster.put({**make_object("Namespace", "kube-system"), "metadata": {"name": "kube-system", "uid": context}})
        cluster.put(make_object("Namespace", "bevel-tui"))
        for obj in model.objects_in(context).values():
            if "values" not in obj:  # the model's Helm records are not encoded as Helm does
                cluster.put(obj)

    async def connect(context, _kubeconfig, **_options):
        if context not in clusters:
            raise BevelError(Code.CLUSTER_UNREACHABLE, f"Context {context} does not respond.")
        return clusters[context]

    monkeypatch.setattr(GuardedClient, "connect", connect)
    return clusters
