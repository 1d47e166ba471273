"""A Helm driver that runs the helm CLI, with one child process per operation.

Cancelling an operation sends SIGTERM. During an install or upgrade, Helm then marks the release ``failed`` and exits.
Uninstall and rollback do not handle the signal, so they leave the release ``uninstalling`` or ``pending-rollback``. A
process that is still running after `child_process.GRACE` seconds is killed, which leaves the release pending. The
engine repairs all of these states on the next run.
"""

from __future__ import annotations

import asyncio
import contextlib
import json
import os
import re
import tempfile
from collections.abc import Mapping
from dataclasses import replace
from pathlib import Path
from typing import NamedTuple

from bevel_tui.clusters.helm.child_process import child_environment, run_child, scratch_prefix, write_private
from bevel_tui.clusters.helm.driver import NOT_STARTED, HelmOperation, HelmOutcome, describe_render_error, log_helm_call
from bevel_tui.clusters.helm.error_messages import classify_helm_error, one_line, split_stderr
from bevel_tui.clusters.helm.temporary_kubeconfig import private_kubeconfig
from bevel_tui.records.errors import BevelError, Code

#: the oldest supported version: ``--labels`` was added in 3.13 and fixed in 3.14
OLDEST = (3, 14)
#: a Helm that was built from source reports no patch number, as in ``v3.14+unreleased``
_VERSION = re.compile(r"v?(\d+)\.(\d+)(?:\.(\d+))?")
#: the first version with ``--hide-notes``
_HIDES_NOTES = (3, 16)
_REVISION = re.compile(r"^REVISION: (\d+)$", re.MULTILINE)


class Version(NamedTuple):
    """A helm binary's version."""

    major: int
    minor: int
    patch: int

    def __str__(self) -> str:
        return f"{self.major}.{self.minor}.{self.patch}"


async def read_version(binary: Path, environ: Mapping[str, str]) -> Version:
    """Return a Helm binary's version. Raise BevelError(HELM_MISSING) if it is too old or is not Helm."""
    with tempfile.TemporaryDirectory(prefix=scratch_prefix()) as folder:
        try:
            code, out, err = await run_child(
                [str(binary), "version", "--template", "{{.Version}}"],
                child_environment(environ, Path(folder)),
                limit=30,
            )
        except TimeoutError:
            raise BevelError(Code.HELM_MISSING, f"{binary} did not report its version within 30 s.") from None
        except OSError as error:
            raise BevelError(Code.HELM_MISSING, f"{binary} cannot be run: {error.strerror or error}.") from None
    match = _VERSION.search(out)
    if code != 0 or match is None:
        raise BevelError(Code.HELM_MISSING, f"{binary} is not Helm: it printed {one_line(out or err)[:200]!r}.")
    version = Version(int(match[1]), int(match[2]), int(match[3] or 0))
    if version < OLDEST:
        raise BevelError(
            Code.HELM_MISSING, f"{binary} is Helm {version}, but bevel-tui requires Helm 4, or Helm 3.14 or later."
        )
    return version


