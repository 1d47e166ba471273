"""The Helm driver of all runs. It refuses operations that cannot be undone unless a `Permit` is in use.

In Bevel's charts, an installation creates missing keys, and the hooks of a removal delete them.
"""

from __future__ import annotations

import asyncio

from bevel_tui.clusters.helm.driver import HelmDriver, HelmOperation, HelmOutcome
from bevel_tui.records.kubernetes.permit import require_permit


class GuardedDriver:
    """Passes permitted operations to another driver."""

    def __init__(self, driver: HelmDriver) -> None:
        self._driver = driver
        self.name = driver.name

    async def run(self, operation: HelmOperation, *, cancel: asyncio.Event | None = None) -> HelmOutcome:
        """Carry out one operation; see `HelmDriver`. Raises BevelError(DESTRUCTIVE) without a permit."""
        require_permits(operation)
        return await self._driver.run(operation, cancel=cancel)

    async def render(self, operation: HelmOperation) -> str:
        """Return the manifests that an install would apply; see `HelmDriver`."""
        return await self._driver.render(operation)


def require_permits(operation: HelmOperation) -> None:
    """Raises BevelError(DESTRUCTIVE) unless the permit in use allows all that an operation may do."""
    subject = f"release {operation.release}"
    place = (operation.context, operation.namespace)
    if operation.verb in {"install", "upgrade", "rollback"}:
        require_permit("create", subject, *place)
    if operation.verb == "uninstall":
        require_permit("uninstall", subject, *place)
    if operation.verb == "uninstall" and operation.keep_hooks:
        require_permit("delete", f"the keys of {subject}", *place)
