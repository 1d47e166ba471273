"""What the distance to the clusters adds to `status` and to an unchanged `deploy`.

    .venv/bin/python benchmarks/distance.py [PRESET] [--distance 0.1] [--rounds 3]

The preset is deployed to simulated clusters. Each command then runs through a relay without a delay, and through one that makes
each round trip longer. Each figure is the median of the rounds.
"""

from __future__ import annotations

import argparse
import asyncio
import contextlib
import os
import resource
import statistics
import sys
import tempfile
import time
from collections.abc import AsyncIterator
from functools import partial
from pathlib import Path
from urllib.parse import urlsplit

import yaml

#: seconds that a distance of 0.1 s may add to a command
AIM = 1.5
PROGRAM = (sys.executable, "-m", "bevel_tui")


async def pass_on(reader: asyncio.StreamReader, writer: asyncio.StreamWriter, delay: float) -> None:
    """Deliver what arrives after `delay` seconds. The delays overlap, so the rate is not limited."""
    loop = asyncio.get_running_loop()
    pieces: asyncio.Queue[tuple[float, bytes]] = asyncio.Queue()

    async def receive() -> None:
        with contextlib.suppress(OSError):
            while piece := await reader.read(65536):
                pieces.put_nowait((loop.time() + delay, piece))
        pieces.put_nowait((0.0, b""))

    async with asyncio.TaskGroup() as group:
        group.create_task(receive())
        due, piece = await pieces.get()
        while piece:
            await asyncio.sleep(due - loop.time())
            writer.write(piece)
            due, piece = await pieces.get()
        writer.close()


@contextlib.asynccontextmanager
async def move_away(kubeconfig: Path, target: Path, distance: float) -> AsyncIterator[None]:
    """Write a kubeconfig in which a round trip to each cluster takes `distance` seconds longer."""

    async def relay(port: int | None, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        server_reader, server_writer = await asyncio.open_connection("127.0.0.1", port)
        with contextlib.suppress(asyncio.CancelledError):
            await asyncio.gather(
                pass_on(reader, server_writer, distance / 2), pass_on(server_reader, writer, distance / 2)
            )

    document = yaml.safe_load(await asyncio.to_thread(kubeconfig.read_text))
    with contextlib.ExitStack() as stack:
        for cluster in (entry["cluster"] for entry in document["clusters"]):
            server = await asyncio.start_server(partial(relay, urlsplit(cluster["server"]).port), "127.0.0.1", 0)
            stack.callback(server.close)
            cluster["server"] = f"https://127.0.0.1:{server.sockets[0].getsockname()[1]}"
        await asyncio.to_thread(target.write_text, yaml.safe_dump(document))
        yield


async def measure(kubeconfig: Path, *words: str) -> tuple[float, float]:
    """Run a command. Returns elapsed and processor seconds. Exits if it fails."""
    before = resource.getrusage(resource.RUSAGE_CHILDREN)
    started = time.monotonic()
    pipes = {"stdout": asyncio.subprocess.PIPE, "stderr": asyncio.subprocess.STDOUT}
    process = await asyncio.create_subprocess_exec(*PROGRAM, *words, "--kubeconfig", str(kubeconfig), **pipes)
    output, _ = await process.communicate()
    if process.returncode:
        sys.exit(f"{output.decode()[-3000:]}\n{words[0]}: exit code {process.returncode}")
    after = resource.getrusage(resource.RUSAGE_CHILDREN)
    return time.monotonic() - started, after.ru_utime + after.ru_stime - before.ru_utime - before.ru_stime


async def compare(direct: Path, folder: Path, preset: str, distance: float, rounds: int) -> None:
    """Deploy, and print a line for each command."""
    near = folder / "near"
    far = folder / "far"
    await measure(direct, "deploy", preset, "--yes")
    async with move_away(direct, near, 0.0), move_away(direct, far, distance):
        for words in (("status", preset), ("deploy", preset, "--yes")):
            times = [(*await measure(near, *words), *await measure(far, *words)) for _ in range(rounds)]
            here, processor, there, _ = map(statistics.median, zip(*times, strict=True))
            print(
                f"{words[0]}: {here:.1f} s near ({processor:.1f} s of processor time), {there:.1f} s far; "
                f"{there - here:.1f} s added, aim {AIM * distance / 0.1:.1f} s"
            )


async def main() -> None:
    """Start the clusters, and end them after the measurement."""
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("preset", nargs="?", default="fabric-two-clusters")
    parser.add_argument("--distance", type=float, default=0.1, help="seconds")
    parser.add_argument("--rounds", type=int, default=3)
    arguments = parser.parse_args()
    with tempfile.TemporaryDirectory() as folder:
        os.environ["XDG_STATE_HOME"] = folder
        words = ("sandbox", "up", "--preset", arguments.preset, "--speed", "20")
        sandbox = await asyncio.create_subprocess_exec(*PROGRAM, *words, stdout=asyncio.subprocess.PIPE)
        try:
            direct = Path((await sandbox.stdout.readline()).decode().strip())
            await compare(direct, Path(folder), arguments.preset, arguments.distance, arguments.rounds)
        finally:
            sandbox.terminate()
            await sandbox.wait()


if __name__ == "__main__":
    asyncio.run(main())
