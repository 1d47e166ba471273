"""A client with a request cache: it sends each read once, and looks objects up in the lists that it already has.

A cache is never refreshed or invalidated. It is dropped as a whole, when the observation ends (`clusters.shared_connections`).
A client that writes or opens a watch is no longer observing either, so it drops its own. A response that arrives later goes into
the dropped cache, where no new request looks. Responses are stored serialized, because callers modify them.
"""

from __future__ import annotations

import asyncio
import marshal
from collections.abc import AsyncIterator, Awaitable, Callable, Hashable
from functools import partial
from typing import Any, NamedTuple, TypeGuard, TypeVar, cast

from bevel_tui.clusters.kube.client import ApiError, Key, KubeClient, Objects, Selection, WatchEvent, identify
from bevel_tui.clusters.kube.credentials import Credentials
from bevel_tui.records.objects import WITHOUT_HELM_RECORDS, MutableObject
from bevel_tui.records.steps import ObjectRef

T = TypeVar("T")
#: requests to this API group change nothing, although they use POST
_ACCESS_REVIEWS = "/apis/authorization.k8s.io/"


class _CachedList(NamedTuple):
    items: dict[Key, bytes]
    version: str


class _RequestCache:
    """Responses by request. Concurrent callers of the same request wait for the first one."""

    def __init__(self) -> None:
        self._responses: dict[Hashable, object] = {}
        self._in_flight: dict[Hashable, asyncio.Event] = {}

    async def find(self, key: Hashable) -> object | None:
        """Return the cached response or error, waiting for it if the request is in flight. None if there is neither."""
        while key in self._in_flight:
            await self._in_flight[key].wait()
        return self._responses.get(key)

    async def fetch(self, key: Hashable, send: Callable[[], Awaitable[T]]) -> T:
        """Cache the response, including 403 and 404. Other errors may be transient, so they aren't cached."""
        if await self.find(key) is None:
            self._in_flight[key] = asyncio.Event()
            try:
                self._responses[key] = await send()
            except ApiError as error:
                if error.status not in {403, 404}:
                    raise
                self._responses[key] = error
            finally:
                self._in_flight.pop(key).set()
        response = self._responses[key]
        if isinstance(response, ApiError):
            raise response
        return cast("T", response)


class CachingClient(KubeClient):
    """Behaves like a `KubeClient`, except between `start_cache` and `drop_cache`."""

    def __init__(self, credentials: Credentials) -> None:
        super().__init__(credentials)
        self._cache: _RequestCache | None = None
        self._users = 1

    def start_cache(self) -> None:
        """Start caching reads."""
        self._cache = _RequestCache()

    def drop_cache(self) -> None:
        """Send every further request to the server."""
        self._cache = None

    def add_user(self) -> None:
        """Share the client with one more caller, who has to `close` it too."""
        self._users += 1

    async def close(self) -> None:
        """Close the sockets once the last user is done. The cache stays, because a command can span several event loops."""
        self._users = max(self._users - 1, 0)
        if not self._users:
            await super().close()

    async def request(self, method: str, path: str, **options: Any) -> Any:
        """See `Transport.request`. Lists are cached as a whole rather than by page, and logs are not cached."""
        send = partial(super().request, method, path, **options)
        query = options.get("query") or {}
        if method != "GET" and "dryRun" not in query and not path.startswith(_ACCESS_REVIEWS):
            self.drop_cache()
        if self._cache is None or method != "GET" or query or options.get("raw"):
            return await send()

        async def read() -> bytes:
            return marshal.dumps(await send())

        return _deserialize(await self._cache.fetch(path, read))

    async def get(self, ref: ObjectRef) -> MutableObject | None:
        """See `KubeClient.get`."""
        # commands list Secrets without Helm's release records
        is_listed_secret = ref.kind == "Secret" and not ref.name.startswith("sh.helm.")
        fields = WITHOUT_HELM_RECORDS if is_listed_secret else None
        cached = await self._find_list(Selection(ref.api_version, ref.kind, ref.namespace, None, fields))
        if cached is None:
            return await super().get(ref)
        item = cached.items.get((ref.namespace, ref.name)) or cached.items.get((None, ref.name))
        return None if item is None else _deserialize(item)

    async def prefetch_list(self, selection: Selection) -> None:
        """Read a list into the cache, without the cost of copying its objects for a caller. Raises ApiError."""
        if self._cache is not None:
            await self._fetch_list(self._cache, selection)

    async def _list(self, selection: Selection) -> tuple[Objects, str]:
        if self._cache is None or selection.is_metadata_only:
            return await super()._list(selection)
        cached = await self._fetch_list(self._cache, selection)
        wanted = selection.namespace
        items = [item for (namespace, _), item in cached.items.items() if not wanted or namespace in (None, wanted)]
        return list(map(_deserialize, items)), cached.version

    def _follow(self, selection: Selection, version: str) -> AsyncIterator[WatchEvent]:
        self.drop_cache()
        return super()._follow(selection, version)

    async def _fetch_list(self, cache: _RequestCache, selection: Selection) -> _CachedList:
        send = partial(super()._list, selection)

        async def read() -> _CachedList:
            items, version = await send()
            return _CachedList({identify(item): marshal.dumps(item) for item in items}, version)

        cached = await self._find_list(selection)
        return await cache.fetch(selection, read) if cached is None else cached

    async def _find_list(self, selection: Selection) -> _CachedList | None:
        """Return a cached list with these objects, either of their namespace or of all namespaces."""
        for key in (selection, selection._replace(namespace=None)):
            cached = await self._cache.find(key) if self._cache is not None else None
            if isinstance(cached, _CachedList):
                return cached
        return None


def is_caching(client: object) -> TypeGuard[CachingClient]:
    """Whether prefetching pays off with this client. Programs may bring their own clients, which cache nothing."""
    return isinstance(client, CachingClient) and client._cache is not None


def _deserialize(serialized: bytes) -> MutableObject:
    response: MutableObject = marshal.loads(serialized)  # noqa: S302 - written by this process
    return response
