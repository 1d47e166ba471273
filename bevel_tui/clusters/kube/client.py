"""Kubernetes client for one cluster and one context: plain JSON in and out. Every error is an `ApiError`.

The client uses JSON trees, as the objects of charts do. Typed models would take most of the start-up time and reject
objects that servers accept. Every request goes to the named context, never to the kubeconfig's current context.
"""

from __future__ import annotations

import asyncio
import json
import random
from collections.abc import AsyncIterator, Iterator, Mapping, Sequence
from contextlib import AbstractAsyncContextManager
from functools import partial
from typing import TYPE_CHECKING, Literal, NamedTuple, Self

from bevel_tui.clusters.kube import exec_streams, port_forward, transport
from bevel_tui.clusters.kube.api_errors import AccessError, ApiError, suppress_status
from bevel_tui.clusters.kube.contexts import read
from bevel_tui.clusters.kube.credentials import Credentials, load_credentials
from bevel_tui.clusters.kube.exec_streams import ExecStream
from bevel_tui.clusters.kube.transport import Transport, read_refusal
from bevel_tui.diagnosis.preflight.access import TRUST_SERVER
from bevel_tui.records.errors import BevelError, Code
from bevel_tui.records.gateways.facts import GATEWAY_API, GATEWAY_API_VERSIONS
from bevel_tui.records.kubernetes.kinds import Resource, known_resource, url_prefix
from bevel_tui.records.objects import KubeObject, MutableObject, Object
from bevel_tui.records.steps import ObjectRef

if TYPE_CHECKING:
    import aiohttp

__all__ = ["ApiError", "KubeClient"]

#: alias, because `list` is a method inside the client
Objects = list[MutableObject]
#: the namespace and the name of an object
Key = tuple[str | None, str]
Change = Literal["ADDED", "MODIFIED", "DELETED", "SYNCED"]
WatchEvent = tuple[Literal["ADDED", "MODIFIED", "DELETED"], MutableObject]
PatchType = Literal["merge", "json", "strategic", "apply"]
Propagation = Literal["Background", "Foreground", "Orphan"]
_PATCH = {
    "merge": "application/merge-patch+json",
    "json": "application/json-patch+json",
    "strategic": "application/strategic-merge-patch+json",
    "apply": "application/apply-patch+yaml",
}
#: API servers can return only the metadata of objects, in lists and in watches (meta.k8s.io/v1)
_METADATA = "application/json;as=PartialObjectMetadata;g=meta.k8s.io;v=v1,application/json"
_METADATA_LIST = "application/json;as=PartialObjectMetadataList;g=meta.k8s.io;v=v1,application/json"


class Selection(NamedTuple):
    """The objects of a list or a watch."""

    api_version: str
    kind: str
    namespace: str | None
    labels: str | None = None
    fields: str | None = None
    is_metadata_only: bool = False

    @property
    def collection(self) -> ObjectRef:
        """The reference without a name."""
        return ObjectRef(self.api_version, self.kind, "", self.namespace)

    @property
    def query(self) -> dict[str, str]:
        """The selectors as parameters of a request."""
        selectors = {"labelSelector": self.labels, "fieldSelector": self.fields}
        return {name: value for name, value in selectors.items() if value}


