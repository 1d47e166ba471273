"""Code shared by the workload controllers, for tracking dependents and creating pods from templates."""

from __future__ import annotations

import hashlib
import json
import secrets
from collections.abc import Mapping

from bevel_tui.clusters.kube.client import ApiError
from bevel_tui.records.objects import KubeObject, MutableObject, Object, Workload, matches_selector
from bevel_tui.sandbox.workloads.api_writes import build_owner_metadata, get_controller_reference, retry_request
from bevel_tui.sandbox.workloads.controller import Controller, Key, object_key
from bevel_tui.sandbox.workloads.shared_state import Site, World
from bevel_tui.sandbox.workloads.watch_cache import build_object
from bevel_tui.text.json_trees import copy_tree


def template_hash(template: Object) -> str:
    """Return a short, deterministic hash of a pod template."""
    text = json.dumps(template, sort_keys=True)
    return hashlib.sha256(text.encode()).hexdigest()[:10]


class WorkloadController(Controller):
    """A controller that also reconciles a workload when its dependents or `neighbours` change."""

    dependent = "Pod"
    #: the kinds whose changes can affect any workload
    neighbours: tuple[str, ...] = ("ServiceAccount",)

    def __init__(self, world: World, site: Site) -> None:
        super().__init__(world, site)
        self.component = f"{self.kind.lower()}-controller"
        self.view.listen([self.dependent], self._queue_owner)
        self.view.listen(self.neighbours, self._queue_neighbours)

    def _queue_owner(self, _change: str, _kind: str, dependent: MutableObject) -> None:
        owner = get_controller_reference(dependent)
        if owner and owner["kind"] == self.kind:
            self._add((dependent["metadata"]["namespace"], owner["name"]))
        elif not owner:
            for workload in self.view.all(self.kind, dependent["metadata"]["namespace"]):
                if self._can_adopt(workload, dependent):
                    self._add(object_key(workload))

    def _queue_neighbours(self, _change: str, _kind: str, changed_object: MutableObject) -> None:
        """Queue every workload of this kind in the changed object's namespace, or in all if it has none."""
        for owner in self.view.all(self.kind, changed_object["metadata"].get("namespace")):
            self._add(object_key(owner))

    async def reconcile(self, key: Key) -> None:
        owner = self.view.get(self.kind, *key)
        if owner is not None and not owner["metadata"].get("deletionTimestamp") and await self._adopt_orphans(owner):
            await self._sync(owner)

    def _can_adopt(self, owner: Object, dependent: Object) -> bool:
        selector = Workload(owner).spec.part("selector")
        return bool(selector) and matches_selector(selector, KubeObject(dependent).labels)

    async def _adopt_orphans(self, owner: MutableObject) -> bool:
        """Adopt the selected dependents that have no controller. Return False if the owner turns out to be deleted.

        The owner is read again first, because the cache can show the orphans before the deletion that made them.
        [kubernetes: pkg/controller/controller_ref_manager.go, ClaimObject and RecheckDeletionTimestamp]
        """
        orphans = []
        for dependent in self.view.all(self.dependent, owner["metadata"]["namespace"]):
            is_free = not get_controller_reference(dependent) and not KubeObject(dependent).is_being_deleted
            if is_free and self._can_adopt(owner, dependent):
                orphans.append(dependent)
        if not orphans:
            return True
        fresh = KubeObject(await retry_request(lambda: self.writer.client.get(KubeObject(owner).ref)))
        if fresh.uid != owner["metadata"]["uid"] or fresh.is_being_deleted:
            return False
        for orphan in orphans:
            await self.writer.update(orphan, metadata=build_owner_metadata(owner))
        return True

    async def _sync(self, owner: MutableObject) -> None:
        """Reconcile a workload that is not being deleted, and update its status."""
        raise NotImplementedError

    def _list_dependents(self, owner: Object) -> list[MutableObject]:
        meta = owner["metadata"]
        dependents = []
        for obj in self.view.all(self.dependent, meta["namespace"]):
            reference = get_controller_reference(obj)
            if reference and reference["uid"] == meta["uid"]:
                dependents.append(obj)
        return dependents

    async def _write_status(self, owner: Object, status: Object) -> None:
        await self.writer.status(owner, {"observedGeneration": owner["metadata"].get("generation", 1), **status})

    async def _create_pod(
        self, owner: MutableObject, labels: Mapping[str, str], name: str = "", **spec: object
    ) -> bool:
        """Create a pod from the owner's template.

        Return False if its ServiceAccount is missing, since a real API server would reject the pod during admission.
        Raise ApiError for any other error.
        """
        namespace, owner_name = object_key(owner)
        name = name or f"{owner_name[:57]}-{secrets.token_hex(3)[:5]}"
        template = Workload(owner).template
        body = {**copy_tree(template["spec"]), **spec}
        body.setdefault("restartPolicy", "Always")
        account = body.setdefault("serviceAccountName", body.get("serviceAccount") or "default")
        metadata = {
            "generateName": f"{owner_name}-",
            "labels": {**template.labels, **labels},
            "annotations": dict(template.annotations),
            **build_owner_metadata(owner),
        }
        try:
            if self.view.get("ServiceAccount", namespace, account) is None:
                problem = (
                    f'error looking up service account {namespace}/{account}: serviceaccount "{account}" not found'
                )
                raise ApiError(403, "Forbidden", f'pods "{name}" is forbidden: {problem}')
            if await self.writer.create(build_object("Pod", namespace, name, metadata, spec=body)):
                self._report_creation(owner, name)
        except ApiError as error:
            self._report_creation(owner, name, error.message)
            if error.status == 403 and "service account" in error.message:
                return False
            raise
        return True

    def _report_creation(self, owner: MutableObject, pod_name: str, error: str | None = None) -> None:
        if error is None:
            self._record_event(owner, "Normal", "SuccessfulCreate", f"Created pod: {pod_name}")
        else:
            self._record_event(owner, "Warning", "FailedCreate", f"Error creating: {error}")
