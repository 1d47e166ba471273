"""Handles requests for resources, covering all verbs and subresources, and formats the responses."""

from __future__ import annotations

from collections.abc import Callable, Mapping

from aiohttp import web

from bevel_tui.records.objects import JsonView, KubeObject, MutableObject
from bevel_tui.sandbox.apiserver import patch, rbac, scale, selectors, structure, table
from bevel_tui.sandbox.apiserver.bodies import Body
from bevel_tui.sandbox.apiserver.errors import (
    ApiRefusal,
    NoSuchPath,
    bad_request,
    build_details,
    build_status,
    expired,
    invalid,
    method_not_allowed,
    no_such_path,
    required,
    unsupported,
    unsupported_media_type,
)
from bevel_tui.sandbox.apiserver.kinds import Kind, KindTable
from bevel_tui.sandbox.apiserver.pod_exec import forward_pod_port, pod_exec
from bevel_tui.sandbox.apiserver.pod_logs import pod_log
from bevel_tui.sandbox.apiserver.state import ClusterState
from bevel_tui.sandbox.apiserver.store import dumps
from bevel_tui.sandbox.apiserver.targets import RequestTarget
from bevel_tui.sandbox.apiserver.verbs import Write
from bevel_tui.sandbox.apiserver.watch import Stream, parse_version, too_large
from bevel_tui.text.json_trees import copy_tree

