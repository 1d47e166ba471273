"""The base class for all controllers, with a work queue that processes one object at a time and retries on errors."""

from __future__ import annotations

import asyncio
import logging

from bevel_tui.clusters.kube.client import ApiError
from bevel_tui.records.objects import MutableObject, Object
from bevel_tui.sandbox.workloads.shared_state import Site, World

Key = tuple[str, str]

log = logging.getLogger(__name__)


class Controller:
    """Calls `reconcile` for each changed object of its `kind`, and again if the object changes during the call."""

    kind: str
    #: The component name that appears as the source of the controller's Events.
    component: str

    def __init__(self, world: World, site: Site) -> None:
        self.world = world
        self.site = site
        self.clock = world.clock
        self.view = site.view
        self.writer = site.cluster_writer
        self._keys: dict[Key, None] = {}
        self._wake = asyncio.Event()
        self.view.listen([self.kind], self._handle_change)

    async def reconcile(self, key: Key) -> None:
        """Move an object toward its desired state.

        `key` is ``(namespace, name)``. The object may have been deleted since it was queued.
        """
        raise NotImplementedError

    async def run(self) -> None:
        """Process objects until cancelled."""
        while True:
            await self._wake.wait()
            self._wake.clear()
            while self._keys:
                key = next(iter(self._keys))
                del self._keys[key]
                try:
                    await self.reconcile(key)
                except ApiError as error:
                    log.debug("%s %s: %s", self.component, key, error)
                    self._add_later(key, 0.2)
                except Exception:
                    log.exception("%s %s", self.component, key)
                    self._add_later(key, 1.0)

    def _handle_change(self, _change: str, _kind: str, obj: MutableObject) -> None:
        self._add(object_key(obj))

    def _add(self, key: Key) -> None:
        self._keys[key] = None
        self._wake.set()

    def _add_later(self, key: Key, real_seconds: float) -> None:
        asyncio.get_running_loop().call_later(real_seconds, self._add, key)

    def _record_event(self, subject: MutableObject, kind: str, reason: str, message: str) -> None:
        self.writer.event(subject, kind, reason, message, self.component)


def object_key(obj: Object) -> Key:
    """Return an object's namespace and name."""
    return obj["metadata"]["namespace"], obj["metadata"]["name"]