class KubeClient(Transport):
    """Client for one cluster.

    Create it with `connect` and close it with `close`, or use it as an async context manager.
    """

    def __init__(self, credentials: Credentials) -> None:
        super().__init__(credentials)
        self._discovered: dict[tuple[str, str], Resource] = {}

    @classmethod
    async def connect(cls, context: str, kubeconfig: str | None = None, *, verify: bool = True) -> Self:
        """Open a cluster. With `verify`, request its version once, so that an unusable cluster is detected immediately.

        Raises BevelError: CONTEXT_UNKNOWN, KUBECONFIG, CLUSTER_UNREACHABLE or ACCESS_DENIED.
        """
        client = cls(await load_credentials(read(kubeconfig), context))
        if verify:
            try:
                await client.version()
            except BaseException as error:  # also a cancellation: the caller never gets the client to close it
                await client.close()
                if isinstance(error, ApiError):
                    raise client.unusable(error) from None
                raise
        return client

    def unusable(self, error: ApiError) -> BevelError:
        """Return the error to show to the user when `error` makes this cluster unusable."""
        if error.login is not None:
            return error.login
        if error.status in {401, 403}:
            return AccessError(
                Code.ACCESS_DENIED,
                error.state,
                f"Access to the cluster in context {self.context!r} was denied: {error.message}",
                remedy="Log in again, or use a context whose user has the required permissions.",
                details=(f"HTTP {error.status}",),
            )
        return AccessError(
            Code.CLUSTER_UNREACHABLE,
            error.state,
            f"The cluster in context {self.context!r} ({self.server}) cannot be reached: {error.message}",
            remedy=TRUST_SERVER if error.state == "untrusted" else None,
        )

    async def __aenter__(self) -> KubeClient:
        return self

    async def __aexit__(self, *_: object) -> None:
        await self.close()

    # ------------------------------------------------------------ objects

    async def version(self) -> MutableObject:
        """Return the server's version document (``gitVersion``...)."""
        response: MutableObject = await self.request("GET", "/version", seconds=transport.FIRST_RESPONSE_TIMEOUT)
        return response

    async def get(self, ref: ObjectRef) -> MutableObject | None:
        """Return an object, or None if the object, its namespace or its kind does not exist."""
        with suppress_status(404):
            response: MutableObject = await self.request("GET", await self.path(ref))
            return response
        return None

    async def list(
        self,
        api_version: str,
        kind: str,
        namespace: str | None = None,
        *,
        labels: str | None = None,
        fields: str | None = None,
    ) -> Objects:
        """Return all objects of a kind, in all namespaces if none is given. Each has apiVersion and kind."""
        items, _ = await self._list(Selection(api_version, kind, namespace, labels, fields))
        return items

    async def create(self, obj: Object) -> MutableObject:
        """Create an object. Raises ApiError 409 with reason AlreadyExists if it exists."""
        view = KubeObject(obj)
        find_result = None if "generateName" in view.meta else partial(self._find_written, obj)
        path = await self.path(view.ref, named=False)
        query = {"fieldManager": self.manager}
        response: MutableObject = await self.request("POST", path, body=obj, query=query, find_result=find_result)
        return response

    async def try_create(self, obj: Object) -> MutableObject:
        """Like `create`, as a dry run: the server admits and completes the object, but stores nothing."""
        path = await self.path(KubeObject(obj).ref, named=False)
        query = {"fieldManager": self.manager, "dryRun": "All"}
        response: MutableObject = await self.request("POST", path, body=obj, query=query, find_result=_find_nothing)
        return response

    async def try_patch(self, ref: ObjectRef, body: object) -> None:
        """Like `patch` with a merge patch, as a dry run."""
        query = {"fieldManager": self.manager, "dryRun": "All"}
        await self.request("PATCH", await self.path(ref), body=body, query=query, content_type=_PATCH["merge"])

    async def apply(self, obj: Object, *, force: bool = False, manager: str | None = None) -> MutableObject:
        """Apply an object with server-side apply, as this client's field manager unless another one is named."""
        query = {"fieldManager": manager or self.manager, "force": "true" if force else "false"}
        path = await self.path(KubeObject(obj).ref)
        response: MutableObject = await self.request("PATCH", path, body=obj, query=query, content_type=_PATCH["apply"])
        return response

    async def replace(self, obj: Object, *, subresource: str | None = None) -> MutableObject:
        """Replace an object. If metadata.resourceVersion is set and the object has changed since, raises ApiError 409."""
        path = await self.path(KubeObject(obj).ref)
        find_result = None if subresource else partial(self._find_written, obj, is_whole=True)
        response: MutableObject = await self.request(
            "PUT", _add_subresource(path, subresource), body=obj, find_result=find_result
        )
        return response

    async def patch(
        self, ref: ObjectRef, body: object, *, kind: PatchType = "merge", subresource: str | None = None
    ) -> MutableObject:
        """Patch an object or its subresource (``status``, ``scale``)."""
        path = _add_subresource(await self.path(ref), subresource)
        query = {"fieldManager": self.manager}
        response: MutableObject = await self.request("PATCH", path, body=body, query=query, content_type=_PATCH[kind])
        return response

    async def delete(
        self,
        ref: ObjectRef,
        *,
        propagation: Propagation = "Background",
        uid: str | None = None,
        version: str | None = None,
    ) -> bool:
        """Delete an object; with `uid` or a resource `version`, only the object that has it. Return False if it did not exist."""
        body: dict[str, object] = {"apiVersion": "v1", "kind": "DeleteOptions", "propagationPolicy": propagation}
        if uid or version:
            body["preconditions"] = {key: value for key, value in (("uid", uid), ("resourceVersion", version)) if value}
        with suppress_status(404):
            await self.request(
                "DELETE", await self.path(ref), body=body, find_result=partial(self._find_deleted, ref, uid)
            )
            return True
        return False

    async def _find_written(self, obj: Object, *, is_whole: bool = False) -> MutableObject | None:
        """Return the stored object if it has all that `obj` has; with `is_whole`, also nothing else."""
        ref = KubeObject(obj).ref
        stored = await self.get(ref) if ref.name else None  # a review has no name, and is not stored
        if stored is None:
            return None
        ours = _select_content(obj)
        theirs = _select_content(stored)
        return stored if _is_part_of(ours, theirs) and (not is_whole or _is_part_of(theirs, ours)) else None

    async def _find_deleted(self, ref: ObjectRef, uid: str | None) -> MutableObject | None:
        """Return the response to a successful deletion if the object is gone or terminating."""
        metadata = KubeObject(await self.get(ref)).meta
        is_deleted = not metadata or "deletionTimestamp" in metadata or uid not in {None, metadata.get("uid")}
        return {"status": "Success"} if is_deleted else None

    async def logs(
        self,
        namespace: str,
        pod: str,
        container: str,
        *,
        previous: bool = False,
        tail: int = 50,
        since: int | None = None,
        size: int | None = None,
        timestamps: bool = False,
    ) -> tuple[str, ...]:
        """Like `find_logs`, but a log that is unavailable is empty."""
        lines = await self.find_logs(
            namespace, pod, container, previous=previous, tail=tail, since=since, size=size, timestamps=timestamps
        )
        return lines or ()

    async def find_logs(
        self,
        namespace: str,
        pod: str,
        container: str,
        *,
        previous: bool = False,
        tail: int = 50,
        since: int | None = None,
        size: int | None = None,
        timestamps: bool = False,
    ) -> tuple[str, ...] | None:
        """Return the last `tail` log lines of a container, or None if it has not started or is gone.

        `since` limits them to the last seconds, `size` to a number of bytes. With `timestamps`, each line begins with its
        time (RFC 3339).
        """
        query = {"container": container, "tailLines": str(tail), "previous": "true" if previous else "false"}
        query |= {"sinceSeconds": str(since)} if since else {}
        query |= {"limitBytes": str(size)} if size else {}
        query |= {"timestamps": "true"} if timestamps else {}
        with suppress_status(400, 404):
            text = await self.request("GET", f"/api/v1/namespaces/{namespace}/pods/{pod}/log", query=query, raw=True)
            # A kubelet that has already removed the container returns this text with status 200.
            if not text.startswith("unable to retrieve container logs for "):
                return tuple(text.splitlines())
        return None

    async def follow_logs(
        self, namespace: str, pod: str, container: str, *, tail: int = 50, timestamps: bool = False
    ) -> AsyncIterator[str]:
        """Yield the last `tail` lines, then each new line until the container ends. Raises ApiError.

        With `timestamps`, each line begins with its time (RFC 3339).
        """
        import aiohttp

        query = {"container": container, "tailLines": str(tail), "follow": "true"}
        query |= {"timestamps": "true"} if timestamps else {}
        path = f"/api/v1/namespaces/{namespace}/pods/{pod}/log"
        timeout = aiohttp.ClientTimeout(total=None, sock_connect=10)
        try:
            async with await self.open("GET", path, query=query, timeout=timeout) as response:
                if response.status >= 400:
                    raise await read_refusal(response)
                async for line in response.content:
                    yield line.decode(errors="replace").rstrip("\n")
        except (aiohttp.ClientError, OSError, TimeoutError) as error:
            raise ApiError(0, "Unreachable", str(error) or "the log stream connection was lost") from None

    def exec(
        self, namespace: str, pod: str, container: str, command: Sequence[str], *, stdin: bool = False
    ) -> AbstractAsyncContextManager[ExecStream]:
        """Run a command in a container, with its output (and input) as a stream. Raises ApiError."""
        return exec_streams.run(self, namespace, pod, container, command, stdin=stdin)

    def forward_port(self, namespace: str, pod: str, port: int) -> AbstractAsyncContextManager[int]:
        """Forward a port on 127.0.0.1 to the pod's port. Raises ApiError if the cluster refuses."""
        return port_forward.forward_port(self, namespace, pod, port)

    # ------------------------------------------------------------ watching

    async def watch(
        self,
        api_version: str,
        kind: str,
        namespace: str | None = None,
        *,
        labels: str | None = None,
        fields: str | None = None,
        metadata_only: bool = False,
    ) -> AsyncIterator[tuple[Change, MutableObject]]:
        """Yield all existing objects of a kind as ADDED, then SYNCED once, then every change without end.

        With `metadata_only` the server sends only ``metadata``, so that no values of Secrets are transferred.

        The watch resumes after a lost connection. If the server no longer has the resource version (410), the client
        lists the objects again and yields the differences. Raises ApiError if the kind cannot be watched (403, 404) or
        the server does not respond for about a minute.
        """
        selection = Selection(api_version, kind, namespace, labels, fields, metadata_only)
        known_objects: dict[Key, MutableObject] = {}
        is_synced = False
        while True:
            items, version = await self._list(selection)
            former_objects = known_objects
            known_objects = {identify(obj): obj for obj in items}
            for difference in _compare_lists(former_objects, known_objects):
                yield difference
            if not is_synced:
                yield "SYNCED", {}
                is_synced = True
            async for change, obj in self._follow(selection, version):
                if change == "DELETED":
                    known_objects.pop(identify(obj), None)
                else:
                    known_objects[identify(obj)] = obj
                yield change, obj

    async def _follow(self, selection: Selection, version: str) -> AsyncIterator[WatchEvent]:
        """Watch from `version` on and reconnect as needed. Returns when the objects must be listed again."""
        import aiohttp

        path = await self.path(selection.collection, named=False)
        accept = _METADATA if selection.is_metadata_only else None
        # After 330 s without data the connection is dead: the server should have ended the watch.
        timeout = aiohttp.ClientTimeout(total=None, sock_connect=10, sock_read=330)
        silent = 0
        while True:
            query = selection.query | {"watch": "true", "resourceVersion": version, "allowWatchBookmarks": "true"}
            # Servers end a watch after this time. It is random, so that many watches do not reconnect together.
            query["timeoutSeconds"] = str(random.randint(240, 300))  # noqa: S311 - no secret
            try:
                async with await self.open("GET", path, query=query, timeout=timeout, accept=accept) as response:
                    await _require_stream(response, silent)
                    async for line in response.content:
                        change, obj = _parse_event(line)
                        version = obj["metadata"]["resourceVersion"]
                        silent = 0
                        if change != "BOOKMARK":
                            yield change, obj
            except (aiohttp.ClientError, OSError, TimeoutError, ValueError):
                pass
            except ApiError as error:
                if error.status == 410:
                    return
                if not error.is_transient and error.status != 500:
                    raise
            silent += 1
            if silent > 12:
                raise ApiError(0, "Unreachable", f"{self.server} is not responding")
            if silent > 1:
                await asyncio.sleep(min(0.2 * 2**silent, 10.0))

    # ------------------------------------------------------------ paths

    async def path(self, ref: ObjectRef, *, named: bool = True) -> str:
        """Return the URL path of an object, or of its collection."""
        version = await self._find_served_version(ref.kind) if ref.api_version == GATEWAY_API else ref.api_version
        resource = known_resource(version, ref.kind) or await self._discover(version, ref.kind)
        namespace_path = f"/namespaces/{ref.namespace}" if resource.namespaced and ref.namespace else ""
        return f"{url_prefix(version)}{namespace_path}/{resource.plural}" + (f"/{ref.name}" if named else "")

    async def _list(self, selection: Selection) -> tuple[Objects, str]:
        path = await self.path(selection.collection, named=False)
        accept = _METADATA_LIST if selection.is_metadata_only else None
        query = selection.query | {"limit": "500"}
        items: Objects = []
        while True:
            try:
                answer = KubeObject(await self.request("GET", path, query=query, accept=accept))
            except ApiError as error:
                if error.status != 410 or "continue" not in query:
                    raise
                # The continue token has expired. Request the whole list at once, as client-go's pager does.
                del query["continue"], query["limit"]
                items = []
                continue
            if "metadata" not in answer:
                raise ApiError(0, "NotKubernetes", f"the answer of {self.server} is not a list of Kubernetes objects")
            for item in answer.value("items") or ():
                if selection.is_metadata_only:
                    item.update(apiVersion=selection.api_version, kind=selection.kind)
                item.setdefault("apiVersion", selection.api_version)
                item.setdefault("kind", selection.kind)
                items.append(item)
            if not answer.meta.flag("continue"):
                return items, answer.resource_version
            query["continue"] = answer.meta.text("continue")

    async def _find_served_version(self, kind: str) -> str:
        """Return the API version of a kind of the Gateway API. Raises ApiError (404) if the cluster lacks it."""
        for version in sorted(GATEWAY_API_VERSIONS, key=lambda version: (version, kind) not in self._discovered):
            try:
                await self._discover(version, kind)
            except ApiError as error:
                # every cluster with the Gateway API has the Gateway in the first version
                if error.status != 404 or (GATEWAY_API, "Gateway") not in self._discovered:
                    raise
            else:
                return version
        raise ApiError(404, "NotFound", f"the server does not support the kind {kind}")

    async def _discover(self, api_version: str, kind: str) -> Resource:
        key = (api_version, kind)
        if key not in self._discovered:
            answer = await self.request("GET", url_prefix(api_version))
            for entry in answer.get("resources", ()):
                if "/" not in entry["name"]:
                    self._discovered[api_version, entry["kind"]] = Resource(entry["name"], entry["namespaced"])
            if key not in self._discovered:
                raise ApiError(404, "NotFound", f"the server does not support the kind {kind} in {api_version}")
        return self._discovered[key]


