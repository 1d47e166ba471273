"""Serves the /openapi/v3 documents, and as much of /openapi/v2 as clients need.

kubectl and Helm use these documents to check whether a kind supports `fieldValidation`, in which case they leave
validation to the server. `kubectl explain` also reads them. The schemas are the reduced ones in data/, which have no
descriptions. Helm never reads the schemas, but would parse them in every operation, so it gets documents without them.
"""

from __future__ import annotations

import hashlib
from collections.abc import Mapping
from functools import cache
from typing import Any

from bevel_tui.sandbox.apiserver import schema
from bevel_tui.sandbox.apiserver.kinds import Kind, KindTable
from bevel_tui.sandbox.apiserver.store import dumps

#: `swagger: "2.0"` as a gnostic protobuf, which is enough for clients to conclude that a kind is unknown
V2_PROTOBUF = b"\x0a\x032.0"
#: uses a dot instead of @, because Go would otherwise reject the media type
V2_CONTENT_TYPE = "application/com.github.proto-openapi.spec.v2.v1.0+protobuf"
#: keys that bevel-tui adds to the reduced schemas
_INTERNAL_KEYS = {"x-omit-zero", "x-always"}
_PREFIX = "#/components/schemas/"
_HEADER = {"openapi": "3.0.0", "info": {"title": "Kubernetes", "version": "v1.34.2"}}


class OpenApi:
    """The OpenAPI documents of one cluster, built on demand and cached until its kinds change."""

    def __init__(self, kinds: KindTable) -> None:
        self._kinds = kinds
        self._documents: dict[tuple[str, bool], bytes] = {}
        self._generation = -1

    def index(self) -> dict[str, object]:
        """Return the response for /openapi/v3."""
        self._drop_outdated()
        paths = {}
        for group, versions in self._kinds.group_versions().items():
            for version in versions:
                path = _format_path(group, version)
                digest = hashlib.sha256(f"{path} {self._generation}".encode()).hexdigest().upper()
                paths[path] = {"serverRelativeURL": f"/openapi/v3/{path}?hash={digest}"}
        return {"paths": paths}

    def document(self, path: str, user_agent: str) -> bytes | None:
        """Return the document for ``api/v1`` or ``apis/<group>/<version>``, or None if that version is not served."""
        self._drop_outdated()
        is_helm = user_agent.startswith("Helm/")
        key = (path, is_helm)
        if key not in self._documents:
            version = path.rpartition("/")[2]
            group = path.split("/")[1] if path.startswith("apis/") else ""
            kinds = self._kinds.in_version(group, version) if path == _format_path(group, version) else []
            if not kinds:
                return None
            if is_helm:
                self._documents[key] = dumps(_build_helm_document(kinds))
            elif any(kind.custom for kind in kinds):
                self._documents[key] = dumps(_build_document(kinds))
            else:
                self._documents[key] = _builtin_document(group, version)
        return self._documents[key]

    def _drop_outdated(self) -> None:
        if self._generation != self._kinds.generation:
            self._documents.clear()
            self._generation = self._kinds.generation


@cache
def _builtin_document(group: str, version: str) -> bytes:
    """Return the document for a version that has only built-in kinds. All clusters share the result."""
    return dumps(_build_document(KindTable().in_version(group, version)))


def _format_path(group: str, version: str) -> str:
    return f"apis/{group}/{version}" if group else f"api/{version}"


def _format_collection_path(kind: Kind) -> str:
    namespace_path = "/namespaces/{namespace}" if kind.namespaced else ""
    return f"/{_format_path(kind.group, kind.version)}{namespace_path}/{kind.plural}"


def _identify_kind(kind: Kind) -> dict[str, str]:
    return {"group": kind.group, "version": kind.version, "kind": kind.kind}


def _build_helm_document(kinds: list[Kind]) -> dict[str, object]:
    """Return only the patch operations, which is where Helm looks for `fieldValidation`.

    [k8s.io/cli-runtime: pkg/resource/query_param_verifier_v3.go]
    """
    paths = {}
    for kind in kinds:
        paths[f"{_format_collection_path(kind)}/{{name}}"] = {"patch": _build_operation("patch", _identify_kind(kind))}
    return {**_HEADER, "paths": paths}


def _build_document(kinds: list[Kind]) -> dict[str, object]:
    paths: dict[str, object] = {}
    schemas: dict[str, Mapping[str, object]] = {}
    pending_schemas: list[str] = []
    for kind in kinds:
        gvk = _identify_kind(kind)
        name = kind.type.title or ".".join([*reversed(kind.group.split(".")), kind.version, kind.kind])
        if kind.custom or not kind.type.title:
            schemas[name] = _restore_references({**kind.type.raw}, pending_schemas)
        else:
            pending_schemas.append(name)
        schemas.setdefault(name, {})
        collection = _format_collection_path(kind)
        body = {"$ref": _PREFIX + name}
        paths[collection] = {
            "get": _build_operation("list", gvk),
            "post": _build_operation("post", gvk, body),
            "delete": _build_operation("deletecollection", gvk),
        }
        paths[f"{collection}/{{name}}"] = {
            "get": _build_operation("get", gvk),
            "put": _build_operation("put", gvk, body),
            "patch": _build_operation("patch", gvk),
            "delete": _build_operation("delete", gvk),
        }
        schemas[name] = {**schemas[name], "x-kubernetes-group-version-kind": [gvk]}
    complete_schemas = schema.document()["schemas"]
    gvks_by_schema = {
        n: s["x-kubernetes-group-version-kind"] for n, s in schemas.items() if "x-kubernetes-group-version-kind" in s
    }
    finished_schemas: set[str] = set()
    while pending_schemas:
        name = pending_schemas.pop()
        if name in finished_schemas:
            continue
        finished_schemas.add(name)
        reduced = _restore_references(complete_schemas[name], pending_schemas)
        schemas[name] = (
            {**reduced, "x-kubernetes-group-version-kind": gvks_by_schema[name]} if name in gvks_by_schema else reduced
        )
    return {**_HEADER, "paths": paths, "components": {"schemas": schemas}}


def _build_operation(action: str, gvk: dict[str, str], body: Mapping[str, object] | None = None) -> dict[str, object]:
    names = ["fieldManager", "dryRun", "fieldValidation"] if action in {"post", "put", "patch"} else []
    operation: dict[str, object] = {
        "x-kubernetes-action": action,
        "x-kubernetes-group-version-kind": gvk,
        "parameters": [{"name": n, "in": "query", "schema": {"type": "string", "uniqueItems": True}} for n in names],
        "responses": {"200": {"description": "OK"}},
    }
    if body is not None:
        operation["requestBody"] = {"content": {"application/json": {"schema": body}}}
    return operation


def _restore_references(node: object, pending_schemas: list[str]) -> Any:
    """Expand a reduced schema's references to their full OpenAPI form, and add their targets to `pending_schemas`."""
    if isinstance(node, list):
        return [_restore_references(item, pending_schemas) for item in node]
    if not isinstance(node, dict):
        return node
    if isinstance(node.get("$ref"), str):
        pending_schemas.append(node["$ref"])
        other_members = {k: v for k, v in node.items() if k != "$ref"}
        reference = {"$ref": _PREFIX + node["$ref"]}
        return {"allOf": [reference], **other_members} if other_members else reference
    return {
        key: _restore_references(value, pending_schemas) for key, value in node.items() if key not in _INTERNAL_KEYS
    }
