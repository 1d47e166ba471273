"""The Helm driver that every run uses. It refuses irreversible operations unless a `Permit` allows them.

Both installing and uninstalling can be irreversible: Bevel's charts generate any missing keys on install, and their
hooks delete the keys on uninstall.
"""

from __future__ import annotations

import asyncio

from bevel_tui.clusters.helm.driver import HelmDriver, HelmOperation, HelmOutcome
from bevel_tui.kubernetes_objects.permit import require_permit


class GuardedDriver:
    """Wraps another driver and forwards only the operations that are permitted."""

    def __init__(self, driver: HelmDriver) -> None:
        self._driver = driver
        self.name = driver.name

    async def run(self, operation: HelmOperation, *, cancel: asyncio.Event | None = None) -> HelmOutcome:
        """Run a Helm operation (see `HelmDriver.run`), or raise BevelError(DESTRUCTIVE) if it is not permitted."""
        require_permits(operation)
        return await self._driver.run(operation, cancel=cancel)

    async def render(self, operation: HelmOperation) -> str:
        """Return the manifests that an install would apply; see `HelmDriver`."""
        return await self._driver.render(operation)


def require_permits(operation: HelmOperation) -> None:
    """Raise BevelError(DESTRUCTIVE) unless the active permit allows everything that the operation may do."""
    subject = f"release {operation.release}"
    place = (operation.context, operation.namespace)
    if operation.verb in {"install", "upgrade", "rollback"}:
        require_permit("create", subject, *place)
    if operation.verb == "uninstall":
        require_permit("uninstall", subject, *place)
    if operation.verb == "uninstall" and operation.keep_hooks:
        require_permit("delete", f"the keys of {subject}", *place)