_REVIEWS = {
    "SelfSubjectAccessReview",
    "SelfSubjectRulesReview",
    "SubjectAccessReview",
    "LocalSubjectAccessReview",
    "SelfSubjectReview",
}
#: kinds whose DELETE returns the object instead of a Status (ReturnDeletedObject in Kubernetes)
_RETURNS_DELETED_OBJECT = {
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
_DELETE_OPTIONS: Mapping[str, Callable[[str], object]] = {
    "propagationPolicy": str,
    "gracePeriodSeconds": int,
    "orphanDependents": lambda text: text == "true",
}
_HEADERS = {"Content-Type": "application/json", "Cache-Control": "no-cache, private"}


class ResourceRequest:
    """A single request for a resource. Both the constructor and `answer` can raise ApiRefusal."""

    def __init__(
        self, cluster: ClusterState, request: web.BaseRequest, target: RequestTarget, verb: str, user: rbac.User
    ) -> None:
        self._cluster = cluster
        self._api = cluster.api
        self._store = cluster.store
        self._request = request
        self._query = request.query
        self._accept = request.headers.get("Accept", "")
        self._target = target
        self._verb = verb
        self._user = user
        self._kind = _find_kind(cluster.kinds, target, verb)
        #: the leading arguments of every verb that acts on a single object
        self._object_key = (self._kind, target.namespace, target.name or "")

    async def answer(self) -> web.StreamResponse:
        if self._target.subresource:
            return await self._handle_subresource()
        if self._verb not in self._kind.verbs:
            raise method_not_allowed()
        return await self._handle_verb()

    async def _handle_verb(self) -> web.StreamResponse:
        kind, namespace, _ = self._object_key
        match self._verb:
            case "get":
                return self._object_response(self._api.get(*self._object_key))
            case "list":
                return self._handle_list()
            case "watch":
                return await self._handle_watch()
            case "create" if kind.kind in _REVIEWS:
                review = (await Body.read(self._request)).value
                return _json_response(
                    rbac.evaluate_review(self._cluster.access, self._user, kind.kind, review, namespace), 201
                )
            case "create":
                body, write = await self._read_write()
                return self._object_response(self._api.create(kind, namespace, body, write), 201, write)
            case "update":
                return await self._handle_update()
            case "patch":
                return await self._handle_patch()
            case "delete":
                options = await self._read_delete_options()
                dry = _is_dry_run(self._query) or bool(options.get("dryRun"))
                last, is_removed = self._cluster.lifecycle.delete(*self._object_key, options, dry_run=dry)
                if is_removed and kind.resource not in _RETURNS_DELETED_OBJECT:
                    details = build_details(kind.plural, kind.group, last["metadata"]["name"])
                    return _json_response(build_status("Success", details={**details, "uid": last["metadata"]["uid"]}))
                return self._object_response(last)
        return await self._delete_collection()

    # ------------------------------------------------------------ reading

    def _build_predicate(self) -> selectors.Predicate | None:
        labels = self._query.get("labelSelector")
        fields = self._query.get("fieldSelector")
        label_predicate = selectors.parse_labels(labels) if labels else None
        return selectors.combine(label_predicate, selectors.parse_fields(fields, self._kind) if fields else None)

    def _list_matching(self, matches: selectors.Predicate | None) -> list[MutableObject]:
        return list(filter(matches, self._store.collection(self._kind.resource).all(self._target.namespace)))

    def _find_list_start(self) -> tuple[int, tuple[str, str] | None]:
        """Return the resource version to list at, and the last key of the previous page, if any.

        Raise ApiRefusal if the request is malformed (400), or if its version is too old (410) or too new (504).
        """
        store = self._store
        query = self._query
        selectors.check_parameters(query)
        requested_version = parse_version(query["resourceVersion"]) if query.get("resourceVersion") else 0
        if requested_version > store.version:
            raise too_large(requested_version, store.version)
        if query.get("resourceVersionMatch") == "Exact" and requested_version not in {0, store.version}:
            raise expired("The resourceVersion for the provided list is too old.")
        if not query.get("continue"):
            return store.version, None
        version, start = selectors.parse_token(query["continue"])
        if store.since(self._kind.resource, version) is None:
            message = (
                "The provided continue parameter is too old to display a consistent list result. "
                "You can start a new list without the continue parameter."
            )
            raise expired(message, selectors.make_token(store.version, *start))
        return version, start

    def _handle_list(self) -> web.Response:
        matches = self._build_predicate()
        version, start = self._find_list_start()
        limit = int(self._query.get("limit") or 0)
        meta: MutableObject = {"resourceVersion": str(version)}
        objects = self._list_matching(matches)
        if start is not None:
            objects = [obj for obj in objects if _sort_key(obj) > start]
        if 0 < limit < len(objects):
            meta["continue"] = selectors.make_token(version, *_sort_key(objects[limit - 1]))
            if matches is None:
                meta["remainingItemCount"] = len(objects) - limit
            del objects[limit:]
        if "as=Table" in self._accept:
            return _json_response(self._build_table(objects, meta))
        if "as=PartialObjectMetadataList" in self._accept:
            items = [table.partial_metadata(obj) for obj in objects]
            return _list_response("PartialObjectMetadataList", "meta.k8s.io/v1", meta, items)
        if self._kind.custom:
            items = [_convert_version(obj, self._kind) for obj in objects]
        else:  # items in a typed list have neither apiVersion nor kind
            items = [{k: v for k, v in obj.items() if k not in {"apiVersion", "kind"}} for obj in objects]
        return _list_response(self._kind.list_kind, self._kind.api_version, meta, items)

    async def _handle_watch(self) -> web.StreamResponse:
        def render(obj: MutableObject, first: bool) -> MutableObject:
            if "as=Table" in self._accept:
                return self._build_table([obj], {"resourceVersion": obj["metadata"]["resourceVersion"]}, headers=first)
            if "as=PartialObjectMetadata" in self._accept:
                return table.partial_metadata(obj)
            return _convert_version(obj, self._kind)

        matches = self._build_predicate()
        interval = self._cluster.bookmark_interval
        stream = Stream(self._store, self._kind, self._target.namespace, self._query, matches, render, interval)
        response = web.StreamResponse(headers=_HEADERS)
        await stream.send(self._request, response)
        return response

    # ------------------------------------------------------------ writing

    async def _read_write(self) -> tuple[object, Write]:
        """Read the body and the options of a write request."""
        body = await Body.read(self._request)
        agent = self._request.headers.get("User-Agent", "")
        return body.value, Write(
            manager=self._query.get("fieldManager") or agent.partition("/")[0][:128] or "unknown",
            dry_run=_is_dry_run(self._query),
            validation=structure.parse_field_validation(self._query.get("fieldValidation")),
            subresource=self._target.subresource,
            duplicates=body.duplicates,
            guard=lambda kind, obj: self._cluster.access.check_grant(self._user, kind.resource, obj),
        )

    async def _handle_update(self) -> web.Response:
        body, write = await self._read_write()
        return self._object_response(self._api.update(*self._object_key, body, write), 200, write)

    async def _handle_patch(self) -> web.Response:
        media = self._request.content_type
        accepted = _PATCHES[:3] if self._kind.custom else (*_PATCHES[:2], _STRATEGIC, *_PATCHES[2:])
        if media not in accepted or media.endswith("cbor"):
            raise unsupported_media_type(accepted)
        body, write = await self._read_write()
        if media == "application/apply-patch+yaml":
            if not self._query.get("fieldManager"):
                raise invalid(
                    "PatchOptions", "meta.k8s.io", "", [required("fieldManager", "is required for apply patch")]
                )
            obj, created = self._api.apply(
                *self._object_key, body, write, force=self._query.get("force") in {"true", "1"}
            )
            return self._object_response(obj, 201 if created else 200, write)
        if self._query.get("force"):
            raise ApiRefusal(422, 'PatchOptions.meta.k8s.io "" is invalid: force: Forbidden: may not be specified for non-apply patch')  # fmt: skip

        def change(live: MutableObject) -> object:
            if media == "application/json-patch+json":
                return patch.json_patch(live, body)
            if not isinstance(body, dict):
                raise bad_request("the patch must be an object")
            if media == "application/merge-patch+json":
                return patch.merge_patch(live, body)
            return patch.strategic_merge_patch(live, body, self._kind.type)

        return self._object_response(self._api.modify(*self._object_key, change, write), 200, write)

    async def _read_delete_options(self) -> MutableObject:
        """Read the DeleteOptions from the request body, falling back to the query parameters."""
        options: MutableObject = {}
        if self._request.can_read_body:
            body = await Body.read(self._request, optional=True)
            options = body.value if isinstance(body.value, dict) else {}
        for key, parse in _DELETE_OPTIONS.items():
            if key not in options and self._query.get(key):
                options[key] = parse(self._query[key])
        policy = options.get("propagationPolicy")
        if policy not in {None, "Orphan", "Background", "Foreground"}:
            cause = unsupported("propagationPolicy", policy, ["Foreground", "Background", "Orphan", "nil"])
            raise invalid("DeleteOptions", "meta.k8s.io", "", [cause])
        return options

    async def _delete_collection(self) -> web.Response:
        kind = self._kind
        options = await self._read_delete_options()
        items = []
        for obj in map(KubeObject, self._list_matching(self._build_predicate())):
            dry = _is_dry_run(self._query)
            last, _ = self._cluster.lifecycle.delete(kind, obj.namespace, obj.name, options, dry_run=dry)
            items.append(_convert_version(last, kind))
        return _list_response(kind.list_kind, kind.api_version, {"resourceVersion": str(self._store.version)}, items)

    # ------------------------------------------------------------ subresources

    async def _handle_subresource(self) -> web.StreamResponse:
        sub = self._target.subresource
        verb = self._verb
        is_pod = self._kind.resource == "pods"
        if is_pod and verb == "create" and sub in {"binding", "eviction"}:
            body = JsonView((await Body.read(self._request)).value)
            lifecycle = self._cluster.lifecycle
            if sub == "binding":
                lifecycle.bind_pod(*self._object_key, body)
            else:  # evict the pod, ignoring disruption budgets
                lifecycle.delete(*self._object_key, body.part("deleteOptions"), dry_run=_is_dry_run(self._query))
            return _json_response(build_status("Success", code=201), 201)
        if sub not in self._kind.subresources:
            raise no_such_path()
        if is_pod and (sub in {"exec", "portforward"} or (sub, verb) == ("log", "get")):
            stream = {"log": pod_log, "exec": pod_exec, "portforward": forward_pod_port}[sub]
            return await stream(self._cluster, self._request, self._api.get(*self._object_key))
        if verb not in self._kind.subresources[sub]:
            raise method_not_allowed()
        if sub == "scale":
            return await self._handle_scale()
        return await (self._handle_verb() if verb in {"get", "patch"} else self._handle_update())

    async def _handle_scale(self) -> web.Response:
        current = scale.scale_of(self._kind, self._api.get(*self._object_key))
        if self._verb == "get":
            return _json_response(current)
        document, write = await self._read_write()
        if self._verb == "patch":
            is_json_patch = self._request.content_type == "application/json-patch+json"
            document = (patch.json_patch if is_json_patch else patch.merge_patch)(current, document)
        replicas, version = scale.parse_scale(document)

        def change(live: MutableObject) -> MutableObject:
            obj: MutableObject = copy_tree(live)
            if version:
                obj["metadata"]["resourceVersion"] = version
            return scale.set_replicas(self._kind, obj, replicas)

        return _json_response(scale.scale_of(self._kind, self._api.modify(*self._object_key, change, write)))

    # ------------------------------------------------------------ responses

    def _build_table(self, objects: list[MutableObject], meta: MutableObject, *, headers: bool = True) -> MutableObject:
        rows = [_convert_version(obj, self._kind) for obj in objects]
        return table.build_table(
            self._kind, rows, meta, self._query.get("includeObject") or "Metadata", headers=headers
        )

    def _object_response(self, obj: MutableObject, status: int = 200, write: Write | None = None) -> web.Response:
        if "as=Table" in self._accept:
            meta = {"resourceVersion": obj["metadata"].get("resourceVersion", "")}
            return _json_response(self._build_table([obj], meta), status)
        is_partial = "as=PartialObjectMetadata;" in self._accept
        response = _json_response(
            table.partial_metadata(obj) if is_partial else _convert_version(obj, self._kind), status
        )
        for warning in write.warnings if write else ():
            text = warning.replace("\\", "\\\\").replace('"', '\\"')
            response.headers.add("Warning", f'299 - "{text}"')
        return response


def _find_kind(kinds: KindTable, target: RequestTarget, verb: str) -> Kind:
    kind = kinds.at(target.group, target.version, target.plural)
    if kind is None and not kinds.in_version(target.group, target.version):
        raise NoSuchPath
    if kind is None or (target.namespace is not None and not kind.namespaced):
        raise no_such_path()
    if kind.namespaced and target.namespace is None and verb not in {"list", "watch"}:
        raise no_such_path() if target.name else method_not_allowed()
    return kind


def _sort_key(obj: MutableObject) -> tuple[str, str]:
    return obj["metadata"].get("namespace") or "", obj["metadata"]["name"]


def _convert_version(obj: MutableObject, kind: Kind) -> MutableObject:
    """Convert a stored object to the requested API version."""
    return obj if obj["apiVersion"] == kind.api_version else {**obj, "apiVersion": kind.api_version}


def _json_response(document: object, status: int = 200) -> web.Response:
    return web.Response(body=dumps(document), status=status, headers=_HEADERS)


def _list_response(kind: str, api_version: str, meta: MutableObject, items: list[MutableObject]) -> web.Response:
    return _json_response({"kind": kind, "apiVersion": api_version, "metadata": meta, "items": items})


def _is_dry_run(query: Mapping[str, str]) -> bool:
    value = query.get("dryRun")
    if value not in {None, "", "All"}:
        raise ApiRefusal(422, f'CreateOptions.meta.k8s.io "" is invalid: dryRun: Unsupported value: "{value}": supported values: "All"')  # fmt: skip
    return bool(value)
