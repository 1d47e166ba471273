"""The endpoints of resources: all verbs and subresources, and the format of the answers."""

from __future__ import annotations

from collections.abc import Mapping
from typing import TYPE_CHECKING

from aiohttp import web

from bevel_tui.records.objects import KubeObject, MutableObject
from bevel_tui.sandbox.apiserver import patch, rbac, scale, selectors, structure, table
from bevel_tui.sandbox.apiserver.bodies import Body
from bevel_tui.sandbox.apiserver.deletion import bind_pod, evict_pod
from bevel_tui.sandbox.apiserver.errors import (
    ApiRefusal,
    Cause,
    NoSuchPath,
    bad_request,
    expired,
    invalid,
    method_not_allowed,
    no_such_path,
    unsupported_media_type,
)
from bevel_tui.sandbox.apiserver.kinds import Kind
from bevel_tui.sandbox.apiserver.pod_exec import forward_pod_port, pod_exec
from bevel_tui.sandbox.apiserver.pod_logs import pod_log
from bevel_tui.sandbox.apiserver.store import dumps
from bevel_tui.sandbox.apiserver.targets import RequestTarget
from bevel_tui.sandbox.apiserver.verbs import Write
from bevel_tui.sandbox.apiserver.watch import Stream, parse_version, too_large

if TYPE_CHECKING:
    from bevel_tui.sandbox.apiserver.state import ClusterState

_REVIEWS = {
    "SelfSubjectAccessReview",
    "SelfSubjectRulesReview",
    "SubjectAccessReview",
    "LocalSubjectAccessReview",
    "SelfSubjectReview",
}
#: kinds whose DELETE returns the object instead of a Status (ReturnDeletedObject in Kubernetes)
_RETURNED = {
    "pods",
    "services",
    "serviceaccounts",
    "persistentvolumeclaims",
    "persistentvolumes",
    "resourcequotas",
    "limitranges",
    "podtemplates",
    "storageclasses.storage.k8s.io",
    "customresourcedefinitions.apiextensions.k8s.io",
}
_PATCHES = ("application/json-patch+json", "application/merge-patch+json", "application/apply-patch+yaml", "application/apply-patch+cbor")  # fmt: skip
_STRATEGIC = "application/strategic-merge-patch+json"


