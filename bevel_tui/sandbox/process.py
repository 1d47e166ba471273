"""Runs the sandbox, either in the foreground or as a child process of a run.

The sandbox keeps just one file: a kubeconfig, in a private folder under the XDG state directory. The folder is removed
on exit.
"""

from __future__ import annotations

import asyncio
import contextlib
import logging
import os
import shutil
import signal
import subprocess
import sys
import uuid
from collections.abc import AsyncIterator, Callable, Sequence
from contextlib import AsyncExitStack, asynccontextmanager
from dataclasses import dataclass, field
from functools import partial
from pathlib import Path

from bevel_tui.clusters.kube.client import KubeClient
from bevel_tui.clusters.kube.tls_buffers import shrink_tls_buffers
from bevel_tui.records.errors import BevelError, Code
from bevel_tui.sandbox.apiserver import SimulatedCluster, write_kubeconfig
from bevel_tui.sandbox.assembly import SandboxRuntime
from bevel_tui.sandbox.faults.inject import activate_fault
from bevel_tui.sandbox.faults.outage import serve_outage_requests
from bevel_tui.sandbox.imitations.catalogue import apply_imitations
from bevel_tui.sandbox.ledgers.common.block_logger import log_blocks
from bevel_tui.sandbox.simulated_platforms import load_block_logs
from bevel_tui.sandbox.workloads.commands import run_command
from bevel_tui.system import locations
from bevel_tui.system.tasks import stop_tasks

log = logging.getLogger(__name__)

#: how long to wait for the child to print its kubeconfig path. This can be generous for the sake of busy machines,
#: because a child that fails exits immediately
START_SECONDS = 120.0
STOP_SECONDS = 5.0


@dataclass(frozen=True, slots=True)
class ClusterSpec:
    """A cluster to simulate, identified by the name of its kubeconfig context."""

    context: str


@dataclass(frozen=True, slots=True)
class RunningSandbox:
    """A sandbox that is running in this process. Tests use `runtime` to inject faults."""

    kubeconfig: Path
    runtime: SandboxRuntime = field(repr=False)
    clusters: dict[str, object] = field(repr=False, default_factory=dict)


def state_folder(state_dir: Path | None = None) -> Path:
    """Create and return a private folder for one sandbox. Raise OSError if that fails."""
    base = state_dir or locations.sandboxes()
    base.mkdir(mode=0o700, parents=True, exist_ok=True)
    folder = base / uuid.uuid4().hex[:12]
    folder.mkdir(mode=0o700)
    return folder


