"""A Helm driver that runs the Helm SDK in separate processes (see `sdk_process`).

The SDK cannot run in-process for three reasons: it keeps applying objects after being cancelled, forking hangs once it
has been imported, and the field manager is derived from the process name. The child is started as ``helm`` so that
releases get the same field manager with both drivers.

Install and upgrade can be cancelled cleanly: the release is marked ``failed`` and no more objects are applied.
Uninstall and rollback cannot, so they are killed after `child_process.GRACE` seconds. As with the CLI, this leaves the
release ``uninstalling`` or ``pending-rollback``.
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
from bevel_tui.clusters.helm.error_messages import classify_helm_error, one_line, split_stderr
from bevel_tui.clusters.helm.sdk_process import SdkProcess, SdkProcesses
from bevel_tui.clusters.helm.temporary_kubeconfig import private_kubeconfig
from bevel_tui.records.errors import BevelError, Code
from bevel_tui.records.objects import JsonView

_PACKAGE = "helm-python-sdk"
#: The Helm version in each SDK release. Querying the SDK would mean loading it, which takes 80 MB of memory.
_HELM = {"0.2.2": "4.2.3"}


def is_available() -> bool:
    """Return whether the SDK is installed. This does not import it, so a broken library only fails on first use."""
    return importlib.util.find_spec("helm_python") is not None


class HelmSdkDriver:
    """The driver for the Helm SDK.

    `environ` defaults to this process's environment, and must not contain a preset's secrets.
    """

    def __init__(self, *, environ: Mapping[str, str] | None = None) -> None:
        self._processes = SdkProcesses(dict(os.environ if environ is None else environ))
        try:
            version = importlib.metadata.version(_PACKAGE)
        except importlib.metadata.PackageNotFoundError:
            version = "(unknown version)"
        helm = _HELM.get(version)
        self.name = f"{_PACKAGE} {version}" + (f" (Helm {helm})" if helm else "")

    async def run(self, operation: HelmOperation, *, cancel: asyncio.Event | None = None) -> HelmOutcome:
        """Run a Helm operation (see `HelmDriver.run`). Raise BevelError(HELM_MISSING) if the SDK cannot be loaded."""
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
                reply, warnings, killed = await self._send_request(
                    process, {**request, "kubeconfig": str(kubeconfig)}, cancel
                )
            outcome = _describe_outcome(reply, is_cancelled=cancel is not None and cancel.is_set(), is_killed=killed)
            entry.result = outcome.summary
        return replace(outcome, warnings=warnings)

    async def render(self, operation: HelmOperation) -> str:
        """Return the manifests that an install would apply, including hooks.

        Raise BevelError(CHART_RENDER) on failure.
        """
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
                reply, warnings, _ = await self._send_request(process, request, None)
            if reply is None:
                raise describe_render_error(operation, "; ".join(warnings) or "the Helm process exited unexpectedly")
            if not reply["ok"]:
                raise describe_render_error(operation, one_line(reply["error"]))
        return reply.text("manifest")

    async def _send_request(
        self, process: SdkProcess, request: Mapping[str, object], cancel: asyncio.Event | None
    ) -> tuple[JsonView | None, tuple[str, ...], bool]:
        """Send a request to an SDK process, and return (reply, warnings, killed).

        The reply is None if the process died. `killed` is true if it had to be killed after `cancel` was set.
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
        error = "killed because it did not stop when cancelled"
        return HelmOutcome(ok=False, error=error, reason="cancelled" if is_killed else "killed")
    if reply is None:
        return HelmOutcome(ok=False, error="the Helm process exited unexpectedly", reason="killed")
    if reply["ok"]:
        return HelmOutcome(ok=True, revision=reply["revision"])
    error = one_line(reply["error"])
    return HelmOutcome(
        ok=False, error=error, reason="cancelled" if reply.flag("cancelled") else _classify_error(reply, error)
    )


def _classify_error(reply: JsonView, error: str) -> Reason:
    """Classify an SDK error, using its exception class where the message alone is ambiguous."""
    kind = reply.get("kind")
    if kind in {"HelmChartLoadError", "HelmChartInvalidError", "HelmValuesError", "HelmRenderError"}:
        return "render"
    text_reason = classify_helm_error(error)
    if kind == "HelmKubeError" and text_reason == "other":
        return "api"
    if kind == "HelmCancelledError" and text_reason == "other":
        # The driver did not cancel the operation, so the hook timeout must have expired.
        return "hook"
    return text_reason
