"""Deletes objects, handling grace periods, finalizers, garbage collection and terminating namespaces.

In a real cluster, the controller manager collects garbage and empties namespaces shortly after the request. Here that
work runs in the next iteration of the event loop, so that clients see the same sequence of states.
"""

from __future__ import annotations

import asyncio
import datetime
from collections import Counter
from collections.abc import Iterator, Mapping, Sequence

from bevel_tui.records.objects import JsonView, KubeObject, MutableObject, Object, Pod
from bevel_tui.sandbox.apiserver.crds import build_condition
from bevel_tui.sandbox.apiserver.errors import conflict, forbidden
from bevel_tui.sandbox.apiserver.kinds import Kind
from bevel_tui.sandbox.apiserver.store import StoreEvent
from bevel_tui.sandbox.apiserver.verbs import Api
from bevel_tui.sandbox.apiserver.volume_claims import FINALIZERS, in_use
from bevel_tui.sandbox.clock import moment

FOREGROUND = "foregroundDeletion"
ORPHAN = "orphan"
PERMANENT_NAMESPACES = ("default", "kube-system", "kube-public", "kube-node-lease")
#: how long to wait before deleting an object whose owners never existed
_ABSENT_OWNER_SECONDS = 1.0
Key = tuple[str, str, str]


class Lifecycle:
    """Handles object deletion for one cluster."""

    def __init__(self, api: Api) -> None:
        self._api = api
        self._store = api.store
        api.finish_deletion = self._remove_finalized
        self._store.listeners.append(self._handle_change)

    # ------------------------------------------------------------ DELETE

    def delete(
        self, kind: Kind, namespace: str | None, name: str, options: Object, *, dry_run: bool
    ) -> tuple[MutableObject, bool]:
        """Delete an object, and return its last state and whether it has already been removed.

        `options` is a metav1.DeleteOptions. A scheduled pod is only marked for deletion until its kubelet deletes it
        with gracePeriodSeconds 0. Raise ApiRefusal(404) if the object does not exist, or ApiRefusal(409) on a conflict.
        """
        live = self._api.get(kind, namespace, name)
        meta = live["metadata"]
        _check_preconditions(kind, meta, JsonView(options).mapping("preconditions"))
        if kind.resource == "namespaces":
            return self._delete_namespace(live, dry_run=dry_run), False
        finalizers = _choose_finalizers(list(meta.get("finalizers") or ()), options)
        grace = _grace_seconds(kind, live, options)
        if not finalizers and grace == 0:
            if dry_run:
                return live, True
            last = self._store.remove(kind.resource, namespace, name) or live
            if last["metadata"].get("deletionGracePeriodSeconds"):  # the grace period is over now
                last = {**last, "metadata": {**last["metadata"], "deletionGracePeriodSeconds": 0}}
            return last, True
        marked = _with_deletion_mark(live, finalizers, grace)
        if dry_run or marked == live:
            return marked, False
        return self._store.put(kind.resource, marked), False

    def bind_pod(self, kind: Kind, namespace: str | None, name: str, binding: JsonView) -> None:
        """Bind a pod to a node on behalf of a scheduler.

        Raise ApiRefusal if it is missing (404) or already bound (409).
        """
        live = self._api.get(kind, namespace, name)
        node = Pod(live).pod_spec.node_name
        if node:
            raise conflict("pods/binding", "", name, f'pod {name} is already assigned to node "{node}"')
        self._store.put(kind.resource, {**live, "spec": {**live["spec"], "nodeName": binding.text("target", "name")}})

    def _delete_namespace(self, live: MutableObject, *, dry_run: bool) -> MutableObject:
        name = live["metadata"]["name"]
        if name in PERMANENT_NAMESPACES:
            raise forbidden("namespaces", "", name, "this namespace may not be deleted")
        if live["metadata"].get("deletionTimestamp"):
            raise conflict("namespaces", "", name, "The system is ensuring all content is removed from this namespace. "
" Upon completion, this namespace will automatically be purged by the system.")  # fmt: skip
        marked = _with_deletion_mark(live, list(live["metadata"].get("finalizers") or ()), 0)
        marked["metadata"].pop("deletionGracePeriodSeconds", None)
        marked["status"] = {**KubeObject(live).status, "phase": "Terminating"}
        if dry_run:
            return marked
        stored = self._store.put("namespaces", marked)
        asyncio.get_running_loop().call_soon(self._empty_namespace, name)
        return stored

    def _remove_finalized(self, kind: Kind, obj: MutableObject) -> None:
        """Remove a terminating object after a write has removed its last finalizer."""
        meta = obj["metadata"]
        if kind.resource == "namespaces":
            if not JsonView(obj).flag("spec", "finalizers"):
                self._store.remove("namespaces", None, meta["name"])
        elif not meta.get("deletionGracePeriodSeconds"):
            self._store.remove(kind.resource, meta.get("namespace"), meta["name"])

    # ------------------------------------------------------------ controllers

    def _handle_change(self, resource: str, event: StoreEvent) -> None:
        """Schedule the controller work that a change in the store triggers."""
        meta = event.obj["metadata"]
        uid = meta["uid"]
        if resource in FINALIZERS and meta.get("deletionTimestamp"):
            asyncio.get_running_loop().call_soon(self._release_protection, resource)
        if event.change == "DELETED":
            if resource == "pods" and event.obj["spec"].get("volumes"):
                asyncio.get_running_loop().call_soon(self._release_protection, "persistentvolumeclaims")
            if self._store.dependents(uid):
                asyncio.get_running_loop().call_soon(self._delete_dependents, uid)
            for owner in meta.get("ownerReferences") or ():
                asyncio.get_running_loop().call_soon(self._process_terminating_owner, owner.get("uid", ""))
            namespace = meta.get("namespace")
            if namespace and self._is_terminating(namespace):
                asyncio.get_running_loop().call_soon(self._empty_namespace, namespace)
            return
        if meta.get("deletionTimestamp") and {FOREGROUND, ORPHAN} & set(meta.get("finalizers") or ()):
            asyncio.get_running_loop().call_soon(self._process_terminating_owner, uid)
        elif meta.get("ownerReferences") and event.change == "ADDED":
            key = (resource, meta.get("namespace") or "", meta["name"])
            if all(self._store.by_uid(ref.get("uid", "")) is None for ref in meta["ownerReferences"]):
                asyncio.get_running_loop().call_later(_ABSENT_OWNER_SECONDS, self._collect_ownerless, key, uid)

    def _release_protection(self, resource: str) -> None:
        """Remove the protection finalizer from unused claims or volumes that are being deleted."""
        for obj in list(self._store.collection(resource).all(None)):
            meta = obj["metadata"]
            finalizers = list(meta.get("finalizers") or ())
            if (
                meta.get("deletionTimestamp")
                and FINALIZERS[resource] in finalizers
                and not in_use(self._store, resource, obj)
            ):
                finalizers.remove(FINALIZERS[resource])
                self._update_metadata((resource, meta.get("namespace") or "", meta["name"]), obj, finalizers=finalizers)

    def _is_terminating(self, namespace: str) -> bool:
        namespace_object = self._store.get("namespaces", None, namespace)
        return namespace_object is not None and bool(namespace_object["metadata"].get("deletionTimestamp"))

    def _collect_ownerless(self, key: Key, uid: str) -> None:
        """Delete an object whose owners never existed."""
        obj = self._store.get(*key)
        if obj is None or obj["metadata"]["uid"] != uid:
            return
        refs = obj["metadata"].get("ownerReferences") or ()
        if refs and all(self._store.by_uid(ref.get("uid", "")) is None for ref in refs):
            self._delete_by_key(key, "Background")

    def _delete_dependents(self, uid: str) -> None:
        """Delete the dependents of the deleted owner `uid`, unless they still have another owner."""
        for key, obj, refs in self._list_dependents(uid):
            if any(self._store.by_uid(r.get("uid", "")) for r in refs):
                self._update_metadata(key, obj, ownerReferences=refs)
            else:
                self._delete_by_key(key, "Background")

    def _list_dependents(self, uid: str) -> Iterator[tuple[Key, MutableObject, list[Object]]]:
        """Yield each dependent of the owner `uid`, with its references to other owners.

        Dependents that are deleted during the iteration are skipped.
        """
        for key in self._store.dependents(uid):
            obj = self._store.get(*key)
            if obj:
                yield key, obj, [ref for ref in obj["metadata"]["ownerReferences"] if ref.get("uid") != uid]

    def _process_terminating_owner(self, uid: str) -> None:
        """Process a terminating owner by deleting (foreground) or orphaning its dependents, as its finalizer requires."""
        key = self._store.by_uid(uid)
        owner = self._store.get(*key) if key else None
        if key is None or owner is None or not owner["metadata"].get("deletionTimestamp"):
            return
        finalizers = list(owner["metadata"].get("finalizers") or ())
        if ORPHAN in finalizers:
            for dependent, obj, refs in self._list_dependents(uid):
                self._update_metadata(dependent, obj, ownerReferences=refs)
            finalizers.remove(ORPHAN)
        elif FOREGROUND in finalizers:
            for dependent, obj, _ in self._list_dependents(uid):
                if not obj["metadata"].get("deletionTimestamp"):
                    self._delete_by_key(dependent, "Foreground")
            if self._has_blocking_dependents(uid):
                return
            finalizers.remove(FOREGROUND)
        else:
            return
        owner = self._store.get(*key)
        if owner is not None:
            self._update_metadata(key, owner, finalizers=finalizers)

    def _has_blocking_dependents(self, uid: str) -> bool:
        refs = (ref for _, obj, _ in self._list_dependents(uid) for ref in KubeObject(obj).owners)
        return any(ref.uid == uid and ref.flag("blockOwnerDeletion") for ref in refs)

    def _delete_by_key(self, key: Key, policy: str) -> None:
        kind = self._api.kinds.storage(key[0])
        if kind is not None and self._store.get(*key):
            self.delete(kind, key[1] or None, key[2], {"propagationPolicy": policy}, dry_run=False)

    def _update_metadata(self, key: Key, obj: MutableObject, **members: Sequence[object]) -> None:
        meta = {k: v for k, v in {**obj["metadata"], **members}.items() if v != []}
        stored = self._store.put(key[0], {**obj, "metadata": meta})
        kind = self._api.kinds.storage(key[0])
        if kind and meta.get("deletionTimestamp") and not meta.get("finalizers"):
            self._remove_finalized(kind, stored)

    def _empty_namespace(self, namespace: str) -> None:
        """Delete the remaining objects in a terminating namespace, and remove the namespace once it is empty."""
        if not self._is_terminating(namespace):
            return
        remaining_objects = []
        for resource in self._store.resources():
            for obj in list(self._store.collection(resource).all(namespace)):
                if not obj["metadata"].get("deletionTimestamp"):
                    self._delete_by_key((resource, namespace, obj["metadata"]["name"]), "Background")
                if self._store.get(resource, namespace, obj["metadata"]["name"]):
                    remaining_objects.append((resource, obj))
        namespace_object = self._store.get("namespaces", None, namespace)
        if namespace_object is None:
            return
        if remaining_objects:
            self._report_remaining_objects(namespace_object, remaining_objects)
            return
        namespace_object = {**namespace_object, "spec": {**KubeObject(namespace_object).spec, "finalizers": []}}
        stored = self._store.put("namespaces", namespace_object)
        if not stored["metadata"].get("finalizers"):
            self._store.remove("namespaces", None, namespace)

    def _report_remaining_objects(
        self, namespace_object: MutableObject, remaining_objects: list[tuple[str, MutableObject]]
    ) -> None:
        """Report the remaining objects in the namespace's conditions."""
        counts = Counter(f"{resource}." for resource, _ in remaining_objects)
        finalizer_counts = Counter(
            name for _, obj in remaining_objects for name in KubeObject(obj).meta.texts("finalizers")
        )
        remaining = ", ".join(f"{name} has {number} resource instances" for name, number in sorted(counts.items()))
        finalizers = ", ".join(
            f"{name} in {number} resource instances" for name, number in sorted(finalizer_counts.items())
        )
        text = f"Some resources are remaining: {remaining}"
        conditions = [build_condition("NamespaceContentRemaining", "SomeResourcesRemain", text)]
        if finalizers:
            text = f"Some content in the namespace has finalizers remaining: {finalizers}"
            conditions.append(build_condition("NamespaceFinalizersRemaining", "SomeFinalizersRemain", text))
        status = KubeObject(namespace_object).status
        old = status.parts("conditions")
        if [(c["type"], c["message"]) for c in old] != [(c["type"], c["message"]) for c in conditions]:
            self._store.put("namespaces", {**namespace_object, "status": {**status, "conditions": conditions}})


