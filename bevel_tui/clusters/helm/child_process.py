"""Child processes of Helm's drivers and of image builds: a clean environment, private folders, and an end that leaves no process running."""

from __future__ import annotations

import asyncio
import contextlib
import ctypes
import os
import signal
import sys
from collections.abc import Callable, Mapping, Sequence
from pathlib import Path

from bevel_tui.tasks import run_tasks

#: seconds between SIGTERM and SIGKILL
GRACE = 5.0

#: prefix of the user's Helm variables that Helm must not inherit: HELM_DRIVER, HELM_NAMESPACE, plugins...
_DROPPED_PREFIX = "HELM_"
#: path of a Helm library that the user has built [helm_python/_native.py]
_KEPT = frozenset({"HELM_C_LIB"})
#: Operation.kubeconfig names the file; Go's debug variables would change the output
_DROPPED = frozenset({"KUBECONFIG", "GODEBUG", "GOTRACEBACK"})


_PR_SET_PDEATHSIG = 1
#: looked up before the fork: a child must not take locks between fork and exec
_prctl = ctypes.CDLL(None).prctl if sys.platform == "linux" else None


def _die_with_parent() -> None:
    if _prctl is not None:
        _prctl(_PR_SET_PDEATHSIG, signal.SIGKILL)


#: `preexec_fn` for a child that changes clusters. The kernel kills the child when bevel-tui is killed, so that no
#: orphan applies objects while the next run repairs. Linux only; other systems have no equivalent. The signal is sent
#: when the thread that started the child ends, so drivers must be used from threads that live as long as the run.
die_with_parent: Callable[[], None] | None = _die_with_parent if _prctl is not None else None


def read_pid_namespace() -> str:
    """Return the id of the PID namespace. Containers may share the temporary folder, but do not see each other's processes."""
    try:
        return str(Path("/proc/self/ns/pid").stat().st_ino)
    except OSError:
        return "host"


def scratch_prefix() -> str:
    """Return the prefix of this process's temporary folders.

    The prefix contains the process id, so that the next run finds and removes the folders of a killed process. They may
    hold values, which may contain secrets.
    """
    return f"bevel-tui-run-{os.getpid()}.{read_pid_namespace()}-"


def child_environment(environ: Mapping[str, str], folder: Path) -> dict[str, str]:
    """Return the environment for Helm: that of the caller without Helm's own settings.

    Proxies, PATH and HOME are kept. Helm's folders become
    private ones below `folder`. `environ` must not hold variables that presets refer to as secrets; the caller removes
    them.
    """
    variables = {
        name: value
        for name, value in environ.items()
        if name not in _DROPPED and (name in _KEPT or not name.startswith(_DROPPED_PREFIX))
    }
    variables.update({f"HELM_{kind}_HOME": str(folder / kind.lower()) for kind in ("CACHE", "CONFIG", "DATA")})
    # By default Helm would write its API discovery cache beside the user's kubeconfig, readable by the group.
    variables["KUBECACHEDIR"] = str(folder / "kube")
    # bevel-tui parses Helm's messages, so they must be in English and without colours.
    variables.update({"NO_COLOR": "1", "LC_ALL": "C.UTF-8"})
    return variables


def write_private(path: Path, content: bytes) -> Path:
    """Write a file that only the current user can read (mode 0600 from its creation). Return its path."""
    handle = os.open(path, os.O_WRONLY | os.O_CREAT | os.O_EXCL, 0o600)
    with os.fdopen(handle, "wb") as out:
        out.write(content)
    return path


async def stop(process: asyncio.subprocess.Process, *, grace: float = GRACE) -> None:
    """End a child process: send SIGTERM, then SIGKILL after `grace` seconds. Return when the process has ended."""
    if process.returncode is not None:
        return
    with contextlib.suppress(ProcessLookupError):
        process.send_signal(signal.SIGTERM)
    try:
        # wait() returns when the pipes close, so the timeout also covers a credential plugin that outlives Helm.
        async with asyncio.timeout(grace):
            await process.wait()
    except TimeoutError:
        kill(process)
        await process.wait()


def kill(process: asyncio.subprocess.Process) -> None:
    """Send SIGKILL to a child that leads its own session, and to all processes that it started."""
    with contextlib.suppress(ProcessLookupError, PermissionError):
        os.killpg(process.pid, signal.SIGKILL)


async def reap(process: asyncio.subprocess.Process) -> None:
    """Kill a child that still runs, and wait for its end even if this task is being cancelled."""
    if process.returncode is None:
        kill(process)
        await asyncio.shield(asyncio.ensure_future(process.wait()))


async def _read_lines(process: asyncio.subprocess.Process, on_line: Callable[[str], None]) -> tuple[bytes, bytes]:
    """Like `communicate`. It reads pieces, because `readline` refuses long lines."""
    output = bytearray()
    begun_line = b""
    while process.stdout is not None and (piece := await process.stdout.read(1 << 16)):
        output += piece
        *lines, begun_line = (begun_line + piece).split(b"\n")
        for line in lines:
            on_line(line.decode(errors="replace"))
    await process.wait()
    return bytes(output), b""


async def run_child(
    argv: Sequence[str],
    environ: Mapping[str, str],
    *,
    cancel: asyncio.Event | None = None,
    stopped: asyncio.Event | None = None,
    limit: float | None = None,
    merged: bool = False,
    on_line: Callable[[str], None] | None = None,
) -> tuple[int, str, str]:
    """Run a child process to its end and return (exit code, stdout, stderr).

    Setting `cancel` stops the process and sets `stopped`. Raises OSError if the process cannot be started, TimeoutError
    after `limit` seconds. With `merged`, stdout also has the lines of stderr, in their order. `on_line` needs `merged`,
    and gets each line when it is written.
    """
    process = await asyncio.create_subprocess_exec(
        *argv,
        stdin=asyncio.subprocess.DEVNULL,
        stdout=asyncio.subprocess.PIPE,
        stderr=asyncio.subprocess.STDOUT if merged else asyncio.subprocess.PIPE,
        env=environ,
        # Ctrl-C in the terminal reaches bevel-tui only, which then stops the child once.
        start_new_session=True,
        preexec_fn=die_with_parent,
    )
    reading = asyncio.create_task(process.communicate() if on_line is None else _read_lines(process, on_line))
    async with run_tasks(reading, (cancel or asyncio.Event()).wait()) as waits:
        try:
            ended_waits, _ = await asyncio.wait(waits, timeout=limit, return_when=asyncio.FIRST_COMPLETED)
            if not ended_waits:
                raise TimeoutError
            if reading not in ended_waits:
                if stopped is not None:
                    stopped.set()
                await stop(process)
            out, err = await reading
        finally:
            await reap(process)
    code = process.returncode if process.returncode is not None else -1
    return code, out.decode(errors="replace"), (err or b"").decode(errors="replace")