def identify(obj: Object) -> Key:
    """Return the namespace and the name."""
    return obj["metadata"].get("namespace"), obj["metadata"]["name"]


def _compare_lists(former: Mapping[Key, MutableObject], current: Mapping[Key, MutableObject]) -> Iterator[WatchEvent]:
    for key, obj in former.items():
        if key not in current:
            yield "DELETED", obj
    for key, obj in current.items():
        if key not in former:
            yield "ADDED", obj
        elif former[key]["metadata"].get("resourceVersion") != obj["metadata"].get("resourceVersion"):
            yield "MODIFIED", obj


async def _require_stream(response: aiohttp.ClientResponse, attempt: int) -> None:
    """Raise ApiError if the server refuses a watch, after the pause that a busy server asks for."""
    if response.status in {429, 503}:
        await asyncio.sleep(transport.retry_after(response.headers.get("Retry-After"), attempt))
    if response.status >= 400:
        raise await read_refusal(response)


def _parse_event(line: bytes) -> tuple[Literal["ADDED", "MODIFIED", "DELETED", "BOOKMARK"], MutableObject]:
    """Raises ApiError for an event that reports an error, and ValueError."""
    event = json.loads(line)
    obj = event["object"]
    if event["type"] == "ERROR":
        raise ApiError(obj.get("code", 500), obj.get("reason", ""), obj.get("message", ""))
    return event["type"], obj


async def _find_nothing() -> None:
    """A dry run stores nothing."""


def _select_content(obj: Object) -> dict[str, object]:
    """Return the parts of an object that its author decides."""
    stated = KubeObject(obj).meta
    metadata = {key: stated.get(key) for key in ("labels", "annotations", "finalizers", "ownerReferences")}
    return {**obj, "metadata": metadata, "apiVersion": None, "status": None}


def _is_part_of(written: object, stored: object) -> bool:
    """Whether a stored value is the written one, with the server's defaults added and empty values left out."""
    if isinstance(written, dict) and isinstance(stored, dict):
        return all(_is_part_of(value, stored.get(key)) for key, value in written.items())
    if isinstance(written, list) and isinstance(stored, list):
        return len(written) == len(stored) and all(map(_is_part_of, written, stored))
    return written is None or written == stored or (not written and stored is None)


def _add_subresource(path: str, subresource: str | None) -> str:
    return f"{path}/{subresource}" if subresource else path