def _check_preconditions(kind: Kind, meta: Object, preconditions: Mapping[str, str]) -> None:
    for key, label, likely_cause in (
        ("uid", "UID", "deleted and then recreated"),
        ("resourceVersion", "ResourceVersion", "modified"),
    ):
        if preconditions.get(key) and preconditions[key] != meta[key]:
            reason = (
                f"the {label} in the precondition ({preconditions[key]}) does not match the {label} in record "
                f"({meta[key]}). The object might have been {likely_cause}"
            )
            raise conflict(kind.kind, kind.group, meta["name"], reason)


def _choose_finalizers(finalizers: list[str], options: Object) -> list[str]:
    """Return `finalizers` with the garbage collector's entries adjusted to the requested propagation policy."""
    policy = "Orphan" if options.get("orphanDependents") is True else options.get("propagationPolicy")
    if policy is None:
        return finalizers
    others = [name for name in finalizers if name not in {FOREGROUND, ORPHAN}]
    if policy == "Orphan":
        return [*others, ORPHAN]
    return [*others, FOREGROUND] if policy == "Foreground" else others


def _grace_seconds(kind: Kind, live: MutableObject, options: Object) -> int:
    """Return the seconds between marking an object for deletion and removing it. Only pods have a grace period."""
    if kind.resource != "pods":
        return 0
    pod = Pod(live)
    if not pod.pod_spec.node_name or pod.phase in {"Succeeded", "Failed"}:
        return 0
    requested_seconds = options.get("gracePeriodSeconds")
    return int(
        requested_seconds if requested_seconds is not None else live["spec"].get("terminationGracePeriodSeconds", 30)
    )


def _with_deletion_mark(live: MutableObject, finalizers: list[str], grace: int) -> MutableObject:
    meta = dict(live["metadata"])
    if not meta.get("deletionTimestamp"):
        due = moment() + datetime.timedelta(seconds=grace)
        meta["deletionTimestamp"] = due.strftime("%Y-%m-%dT%H:%M:%SZ")
        meta["deletionGracePeriodSeconds"] = grace
        if meta.get("generation"):
            meta["generation"] += 1
    else:
        meta["deletionGracePeriodSeconds"] = min(grace, meta.get("deletionGracePeriodSeconds", grace))
    meta.pop("finalizers", None)
    if finalizers:
        meta["finalizers"] = finalizers
    return {**live, "metadata": meta}
