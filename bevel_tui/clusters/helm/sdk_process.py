"""The processes in which the Helm SDK runs.

The start of such a process (Python, and 80 MB of Go code) takes most of the processor time of an operation. So a process
that has succeeded carries out the next operation, if that begins within `IDLE` seconds. Each has one operation at a time.
"""

from __future__ import annotations

import asyncio
import contextlib
import shutil
import sys
import tempfile
from collections.abc import AsyncIterator, Mapping
from contextlib import asynccontextmanager
from pathlib import Path

from bevel_tui.clusters.helm.child_process import GRACE, child_environment, die_with_parent, kill, reap, scratch_prefix
from bevel_tui.tasks import gather_or_stop, run_tasks

#: seconds until an unused process ends
IDLE = 5.0
#: a line on stderr after the output of one request
END = b"\0\n"
#: bytes; a reply holds all manifests of a chart
_LARGEST_REPLY = 1 << 28
_MAIN = Path(__file__).with_name("_sdk_child_main.py")


class SdkProcess:
    """A process for operations, one after the other. `folder` is private and exists as long as the process."""

    def __init__(self, process: asyncio.subprocess.Process, folder: Path) -> None:
        self.folder = folder
        #: whether the process can carry out another operation
        self.is_reusable = False
        self._process = process

    @classmethod
    async def start(cls, environ: Mapping[str, str]) -> SdkProcess:
        """Start a process."""
        folder = Path(tempfile.mkdtemp(prefix=scratch_prefix()))
        try:
            process = await asyncio.create_subprocess_exec(
                # The path keeps the interpreter's folder, so that Python finds the same environment (pyvenv.cfg).
                str(Path(sys.executable).with_name("helm")),
                "-P",
                str(_MAIN),
                executable=sys.executable,
                stdin=asyncio.subprocess.PIPE,
                stdout=asyncio.subprocess.PIPE,
                stderr=asyncio.subprocess.PIPE,
                env=child_environment(environ, folder),
                start_new_session=True,
                preexec_fn=die_with_parent,
                limit=_LARGEST_REPLY,
            )
        except BaseException:
            shutil.rmtree(folder, ignore_errors=True)
            raise
        return cls(process, folder)

    async def ask(self, request: bytes, cancel: asyncio.Event | None) -> tuple[bytes, bytes, bool]:
        """Send a request, and the cancel line when `cancel` is set.

        Returns the reply (incomplete if the process died), the output on stderr, and whether this function killed the
        process because it did not stop.
        """
        stdin = self._process.stdin
        stdout = self._process.stdout
        stderr = self._process.stderr
        if stdin is None or stdout is None or stderr is None:
            raise RuntimeError("the worker was started without pipes")
        reading = asyncio.create_task(gather_or_stop(stdout.readline(), _read_until_end(stderr)))
        killed = False
        async with run_tasks(reading, (cancel or asyncio.Event()).wait()) as waits:
            await _send(stdin, request)
            await asyncio.wait(waits, return_when=asyncio.FIRST_COMPLETED)
            is_cancelled = not reading.done()
            if is_cancelled:
                await _send(stdin, b"cancel\n")
                await asyncio.wait({reading}, timeout=GRACE)
                if not reading.done():
                    killed = True
                    kill(self._process)
            reply, output = await reading
            self.is_reusable = not is_cancelled and b'"ok": true' in reply[:16]
            return reply, output, killed

    async def end(self) -> None:
        """End the process and wait for it. Its folder is removed."""
        if self._process.stdin is not None:
            self._process.stdin.close()
        try:
            await reap(self._process)
        finally:
            shutil.rmtree(self.folder, ignore_errors=True)


async def _send(stdin: asyncio.StreamWriter, line: bytes) -> None:
    # If the child has died, its output explains the cause. The write error does not.
    with contextlib.suppress(BrokenPipeError, ConnectionResetError):
        stdin.write(line)
        await stdin.drain()


async def _read_until_end(stderr: asyncio.StreamReader) -> bytes:
    """Read the output of one request. If the process dies, its output ends without the last line."""
    try:
        return (await stderr.readuntil(END)).removesuffix(END)
    except asyncio.IncompleteReadError as error:
        return error.partial


class SdkProcesses:
    """Processes with one environment, started on demand."""

    def __init__(self, environ: Mapping[str, str]) -> None:
        self._environ = environ
        #: unused processes, each with the task that ends it
        self._idle: dict[SdkProcess, asyncio.Task[None]] = {}

    @asynccontextmanager
    async def use(self) -> AsyncIterator[SdkProcess]:
        """A process for one operation."""
        process = self._take_idle() or await SdkProcess.start(self._environ)
        try:
            yield process
        except BaseException:
            await process.end()
            raise
        if process.is_reusable:
            self._idle[process] = asyncio.create_task(self._end_later(process), name="unused Helm process")
            await asyncio.sleep(0)  # a task that is cancelled before it begins would end nothing
        else:
            await process.end()

    def _take_idle(self) -> SdkProcess | None:
        """Return an unused process of this event loop, or None."""
        loop = asyncio.get_running_loop()
        for process, ending in list(self._idle.items()):
            if ending.get_loop() is loop and not ending.done():
                del self._idle[process]
                process.is_reusable = False
                ending.cancel()
                return process
        return None

    async def _end_later(self, process: SdkProcess) -> None:
        try:
            await asyncio.sleep(IDLE)
        finally:
            # the task is also cancelled when the event loop ends
            if self._idle.pop(process, None) is not None:
                await process.end()