@asynccontextmanager
async def serve(
    clusters: Sequence[ClusterSpec],
    *,
    speed: float = 1.0,
    state_dir: Path | None = None,
    domains: Sequence[str] = (),
    faults: Sequence[str] = (),
    imitations: Sequence[str] = (),
    certificate_age: float = 0.0,
    logs_blocks: bool = False,
) -> AsyncIterator[RunningSandbox]:
    """Run simulated clusters and the rest of the sandbox for the duration of the context.

    `faults` (`NAME[:TARGET]`) and `imitations` (`NAME[:CONTEXT]`) are active from the start. `certificate_age`
    backdates a ledger's new certificates by that many days. With `logs_blocks`, nodes log the blocks they receive.

    Raise BevelError(USAGE) for an unknown fault or imitation, and BevelError(SANDBOX) if the sandbox cannot start.
    """
    shrink_tls_buffers()
    async with AsyncExitStack() as stack:
        try:
            folder = state_folder(state_dir)
            stack.callback(shutil.rmtree, folder, ignore_errors=True)
            servers = {spec.context: SimulatedCluster(spec.context) for spec in clusters}
            for server in servers.values():
                stack.push_async_callback(server.stop)
                await server.start()
            # the simulator's own credentials go in the same folder, but only until its clients have connected
            simulator_kubeconfig = write_kubeconfig(
                [s.simulator_entry for s in servers.values()], folder / ".simulator"
            )
            clients = {}
            for name in servers:
                clients[name] = await KubeClient.connect(name, str(simulator_kubeconfig), verify=False)
                stack.push_async_callback(clients[name].close)
            simulator_kubeconfig.unlink()
            runtime = SandboxRuntime(speed=speed)
            runtime.world.certificate_age = certificate_age
            stack.push_async_callback(runtime.stop)
            await runtime.start(clients, domains=tuple(domains))
            for name, server in servers.items():
                runtime.world.sites[name].volumes = server.volumes
                server.commands = partial(run_command, runtime.world, name)
                server.connect_pod = partial(runtime.gateways.connect_pod, name)
                outages = asyncio.create_task(serve_outage_requests(runtime.world, servers, name))
                stack.push_async_callback(stop_tasks, outages)
            if logs_blocks:
                logs = {name: server.logs for name, server in servers.items()}
                logger = asyncio.create_task(log_blocks(runtime.world, logs, load_block_logs()))
                stack.push_async_callback(stop_tasks, logger)
            entries = await apply_imitations(runtime.world, servers, imitations)
            for site in runtime.world.sites.values():  # the first client must not read an outdated description
                await runtime.descriptions.write(site)
            for fault in faults:
                await activate_fault(runtime.world, servers, fault)
            kubeconfig = write_kubeconfig(entries, folder / "kubeconfig")
        except OSError as error:
            raise BevelError(Code.SANDBOX, f"The sandbox cannot start: {error}") from error
        yield RunningSandbox(kubeconfig, runtime, dict(servers))


async def run_foreground(
    contexts: Sequence[str],
    *,
    speed: float = 1.0,
    state_dir: Path | None = None,
    domains: Sequence[str] = (),
    faults: Sequence[str] = (),
    imitations: Sequence[str] = (),
    certificate_age: float = 0.0,
    ready: Callable[[Path], None],
    follow_parent: bool = False,
) -> None:
    """Run the sandbox until SIGINT, SIGTERM or SIGHUP, or, with `follow_parent`, until stdin is closed.

    Once the sandbox is up, `ready` is called with the kubeconfig path. Raise BevelError(SANDBOX) if it cannot start.
    """
    loop = asyncio.get_running_loop()
    end = asyncio.Event()
    for name in ("SIGINT", "SIGTERM", "SIGHUP"):
        number = getattr(signal, name, None)
        if number is not None:
            # where the loop does not support signals (Windows), Ctrl-C cancels this task, which also stops the sandbox
            with contextlib.suppress(NotImplementedError):
                loop.add_signal_handler(number, end.set)
    specs = [ClusterSpec(context) for context in contexts]
    served = serve(
        specs,
        speed=speed,
        state_dir=state_dir,
        domains=domains,
        faults=faults,
        imitations=imitations,
        certificate_age=certificate_age,
        logs_blocks=True,
    )
    async with served as running:
        if follow_parent:
            _follow_stdin(loop, end, running.runtime)
        ready(running.kubeconfig)
        await end.wait()


def _follow_stdin(loop: asyncio.AbstractEventLoop, end: asyncio.Event, runtime: SandboxRuntime) -> None:
    """Apply each speed that the parent process writes to stdin, and set `end` when it closes stdin or exits."""

    def handle_input() -> None:
        try:
            data = os.read(sys.stdin.fileno(), 4096)
        except OSError:
            data = b""
        for speed in data.split():
            runtime.world.clock.speed = float(speed)
            runtime.descriptions.changed()
        if not data:
            loop.remove_reader(sys.stdin.fileno())
            end.set()

    loop.add_reader(sys.stdin.fileno(), handle_input)


# ---------------------------------------------------------------- as a child process


