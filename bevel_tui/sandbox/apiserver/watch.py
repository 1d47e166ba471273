"""Implements watches, including resumption, streaming lists, bookmarks and filtering by selector."""

from __future__ import annotations

import asyncio
import itertools
import random
from collections.abc import Callable, Iterator, Mapping
from contextlib import suppress

from aiohttp import web

from bevel_tui.records.objects import MutableObject
from bevel_tui.sandbox.apiserver.errors import ApiRefusal, bad_request, expired, invalid, not_allowed
from bevel_tui.sandbox.apiserver.kinds import Kind
from bevel_tui.sandbox.apiserver.selectors import Predicate
from bevel_tui.sandbox.apiserver.store import Store, StoreEvent, dumps

#: converts a stored object to the requested version and format (full object, table or metadata); the second argument is
#: true for the first object
Render = Callable[[MutableObject, bool], MutableObject]
INITIAL_EVENTS_END = "k8s.io/initial-events-end"


def too_large(requested: int, current: int) -> ApiRefusal:
    """Build the error for a resource version that is newer than the server's.

    Such a version comes from another server, or from before a restart.
    """
    cause = {"reason": "ResourceVersionTooLarge", "message": "Too large resource version"}
    return ApiRefusal(
        504,
        f"Too large resource version: {requested}, current: {current}",
        details={"causes": [cause], "retryAfterSeconds": 1},
        headers={"Retry-After": "1"},
    )


def parse_version(text: str, *, watching: bool = False) -> int:
    """Parse a resourceVersion parameter.

    If it is invalid, raise ApiRefusal(400), or ApiRefusal(500) for a watch, as the real server does.
    """
    if not text.isascii() or not text.isdigit():
        parse_error = f'resourceVersion: Invalid value: "{text}": strconv.ParseUint: parsing "{text}": invalid syntax'
        if watching:
            raise ApiRefusal(500, parse_error, reason="")
        raise bad_request(f"invalid resource version: {parse_error}")
    return int(text)


def transition(event: StoreEvent, matches: Predicate | None) -> tuple[str, MutableObject] | None:
    """Return the event type and object that a watch with a selector should see, or None to skip the event.

    An object that starts matching is reported as ADDED, and one that stops matching as DELETED.
    """
    if matches is None:
        return event.change, event.obj
    matches_now = event.change != "DELETED" and matches(event.obj)
    matched_before = event.old is not None and matches(event.old)
    if event.change == "DELETED":
        return ("DELETED", event.obj) if matched_before else None
    if matches_now:
        return ("MODIFIED" if matched_before else "ADDED"), event.obj
    if matched_before and event.old is not None:
        # send the last state that matched, with the resource version of this change
        meta = {**event.old["metadata"], "resourceVersion": event.obj["metadata"]["resourceVersion"]}
        return "DELETED", {**event.old, "metadata": meta}
    return None


