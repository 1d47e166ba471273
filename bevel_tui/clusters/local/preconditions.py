"""Check that the engine's machine has enough resources for the clusters.

Without this check, pods would fail minutes later with errors that do not point to the cause.
"""

from __future__ import annotations

import platform
from collections.abc import Mapping
from contextlib import suppress
from pathlib import Path

from bevel_tui.clusters.local.engine import Engine
from bevel_tui.records.errors import BevelError, Code

_GIB = 2**30
#: bytes needed per cluster for the Kubernetes components and the deployment's Jobs
_CLUSTER_MEMORY = _GIB
#: for each inotify limit: the minimum per cluster, and kind's recommended value for a machine
_INOTIFY = {"max_user_instances": (64, 512), "max_user_watches": (4096, 524288)}


def read_inotify_limits(engine: Engine) -> dict[str, int]:
    """Return the kernel's inotify limits, or an empty dict if the engine runs on a different kernel, such as in a VM."""
    limits = {}
    for name in _INOTIFY if engine.kernel == platform.release() else ():
        with suppress(OSError, ValueError):
            limits[name] = int(Path("/proc/sys/fs/inotify", name).read_text("ascii"))
    return limits


def require_resources(engine: Engine, clusters: int, requested_memory: int, inotify_limits: Mapping[str, int]) -> None:
    """Raise a BevelError(LOCAL) that lists every resource the machine is short of.

    `requested_memory` is the total memory that the network's pods request, in bytes.
    """
    shortages = []
    remedies = []
    needed_memory = requested_memory + clusters * _CLUSTER_MEMORY
    if engine.memory < needed_memory:
        shortages.append(
            f"memory: {engine.name} has {engine.memory / _GIB:.1f} GiB, but {needed_memory / _GIB:.1f} GiB is required"
        )
        remedies.append(f"Use fewer ledger nodes or clusters, or {_advise_memory(engine, needed_memory // _GIB + 2)}")
    settings = []
    for name, limit in inotify_limits.items():
        per_cluster, recommended = _INOTIFY[name]
        if limit < clusters * per_cluster:
            shortages.append(f"fs.inotify.{name}: the limit is {limit}, but {clusters * per_cluster} is required")
            settings.append(f"fs.inotify.{name}={max(recommended, clusters * per_cluster)}")
    if settings:
        remedies.append(f"Raise the limits: sudo sysctl {' '.join(settings)}")
    if shortages:
        message = "This machine has insufficient resources for the local clusters."
        raise BevelError(Code.LOCAL, message, details=tuple(shortages), remedy=" ".join(remedies))


def describe_low_inotify_limits(clusters: int, inotify_limits: Mapping[str, int]) -> str:
    """Return a warning if an inotify limit is less than twice the minimum, and an empty string otherwise.

    The headroom matters because containerd uses one instance per container, and desktop applications use some too.
    """
    settings = [
        f"fs.inotify.{name}={max(_INOTIFY[name][1], 2 * clusters * _INOTIFY[name][0])}"
        for name, limit in inotify_limits.items()
        if limit < 2 * clusters * _INOTIFY[name][0]
    ]
    if not settings:
        return ""
    return (
        'This machine has low inotify limits. If pods fail with "too many open files", run: '
        f"sudo sysctl {' '.join(settings)}"
    )


def _advise_memory(engine: Engine, gibibytes: int) -> str:
    if "microsoft" in engine.kernel.lower():  # all engines share the WSL 2 virtual machine
        return f"set `memory={gibibytes}GB` under `[wsl2]` in %UserProfile%\\.wslconfig, and run `wsl --shutdown`."
    if engine.kernel == platform.release():
        return f"use a machine with {gibibytes} GiB."
    if engine.name == "podman":
        how = f"`podman machine stop; podman machine set --memory {gibibytes * 1024}; podman machine start`"
    else:
        how = f"Settings > Resources in Docker Desktop, or `colima stop; colima start --memory {gibibytes}`"
    return f"give the engine's virtual machine {gibibytes} GiB: {how}."
