"""Driver for the Helm SDK, which runs in processes of its own (`sdk_process`).

There are three reasons for them: after an in-process cancel the SDK continues to apply objects, a fork after the import
hangs, and Kubernetes takes the field manager from the name of the process. The child is started as ``helm``, so that
releases have the same field manager with both drivers.

Install and upgrade cancel cleanly: the release is ``failed`` and no further object is applied. Uninstall and rollback
cannot be cancelled. They are killed after `child_process.GRACE` seconds, which leaves the release ``uninstalling`` or
``pending-rollback``, as with the CLI.
"""

from __future__ import annotations

import asyncio
import contextlib
import importlib.metadata
import importlib.util
import json
import os
from collections.abc import Mapping
from dataclasses import replace

from bevel_tui.clusters.helm.driver import (
    NOT_STARTED,
    HelmOperation,
    HelmOutcome,
    Reason,
    describe_render_error,
    log_helm_call,
)
from bevel_tui.clusters.helm.error_messages import one_line, reason_of, split_stderr
from bevel_tui.clusters.helm.sdk_process import SdkProcess, SdkProcesses
from bevel_tui.clusters.helm.temporary_kubeconfig import private_kubeconfig
from bevel_tui.records.errors import BevelError, Code
from bevel_tui.records.objects import JsonView

_PACKAGE = "helm-python-sdk"
#: Helm version in each release of the SDK. To ask the SDK, it must be loaded, which takes 80 MB of memory.
_HELM = {"0.2.2": "4.2.3"}


def is_available() -> bool:
    """Whether the SDK is installed. It is not imported, so a broken library causes an error in the first operation."""
    return importlib.util.find_spec("helm_python") is not None


class HelmWorker:
    """Runs the SDK. `environ` (default: the environment of this process) must not hold secrets of a preset."""

    def __init__(self, *, environ: Mapping[str, str] | None = None) -> None:
        self._processes = SdkProcesses(dict(os.environ if environ is None else environ))
        try:
            version = importlib.metadata.version(_PACKAGE)
        except importlib.metadata.PackageNotFoundError:
            version = "(unknown version)"
        helm = _HELM.get(version)
        self.name = f"{_PACKAGE} {version}" + (f" (Helm {helm})" if helm else "")

    async def run(self, operation: HelmOperation, *, cancel: asyncio.Event | None = None) -> HelmOutcome:
        """Carry out one operation; see `HelmDriver`. Raises BevelError(HELM_MISSING) if the SDK cannot be loaded."""
        if cancel is not None and cancel.is_set():
            return NOT_STARTED
        request = {
            "verb": operation.verb,
            "release": operation.release,
            "namespace": operation.namespace,
            "context": operation.context,
            "chart": None if operation.chart is None else str(operation.chart),
            "values": operation.values,
            "labels": dict(operation.labels),
            "hook_timeout": operation.hook_timeout,
            "keep_hooks": operation.keep_hooks,
            "revision": operation.revision,
        }
        with log_helm_call(operation) as entry:
            async with self._processes.use() as process, private_kubeconfig(operation, process.folder) as kubeconfig:
                reply, warnings, killed = await self._ask_process(
                    process, {**request, "kubeconfig": str(kubeconfig)}, cancel
                )
            outcome = _describe_outcome(reply, is_cancelled=cancel is not None and cancel.is_set(), is_killed=killed)
            entry.result = outcome.summary
        return replace(outcome, warnings=warnings)

    async def render(self, operation: HelmOperation) -> str:
        """Return the manifests that an install would apply, hooks included. Raises BevelError(CHART_RENDER)."""
        request = {
            "verb": "render",
            "release": operation.release,
            "namespace": operation.namespace,
            "chart": str(operation.chart),
            "values": operation.values,
            "upgrade": operation.verb == "upgrade",
        }
        with log_helm_call(operation, is_render=True):
            async with self._processes.use() as process:
                reply, warnings, _ = await self._ask_process(process, request, None)
            if reply is None:
                raise describe_render_error(operation, "; ".join(warnings) or "the Helm process exited unexpectedly")
            if not reply["ok"]:
                raise describe_render_error(operation, one_line(reply["error"]))
        return reply.text("manifest")

    async def _ask_process(
        self, process: SdkProcess, request: Mapping[str, object], cancel: asyncio.Event | None
    ) -> tuple[JsonView | None, tuple[str, ...], bool]:
        """Send one request.

        Returns (reply, or None if the process died; warnings; whether the process was killed after `cancel`).
        """
        out, err, killed = await process.ask(json.dumps(request).encode() + b"\n", cancel)
        error, warnings = split_stderr(err.decode(errors="replace"))
        with contextlib.suppress(ValueError):
            reply = JsonView(json.loads(out))
            if reply.get("kind") in {"HelmLibraryError", "ModuleNotFoundError"}:
                raise BevelError(
                    Code.HELM_MISSING, f"helm-python-sdk cannot be loaded on this machine: {one_line(reply['error'])}"
                )
            return reply, warnings, killed
        return None, (*warnings, *([error] if error else [])), killed


def _describe_outcome(reply: JsonView | None, *, is_cancelled: bool, is_killed: bool) -> HelmOutcome:
    if reply is None and is_cancelled:
        error = "killed because it did not stop after it was cancelled"
        return HelmOutcome(ok=False, error=error, reason="cancelled" if is_killed else "killed")
    if reply is None:
        return HelmOutcome(ok=False, error="the Helm process exited unexpectedly", reason="killed")
    if reply["ok"]:
        return HelmOutcome(ok=True, revision=reply["revision"])
    error = one_line(reply["error"])
    return HelmOutcome(
        ok=False, error=error, reason="cancelled" if reply.flag("cancelled") else _reason_of(reply, error)
    )


def _reason_of(reply: JsonView, error: str) -> Reason:
    """Return the reason of an error. The SDK's error class is used where the message alone is ambiguous."""
    kind = reply.get("kind")
    if kind in {"HelmChartLoadError", "HelmChartInvalidError", "HelmValuesError", "HelmRenderError"}:
        return "render"
    text_reason = reason_of(error)
    if kind == "HelmKubeError" and text_reason == "other":
        return "api"
    if kind == "HelmCancelledError" and text_reason == "other":
        # The driver did not cancel, so the timeout for hooks expired.
        return "hook"
    return text_reason
