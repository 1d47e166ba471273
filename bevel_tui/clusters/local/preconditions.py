"""Whether the engine's machine has room for the clusters. Without it, pods fail minutes later, and with other messages."""

from __future__ import annotations

import platform
from collections.abc import Mapping
from contextlib import suppress
from pathlib import Path

from bevel_tui.clusters.local.engine import Engine
from bevel_tui.records.errors import BevelError, Code

_GIB = 2**30
#: bytes for Kubernetes' own programs in one cluster, and for the Jobs of a deployment
_CLUSTER_MEMORY = _GIB
#: for each limit of inotify: what one cluster needs, and what kind recommends for a machine
_INOTIFY = {"max_user_instances": (64, 512), "max_user_watches": (4096, 524288)}


def read_inotify_limits(engine: Engine) -> dict[str, int]:
    """Return the limits of the engine's kernel. Empty if that is not the kernel of this machine."""
    limits = {}
    for name in _INOTIFY if engine.kernel == platform.release() else ():
        with suppress(OSError, ValueError):
            limits[name] = int(Path("/proc/sys/fs/inotify", name).read_text("ascii"))
    return limits


def require_room(engine: Engine, clusters: int, requested_memory: int, inotify_limits: Mapping[str, int]) -> None:
    """`requested_memory`: bytes that the network's pods request. Raises BevelError(LOCAL) with all that is lacking."""
    lacks = []
    remedies = []
    needed_memory = requested_memory + clusters * _CLUSTER_MEMORY
    if engine.memory < needed_memory:
        lacks.append(
            f"memory: {engine.name} has {engine.memory / _GIB:.1f} GiB, and {needed_memory / _GIB:.1f} GiB are needed"
        )
        remedies.append(f"Use fewer nodes or clusters, or {_advise_memory(engine, needed_memory // _GIB + 2)}")
    settings = []
    for name, limit in inotify_limits.items():
        for_one, recommended = _INOTIFY[name]
        if limit < clusters * for_one:
            lacks.append(f"fs.inotify.{name}: the limit is {limit}, and {clusters * for_one} are needed")
            settings.append(f"fs.inotify.{name}={max(recommended, clusters * for_one)}")
    if settings:
        remedies.append(f"Raise the limits: sudo sysctl {' '.join(settings)}")
    if lacks:
        message = "This machine has no room for the local clusters."
        raise BevelError(Code.LOCAL, message, details=tuple(lacks), remedy=" ".join(remedies))


def describe_tight_limits(clusters: int, inotify_limits: Mapping[str, int]) -> str:
    """Return a warning if a limit of inotify is less than twice the minimum, or else an empty text.

    containerd takes one instance for each container, and the programs of the user's desktop take some, too.
    """
    settings = [
        f"fs.inotify.{name}={max(_INOTIFY[name][1], 2 * clusters * _INOTIFY[name][0])}"
        for name, limit in inotify_limits.items()
        if limit < 2 * clusters * _INOTIFY[name][0]
    ]
    if not settings:
        return ""
    return (
        'This machine has low limits for inotify. If pods fail with "too many open files", run: '
        f"sudo sysctl {' '.join(settings)}"
    )


def _advise_memory(engine: Engine, gibibytes: int) -> str:
    if "microsoft" in engine.kernel.lower():  # all engines share the virtual machine of WSL 2
        return f"set `memory={gibibytes}GB` under `[wsl2]` in %UserProfile%\\.wslconfig, and run `wsl --shutdown`."
    if engine.kernel == platform.release():
        return f"a machine with {gibibytes} GiB."
    if engine.name == "podman":
        how = f"`podman machine stop; podman machine set --memory {gibibytes * 1024}; podman machine start`"
    else:
        how = f"Settings > Resources in Docker Desktop, or `colima stop; colima start --memory {gibibytes}`"
    return f"give the engine's virtual machine {gibibytes} GiB: {how}."
