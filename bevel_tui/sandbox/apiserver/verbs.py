"""The verbs create, update, patch and apply, with their steps in the real server's order.

All functions are synchronous, so that requests cannot interleave and no lock is needed. The functions may modify
objects that they get from clients, but never modify stored objects.
"""

from __future__ import annotations

import secrets
import uuid
from collections.abc import Callable
from dataclasses import dataclass, field

from bevel_tui.records.objects import KubeObject, MutableObject
from bevel_tui.sandbox.apiserver import apply, structure, volume_claims
from bevel_tui.sandbox.apiserver.admission import (
    admission_webhooks,
    defaults,
    mesh_injection,
    pod_defaults,
    pod_security,
    quota,
    validation,
)
from bevel_tui.sandbox.apiserver.errors import (
    ApiRefusal,
    Cause,
    already_exists,
    bad_request,
    conflict,
    forbidden,
    invalid,
    not_allowed,
    not_found,
    wrong,
)
from bevel_tui.sandbox.apiserver.kinds import Kind, KindTable
from bevel_tui.sandbox.apiserver.store import Store, copy_tree
from bevel_tui.sandbox.clock import timestamp

_SUFFIX = "bcdfghjklmnpqrstvwxz2456789"
#: members that only a write to /status can change, and that a write to the main resource cannot
_STATUS = ("status",)
#: the members of the metadata that an update cannot change
_FIXED = ("uid", "creationTimestamp", "deletionTimestamp", "deletionGracePeriodSeconds", "generation", "generateName")


@dataclass(slots=True)
class Write:
    """The parameters of a write. `warnings` collects the warnings for the answer."""

    manager: str
    dry_run: bool = False
    validation: str = "Warn"
    subresource: str = ""
    duplicates: list[str] = field(default_factory=list)
    warnings: list[str] = field(default_factory=list)
    #: may refuse the object before it is stored (Refusal)
    guard: Callable[[Kind, MutableObject], None] | None = None


