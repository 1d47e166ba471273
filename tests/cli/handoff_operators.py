"""Operators who each have access to one cluster and exchange bundles by hand, in virtual time."""

from __future__ import annotations

import asyncio
import contextlib
from collections.abc import AsyncIterator
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

import yaml

from bevel_tui import api
from bevel_tui.clusters.options import RunOptions
from bevel_tui.sandbox.process import ClusterSpec, serve
from bevel_tui.system.tasks import stop_tasks
from tests.cli.virtual_commands import run_command
from tests.sequences.shell import Shell

ROOT = Path(__file__).parents[2]


@dataclass
class Operator:
    """Who runs one cluster: their organizations, their kubeconfig, their run and what it said."""

    cluster: str
    organizations: list[str]
    kubeconfig: Path
    task: asyncio.Task[None] | None = None
    events: list[dict[str, Any]] = field(default_factory=list)
    #: the contents of the last bundle that they have imported
    received: dict[str, Any] | None = None

    def write_options(self, preset: str) -> str:
        own = " ".join(f"--as {name}" for name in self.organizations)
        return f"--preset {preset} {own} --kubeconfig {self.kubeconfig}"

    def start(self, preset: str) -> None:
        """Start a deployment. It uses the API, because only one command can run at a time."""

        async def deploy() -> None:
            options = RunOptions(kubeconfig=str(self.kubeconfig), journal=False, timeout=400)
            async for event in api.deploy(api.load(preset, own=self.organizations), options):
                self.events.append(event.model_dump(mode="json"))

        self.task = asyncio.create_task(deploy())

    @property
    def waits(self) -> bool:
        """Whether the run waits for a bundle now."""
        waiting = set()
        for event in self.events:
            if event["type"] == "step-waiting" and (event["operators"] or {}).get("source") == "bundle":
                waiting.add(event["step"])
            if event["type"] == "step-finished":
                waiting.discard(event["step"])
        return bool(waiting)

    @property
    def runs(self) -> bool:
        return self.task is not None and not self.task.done()


@contextlib.asynccontextmanager
async def serve_operators(preset: str, folder: Path) -> AsyncIterator[list[Operator]]:
    """Start the preset's clusters, and yield an operator for each, whose kubeconfig has only that cluster."""
    network = api.load(preset)
    specs = [ClusterSpec(cluster.context) for cluster in network.clusters]
    domains = [cluster.domain for cluster in network.clusters if cluster.domain]
    async with serve(specs, speed=20, state_dir=folder / "sandbox", domains=domains) as sandbox:
        whole = yaml.safe_load(sandbox.kubeconfig.read_text())
        operators = []
        for cluster in network.clusters:
            context = next(c for c in whole["contexts"] if c["name"] == cluster.context)
            part = {
                **whole,
                "current-context": cluster.context,
                "contexts": [context],
                "clusters": [c for c in whole["clusters"] if c["name"] == context["context"]["cluster"]],
                "users": [u for u in whole["users"] if u["name"] == context["context"]["user"]],
            }
            path = folder / f"{cluster.name}.kubeconfig"
            path.touch(mode=0o600)
            path.write_text(yaml.safe_dump(part))
            names = [one.name for one in network.organizations if one.cluster == cluster.name]
            operators.append(Operator(cluster.name, names, path))
        try:
            yield operators
        finally:
            await stop_tasks(*(operator.task for operator in operators if operator.task))


async def transfer_bundle(preset: str, sender: Operator, receiver: Operator, path: Path) -> None:
    """Take a bundle from one operator to the other, if there is news in it."""
    wanted = " ".join(f"--for {name}" for name in receiver.organizations)
    made = await Shell(asyncio.get_running_loop()).run(
        f"bevel-tui handoff export {sender.write_options(preset)} {wanted} -o {path}"
    )
    if made.code != 0:
        assert made.code in {1, 2}, str(made)
        assert "handoff-empty" in made.output or "needs no material" in made.output, str(made)
        return
    bundle = yaml.safe_load(path.read_text())
    assert path.stat().st_mode & 0o777 == 0o600
    assert "PRIVATE KEY" not in path.read_text()
    news = {key: bundle.get(key) for key in ("items", "done", "addresses")}
    if receiver.received != news:
        await run_command(
            f"bevel-tui handoff import {receiver.write_options(preset)} {path} --digest {bundle['digest']}"
        )
        receiver.received = news


async def exchange_bundles(preset: str, one: Operator, other: Operator, path: Path) -> None:
    """Take bundles to whoever waits for one, and assert that both deployments succeed."""
    while one.runs or other.runs:
        for sender, receiver in ((one, other), (other, one)):
            if receiver.runs and receiver.waits:
                await transfer_bundle(preset, sender, receiver, path)
        await asyncio.sleep(3)
    for operator in (one, other):
        await operator.task
        last = operator.events[-1]
        assert (last["type"], last["exit_code"]) == ("run-finished", 0), last