class ResourceHandler:
    """Answers the requests for resources of one cluster."""

    def __init__(self, cluster: ClusterState) -> None:
        self._cluster = cluster
        self._api = cluster.api

    def _find_kind(self, target: RequestTarget, verb: str) -> Kind:
        kind = self._cluster.kinds.at(target.group, target.version, target.plural)
        if kind is None and target.version not in self._cluster.kinds.group_versions().get(target.group, ()):
            raise NoSuchPath
        if kind is None or (target.namespace is not None and not kind.namespaced):
            raise no_such_path()
        if kind.namespaced and target.namespace is None and verb not in {"list", "watch"}:
            raise no_such_path() if target.name else method_not_allowed()
        return kind

    async def answer(
        self, request: web.BaseRequest, target: RequestTarget, verb: str, user: rbac.User
    ) -> web.StreamResponse:
        """Answer a request. Raises Refusal."""
        kind = self._find_kind(target, verb)
        if target.subresource:
            return await self._answer_subresource(request, kind, target, verb, user)
        if verb not in kind.verbs:
            raise method_not_allowed()
        query = request.query
        match verb:
            case "get":
                obj = self._api.get(kind, target.namespace, target.name or "")
                return self._object_response(request, kind, obj)
            case "list":
                return self._answer_list(request, kind, target)
            case "watch":
                return await self._answer_watch(request, kind, target)
            case "create":
                body = await Body.read(request)
                if kind.kind in _REVIEWS:
                    return _json_response(
                        rbac.answer_review(self._cluster.access, user, kind.kind, body.value, target.namespace), 201
                    )
                write = self._build_write(request, body, user)
                obj = self._api.create(kind, target.namespace, body.value, write)
                return self._object_response(request, kind, obj, 201, write)
            case "update":
                body = await Body.read(request)
                write = self._build_write(request, body, user)
                obj = self._api.update(kind, target.namespace, target.name or "", body.value, write)
                return self._object_response(request, kind, obj, 200, write)
            case "patch":
                return await self._answer_patch(request, kind, target, user)
            case "delete":
                options = await self._read_delete_options(request)
                dry = _is_dry_run(query) or bool(options.get("dryRun"))
                last, is_removed = self._cluster.lifecycle.delete(
                    kind, target.namespace, target.name or "", options, dry_run=dry
                )
                if is_removed and kind.resource not in _RETURNED:
                    return _json_response(_success_status(kind, last))
                return self._object_response(request, kind, last)
        return await self._delete_collection(request, kind, target)

    # ------------------------------------------------------------ reading

    def _build_predicate(
        self, kind: Kind, query: Mapping[str, str], target: RequestTarget
    ) -> selectors.Predicate | None:
        label_predicate = selectors.parse_labels(query["labelSelector"]) if query.get("labelSelector") else None
        fields = query.get("fieldSelector")
        return selectors.combine(label_predicate, selectors.parse_fields(fields, kind) if fields else None)

    def _find_list_start(self, kind: Kind, query: Mapping[str, str]) -> tuple[int, tuple[str, str] | None]:
        """The version of a list, and the last key of its previous page. Raises Refusal: 400, 410, 504."""
        store = self._cluster.store
        selectors.check_parameters(query)
        requested_version = parse_version(query["resourceVersion"]) if query.get("resourceVersion") else 0
        if requested_version > store.version:
            raise too_large(requested_version, store.version)
        if query.get("resourceVersionMatch") == "Exact" and requested_version not in {0, store.version}:
            raise expired("The resourceVersion for the provided list is too old.")
        if not query.get("continue"):
            return store.version, None
        version, start = selectors.parse_token(query["continue"])
        if store.since(kind.resource, version) is None:
            message = (
                "The provided continue parameter is too old to display a consistent list result. "
                "You can start a new list without the continue parameter."
            )
            raise expired(message, selectors.make_token(store.version, *start))
        return version, start

    def _answer_list(self, request: web.BaseRequest, kind: Kind, target: RequestTarget) -> web.Response:
        query, store = request.query, self._cluster.store
        matches = self._build_predicate(kind, query, target)
        version, start = self._find_list_start(kind, query)
        limit = int(query.get("limit") or 0)
        objects: list[MutableObject] = []
        meta: MutableObject = {"resourceVersion": str(version)}
        matching_objects = [
            o for o in store.collection(kind.resource).all(target.namespace) if matches is None or matches(o)
        ]
        for n, obj in enumerate(matching_objects):
            key = (obj["metadata"].get("namespace") or "", obj["metadata"]["name"])
            if start is not None and key <= start:
                continue
            if limit and len(objects) == limit:
                last = objects[-1]["metadata"]
                meta["continue"] = selectors.make_token(version, last.get("namespace") or "", last["name"])
                if matches is None:
                    meta["remainingItemCount"] = len(matching_objects) - n
                break
            objects.append(obj)
        return self._list_response(request, kind, objects, meta)

    def _list_response(
        self, request: web.BaseRequest, kind: Kind, objects: list[MutableObject], meta: MutableObject
    ) -> web.Response:
        accept = request.headers.get("Accept", "")
        if "as=Table" in accept:
            include = request.query.get("includeObject") or "Metadata"
            rows = [_convert_version(o, kind) for o in objects]
            return _json_response(table.build_table(kind, rows, meta, include))
        if "as=PartialObjectMetadataList" in accept:
            items = [table.partial_metadata(o) for o in objects]
            return _json_response({"kind": "PartialObjectMetadataList", "apiVersion": "meta.k8s.io/v1", "metadata": meta, "items": items})  # fmt: skip
        if kind.custom:
            items = [_convert_version(o, kind) for o in objects]
        else:  # items of a typed list carry neither apiVersion nor kind
            items = [{k: v for k, v in o.items() if k not in {"apiVersion", "kind"}} for o in objects]
        return _json_response(
            {"kind": kind.list_kind, "apiVersion": kind.api_version, "metadata": meta, "items": items}
        )

    async def _answer_watch(self, request: web.BaseRequest, kind: Kind, target: RequestTarget) -> web.StreamResponse:
        accept = request.headers.get("Accept", "")
        include = request.query.get("includeObject") or "Metadata"

        def render(obj: MutableObject, first: bool) -> MutableObject:
            obj = _convert_version(obj, kind)
            if "as=Table" in accept:
                meta = {"resourceVersion": obj["metadata"]["resourceVersion"]}
                return table.build_table(kind, [obj], meta, include, headers=first)
            return table.partial_metadata(obj) if "as=PartialObjectMetadata" in accept else obj

        matches = self._build_predicate(kind, request.query, target)
        stream = Stream(
            self._cluster.store, kind, target.namespace, request.query, matches, render, self._cluster.bookmark_interval
        )
        try:
            response = web.StreamResponse(
                headers={"Content-Type": "application/json", "Cache-Control": "no-cache, private"}
            )
            response.enable_chunked_encoding()
            await response.prepare(request)
            await stream.write_to(response)
            await response.write_eof()
        except ConnectionError:
            pass  # the client went, as watchers do
        finally:
            stream.close()
        return response

    # ------------------------------------------------------------ writing

    def _build_write(self, request: web.BaseRequest, body: Body, user: rbac.User, subresource: str = "") -> Write:
        query = request.query
        agent = request.headers.get("User-Agent", "")
        manager = query.get("fieldManager") or agent.partition("/")[0][:128] or "unknown"
        return Write(
            manager=manager,
            dry_run=_is_dry_run(query),
            validation=structure.strict_mode(query.get("fieldValidation")),
            subresource=subresource,
            duplicates=body.duplicates,
            guard=lambda kind, obj: self._cluster.access.check_grant(user, kind.resource, obj),
        )

    async def _answer_patch(
        self, request: web.BaseRequest, kind: Kind, target: RequestTarget, user: rbac.User
    ) -> web.Response:
        media = request.content_type
        accepted = _PATCHES[:3] if kind.custom else (*_PATCHES[:2], _STRATEGIC, *_PATCHES[2:])
        if media not in accepted or media.endswith("cbor"):
            raise unsupported_media_type(accepted)
        body = await Body.read(request)
        write = self._build_write(request, body, user, target.subresource)
        name = target.name or ""
        if media == "application/apply-patch+yaml":
            manager = request.query.get("fieldManager")
            if not manager:
                cause = Cause("FieldValueRequired", "Required value: is required for apply patch", "fieldManager")
                raise invalid("PatchOptions", "meta.k8s.io", "", [cause])
            force = request.query.get("force") in {"true", "1"}
            obj, created = self._api.apply(kind, target.namespace, name, body.value, write, force=force)
            return self._object_response(request, kind, obj, 201 if created else 200, write)
        if request.query.get("force"):
            raise ApiRefusal(422, 'PatchOptions.meta.k8s.io "" is invalid: force: Forbidden: may not be specified for non-apply patch')  # fmt: skip

        def change(live: MutableObject) -> object:
            if media == "application/json-patch+json":
                return patch.json_patch(live, body.value)
            if not isinstance(body.value, dict):
                raise bad_request("the patch is no object")
            if media == "application/merge-patch+json":
                return patch.merge_patch(live, body.value)
            return patch.strategic_merge_patch(live, body.value, kind.type)

        obj = self._api.modify(kind, target.namespace, name, change, write)
        return self._object_response(request, kind, obj, 200, write)

    async def _read_delete_options(self, request: web.BaseRequest) -> MutableObject:
        """The DeleteOptions from a request's body, or else from its parameters."""
        options: MutableObject = {}
        if request.can_read_body:
            body = await Body.read(request, optional=True)
            options = body.value if isinstance(body.value, dict) else {}
        for key in ("propagationPolicy", "gracePeriodSeconds", "orphanDependents"):
            if key not in options and request.query.get(key):
                value = request.query[key]
                options[key] = (
                    int(value) if key.endswith("Seconds") else value == "true" if key.startswith("orphan") else value
                )
        if options.get("propagationPolicy") not in {None, "Orphan", "Background", "Foreground"}:
            text = f'Unsupported value: "{options["propagationPolicy"]}": supported values: "Foreground", "Background", "Orphan", "nil"'
            cause = Cause("FieldValueNotSupported", text, "propagationPolicy")
            raise invalid("DeleteOptions", "meta.k8s.io", "", [cause])
        return options

    async def _delete_collection(self, request: web.BaseRequest, kind: Kind, target: RequestTarget) -> web.Response:
        options = await self._read_delete_options(request)
        matches = self._build_predicate(kind, request.query, target)
        matching_objects = [
            o
            for o in self._cluster.store.collection(kind.resource).all(target.namespace)
            if matches is None or matches(o)
        ]
        deleted = []
        for obj in matching_objects:
            meta = obj["metadata"]
            dry = _is_dry_run(request.query)
            deleted.append(
                self._cluster.lifecycle.delete(kind, meta.get("namespace"), meta["name"], options, dry_run=dry)[0]
            )
        meta = {"resourceVersion": str(self._cluster.store.version)}
        items = [_convert_version(o, kind) for o in deleted]
        return _json_response(
            {"kind": kind.list_kind, "apiVersion": kind.api_version, "metadata": meta, "items": items}
        )

    # ------------------------------------------------------------ subresources

    async def _answer_subresource(
        self, request: web.BaseRequest, kind: Kind, target: RequestTarget, verb: str, user: rbac.User
    ) -> web.StreamResponse:
        name, namespace, sub = target.name or "", target.namespace, target.subresource
        is_pod = kind.resource == "pods"
        created = {"kind": "Status", "apiVersion": "v1", "metadata": {}, "status": "Success", "code": 201}
        if is_pod and (sub, verb) == ("binding", "create"):
            bind_pod(self._cluster.lifecycle, kind, namespace or "", name, (await Body.read(request)).value or {})
            return _json_response(created, 201)
        if sub not in kind.subresources:
            raise no_such_path()
        if is_pod and (sub in {"exec", "portforward"} or (sub, verb) == ("log", "get")):
            stream = {"log": pod_log, "exec": pod_exec, "portforward": forward_pod_port}[sub]
            return await stream(self._cluster, request, self._api.get(kind, namespace, name))
        if is_pod and (sub, verb) == ("eviction", "create"):
            body = await Body.read(request)
            dry = _is_dry_run(request.query)
            evict_pod(self._cluster.lifecycle, kind, namespace or "", name, body.value or {}, dry_run=dry)
            return _json_response(created, 201)
        if verb not in kind.subresources[sub]:
            raise method_not_allowed()
        if sub == "scale":
            return await self._answer_scale(request, kind, target, verb, user)
        if verb == "get":
            return self._object_response(request, kind, self._api.get(kind, namespace, name))
        if verb == "patch":
            return await self._answer_patch(request, kind, target, user)
        body = await Body.read(request)
        write = self._build_write(request, body, user, sub)
        return self._object_response(
            request, kind, self._api.update(kind, namespace, name, body.value, write), 200, write
        )

    async def _answer_scale(
        self, request: web.BaseRequest, kind: Kind, target: RequestTarget, verb: str, user: rbac.User
    ) -> web.Response:
        name = target.name or ""
        live = self._api.get(kind, target.namespace, name)
        current = scale.scale_of(kind, live)
        if verb == "get":
            return _json_response(current)
        body = await Body.read(request)
        write = self._build_write(request, body, user, "scale")
        scale_document = body.value
        if verb == "patch":
            match request.content_type:
                case "application/json-patch+json":
                    scale_document = patch.json_patch(current, body.value)
                case _:
                    scale_document = patch.merge_patch(current, body.value)
        replicas, version = scale.parse_replicas(scale_document), KubeObject(scale_document).meta.get("resourceVersion")

        def change(obj: MutableObject) -> MutableObject:
            if version:
                obj["metadata"]["resourceVersion"] = version
            return scale.set_replicas(kind, obj, replicas)

        return _json_response(scale.scale_of(kind, self._api.modify(kind, target.namespace, name, change, write)))

    # ------------------------------------------------------------ answers

    def _object_response(
        self, request: web.BaseRequest, kind: Kind, obj: MutableObject, status: int = 200, write: Write | None = None
    ) -> web.Response:
        obj = _convert_version(obj, kind)
        accept = request.headers.get("Accept", "")
        if "as=Table" in accept:
            include = request.query.get("includeObject") or "Metadata"
            meta = {"resourceVersion": obj["metadata"].get("resourceVersion", "")}
            return _json_response(table.build_table(kind, [obj], meta, include), status)
        if "as=PartialObjectMetadata;" in accept:
            obj = table.partial_metadata(obj)
        response = _json_response(obj, status)
        for warning in write.warnings if write else ():
            text = warning.replace("\\", "\\\\").replace('"', '\\"')
            response.headers.add("Warning", f'299 - "{text}"')
        return response


def _convert_version(obj: MutableObject, kind: Kind) -> MutableObject:
    """A stored object in the requested version."""
    return obj if obj["apiVersion"] == kind.api_version else {**obj, "apiVersion": kind.api_version}


def _json_response(document: object, status: int = 200) -> web.Response:
    headers = {"Content-Type": "application/json", "Cache-Control": "no-cache, private"}
    return web.Response(body=dumps(document), status=status, headers=headers)


def _success_status(kind: Kind, obj: MutableObject) -> MutableObject:
    details: MutableObject = {"name": obj["metadata"]["name"]}
    if kind.group:
        details["group"] = kind.group
    details |= {"kind": kind.plural, "uid": obj["metadata"]["uid"]}
    return {"kind": "Status", "apiVersion": "v1", "metadata": {}, "status": "Success", "details": details}


def _is_dry_run(query: Mapping[str, str]) -> bool:
    value = query.get("dryRun")
    if value not in {None, "", "All"}:
        raise ApiRefusal(422, f'CreateOptions.meta.k8s.io "" is invalid: dryRun: Unsupported value: "{value}": supported values: "All"')  # fmt: skip
    return bool(value)
