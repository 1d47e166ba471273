"""Starts simulated clusters or real control planes, each behind a TCP proxy that can interrupt its traffic.

Neither this module nor its imports use the engine, so the tests only see what a user sees.
"""

from __future__ import annotations

import contextlib
import json
import os
import subprocess
import sys
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path
from typing import Any

import yaml

from tests.faults.tap import Tap

ROOT = Path(__file__).parents[2]


@dataclass(frozen=True)
class TappedClusters:
    """Clusters for one network. `kubeconfig` connects through the `taps`, and `direct` bypasses them.

    `player` is the process that simulates the workloads of real control planes.
    """

    name: str
    preset: str
    kubeconfig: str
    direct: str
    taps: dict[str, Tap]
    player: int = 0

    @property
    def contexts(self) -> list[str]:
        return list(self.taps)


@contextlib.contextmanager
def tap_clusters(name: str, preset: str, direct: str, folder: Path, simulator: int = 0) -> Iterator[TappedClusters]:
    """Put a tap in front of each cluster of a kubeconfig."""
    document: dict[str, Any] = yaml.safe_load(Path(direct).read_text())
    taps: dict[str, Tap] = {}
    with contextlib.ExitStack() as stack:
        for entry in document["clusters"]:
            address, _, port = entry["cluster"]["server"].rpartition(":")
            tap = Tap(int(port))
            stack.callback(tap.close)
            entry["cluster"]["server"] = f"{address}:{tap.port}"
            taps[entry["name"]] = tap
        by_context = {c["name"]: taps[c["context"]["cluster"]] for c in document["contexts"]}
        path = folder / "tapped.kubeconfig"
        path.touch(0o600)
        path.write_text(json.dumps(document))
        yield TappedClusters(name, preset, str(path), direct, by_context, simulator)


@contextlib.contextmanager
def start_simulated_clusters(preset: str, speed: float, folder: Path) -> Iterator[TappedClusters]:
    """Start bevel-tui's sandbox, and keep it running during the block."""
    process = subprocess.Popen(
        [sys.executable, "-m", "bevel_tui", "sandbox", "up", "--preset", preset, "--speed", str(speed)],
        cwd=ROOT,
        env={**os.environ, "XDG_STATE_HOME": str(folder / "state")},
        stdin=subprocess.DEVNULL,
        stdout=subprocess.PIPE,
        stderr=subprocess.DEVNULL,
        text=True,
    )
    assert process.stdout is not None
    try:
        with tap_clusters("simulated clusters", preset, process.stdout.readline().strip(), folder) as clusters:
            yield clusters
    finally:
        process.terminate()
        process.wait(60)


@contextlib.contextmanager
def start_real_clusters(preset: str, speed: float, folder: Path) -> Iterator[TappedClusters]:
    """Start real control planes with simulated nodes, pods, gateways and DNS. Raises LookupError without the binaries."""
    from tests.control_plane import binary, planes
    from tests.control_plane.simulator_process import SimulatorProcess

    path = binary.find()
    if path is None:
        raise LookupError(f"real control planes are not built: {binary.INSTALL_HINT}")
    network = yaml.safe_load(Path(preset).read_text())
    clusters = network["clusters"]
    running = planes.start(path, folder / "planes", [cluster["context"] for cluster in clusters])
    try:
        simulator = planes.write_kubeconfig(folder / "simulator.kubeconfig", running, user="simulator")
        domains = [cluster["domain"] for cluster in clusters if "domain" in cluster]
        player = SimulatorProcess(simulator, [plane.name for plane in running], domains=domains, speed=speed)
        try:
            direct = planes.write_kubeconfig(folder / "direct.kubeconfig", running)
            name = f"real control planes (Kubernetes {binary.VERSION})"
            with tap_clusters(name, preset, str(direct), folder, player.process.pid) as ground:
                yield ground
        finally:
            player.stop()
    finally:
        for plane in running:
            plane.stop()