class HelmCli:
    """The driver for a helm binary. Create instances with `open`."""

    def __init__(self, binary: Path, version: Version, environ: Mapping[str, str]) -> None:
        self.binary = binary
        self.version = version
        self.name = f"helm {version} ({binary})"
        self._environ = dict(environ)

    @classmethod
    async def open(cls, binary: Path, *, environ: Mapping[str, str] | None = None) -> HelmCli:
        """Return a driver for the binary, or raise BevelError(HELM_MISSING).

        `environ` defaults to this process's environment, and must not contain a preset's secrets.
        """
        environ = os.environ if environ is None else environ
        return cls(binary, await read_version(binary, environ), environ)

    async def run(self, operation: HelmOperation, *, cancel: asyncio.Event | None = None) -> HelmOutcome:
        """Run a Helm operation. See `HelmDriver.run`."""
        if cancel is not None and cancel.is_set():
            return NOT_STARTED
        with log_helm_call(operation) as entry, tempfile.TemporaryDirectory(prefix=scratch_prefix()) as name:
            folder = Path(name)
            async with private_kubeconfig(operation, folder) as kubeconfig:
                outcome = await self._run_operation(operation, folder, kubeconfig, cancel)
                if outcome.ok and operation.verb == "rollback":
                    outcome = replace(outcome, revision=await self._read_latest_revision(operation, folder, kubeconfig))
            entry.result = outcome.summary
        return outcome

    async def render(self, operation: HelmOperation) -> str:
        """Return the manifests that an install would apply, including hooks.

        Raise BevelError(CHART_RENDER) on failure.
        """
        with log_helm_call(operation, is_render=True), tempfile.TemporaryDirectory(prefix=scratch_prefix()) as name:
            folder = Path(name)
            arguments = ["template", operation.release, str(operation.chart), "--include-crds"]
            arguments += ["--namespace", operation.namespace, *self._values_arguments(operation, folder)]
            if operation.verb == "upgrade":
                arguments.append("--is-upgrade")
            code, out, err = await run_child([str(self.binary), *arguments], child_environment(self._environ, folder))
            if code != 0:
                error, _ = split_stderr(err)
                raise describe_render_error(operation, error or one_line(err))
        return out

    async def _run_operation(
        self, operation: HelmOperation, folder: Path, kubeconfig: Path, cancel: asyncio.Event | None
    ) -> HelmOutcome:
        stopped = asyncio.Event()
        code, out, err = await run_child(
            [str(self.binary), *self._build_arguments(operation, folder, kubeconfig)],
            child_environment(self._environ, folder),
            cancel=cancel,
            stopped=stopped,
        )
        error, warnings = split_stderr(err)
        if code == 0:
            revision = _REVISION.search(out)
            return HelmOutcome(ok=True, revision=int(revision[1]) if revision else None, warnings=warnings)
        if stopped.is_set():
            return HelmOutcome(ok=False, error=error or "cancelled", reason="cancelled", warnings=warnings)
        if code < 0:
            return HelmOutcome(
                ok=False, error=error or f"helm was stopped by signal {-code}", reason="killed", warnings=warnings
            )
        error = error or "; ".join(warnings) or f"helm exited with code {code}"
        return HelmOutcome(ok=False, error=error, reason=classify_helm_error(error), warnings=warnings)

    def _build_arguments(self, operation: HelmOperation, folder: Path, kubeconfig: Path) -> list[str]:
        """Return the command-line arguments for helm. They contain no secrets, which go in the values file."""
        verb = operation.verb
        arguments: list[str] = [verb, operation.release]
        if verb in {"install", "upgrade"}:
            arguments += [str(operation.chart), *self._values_arguments(operation, folder)]
            if self.version >= _HIDES_NOTES:
                arguments.append("--hide-notes")
            if operation.labels:
                arguments += ["--labels", ",".join(f"{key}={value}" for key, value in operation.labels.items())]
        elif verb == "uninstall":
            arguments += ["--ignore-not-found", "--cascade", "background"]
        elif operation.revision is not None:
            arguments.append(str(operation.revision))
        arguments += ["--timeout", f"{operation.hook_timeout}s", *self._cluster_arguments(operation, kubeconfig)]
        if not operation.keep_hooks:
            arguments.append("--no-hooks")
        if self.version.major >= 4:
            # Helm waits for hooks only.
            arguments.append("--wait=hookOnly")
        return arguments

    def _cluster_arguments(self, operation: HelmOperation, kubeconfig: Path) -> list[str]:
        cluster_options = ["--kubeconfig", str(kubeconfig), "--kube-context", operation.context]
        return [*cluster_options, "--namespace", operation.namespace]

    def _values_arguments(self, operation: HelmOperation, folder: Path) -> list[str]:
        # JSON is valid YAML and needs no quoting rules.
        return ["--values", str(write_private(folder / "values.json", json.dumps(operation.values).encode()))]

    async def _read_latest_revision(self, operation: HelmOperation, folder: Path, kubeconfig: Path) -> int | None:
        """Return the revision that a rollback created. `helm rollback` does not print it."""
        arguments = ["history", operation.release, "--max", "1", "--output", "json"]
        command = [str(self.binary), *arguments, *self._cluster_arguments(operation, kubeconfig)]
        code, out, _ = await run_child(command, child_environment(self._environ, folder), limit=60)
        with contextlib.suppress(ValueError, KeyError, IndexError, TypeError):
            if code == 0:
                return int(json.loads(out)[-1]["revision"])
        return None
