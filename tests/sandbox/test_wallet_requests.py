"""`status` asks the sandbox's Besu nodes as a wallet would."""

from __future__ import annotations

import asyncio
import time

import pytest

from bevel_tui import api
from bevel_tui.diagnosis.health.evaluate import evaluate_health
from bevel_tui.sandbox.apiserver.command_result import CommandResult
from bevel_tui.sandbox.apiserver.errors import ApiRefusal
from bevel_tui.sandbox.faults.inject import activate_fault
from bevel_tui.sandbox.workloads.active_faults import FaultEffect
from tests.deployed import with_deployed_copy
from tests.marks import repeat_except


async def observe_future_block(deployed):
    """Return the ledger's answer, the causes, and the seconds that `status` takes."""
    await asyncio.sleep(30)
    await activate_fault(deployed.sandbox.runtime.world, deployed.sandbox.clusters, "future-block")
    started = time.monotonic()
    snapshot = await api.snapshot([deployed.network], kubeconfig=deployed.options.kubeconfig, probe=True)
    seconds = time.monotonic() - started
    causes = [(root.code, root.severity) for root in api.diagnose(snapshot).roots]
    return evaluate_health(snapshot, snapshot.networks[0]).answer, causes, seconds


@pytest.mark.parametrize("clock", repeat_except(["correct", "ahead", "missing", "forbidden"], "correct"))
@with_deployed_copy("besu-one-cluster")
async def test_a_block_in_the_future_is_an_outage_at_once_only_if_the_validators_clocks_prove_it(deployed, clock):
    async def run_date(*_):
        if clock == "forbidden":
            raise ApiRefusal(403, "pods/exec is forbidden")
        return CommandResult(0, f"{int(time.time()) + 600}\n") if clock == "ahead" else CommandResult(127)

    if clock != "correct":
        for server in deployed.sandbox.clusters.values():
            server.commands = run_date
    answer, causes, seconds = await observe_future_block(deployed)
    assert (answer, causes) == ("no", [("LEDGER-FUTURE", "error")])
    # without that proof, `status` waits until the next block is missed
    assert seconds < 1 if clock == "correct" else seconds > 20


@with_deployed_copy("besu-one-cluster")
async def test_the_nodes_can_be_queried_without_their_endpoints(deployed):
    kubeconfig = deployed.options.kubeconfig
    snapshot = await api.snapshot([deployed.network], kubeconfig=kubeconfig, probe=True, probe_endpoints=False)
    assert {answer.state for answer in snapshot.answers} == {"answers"}
    assert snapshot.checks == ()


@with_deployed_copy("besu-one-cluster")
async def test_validators_that_vote_but_respond_too_late_are_no_outage(deployed):
    await asyncio.sleep(30)
    for ports, state in [((9545,), "unasked"), ((9545, 8545), "silent")]:
        deployed.sandbox.runtime.world.active_faults.activate(
            "slow", FaultEffect("answer", ports=ports), "*validator-[34]-0"
        )
        snapshot = await api.snapshot([deployed.network], kubeconfig=deployed.options.kubeconfig, probe=True)
        assert [answer.state for answer in snapshot.answers if answer.state != "answers"] == [state] * 2
        assert evaluate_health(snapshot, snapshot.networks[0]).answer == "yes"
