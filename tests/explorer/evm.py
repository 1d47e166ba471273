"""A real EVM (anvil) in the place of a network's nodes, and the contracts of these tests.

`solc_output.json` is the standard JSON output of solc 0.8.39 for `Kinds.sol` and `examples/contracts/Assets.sol`.
"""

from __future__ import annotations

import asyncio
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager
from dataclasses import replace
from pathlib import Path
from typing import Any

import pytest

from bevel_tui.clusters.secret_references import read_secret
from bevel_tui.network.load import load
from bevel_tui.plan.build import build
from bevel_tui.plan.decide.gate.loss_gate import enforce, evaluate
from bevel_tui.platforms.common.access.ledger_access import NodeAccess
from bevel_tui.platforms.ethereum.explorer.contracts import commands
from bevel_tui.reachability.protocols.dialer import Dialer
from bevel_tui.reachability.protocols.streams import Target
from bevel_tui.records.contracts import ContractCall, ContractResult, ContractSource
from bevel_tui.records.objects import KubeObject
from bevel_tui.records.steps import Endpoint, SecretValue
from tests.tools import gateway_programs

COMPILED = Path(__file__).with_name("solc_output.json")
NETWORK = load("besu-two-clusters")
ENDPOINTS = [endpoint for endpoint in build(NETWORK).endpoints if endpoint.probe == "json-rpc"]
needs_anvil = pytest.mark.skipif(
    gateway_programs.find("anvil") is None, reason=f"needs anvil: {gateway_programs.INSTALL['anvil']}"
)


class Chain:
    """A `ContractAccess` whose nodes are one server on loopback, and whose clusters are a dictionary."""

    clusters = ("east", "west")

    def __init__(self, port: int) -> None:
        self.port = port
        #: where the public names lead
        self.gateway_port = port
        self.objects: dict[Any, dict[str, Any]] = {}

    async def nodes(self, probe: str) -> list[NodeAccess]:
        target = Target("localhost", self.gateway_port, "127.0.0.1", Dialer(), 30.0)
        return [NodeAccess(replace(endpoint, protocol="http"), target) for endpoint in ENDPOINTS if probe == "json-rpc"]

    @asynccontextmanager
    async def forward_port(self, endpoint: Endpoint, pod: str, port: int) -> AsyncIterator[Target]:
        yield Target.of_forwarded_port(self.port, 30.0)

    async def pause(self, seconds: float) -> None:
        await asyncio.sleep(seconds / 5)

    def is_simulated(self, cluster: str) -> bool:
        return False

    def read_secret(self, reference: Any) -> str:
        return read_secret(SecretValue(env=reference.env, file=reference.file))

    async def get_object(self, cluster: str, ref: Any) -> dict[str, Any] | None:
        return self.objects.get(ref)

    async def list_objects(self, cluster: str, kind: str, namespace: str, labels: str) -> list[dict[str, Any]]:
        return [obj for ref, obj in self.objects.items() if (ref.kind, ref.namespace) == (kind, namespace)]

    async def create_object(self, cluster: str, obj: Any) -> dict[str, Any]:
        return self.objects.setdefault(KubeObject(obj).ref, obj)

    async def apply_object(self, cluster: str, obj: Any) -> None:
        self.objects[KubeObject(obj).ref] = obj

    async def deploy(
        self, name: str, *arguments: str, path: Path = COMPILED, allowed: tuple[str, ...] = (), **fields: Any
    ) -> ContractResult:
        source = ContractSource(path=path, name=name, arguments=arguments, **fields)
        return await commands.deploy(NETWORK, self, source, lambda effects: enforce(evaluate(effects, allowed)))

    async def invoke(self, contract: str, function: str, *arguments: str, **fields: Any) -> ContractResult:
        return await commands.invoke(
            NETWORK, self, ContractCall(contract=contract, function=function, arguments=arguments, **fields)
        )

    async def query(self, contract: str, function: str, *arguments: str, **fields: Any) -> Any:
        call = ContractCall(contract=contract, function=function, arguments=arguments, **fields)
        return (await commands.query(NETWORK, self, call)).result


@asynccontextmanager
async def run_chain(*arguments: str) -> AsyncIterator[Chain]:
    """anvil with free gas, like the chains of Bevel."""
    (port,) = gateway_programs.find_free_ports(1)
    free_gas = ("--base-fee", "0", "--gas-price", "0", "--disable-min-priority-fee")
    async with gateway_programs.run_server(
        [gateway_programs.find("anvil"), "--port", port, "--chain-id", "1337", *free_gas, *arguments], port
    ):
        yield Chain(port)