class SandboxHandle:
    """A sandbox in a child process, which runs until `stop` is called or this process exits."""

    def __init__(self, kubeconfig: Path, process: asyncio.subprocess.Process) -> None:
        self.kubeconfig = kubeconfig
        self._process = process
        #: copies the child's output to the log; without a reader, a full pipe would block the child
        self._log_task = asyncio.create_task(_forward_log(process), name="sandbox output")

    @property
    def pid(self) -> int:
        """The child's process ID."""
        return self._process.pid

    def set_speed(self, speed: float) -> None:
        """Change the speed of simulated time. Waits that have already begun keep their length."""
        if self._process.stdin is not None:
            self._process.stdin.write(f"{speed}\n".encode())

    async def stop(self) -> None:
        """Stop the child process, wait for it to exit, and remove its kubeconfig."""
        process = self._process
        if process.returncode is None:
            if process.stdin is not None:
                process.stdin.close()
            with contextlib.suppress(ProcessLookupError):
                process.terminate()
            try:
                await asyncio.wait_for(process.wait(), STOP_SECONDS)
            except TimeoutError:
                with contextlib.suppress(ProcessLookupError):
                    process.kill()
                await process.wait()
        await self._log_task
        shutil.rmtree(self.kubeconfig.parent, ignore_errors=True)


async def _forward_log(process: asyncio.subprocess.Process) -> None:
    if process.stderr is None:
        return
    async for line in process.stderr:
        log.warning("%s", line.decode(errors="replace").rstrip())


async def start(
    contexts: Sequence[str],
    *,
    speed: float = 1.0,
    state_dir: Path | None = None,
    domains: Sequence[str] = (),
    faults: Sequence[str] = (),
) -> SandboxHandle:
    """Start ``python -m bevel_tui.sandbox`` and wait for its kubeconfig.

    Raise BevelError(SANDBOX) if it does not start.
    """
    command = [sys.executable, "-m", "bevel_tui.sandbox", "--speed", str(speed), "--follow-parent"]
    for context in contexts:
        command += ["--context", context]
    for domain in domains:
        command += ["--domain", domain]
    for fault in faults:
        command += ["--fault", fault]
    if state_dir is not None:
        command += ["--state", str(state_dir)]
    process = await asyncio.create_subprocess_exec(
        *command,
        stdin=subprocess.PIPE,
        stdout=subprocess.PIPE,
        stderr=subprocess.PIPE,
        # the terminal sends Ctrl-C to the whole process group, but the run must stop before its sandbox does
        start_new_session=True,
    )
    line = b""
    error_message = "The sandbox did not start."
    try:
        if process.stdout is not None:
            line = await asyncio.wait_for(process.stdout.readline(), START_SECONDS)
    except TimeoutError:
        error_message = f"The sandbox did not start within {START_SECONDS:.0f} s. The machine may be too busy."
    except asyncio.CancelledError:
        with contextlib.suppress(ProcessLookupError):
            process.terminate()
        await process.communicate()
        raise
    path = line.decode().strip()
    if not path:
        with contextlib.suppress(ProcessLookupError):
            process.kill()
        _, errors = await process.communicate()
        lines = tuple(errors.decode(errors="replace").strip().splitlines()[-5:])
        raise BevelError(Code.SANDBOX, error_message, details=lines)
    return SandboxHandle(Path(path), process)


@asynccontextmanager
async def start_in_background(
    contexts: Sequence[str], *, speed: float, faults: Sequence[str] = ()
) -> AsyncIterator[asyncio.Task[SandboxHandle]]:
    """Run a sandbox for the duration of the context, and yield the task that waits for it to `start`.

    If it has failed to start, leaving the context raises that BevelError.
    """
    starting = asyncio.create_task(start(contexts, speed=speed, faults=faults))
    try:
        await asyncio.sleep(0)  # the task creates the process, which starts up even while the caller blocks the loop
        yield starting
    finally:
        if not starting.done():
            await stop_tasks(starting)
        elif not starting.cancelled():
            await starting.result().stop()