class Api:
    """Reads and writes the objects of one cluster. `finish_deletion` is called with the kind and the object after a
    write removes the last finalizer of an object that is being deleted."""

    def __init__(self, store: Store, kinds: KindTable) -> None:
        self.store = store
        self.kinds = kinds
        self.finish_deletion: Callable[[Kind, MutableObject], None] = lambda kind, obj: None
        #: additional admission of new objects, for distributions of Kubernetes; may raise Refusal
        self.plugins: list[Callable[[Kind, MutableObject], None]] = []

    # ------------------------------------------------------------ reading

    def get(self, kind: Kind, namespace: str | None, name: str) -> MutableObject:
        """Get an object. Raises Refusal(404)."""
        stored_object = self.store.get(kind.resource, namespace, name)
        if stored_object is None:
            raise not_found(kind.plural, kind.group, name)
        return stored_object

    # ------------------------------------------------------------ writing

    def create(self, kind: Kind, namespace: str | None, obj: object, write: Write) -> MutableObject:
        """Create an object. Raises Refusal: 400, 403, 404 (namespace), 409, 422."""
        obj = self._decode_object(kind, namespace, obj, write)
        meta = obj["metadata"]
        if meta.get("resourceVersion"):
            raise bad_request("resourceVersion should not be set on objects to be created")
        if not meta.get("name") and meta.get("generateName"):
            meta["name"] = self._generate_name(kind, namespace, meta["generateName"])
        elif meta.get("name") and (existing_object := self.store.get(kind.resource, namespace, meta["name"])):
            going = bool(existing_object["metadata"].get("deletionTimestamp"))
            raise already_exists(kind.plural, kind.group, meta["name"], going=going)
        obj = self._prepare_new(kind, namespace, obj)
        writer = apply.Writer(write.manager, "Update", kind.api_version)
        obj = apply.update_ownership(None, obj, kind.type, writer, reset=_STATUS if kind.has_status else ())
        return self._commit(kind, obj, write)

    def update(self, kind: Kind, namespace: str | None, name: str, obj: object, write: Write) -> MutableObject:
        """Replace an object, or its status. Raises Refusal: 400, 404, 409, 422."""
        obj = self._decode_object(kind, namespace, obj, write)
        live = self.get(kind, namespace, name)
        if obj["metadata"].get("name") not in {None, name}:
            raise _refuse_other_name(obj, name)
        obj["metadata"]["name"] = name
        if kind.custom and not obj["metadata"].get("resourceVersion"):
            cause = wrong("metadata.resourceVersion", 0, "must be specified for an update")
            raise invalid(kind.kind, kind.group, name, [cause])
        return self._replace_object(kind, live, obj, write)

    def modify(
        self, kind: Kind, namespace: str | None, name: str, change: Callable[[MutableObject], object], write: Write
    ) -> MutableObject:
        """Patch an object. `change` returns a new document for the stored one (in `kind`'s version)."""
        live = self.get(kind, namespace, name)
        changed_object = change({**copy_tree(live), "apiVersion": kind.api_version})
        if not isinstance(changed_object, dict) or not isinstance(changed_object.get("metadata"), dict):
            raise bad_request("the patch does not leave an object")
        if changed_object["metadata"].get("name") != name:
            cause = wrong("metadata.name", changed_object["metadata"].get("name"), "field is immutable")
            raise invalid(kind.kind, kind.group, name, [cause])
        obj = self._decode_object(kind, namespace, changed_object, write)
        return self._replace_object(kind, live, obj, write)

    def apply(
        self, kind: Kind, namespace: str | None, name: str, config: object, write: Write, *, force: bool
    ) -> tuple[MutableObject, bool]:
        """Apply a configuration (server-side apply). Returns the object and whether it was created. Raises Refusal:
        400, 404, 409, 422."""
        if not isinstance(config, dict):
            raise bad_request("an apply configuration must be an object")
        config.setdefault("metadata", {})
        if config["metadata"].get("name", name) != name:
            raise _refuse_other_name(config, name)
        if write.duplicates:
            duplicate_list = "\n".join(f"  {text}" for text in write.duplicates)
            yaml_error = (
                f"error strict decoding YAML: error converting YAML to JSON: yaml: unmarshal errors:\n{duplicate_list}"
            )
            if write.validation == "Strict":
                raise bad_request(yaml_error)
            if write.validation == "Warn":
                write.warnings.append(yaml_error)
            write.duplicates = []
        apply.check_typed(config, kind.type, kind.group, custom=kind.custom)
        config["metadata"]["name"] = name
        config = self._decode_object(kind, namespace, config, write)
        live = self.store.get(kind.resource, namespace, name)
        required_version = config["metadata"].get("resourceVersion")
        if live is None and write.subresource:
            raise not_found(kind.plural, kind.group, name)
        writer = apply.Writer(write.manager, "Apply", kind.api_version, write.subresource)
        reset = _unowned_members(kind, write.subresource, config)
        based = {**live, "apiVersion": kind.api_version} if live else None
        merged = apply.apply(based, config, kind.type, writer, force=force, reset=reset)
        merged = copy_tree(merged)
        if live is not None:
            if required_version:
                merged["metadata"]["resourceVersion"] = required_version
            return self._replace_object(kind, live, merged, write, owned=True), False
        return self._commit(kind, self._prepare_new(kind, namespace, merged), write), True

    # ------------------------------------------------------------ steps of a write

    def _decode_object(self, kind: Kind, namespace: str | None, obj: object, write: Write) -> MutableObject:
        """The object reduced to its kind's fields, in the namespace of the request."""
        if not isinstance(obj, dict):
            raise bad_request("the request body holds no object")
        version = obj.get("apiVersion")
        name = obj.get("kind")
        if not version and not name and not kind.custom:
            obj["apiVersion"], obj["kind"] = version, name = kind.api_version, kind.kind
        if not name:
            raise bad_request("Object 'Kind' is missing")
        if (version, name) != (kind.api_version, kind.kind):
            raise self._refuse_unexpected_kind(kind, str(version), str(name))
        if isinstance(obj.get("metadata"), dict) and obj["metadata"].get("managedFields") == []:
            obj["metadata"]["managedFields"] = [{}]  # empty but present: reset them
        decoded, unknown = structure.conform_object(obj, kind.type, kind.kind, kind.version, custom=kind.custom)
        write.warnings += structure.check_fields(write.validation, unknown, write.duplicates, kind.kind, kind.version)
        meta = decoded.setdefault("metadata", {})
        if kind.namespaced:
            if meta.setdefault("namespace", namespace) != namespace:
                raise bad_request(
                    "the namespace of the provided object does not match the namespace sent on the request"
                )
        elif meta.pop("namespace", None) and kind.resource != "namespaces":
            raise bad_request("namespace may not be set on a cluster-scoped object")
        return decoded

    def _refuse_unexpected_kind(self, kind: Kind, version: str, name: str) -> ApiRefusal:
        """The refusal of an object whose kind differs from that of the path. Kubernetes tries to convert it and
        reports the failure."""
        if kind.custom:
            if version != kind.api_version:
                return bad_request(
                    f"the API version in the data ({version}) does not match the expected API version ({kind.api_version})"
                )
            return bad_request(f"the kind in the data ({name}) does not match the expected kind ({kind.kind})")
        group, _, short = version.rpartition("/")
        if self.kinds.of(group, short, name):
            into = f"{kind.group.partition('.')[0] or 'core'}.{kind.kind}"
            conversion_error = f"converting ({short}.{name}) to ({into}): unknown conversion"
        else:
            conversion_error = (
                f'no kind "{name}" is registered for version "{version}" in scheme "pkg/api/legacyscheme/scheme.go:30"'
            )
        return bad_request(f'{name} in version "{short}" cannot be handled as a {kind.kind}: {conversion_error}')

    def _generate_name(self, kind: Kind, namespace: str | None, stem: str) -> str:
        while True:
            name = stem[:58] + "".join(secrets.choice(_SUFFIX) for _ in range(5))
            if not self.store.get(kind.resource, namespace, name):
                return name

    def _prepare_new(self, kind: Kind, namespace: str | None, obj: MutableObject) -> MutableObject:
        """Set identity and defaults of a new object, validate it and run admission."""
        meta = obj["metadata"]
        if namespace is not None:
            self._check_namespace(kind, namespace, meta.get("name", ""))
        for key in ("deletionTimestamp", "deletionGracePeriodSeconds", "selfLink", "resourceVersion", "generation"):
            meta.pop(key, None)
        meta["uid"] = str(uuid.uuid4())
        meta["creationTimestamp"] = timestamp()
        if kind.counts_generations:
            meta["generation"] = 1
        if kind.has_status:
            obj.pop("status", None)
        self._run_admission(kind, obj, None)
        return obj

    def _check_namespace(self, kind: Kind, namespace: str, name: str) -> None:
        space = self.store.get("namespaces", None, namespace)
        if space is None:
            raise not_found("namespaces", "", namespace)
        if space["metadata"].get("deletionTimestamp"):
            refusal_reason = f"unable to create new content in namespace {namespace} because it is being terminated"
            cause = Cause("NamespaceTerminating", f"namespace {namespace} is being terminated", "metadata.namespace")
            raise forbidden(kind.plural, kind.group, name, refusal_reason, [cause])

    def _run_admission(self, kind: Kind, obj: MutableObject, old: MutableObject | None) -> None:
        """Set defaults, validate, and run admission: default StorageClass, finalizers and size of volumes, the pod's
        ServiceAccount, priority and security, limits and quotas, webhooks. Also allocate a Service's addresses."""
        defaults.fill_defaults(kind, obj, old)
        validation.check_object(kind, obj, old)
        if kind.resource == "services":
            defaults.allocate_addresses(obj, old, self.store.collection("services").all(None))
        elif kind.resource == "persistentvolumeclaims" and old is None and "storageClassName" not in obj["spec"]:
            classes = map(KubeObject, self.store.collection("storageclasses.storage.k8s.io").all(None))
            default_classes = [c for c in classes if c.annotations.get(defaults.DEFAULT_CLASS) == "true"]
            if default_classes:
                newest = max(default_classes, key=lambda c: (c.meta.text("creationTimestamp"), c.name))
                obj["spec"]["storageClassName"] = newest.name
        elif kind.resource == "pods" and old is None:
            mesh_injection.inject_proxies(self.store, obj)
            quota.apply_limits(self.store, obj)
            obj["status"]["qosClass"] = pod_defaults.quality_of_service(obj)
            namespace = obj["metadata"]["namespace"]
            account = obj["spec"]["serviceAccountName"]
            service_account = self.store.get("serviceaccounts", namespace, account)
            if service_account is None:
                lookup_error = (
                    f'error looking up service account {namespace}/{account}: serviceaccount "{account}" not found'
                )
                raise forbidden("pods", "", obj["metadata"]["name"], lookup_error)
            if service_account.get("imagePullSecrets") and not obj["spec"].get("imagePullSecrets"):
                obj["spec"]["imagePullSecrets"] = service_account["imagePullSecrets"]
            pod_defaults.resolve_priority(self.store, obj)
            pod_security.check_pod(self.store, obj)
        if old is None:
            volume_claims.protect(kind, obj)
            for plugin in self.plugins:
                plugin(kind, obj)
        else:
            volume_claims.check_size(self.store, kind, obj, old)
        admission_webhooks.call_webhooks(self.store, kind, obj, "CREATE" if old is None else "UPDATE")
        if old is None:
            quota.check_quotas(self.store, kind, obj)

    def _replace_object(
        self, kind: Kind, live: MutableObject, obj: MutableObject, write: Write, *, owned: bool = False
    ) -> MutableObject:
        """Replace a stored object. `owned`: managedFields are already up to date (apply)."""
        old = live["metadata"]
        new = obj["metadata"]
        name = old["name"]
        if new.get("resourceVersion") and new["resourceVersion"] != old["resourceVersion"]:
            raise conflict(kind.plural, kind.group, name)
        if new.get("uid") and new["uid"] != old["uid"]:
            storage_path = f"{kind.group and '/' + kind.group}/{kind.plural}/{old.get('namespace', '')}/{name}"
            storage_error = (
                f"StorageError: invalid object, Code: 4, Key: /registry{storage_path}, ResourceVersion: 0, AdditionalErrorMsg: "
                f"Precondition failed: UID in precondition: {new['uid']}, UID in object meta: {old['uid']}"
            )
            raise conflict(kind.plural, kind.group, name, storage_error)
        obj = _keep_fixed_fields(kind, live, obj, write.subresource)
        new = obj["metadata"]
        _copy_members(old, new, _FIXED)
        new["resourceVersion"] = old["resourceVersion"]
        if write.subresource == "status":
            validation.check_status(kind, live, obj)
        if not write.subresource:
            self._run_admission(kind, obj, live)
        if old.get("deletionTimestamp"):
            added = set(new.get("finalizers") or ()) - set(old.get("finalizers") or ())
            if added:
                finalizer_list = ", ".join(f'"{finalizer}"' for finalizer in sorted(added))
                text = f"no new finalizers can be added if the object is being deleted, found new finalizers []string{{{finalizer_list}}}"
                # twice, like the real server, which validates both the metadata and the kind
                causes = [not_allowed("metadata.finalizers", text)] * (1 if kind.custom else 2)
                raise invalid(kind.kind, kind.group, name, causes)
        if kind.counts_generations and _desired_state(kind, live) != _desired_state(kind, obj):
            new["generation"] = old.get("generation", 0) + 1
        if not owned:
            writer = apply.Writer(write.manager, "Update", kind.api_version, write.subresource)
            based = {**live, "apiVersion": kind.api_version}
            obj = apply.update_ownership(
                based, obj, kind.type, writer, reset=_unowned_members(kind, write.subresource, obj)
            )
        if apply.same_but_for_times(live, {**obj, "apiVersion": live["apiVersion"]}):
            return live
        return self._commit(kind, obj, write)

    def _commit(self, kind: Kind, obj: MutableObject, write: Write) -> MutableObject:
        if write.guard is not None:
            write.guard(kind, obj)
        # members in the usual order
        obj = {"apiVersion": kind.api_version, "kind": kind.kind, "metadata": obj["metadata"], **obj}
        if write.dry_run:
            return obj
        storage = self.kinds.storage(kind.resource)
        if storage is not None and storage is not kind:
            obj["apiVersion"] = storage.api_version
        stored = self.store.put(kind.resource, obj)
        if stored["metadata"].get("deletionTimestamp") and not stored["metadata"].get("finalizers"):
            self.finish_deletion(kind, stored)
        return stored


