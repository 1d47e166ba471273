"""The HTTP layer of a simulated cluster: authentication, authorization, routing and error responses.

The server is meant for local clients only. Before it checks the token, it rejects any request with an unknown Host
header or with an Origin header, which indicates a browser.
"""

from __future__ import annotations

import inspect
import logging

from aiohttp import web

from bevel_tui.sandbox.apiserver import discovery, openapi, pod_logs
from bevel_tui.sandbox.apiserver.errors import ApiRefusal, NoSuchPath, method_not_allowed, no_such_path
from bevel_tui.sandbox.apiserver.rbac import Attributes, User
from bevel_tui.sandbox.apiserver.resources import ResourceRequest
from bevel_tui.sandbox.apiserver.state import ClusterState
from bevel_tui.sandbox.apiserver.store import dumps
from bevel_tui.sandbox.apiserver.targets import parse_path, verb_of

log = logging.getLogger(__name__)

#: Without it, client-go decides by the Date header whether its cached discovery is current, and can miss a new CRD.
_NO_CACHE = {"Cache-Control": "no-cache, private"}


class Handler:
    """Handles all HTTP requests to one cluster."""

    def __init__(self, cluster: ClusterState) -> None:
        self._cluster = cluster
        self._openapi = openapi.OpenApi(cluster.kinds)
        self._discovery: dict[tuple[int, str, str], bytes] = {}

    async def __call__(self, request: web.BaseRequest) -> web.StreamResponse:
        try:
            return await self._handle(request)
        except ApiRefusal as refusal:
            return _error_response(refusal)
        except (ConnectionError, TimeoutError):
            if request.transport is None or request.transport.is_closing():
                return web.Response(status=499)  # the client disconnected; raising would make aiohttp print a traceback
            raise
        except Exception as error:
            log.exception("%s %s", request.method, request.path)
            return _error_response(
                ApiRefusal(500, f"internal error in the simulated API server: {type(error).__name__}: {error}")
            )

    async def _handle(self, request: web.BaseRequest) -> web.StreamResponse:
        if "Origin" in request.headers or (request.url.host or "") not in self._cluster.names:
            raise ApiRefusal(403, "this server only accepts local Kubernetes clients")
        for fault in self._cluster.faults:
            answer = fault(request)
            if inspect.isawaitable(answer):
                answer = await answer
            if answer is not None:
                return answer
        user = self._cluster.access.authenticate(request.headers.get("Authorization"))
        if "Impersonate-User" in request.headers:
            groups = request.headers.getall("Impersonate-Group", [])
            user = self._cluster.access.impersonate(user, request.headers["Impersonate-User"], groups)
        path = request.path
        target = parse_path(path)
        if target is None:
            return await self._handle_non_resource_path(request, path, user)
        verb = verb_of(request.method, target, request.query)
        dry = bool(request.query.get("dryRun"))
        resource = f"{target.plural}/{target.subresource}" if target.subresource else target.plural
        self._cluster.counts.note(user.name, verb, resource, dry_run=dry)
        attributes = Attributes(
            verb=verb,
            group=target.group,
            resource=target.plural,
            subresource=target.subresource,
            # a Role can grant access to its own namespace [apiserver: endpoints/request/requestinfo.go]
            namespace=target.namespace or (target.name if resource == "namespaces" else None) or "",
            name=target.name or "",
        )
        self._cluster.access.check(user, attributes)
        await self._cluster.kubelets.prepare(target)
        if resource == "nodes/proxy":
            return _json_response(self._cluster.kubelets.summarize(target.name or "", path))
        if (target.group, target.version, resource) == ("metrics.k8s.io", "v1beta1", "pods") and verb in {
            "get",
            "list",
        }:
            return _json_response(self._cluster.kubelets.report_pod_metrics(target.namespace, target.name))
        return await ResourceRequest(self._cluster, request, target, verb, user).answer()

    async def _handle_non_resource_path(self, request: web.BaseRequest, path: str, user: User) -> web.StreamResponse:
        """Handle a request for a non-resource URL."""
        parts = [part for part in path.split("/") if part]
        if parts[:1] == ["bevel-tui"]:
            return await self._handle_sandbox_path(request, parts[1:])
        if request.method not in {"GET", "HEAD"}:
            raise method_not_allowed() if parts else no_such_path()
        self._cluster.access.check(user, Attributes(verb="get", path=path))
        kinds = self._cluster.kinds
        accept = request.headers.get("Accept", "")
        user_agent = request.headers.get("User-Agent", "")
        match parts:
            case ["version"]:
                return _json_response(discovery.version_info())
            case ["healthz" | "livez" | "readyz", *_]:
                return web.Response(text="ok")
            case ["api" | "apis"] if "APIGroupDiscoveryList" in accept:
                version = "v2" if ";v=v2;" in accept else "v2beta1"
                media = discovery.AGGREGATED.format(version=version)
                return web.Response(
                    body=self._discover(version, parts[0]), headers={"Content-Type": media, **_NO_CACHE}
                )
            case ["api"]:
                return _json_response(discovery.legacy_versions(self._cluster.address))
            case ["apis"]:
                return _json_response(discovery.list_groups(kinds))
            case ["api", version]:
                return _json_response(discovery.list_resources(kinds, "", version))
            case ["apis", group]:
                return _json_response(discovery.describe_group(kinds, group))
            case ["apis", group, version]:
                return _json_response(discovery.list_resources(kinds, group, version))
            case ["openapi", "v3"]:
                return _json_response(self._openapi.index())
            case ["openapi", "v3", *rest] if body := self._openapi.document("/".join(rest), user_agent):
                return web.Response(body=body, headers={"Content-Type": "application/json"})
            case ["openapi", "v2"] if "protobuf" in accept:
                return web.Response(body=openapi.V2_PROTOBUF, headers={"Content-Type": openapi.V2_CONTENT_TYPE})
            case ["openapi", "v2"]:
                info = {"title": "Kubernetes", "version": "v1.34.2"}
                return _json_response({"swagger": "2.0", "info": info, "paths": {}, "definitions": {}})
        if not parts:
            paths = ("api", "api/v1", "apis", "healthz", "livez", "openapi/v2", "openapi/v3", "readyz", "version")
            return _json_response({"paths": [f"/{path}" for path in paths]})
        raise no_such_path()

    def _discover(self, version: str, root: str) -> bytes:
        """Return the aggregated discovery document for /api or /apis, cached because every Helm and kubectl run needs
        it.
        """
        key = (self._cluster.kinds.generation, version, root)
        if key not in self._discovery:
            document = discovery.aggregated_discovery(self._cluster.kinds, version, core=root == "api")
            self._discovery = {known: body for known, body in self._discovery.items() if known[0] == key[0]}
            self._discovery[key] = dumps(document)
        return self._discovery[key]

    async def _handle_sandbox_path(self, request: web.BaseRequest, parts: list[str]) -> web.StreamResponse:
        """Handle a request to one of the sandbox's own endpoints, which a real API server does not have."""
        match parts:
            case ["metrics"]:
                return _json_response(self._cluster.counts.document())
            case ["logs", *rest]:
                return await pod_logs.write_log(self._cluster, request, rest)
        raise no_such_path()


def _json_response(document: object) -> web.Response:
    """Return `document` as a JSON response, or raise ApiRefusal(404) if it is None."""
    if document is None:
        raise no_such_path()
    return web.Response(body=dumps(document), headers={"Content-Type": "application/json", **_NO_CACHE})


def _error_response(refusal: ApiRefusal) -> web.Response:
    if isinstance(refusal, NoSuchPath):
        return web.Response(text=refusal.message + "\n", status=refusal.code)
    headers = {"Content-Type": "application/json", **_NO_CACHE, **refusal.headers}
    return web.Response(body=dumps(refusal.status()), status=refusal.code, headers=headers)
