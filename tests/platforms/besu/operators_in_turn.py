"""Operators who each have one cluster, never wait for each other, and never deploy at the same time."""

from __future__ import annotations

import asyncio
from collections.abc import AsyncIterator, Sequence
from contextlib import asynccontextmanager
from dataclasses import dataclass
from pathlib import Path

from bevel_tui import api
from bevel_tui.clusters.options import RunOptions
from bevel_tui.network.model import Network
from bevel_tui.network.ownership import seen_by
from bevel_tui.records.errors import BevelError, Code, ExitCode
from bevel_tui.records.events import RunFinished
from bevel_tui.sandbox.ledgers.ethereum.chain import Ledger
from bevel_tui.sandbox.process import ClusterSpec, RunningSandbox, serve
from tests.deployed import HELM_PROCESSES
from tests.network.documents import build_network

CLUSTERS = {"bank": "east", "shop": "west", "audit": "north", "post": "south"}


def make_network(ledger: str = "besu", consensus: str = "qbft", **nodes: tuple[int, int]) -> Network:
    """Return a network whose organizations have these numbers of validators and members."""
    periods = {"block_period": 2, "empty_block_period": 10} if (ledger, consensus) == ("besu", "qbft") else {}
    clusters = [CLUSTERS[name] for name in nodes]
    document = {
        "apiVersion": "bevel-tui/v1",
        "kind": "Network",
        "name": "pay",
        "platform": {"type": ledger, "consensus": consensus, **periods},
        "gateway": {"type": "haproxy"},
        **({"access": "public"} if ledger == "quorum" else {}),  # GoQuorum has no allowlist
        "dns": {"mode": "external-dns"},
        "clusters": [{"name": name, "context": name, "domain": f"{name}.example.test"} for name in clusters],
        "organizations": [
            {"name": name, "cluster": CLUSTERS[name], ledger: {"validators": validators, "members": members}}
            for name, (validators, members) in nodes.items()
        ],
    }
    return build_network(document)


@dataclass
class OperatorsInTurn:
    kubeconfig: str
    sandbox: RunningSandbox

    @property
    def ledger(self) -> Ledger:
        return self.sandbox.runtime.world.ledger(Ledger)

    async def deploy(self, network: Network, name: str, **options: object) -> RunFinished:
        """Run one operator's deployment, which must not fail, and deliver its bundles."""
        run = await self.deploy_alone(network, name, **options)
        for other in network.organizations:
            if other.name != name:
                await self._deliver_bundle(network, name, other.name)
        return run

    async def deploy_alone(self, network: Network, name: str, **options: object) -> RunFinished:
        settings = RunOptions(
            kubeconfig=self.kubeconfig,
            journal=False,
            helm_processes=HELM_PROCESSES,
            timeout=900,
            **{"waits_for_others": False, **options},
        )
        events = [event async for event in api.deploy(seen_by(network, [name]), settings)]
        assert events[-1].exit_code in (ExitCode.OK, ExitCode.WAITING), events[-1].error
        return events[-1]

    async def _deliver_bundle(self, network: Network, sender: str, receiver: str) -> None:
        options = RunOptions(kubeconfig=self.kubeconfig, journal=False)
        try:
            bundle = await api.hand_over(seen_by(network, [sender]), [receiver], options)
        except BevelError as error:
            if error.code not in (Code.HANDOFF_EMPTY, Code.USAGE):
                raise
        else:
            await api.take_over(seen_by(network, [receiver]), bundle, options)

    async def deploy_all(
        self, network: Network, order: Sequence[str], **options: object
    ) -> dict[str, list[RunFinished]]:
        """Let the operators take turns until each has finished, which must take at most three runs."""
        runs: dict[str, list[RunFinished]] = {name: [] for name in order}
        for name in [*order] * 3:
            if not runs[name] or runs[name][-1].outcome != "ok":
                runs[name].append(await self.deploy(network, name, **options))
        assert {name: own[-1].waits for name, own in runs.items() if own[-1].outcome != "ok"} == {}
        return runs

    def list_validators(self) -> set[str]:
        """Return the releases of the ledger's validators, or their addresses if they do not run."""
        nodes = {f"0x{node.key.address}": node for node in self.ledger.nodes()}
        addresses = self.ledger.validators(next(iter(nodes.values())))
        return {nodes[one].pod["metadata"]["labels"]["app"] if one in nodes else one for one in addresses}

    async def wait_for_validators(self, *releases: str) -> None:
        for _ in range(600):
            if self.list_validators() == set(releases):
                return
            await asyncio.sleep(1)
        assert self.list_validators() == set(releases)


@asynccontextmanager
async def start_operators(folder: Path, count: int = 3) -> AsyncIterator[OperatorsInTurn]:
    names = list(CLUSTERS.values())[:count]
    domains = [f"{name}.example.test" for name in names]
    async with serve([ClusterSpec(name) for name in names], speed=50, state_dir=folder, domains=domains) as sandbox:
        yield OperatorsInTurn(str(sandbox.kubeconfig), sandbox)
