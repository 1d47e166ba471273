"""The interface that both Helm drivers implement.

`clusters.helm.cli_driver` runs the helm binary on PATH, and `clusters.helm.sdk_driver` runs helm-python-sdk in separate
processes. Helm never waits for objects to become ready, because the engine watches them itself. It only waits for
hooks, for up to `hook_timeout` seconds.
"""

from __future__ import annotations

import asyncio
import logging
import sys
from collections.abc import Mapping
from contextlib import AbstractContextManager
from dataclasses import dataclass, field
from pathlib import Path
from typing import Literal, Protocol

from bevel_tui.debugging.debug_log import TimedAction, log_duration
from bevel_tui.records.errors import BevelError, Code

log = logging.getLogger(__name__)

Reason = Literal["render", "conflict", "pending", "hook", "silent", "api", "cancelled", "killed", "other"]
Verb = Literal["install", "upgrade", "uninstall", "rollback"]


@dataclass(frozen=True, slots=True, kw_only=True)
class HelmOperation:
    """A Helm operation on a release in a cluster.

    - `kubeconfig` is the file that contains the context, or None to use the merged files in $KUBECONFIG.
    - `chart` is a prepared chart directory or .tgz file. It is None for uninstall and rollback.
    - `values` may contain secrets, so drivers pass them through a private file or a pipe, never as arguments or
      environment variables.
    - `labels` are set on the release record.
    - `hook_timeout` is in seconds.
    - `keep_hooks=False` disables hooks, which is used to uninstall a broken release.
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
    """The result of a Helm operation.

    `error` is Helm's error message on a single line, and `reason` classifies it:

    - render: the chart or its values are invalid
    - conflict: an object has a different owner
    - pending: another operation on the release is in progress
    - hook: a hook failed or timed out
    - silent: the cluster did not respond or the connection was lost, so the result is unknown
    - api: the cluster rejected the request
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
        """A short result for the debug log. Helm's message is omitted because it may quote secret values."""
        return "ok" if self.ok else f"failed ({self.reason})"


NOT_STARTED = HelmOutcome(ok=False, error="cancelled before it started", reason="cancelled")


def describe_render_error(operation: HelmOperation, reason: str) -> BevelError:
    """Return the error that `HelmDriver.render` raises when a chart fails to render."""
    chart = Path(str(operation.chart)).name
    return BevelError(Code.CHART_RENDER, f"Chart {chart} failed to render for {operation.release}: {reason}")


def log_helm_call(operation: HelmOperation, *, is_render: bool = False) -> AbstractContextManager[TimedAction]:
    """Log an operation and its duration. The values are omitted because they may contain secrets."""
    verb = "template" if is_render else operation.verb
    sys.audit("bevel_tui.helm", verb, operation.release)
    return log_duration(log, f"{operation.context}: helm {verb} {operation.namespace}/{operation.release}")


class HelmDriver(Protocol):
    """The interface through which the engine uses Helm."""

    #: shown to the user, e.g. ``helm 4.3.1 (/usr/local/bin/helm)`` or ``helm-python-sdk 0.2.2 (Helm 4.2.3)``
    name: str

    async def run(self, operation: HelmOperation, *, cancel: asyncio.Event | None = None) -> HelmOutcome:
        """Run a Helm operation, stopping it if `cancel` is set. No objects are applied after this method returns."""
        ...

    async def render(self, operation: HelmOperation) -> str:
        """Return the manifests that an install would apply, including hooks, without contacting the cluster.

        Raise BevelError(CHART_RENDER) on failure.
        """
        ...