class Stream:
    """A single watch request, which streams events to the client as lines of JSON."""

    def __init__(
        self,
        store: Store,
        kind: Kind,
        namespace: str | None,
        query: Mapping[str, str],
        matches: Predicate | None,
        render: Render,
        bookmark_interval: float,
    ) -> None:
        """Start watching the store. Raise ApiRefusal (400, 422 or 504) if the query parameters are invalid."""
        self._store = store
        self._kind = kind
        self._matches = matches
        self._render = render
        self._first = True
        self._interval = bookmark_interval
        self._bookmarks = query.get("allowWatchBookmarks") in {"true", "1"}
        streaming = query.get("sendInitialEvents") in {"true", "1"}
        if streaming and query.get("resourceVersionMatch") != "NotOlderThan":
            text = "sendInitialEvents requires setting resourceVersionMatch to NotOlderThan"
            raise invalid("ListOptions", "meta.k8s.io", "", [not_allowed("resourceVersionMatch", text)])
        seconds = float(query.get("timeoutSeconds") or 0)
        self._timeout = seconds if seconds > 0 else random.uniform(1800, 3600)  # noqa: S311 - as API servers do
        version = query.get("resourceVersion") or ""
        number = parse_version(version, watching=True) if version else 0
        if number > store.version:
            raise too_large(number, store.version)
        # register the watcher before reading the objects, with no await in between, so that no event is lost
        self._watcher = store.watch(kind.resource, namespace)
        self._initial: Iterator[bytes] = iter(())
        if streaming or (number == 0 and query.get("sendInitialEvents") is None):
            self._initial = self._list_initial_events(namespace, is_streaming=streaming)
        elif number:
            self._initial = self._list_missed(namespace, number)

    def _list_initial_events(self, namespace: str | None, *, is_streaming: bool) -> Iterator[bytes]:
        objects = self._store.collection(self._kind.resource).all(namespace)
        present = [obj for obj in objects if self._matches is None or self._matches(obj)]
        end = [self._encode_bookmark({INITIAL_EVENTS_END: "true"})] if is_streaming else []
        # encode lazily, because a copy of every object for each of hundreds of watches would use too much memory
        return itertools.chain((self._encode_line("ADDED", obj) for obj in present), end)

    def _list_missed(self, namespace: str | None, version: int) -> Iterator[bytes]:
        """Return the encoded events since `version`, or an error that ends the watch if they have been compacted."""
        missed = self._store.since(self._kind.resource, version)
        if missed is None:
            self._watcher.closed = True
            return iter([_encode_expiry(version, self._store)])
        events = [event for event in missed if namespace in (None, event.obj["metadata"].get("namespace"))]
        return (line for event in events for line in self._encode_event(event))

    async def send(self, request: web.BaseRequest, response: web.StreamResponse) -> None:
        """Stream events until the watch times out or either side closes it."""
        try:
            response.enable_chunked_encoding()
            await response.prepare(request)
            await self._write_lines(response)
            await response.write_eof()
        except ConnectionError:
            pass  # the client disconnected, which is normal for a watch
        finally:
            self._store.unwatch(self._kind.resource, self._watcher)

    async def _write_lines(self, response: web.StreamResponse) -> None:
        loop = asyncio.get_running_loop()
        end = loop.time() + self._timeout
        next_bookmark = loop.time() + self._interval
        for lines in iter(lambda: list(itertools.islice(self._initial, 64)), []):
            await response.write(b"".join(lines))
        while True:
            lines = [line for event in self._watcher.take() for line in self._encode_event(event)]
            if lines:
                await response.write(b"".join(lines))
                continue
            current_time = loop.time()
            if self._watcher.closed:
                return
            if current_time >= next_bookmark or current_time >= end:
                next_bookmark = current_time + self._interval
                if self._bookmarks:
                    await response.write(self._encode_bookmark({}))
                if current_time >= end:
                    return
            with suppress(TimeoutError):
                async with asyncio.timeout(min(next_bookmark, end) - current_time):
                    await self._watcher.ready()

    def _encode_event(self, event: StoreEvent) -> list[bytes]:
        visible_change = transition(event, self._matches)
        return [self._encode_line(*visible_change)] if visible_change else []

    def _encode_line(self, change: str, obj: MutableObject) -> bytes:
        rendered = self._render(obj, self._first)
        self._first = False
        return dumps({"type": change, "object": rendered}) + b"\n"

    def _encode_bookmark(self, annotations: dict[str, str]) -> bytes:
        meta: MutableObject = {"resourceVersion": str(self._store.version)}
        if annotations:
            meta["annotations"] = annotations
        obj = {"kind": self._kind.kind, "apiVersion": self._kind.api_version, "metadata": meta}
        return dumps({"type": "BOOKMARK", "object": obj}) + b"\n"


def _encode_expiry(requested_version: int, store: Store) -> bytes:
    refusal = expired(f"too old resource version: {requested_version} ({store.version})")
    return dumps({"type": "ERROR", "object": refusal.status()}) + b"\n"
