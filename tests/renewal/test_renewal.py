"""Renewing Fabric's certificates on a simulated cluster whose certificates end in 25 days: order, keys, interruptions."""

from __future__ import annotations

import asyncio
import contextlib
from collections.abc import AsyncIterator
from pathlib import Path

import pytest
import pytest_asyncio

from bevel_tui import api
from bevel_tui.clusters.kube.client import KubeClient
from bevel_tui.clusters.nodes.node_control import restart_node
from bevel_tui.platforms.fabric.certificates.enrolment import STATES
from bevel_tui.records.errors import BevelError, Code
from bevel_tui.records.events import RunFinished
from bevel_tui.records.renewal import Renewal
from bevel_tui.records.steps import ObjectRef
from bevel_tui.renewal import node_replacements
from bevel_tui.sandbox.ledgers.fabric.ledgers import Ledgers
from bevel_tui.sandbox.process import ClusterSpec, RunningSandbox, serve
from bevel_tui.sandbox.workloads.active_faults import FaultEffect
from tests.operations.simulated_runs import make_options

pytestmark = [pytest.mark.sandbox, pytest.mark.asyncio(loop_scope="module")]

DAY = 86400.0
SPACE = "supplychain-net"
NETWORK = api.load("fabric-one-cluster")
CONTEXT = NETWORK.clusters[0].context


@pytest_asyncio.fixture(loop_scope="module", scope="module")
async def running(tmp_path_factory: pytest.TempPathFactory) -> AsyncIterator[RunningSandbox]:
    """The network of the preset fabric-one-cluster, deployed 340 days ago."""
    folder: Path = tmp_path_factory.mktemp("renewal")
    domains = [cluster.domain for cluster in NETWORK.clusters if cluster.domain]
    async with serve([ClusterSpec(CONTEXT)], speed=50, state_dir=folder, domains=domains, certificate_age=340) as up:
        last = [event async for event in api.deploy(NETWORK, make_options(up))][-1]
        assert isinstance(last, RunFinished) and last.exit_code == 0, last
        up.runtime.world.clock.speed = 10  # type: ignore[attr-defined]  # an ended Job stays for 60 s of this clock
        yield up


async def renewed(running: RunningSandbox, within: float = 90 * DAY) -> list[Renewal]:
    return [one async for one in api.renew(NETWORK, within, kubeconfig=str(running.kubeconfig))]


async def secret(running: RunningSandbox, name: str) -> dict[str, str]:
    async with await KubeClient.connect(CONTEXT, str(running.kubeconfig)) as client:
        found = await client.get(ObjectRef("v1", "Secret", name, SPACE))
    assert found is not None
    data: dict[str, str] = found["data"]
    return data


async def test_no_orderer_restarts_while_another_is_out_of_consensus(running: RunningSandbox) -> None:
    channel = running.runtime.world.ledger(Ledgers).channels["allchannel"]  # type: ignore[attr-defined]
    joined = set(channel.orderers)
    before = await secret(running, "orderer1-tls")
    channel.orderers.pop()
    with pytest.raises(BevelError) as refused:
        await renewed(running)
    channel.orderers |= joined
    assert refused.value.code is Code.STEP_FAILED and STATES["no-channels"] in refused.value.details[0]
    assert await secret(running, "orderer1-tls") == before


async def test_an_interrupted_renewal_goes_on(running: RunningSandbox) -> None:
    stream = api.renew(NETWORK, 90 * DAY, kubeconfig=str(running.kubeconfig))
    async with contextlib.aclosing(stream) as told:
        async for one in told:
            if (one.state, one.name) == ("enrolled", "orderer2"):
                break
    assert "servercrt.before-renewal" in await secret(running, "orderer2-tls")
    told_again = await renewed(running)
    due = [(one.name, bool(one.text)) for one in told_again if one.state == "due" and one.role == "orderer"]
    assert due == [("orderer1", False), ("orderer2", True), ("orderer3", False)], (
        "only the interrupted one has a remark"
    )
    assert not [key for key in await secret(running, "orderer2-tls") if "before" in key]
    assert await api.due_renewals(NETWORK, 90 * DAY, kubeconfig=str(running.kubeconfig)) == ()


async def test_orderers_restart_one_at_a_time_and_keep_their_keys(running: RunningSandbox) -> None:
    names = [f"fabric-orderernode-orderer{number}-0" for number in (1, 2, 3)]
    before = {name: await secret(running, name) for name in ("orderer1-msp", "orderer1-tls", "admin-msp")}
    away: list[set[str]] = []

    async def look() -> None:
        ready: dict[str, bool] = {}
        async with await KubeClient.connect(CONTEXT, str(running.kubeconfig)) as client:
            async for change, pod in client.watch("v1", "Pod", SPACE):
                if pod and pod["metadata"]["name"] in names:
                    conditions = (pod.get("status") or {}).get("conditions") or ()
                    well = any(c["type"] == "Ready" and c["status"] == "True" for c in conditions)
                    ready[pod["metadata"]["name"]] = well and change != "DELETED"
                    away.append({name for name, there in ready.items() if not there})

    watching = asyncio.create_task(look())
    told = await renewed(running, 400 * DAY)
    watching.cancel()
    assert set().union(*away) == set(names)
    assert max(len(several) for several in away) == 1
    roles = [one.role for one in told if one.state == "renewed"]
    persons = [role for role in roles if role in {"administrator", "user"}]
    assert persons and roles[: len(persons)] == persons, "nodes read the certificates of their administrators"
    orderers = [one.name for one in told if one.state == "renewed" and one.role == "orderer"]
    assert orderers == ["orderer2", "orderer3", "orderer1"], "the leader last"
    for name, old in before.items():
        new = await secret(running, name)
        assert {key for key in new if new[key] != old[key]} <= {"signcerts", "servercrt", "admincerts"}
        assert new != old


async def test_failed_node_gets_its_old_certificate_back(
    running: RunningSandbox, monkeypatch: pytest.MonkeyPatch
) -> None:
    troubles = running.runtime.world.active_faults  # type: ignore[attr-defined]
    before = await secret(running, "peer0-tls")
    states = []

    async def restart_with_little_patience(node, seconds):
        await restart_node(node, 5.0 if node.name.endswith("peer0") else seconds)

    monkeypatch.setattr(node_replacements, "restart_node", restart_with_little_patience)
    with pytest.raises(BevelError) as failed:
        async for one in api.renew(NETWORK, 400 * DAY, kubeconfig=str(running.kubeconfig)):
            if one.name == "peer0":
                states.append(one.state)
            if states[-1:] == ["enrolled"]:
                troubles.activate("test", FaultEffect("run", lines=("panic: no",)), f"{SPACE}/fabric-peernode-peer0-0")
    troubles.heal("test")
    assert failed.value.code is Code.STEP_FAILED and "fabric-peernode-peer0" in failed.value.message
    assert states[-2:] == ["enrolled", "restored"]
    assert await secret(running, "peer0-tls") == before
