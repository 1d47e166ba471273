"""Simulates the nodes, pods, gateways and DNS of real control planes.

Usage: ``python tests/control_plane/simulator_process.py KUBECONFIG CONTEXT... --speed N``

The sandbox's simulation runs against the real API servers, whose controllers and scheduler do the rest. It has its own
process, so it shares nothing with the code under test, and tests can kill either one. It prints one line when it is
ready, and exits when stdin is closed.
"""

from __future__ import annotations

import argparse
import asyncio
import gc
import logging
import os
import subprocess
import sys
from collections.abc import Sequence
from contextlib import AsyncExitStack, suppress
from pathlib import Path

from bevel_tui.clusters.kube.client import KubeClient
from bevel_tui.clusters.kube.tls_buffers import shrink_tls_buffers
from bevel_tui.sandbox.assembly import SandboxRuntime

ROOT = Path(__file__).parents[2]


async def simulate_clusters(kubeconfig: Path, contexts: Sequence[str], domains: Sequence[str], speed: float) -> None:
    """Simulate these contexts until stdin is closed."""
    loop = asyncio.get_running_loop()
    end = asyncio.Event()

    def readable() -> None:
        if not os.read(sys.stdin.fileno(), 4096):
            loop.remove_reader(sys.stdin.fileno())
            end.set()

    async with AsyncExitStack() as stack:
        clients = {}
        for context in contexts:
            clients[context] = await KubeClient.connect(context, str(kubeconfig))
            stack.push_async_callback(clients[context].close)
        conductor = SandboxRuntime(speed=speed, controllers=False)
        stack.push_async_callback(conductor.stop)
        await conductor.start(clients, domains=tuple(domains))
        print("playing", flush=True)
        loop.add_reader(sys.stdin.fileno(), readable)
        await end.wait()


class SimulatorProcess:
    """The simulator's process, which exits when its stdin is closed. `log` contains its errors."""

    def __init__(
        self,
        kubeconfig: Path,
        contexts: Sequence[str],
        *,
        domains: Sequence[str] = (),
        speed: float,
    ) -> None:
        self.log = kubeconfig.with_suffix(".player.log")
        command = [sys.executable, __file__, str(kubeconfig), *contexts, "--speed", str(speed)]
        for domain in domains:
            command += ["--domain", domain]
        with self.log.open("ab") as log:
            self.process = subprocess.Popen(
                command,
                stdin=subprocess.PIPE,
                stdout=subprocess.PIPE,
                stderr=log,
                cwd=ROOT,
                env={**os.environ, "PYTHONPATH": str(ROOT)},
                start_new_session=True,
            )
        assert self.process.stdout is not None
        if self.process.stdout.readline() != b"playing\n":
            self.stop()
            raise RuntimeError(f"the simulator did not start: {self.log.read_text()[-3000:]}")

    def stop(self) -> None:
        """End it; the clusters' objects stay as they are."""
        if self.process.stdin is not None:
            self.process.stdin.close()
        with suppress(subprocess.TimeoutExpired):
            self.process.wait(5)
        self.process.kill()
        self.process.wait()
        if self.process.stdout is not None:
            self.process.stdout.close()


def main() -> None:
    """The command line above."""
    parser = argparse.ArgumentParser(description="Plays what runs in clusters.")
    parser.add_argument("kubeconfig", type=Path)
    parser.add_argument("contexts", nargs="+")
    parser.add_argument("--domain", action="append", default=[])
    parser.add_argument("--speed", type=float, default=1.0)
    options = parser.parse_args()
    logging.basicConfig(stream=sys.stderr, level=logging.INFO, format="%(asctime)s %(name)s: %(message)s")
    # what a server refused a controller, which tries again
    logging.getLogger("bevel_tui.sandbox").setLevel(logging.DEBUG)
    shrink_tls_buffers()
    gc.set_threshold(50_000)  # simulated clusters hold many long-lived objects
    asyncio.run(simulate_clusters(options.kubeconfig, options.contexts, options.domain, options.speed))


if __name__ == "__main__":
    main()
