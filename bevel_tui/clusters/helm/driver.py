"""Common interface of the two Helm drivers.

`clusters.helm.cli_driver` runs the helm binary on PATH. `clusters.helm.sdk_driver` runs helm-python-sdk in separate
processes. Helm never waits for objects to become ready: the engine watches them itself. Helm only waits for hooks, up to
`hook_timeout` seconds.
"""

from __future__ import annotations

import asyncio
import logging
from collections.abc import Mapping
from contextlib import AbstractContextManager
from dataclasses import dataclass, field
from pathlib import Path
from typing import Literal, Protocol

from bevel_tui.debug_log import TimedAction, log_duration
from bevel_tui.records.errors import BevelError, Code

log = logging.getLogger(__name__)

Reason = Literal["render", "conflict", "pending", "hook", "silent", "api", "cancelled", "killed", "other"]
Verb = Literal["install", "upgrade", "uninstall", "rollback"]


@dataclass(frozen=True, slots=True, kw_only=True)
class HelmOperation:
    """One Helm operation on one release in one cluster.

    `kubeconfig` is the file that has the context; None means the merged files of $KUBECONFIG. `chart` is a prepared
    chart (directory or .tgz; None for uninstall and rollback). `values` may hold secrets, so drivers pass them in a
    private file or a pipe, never as an argument or in the environment. `labels` are set on the release record.
    `hook_timeout` is in seconds. `keep_hooks=False` disables hooks, for the uninstall of a damaged release.
    """

    verb: Verb
    release: str
    namespace: str
    kubeconfig: Path | None
    context: str
    chart: Path | None = None
    values: Mapping[str, object] = field(default_factory=dict)
    labels: Mapping[str, str] = field(default_factory=dict)
    hook_timeout: int = 300
    keep_hooks: bool = True
    revision: int | None = None


@dataclass(frozen=True, slots=True, kw_only=True)
class HelmOutcome:
    """Result of an operation. `error` is Helm's message in one line, `reason` its classification:

    - render: the chart or its values are wrong
    - conflict: another owner has an object
    - pending: another operation holds the release
    - hook: a hook failed or timed out
    - silent: the cluster did not respond, or the connection was lost, so the result is unknown
    - api: the cluster refused the request
    - cancelled
    - killed: the Helm process died
    - other
    """

    ok: bool
    revision: int | None = None
    error: str | None = None
    reason: Reason | None = None
    warnings: tuple[str, ...] = ()

    @property
    def summary(self) -> str:
        """The result for the debug log. Helm's message is left out, because it may quote values."""
        return "ok" if self.ok else f"failed ({self.reason})"


NOT_STARTED = HelmOutcome(ok=False, error="cancelled before it started", reason="cancelled")


def describe_render_error(operation: HelmOperation, reason: str) -> BevelError:
    """Return the error of `HelmDriver.render`."""
    chart = Path(str(operation.chart)).name
    return BevelError(Code.CHART_RENDER, f"Chart {chart} failed to render for {operation.release}: {reason}")


def log_helm_call(operation: HelmOperation, *, is_render: bool = False) -> AbstractContextManager[TimedAction]:
    """Log an operation with its duration. Its values are left out, because they may hold secrets."""
    verb = "template" if is_render else operation.verb
    return log_duration(log, f"{operation.context}: helm {verb} {operation.namespace}/{operation.release}")


class HelmDriver(Protocol):
    """Interface through which the engine uses Helm."""

    #: shown to the user, e.g. ``helm 4.3.1 (/usr/local/bin/helm)`` or ``helm-python-sdk 0.2.2 (Helm 4.2.3)``
    name: str

    async def run(self, operation: HelmOperation, *, cancel: asyncio.Event | None = None) -> HelmOutcome:
        """Carry out one operation. Setting `cancel` stops it; no object is applied after this method has returned."""
        ...

    async def render(self, operation: HelmOperation) -> str:
        """Return the manifests that an install would apply, hooks included. Helm renders them without the cluster.

        Raises BevelError(CHART_RENDER).
        """
        ...
