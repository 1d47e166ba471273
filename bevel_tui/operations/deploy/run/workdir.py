"""A run's private temporary directory, which holds prepared charts and handed-off files and is removed afterwards."""

from __future__ import annotations

import contextlib
import os
import shutil
import tempfile
import time
from collections.abc import Iterator
from pathlib import Path

from bevel_tui.clusters.helm.child_process import read_pid_namespace, scratch_prefix

_PREFIX = "bevel-tui-run-"  # followed by the PID; must match `clusters.helm.child_process.scratch_prefix`
#: The age, in seconds, at which a directory from another PID namespace counts as abandoned.
_LONGEST_RUN = 7 * 24 * 3600


@contextlib.contextmanager
def workdir() -> Iterator[Path]:
    """Yield a private temporary directory (mode 0700), after removing any left by this user's interrupted runs."""
    base = Path(tempfile.gettempdir())
    _remove_old_folders(base)
    folder = Path(tempfile.mkdtemp(prefix=scratch_prefix(), dir=base))
    try:
        yield folder
    finally:
        shutil.rmtree(folder, ignore_errors=True)


def _remove_old_folders(base: Path) -> None:
    for folder in base.glob(f"{_PREFIX}*"):
        with contextlib.suppress(OSError):
            if _is_abandoned(folder) and not folder.is_symlink() and _is_own(folder):
                shutil.rmtree(folder, ignore_errors=True)


def _is_abandoned(folder: Path) -> bool:
    pid, _, namespace = folder.name.removeprefix(_PREFIX).partition("-")[0].partition(".")
    if namespace not in ("", read_pid_namespace()):
        return time.time() - folder.stat().st_mtime > _LONGEST_RUN
    return pid.isdigit() and not _is_alive(int(pid))


def _is_own(folder: Path) -> bool:
    return not hasattr(os, "getuid") or folder.stat().st_uid == os.getuid()


def _is_alive(pid: int) -> bool:
    if os.name != "posix":
        return True  # there is no safe way to check, so leave the directory to the system's cleanup
    try:
        os.kill(pid, 0)
    except ProcessLookupError:
        return False
    except OSError:
        return True
    return True