def _refuse_other_name(obj: MutableObject, name: str) -> ApiRefusal:
    return bad_request(
        f"the name of the object ({obj['metadata']['name']}) does not match the name on the URL ({name})"
    )


def _copy_members(source: MutableObject, target: MutableObject, keys: tuple[str, ...]) -> None:
    """Members that the source lacks are removed from the target."""
    for key in keys:
        target.pop(key, None)
        if key in source:
            target[key] = source[key]


def _unowned_members(kind: Kind, subresource: str, obj: MutableObject) -> tuple[str, ...]:
    """The top-level members that this write cannot own."""
    if subresource == "status":
        return tuple(key for key in obj if key not in {"apiVersion", "kind", "metadata", "status"})
    return _STATUS if kind.has_status else ()


def _desired_state(kind: Kind, obj: MutableObject) -> object:
    """The part of an object whose changes increase the generation."""
    if "spec" in obj and not kind.custom:
        return obj["spec"]
    status = _STATUS if kind.has_status or not kind.custom else ()
    return {key: value for key, value in obj.items() if key not in {"metadata", "apiVersion", "kind", *status}}


def _keep_fixed_fields(kind: Kind, live: MutableObject, obj: MutableObject, subresource: str) -> MutableObject:
    """The new object, with the stored values of all fields that this endpoint cannot change."""
    if subresource == "status":
        result = {**copy_tree(live), "status": KubeObject(obj).status.json}
        if not obj.get("status"):
            result.pop("status", None)
        writable = () if kind.custom else ("labels", "annotations", "finalizers")
        _copy_members(obj["metadata"], result["metadata"], (*writable, "managedFields"))
        return result
    if kind.has_status:
        obj = {k: v for k, v in obj.items() if k != "status"}
        if "status" in live:
            obj["status"] = live["status"]
    if kind.resource == "namespaces" and subresource != "finalize":
        obj["spec"] = {**KubeObject(obj).spec, "finalizers": KubeObject(live).spec.get("finalizers", [])}
    return obj
