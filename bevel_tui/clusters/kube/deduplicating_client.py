"""A client that takes part in a reading (`remembered_answers`): it sends equal requests once, and finds objects in the lists that it has.

Answers are kept serialized, because callers change the objects that they get.
"""

from __future__ import annotations

import asyncio
import marshal
from collections import defaultdict
from collections.abc import AsyncIterator, Awaitable, Callable, Hashable
from functools import cached_property, partial
from typing import Any, NamedTuple, TypeGuard, TypeVar, cast

from bevel_tui.clusters.kube.client import ApiError, Key, KubeClient, Objects, Selection, WatchEvent, identify
from bevel_tui.clusters.remembered_answers import forget_answers, get_remembered_answers
from bevel_tui.records.objects import WITHOUT_HELM_RECORDS, MutableObject
from bevel_tui.records.steps import ObjectRef

T = TypeVar("T")
#: requests to this group change nothing, although they are no GET
_REVIEWS = "/apis/authorization.k8s.io/"


class _KeptList(NamedTuple):
    items: dict[Key, bytes]
    version: str


class DeduplicatingClient(KubeClient):
    """Outside a reading, it behaves as a `KubeClient`."""

    @cached_property
    def _turns(self) -> dict[Hashable, asyncio.Lock]:
        """Equal requests wait for the first one."""
        return defaultdict(asyncio.Lock)

    async def request(self, method: str, path: str, **options: Any) -> Any:
        """See `Transport.request`. Lists are remembered as a whole, and logs not at all."""
        send, query = partial(super().request, method, path, **options), options.get("query") or {}
        if method != "GET" and "dryRun" not in query and not path.startswith(_REVIEWS):
            forget_answers(ends_reading=True)
        if method != "GET" or query or options.get("raw") or get_remembered_answers() is None:
            return await send()

        async def read() -> bytes:
            return marshal.dumps(await send())

        return _restore(await self._ask_once(path, read))

    async def get(self, ref: ObjectRef) -> MutableObject | None:
        """See `KubeClient.get`."""
        # the list of Secrets that commands share lacks only Helm's records
        is_listed_secret = ref.kind == "Secret" and not ref.name.startswith("sh.helm.")
        fields = WITHOUT_HELM_RECORDS if is_listed_secret else None
        kept = await self._find_list(Selection(ref.api_version, ref.kind, ref.namespace, None, fields))
        if kept is None:
            return await super().get(ref)
        item = kept.items.get((ref.namespace, ref.name)) or kept.items.get((None, ref.name))
        return None if item is None else _restore(item)

    async def _list(self, selection: Selection) -> tuple[Objects, str]:
        if selection.is_metadata_only or get_remembered_answers() is None:
            return await super()._list(selection)
        kept, namespace = await self.remember_list(selection), selection.namespace
        items = [item for (place, _), item in kept.items.items() if not namespace or place in (None, namespace)]
        return list(map(_restore, items)), kept.version

    async def remember_list(self, selection: Selection) -> _KeptList:
        """Read a list for later callers, without the cost of a copy of its objects. Raises ApiError."""
        send = partial(super()._list, selection)

        async def read() -> _KeptList:
            items, version = await send()
            return _KeptList({identify(item): marshal.dumps(item) for item in items}, version)

        if kept := await self._find_list(selection):
            return kept
        return await self._ask_once(selection, read)

    async def _follow(self, selection: Selection, version: str) -> AsyncIterator[WatchEvent]:
        async for event in super()._follow(selection, version):
            forget_answers()
            yield event
        forget_answers()  # the watch lists the objects again

    async def _find_list(self, selection: Selection) -> _KeptList | None:
        """Return a list that has these objects, of their namespace or of all. One that is on its way is awaited."""
        for key in dict.fromkeys((selection, selection._replace(namespace=None))):
            answers = get_remembered_answers()
            if answers is None:
                break
            async with self._turns[key]:
                kept = answers.find((self.server, self.context, key))
            if isinstance(kept, _KeptList):
                return kept
        return None

    async def _ask_once(self, key: Hashable, read: Callable[[], Awaitable[T]]) -> T:
        """A refusal and a missing object are answers, too. Other errors may pass."""
        answers, full_key = get_remembered_answers(), (self.server, self.context, key)
        if answers is None:
            return await read()
        async with self._turns[key]:
            answer = answers.find(full_key)
            if answer is None:
                try:
                    answer = await read()
                except ApiError as error:
                    if error.status not in {403, 404}:
                        raise
                    answer = error
                answers.keep(full_key, answer)
        if isinstance(answer, ApiError):
            raise answer
        return cast("T", answer)


def is_remembering(client: object) -> TypeGuard[DeduplicatingClient]:
    """Whether it pays to ask this client early. Programs may bring their own clients, which remember nothing."""
    return isinstance(client, DeduplicatingClient) and get_remembered_answers() is not None


def _restore(serialized: bytes) -> MutableObject:
    answer: MutableObject = marshal.loads(serialized)  # noqa: S302 - written by this process
    return answer
