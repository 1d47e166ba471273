"""Folders of bevel-tui's own files. `bevel-tui paths` prints them, and `$XDG_*` variables change them.

These files are not needed to continue with a network, because its state is stored in its clusters. Only local clusters need theirs.
"""

from __future__ import annotations

import atexit
import os
import re
from contextlib import suppress
from pathlib import Path

_APP = "bevel-tui"
#: the events of a run, in its folder
JOURNAL = "events.jsonl"
#: the contexts of a local network, in its folder
LOCAL_KUBECONFIG = "kubeconfig"
_LOCAL_CONTEXT = re.compile(r"local\.([a-z0-9][-a-z0-9]*)\.[-a-z0-9]+")


def ensure_home() -> None:
    """Give a user without a home folder a temporary one. Jobs often run under an ID that the system does not know."""
    try:
        Path.home()
    except RuntimeError:
        import tempfile

        folder = tempfile.TemporaryDirectory(prefix="bevel-tui-home-")
        atexit.register(folder.cleanup)
        os.environ["HOME"] = folder.name


def settings_file() -> Path:
    """The user's settings: ``$XDG_CONFIG_HOME/bevel-tui/config.yaml``."""
    from platformdirs import user_config_path  # 15 ms

    ensure_home()
    return user_config_path(_APP) / "config.yaml"


def state() -> Path:
    """Files of runs and sandboxes: ``$XDG_STATE_HOME/bevel-tui``."""
    from platformdirs import user_state_path

    ensure_home()
    return user_state_path(_APP)


def runs() -> Path:
    """A folder for each run, with its events and its report."""
    return state() / "runs"


def list_journals() -> list[Path]:
    """Return the journals of all runs, the newest first."""
    journals: list[tuple[float, Path]] = []
    for path in runs().glob(f"*/{JOURNAL}"):
        with suppress(OSError):  # another program may delete it meanwhile
            journals.append((path.stat().st_mtime, path))
    return [path for _, path in sorted(journals, reverse=True)]


def logs() -> Path:
    """Tracebacks of bugs, and the debug logs of screens."""
    return state() / "logs"


def sandboxes() -> Path:
    """A folder for each running sandbox."""
    return state() / "sandbox"


def local_networks() -> Path:
    """A folder for each network with clusters on this machine."""
    return state() / "local"


def find_local_kubeconfig(context: str) -> Path | None:
    """The kubeconfig with a context ``local.NETWORK.CLUSTER``. None for any other context."""
    match = _LOCAL_CONTEXT.fullmatch(context)
    path = local_networks() / match[1] / LOCAL_KUBECONFIG if match else None
    return path if path is not None and path.is_file() else None


def cache() -> Path:
    """Downloaded files: ``$XDG_CACHE_HOME/bevel-tui``."""
    from platformdirs import user_cache_path

    ensure_home()
    return user_cache_path(_APP)


def charts() -> Path:
    """Downloaded charts."""
    return cache() / "charts"
