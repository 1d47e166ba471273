"""What the controllers share: a queue of owners, and the creation of pods from their templates."""

from __future__ import annotations

import copy
import hashlib
import json
import secrets
from collections.abc import Mapping

from bevel_tui.clusters.kube.client import ApiError
from bevel_tui.records.objects import MutableObject, Object, Pod
from bevel_tui.sandbox.workloads.api_writes import ClusterWriter, controlled_by, owner_reference
from bevel_tui.sandbox.workloads.pod_requirements import missing_account
from bevel_tui.sandbox.workloads.watch_cache import WatchCache
from bevel_tui.sandbox.workloads.work_queue import Key, Queue


def template_hash(template: Object) -> str:
    """A short hash of a pod template. Equal templates have equal hashes."""
    text = json.dumps(template, sort_keys=True)
    return hashlib.sha256(text.encode()).hexdigest()[:10]


async def create_pod(
    view: WatchCache,
    cluster_writer: ClusterWriter,
    owner: MutableObject,
    name: str,
    template: Object,
    labels: Mapping[str, str],
    spec: Object | None = None,
) -> MutableObject | None:
    """Create a controller's pod. Returns None if it exists.

    Raises ApiError(403) if the ServiceAccount is missing, like the admission of a real server.
    """
    meta = Pod(template).meta
    namespace = owner["metadata"]["namespace"]
    body = {**copy.deepcopy(dict(template["spec"])), **(spec or {})}
    body.setdefault("restartPolicy", "Always")
    account = body.setdefault("serviceAccountName", body.get("serviceAccount") or "default")
    problem = missing_account(view, namespace, account)
    if problem:
        raise ApiError(403, "Forbidden", f'pods "{name}" is forbidden: {problem}')
    return await cluster_writer.create(
        {
            "apiVersion": "v1",
            "kind": "Pod",
            "metadata": {
                "name": name,
                "namespace": namespace,
                "labels": {**meta.mapping("labels"), **labels},
                "annotations": dict(meta.mapping("annotations")),
                "ownerReferences": [owner_reference(owner)],
            },
            "spec": body,
        }
    )


def dependents(view: WatchCache, kind: str, owner: MutableObject) -> list[MutableObject]:
    """Objects of a kind that `owner` controls."""
    uid = owner["metadata"]["uid"]
    candidates = view.all(kind, owner["metadata"].get("namespace"))
    return [obj for obj in candidates if (controlled_by(obj) or {}).get("uid") == uid]


class Controller:
    """The common part of the controllers: a queue with owners, filled by changes of owners, dependents and
    ServiceAccounts."""

    kind: str
    dependent: str

    def __init__(self, view: WatchCache, cluster_writer: ClusterWriter) -> None:
        self.view = view
        self.cluster_writer = cluster_writer
        self.queue = Queue(self.kind.lower(), self.reconcile)
        self.component = f"{self.kind.lower()}-controller"
        view.listen([self.kind], lambda _change, _kind, obj: self._add(obj))
        view.listen([self.dependent], self._changed)
        view.listen(["ServiceAccount"], self._queue_neighbours)

    def _add(self, obj: Object) -> None:
        self.queue.add((obj["metadata"]["namespace"], obj["metadata"]["name"]))

    def _changed(self, _change: str, _kind: str, obj: MutableObject) -> None:
        owner = controlled_by(obj)
        if owner and owner["kind"] == self.kind:
            self.queue.add((obj["metadata"]["namespace"], owner["name"]))

    def _queue_neighbours(self, _change: str, _kind: str, changed_object: MutableObject) -> None:
        """Queue all owners in an object's namespace."""
        for obj in self.view.all(self.kind, changed_object["metadata"]["namespace"]):
            self._add(obj)

    async def reconcile(self, key: Key) -> None:
        raise NotImplementedError

    async def _create_pod(self, owner: MutableObject, labels: Mapping[str, str], spec: Object | None = None) -> bool:
        name = f"{owner['metadata']['name'][:57]}-{secrets.token_hex(3)[:5]}"
        try:
            created_pod = await create_pod(
                self.view, self.cluster_writer, owner, name, owner["spec"]["template"], labels, spec
            )
        except ApiError as error:
            self.cluster_writer.event(
                owner, "Warning", "FailedCreate", f"Error creating: {error.message}", self.component
            )
            if error.status == 403 and "service account" in error.message:
                return False
            raise
        if created_pod:
            self.cluster_writer.event(owner, "Normal", "SuccessfulCreate", f"Created pod: {name}", self.component)
        return True
