"""Choice of the Helm driver: the binary on PATH, else the installed SDK, else an error."""

from __future__ import annotations

import os
import shutil
from collections.abc import Mapping
from pathlib import Path

from bevel_tui.clusters.helm.driver import HelmDriver
from bevel_tui.records.errors import BevelError, Code

#: ``cli``, ``sdk`` or the path of a helm binary
VARIABLE = "BEVEL_TUI_HELM"


async def choose(prefer: str | None = None, *, environ: Mapping[str, str] | None = None) -> HelmDriver:
    """Return the driver to use.

    `prefer`, or else $BEVEL_TUI_HELM, is ``cli``, ``sdk`` or the path of a binary; no other driver is then tried.
    `environ` (default: the environment of this process) is passed to child processes and must not hold secrets of a
    preset. Raises BevelError(HELM_MISSING).
    """
    from bevel_tui.clusters.helm.cli_driver import HelmCli
    from bevel_tui.clusters.helm.sdk_driver import HelmWorker, is_available

    environ = os.environ if environ is None else environ
    preferred = prefer or environ.get(VARIABLE) or ""
    if preferred == "sdk":
        if not is_available():
            raise BevelError(Code.HELM_MISSING, "helm-python-sdk is not installed.")
        return HelmWorker(environ=environ)
    if preferred not in {"", "cli"}:
        return await HelmCli.open(_absolute_path(preferred), environ=environ)
    helm_program = shutil.which("helm", path=environ.get("PATH"))
    refusal = BevelError(Code.HELM_MISSING, "Helm was not found on PATH.")
    if helm_program is not None:
        try:
            return await HelmCli.open(_absolute_path(helm_program), environ=environ)
        except BevelError as error:
            # The SDK is used if the `helm` on PATH is another program or too old.
            refusal = error
    if preferred == "cli":
        raise refusal
    if is_available():
        return HelmWorker(environ=environ)
    raise BevelError(Code.HELM_MISSING, refusal.message, details=("helm-python-sdk is not installed either.",))


def _absolute_path(path: str) -> Path:
    return Path(path).expanduser().absolute()
