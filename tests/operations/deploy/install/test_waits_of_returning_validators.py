"""Validators that have lost their volumes only start once the awaited nodes show the ledger, or they would fork it.

`decide` plans the waits. The nodes' heights are played back in virtual time, because a deployment that stalls takes long.
"""

import asyncio
import itertools
from dataclasses import replace
from types import SimpleNamespace
from unittest.mock import AsyncMock, Mock

import pytest

from bevel_tui.clusters.stop_pause_retry import Cancellation
from bevel_tui.operations.deploy.install import wait_for_ledger, wait_for_new_block
from bevel_tui.plan.decide.steps.returning_nodes import plan_returns
from bevel_tui.reachability.ledger_facts import UNNAMED
from bevel_tui.records.errors import Code
from tests.plan.decide.move_model import deploy_layout
from tests.virtual_clock import run_in_virtual_time

HEIGHT = 9
#: the validator that would complete a quorum
THIRD = "west/mint-bes/validator-3"


def propose_recovery(*allowed):
    """Return the proposal for four validators that are restored without their volumes, beside a member with the ledger."""
    model = deploy_layout("all-validators")
    backups = model.back_up(volumes=False)
    model.responding = ("east", "new")
    model.restore_backups(backups)
    model.height = HEIGHT
    proposal = model.propose(model.preset("new"), allowed=("old-nodes", *allowed))
    proposal.enforce()
    return proposal.add(plan_returns(proposal))


def make_context(proposal):
    async def evaluate(rule):
        return rule(proposal)

    catch_up = SimpleNamespace(refresh=AsyncMock(), list_progressing=lambda _: [], tracker=SimpleNamespace(readings={}))
    return SimpleNamespace(
        proposal=proposal,
        network=proposal.network,
        plan=proposal.plan,
        clusters={},
        cancel=Cancellation(),
        catch_up=catch_up,
        evaluate=evaluate,
        access=lambda step: proposal.running.clusters[step.cluster],
        work=Mock(),
        emit=Mock(),
        report_wait=Mock(),
    )


def play_back(monkeypatch, module, readings):
    """Let all nodes respond to each query with the next figures, and then keep to the last. None is no response."""
    remaining = itertools.chain(readings, itertools.repeat(readings[-1]))

    async def read_newest_blocks(_clusters, question):
        figures = next(remaining)
        return {node: {"": replace(UNNAMED, **figures)} for node in question.nodes if figures is not None}

    monkeypatch.setattr(module, "read_newest_blocks", read_newest_blocks)


def run_wait(wait):
    """Return the code of the failure, or None if the validator may start."""

    async def run():
        async with asyncio.timeout(3600):
            return await wait

    result = run_in_virtual_time(run())
    return result and result.problem.code


@pytest.mark.parametrize(
    ("heights", "allowed", "code"),
    [
        pytest.param([0, 4, HEIGHT], (), None, id="download-completes"),
        pytest.param([0], (), Code.DESTRUCTIVE, id="no-block-arrives"),
        pytest.param([0, HEIGHT - 1], (), Code.DESTRUCTIVE, id="last-block-is-missing"),
        pytest.param([0], ("older-volume",), Code.DESTRUCTIVE, id="no-block-arrives-despite-consent"),
        pytest.param([None], (), Code.DESTRUCTIVE, id="silent"),
        pytest.param([None], ("older-volume",), None, id="silent-with-consent"),
    ],
)
def test_a_quorum_only_starts_after_the_first_validators_have_the_ledger(monkeypatch, heights, allowed, code):
    proposal = propose_recovery(*allowed)
    play_back(monkeypatch, wait_for_ledger, [None if height is None else {"height": height} for height in heights])
    monkeypatch.setattr(wait_for_ledger, "create_deleted", AsyncMock())

    assert run_wait(wait_for_ledger.wait_for_ledger_sync(make_context(proposal), proposal.plan.step(THIRD))) == code


@pytest.mark.parametrize(
    ("blocks", "code"),
    [
        pytest.param([(9, 1.0), (10, 1.0)], None, id="chain-grows"),
        pytest.param([(9, 1.0)], Code.DESTRUCTIVE, id="chain-has-just-stopped"),
        pytest.param([(5, 9000.0), (7, 8000.0), (9, 7000.0)], Code.DESTRUCTIVE, id="old-blocks-are-downloaded"),
        pytest.param([(5, 9000.0), (9, 1.0)], Code.DESTRUCTIVE, id="download-ends-at-a-recent-block"),
    ],
)
def test_only_a_block_after_a_recent_one_shows_that_hidden_validators_have_the_ledger(monkeypatch, blocks, code):
    proposal = propose_recovery()
    (wait,) = proposal.returning.waits[THIRD]
    play_back(monkeypatch, wait_for_new_block, [{"height": height, "block_age": age} for height, age in blocks])

    waiting = wait_for_new_block.wait_for_new_block(
        make_context(proposal), proposal.plan.step(THIRD), replace(wait, needs_new_block=True)
    )

    assert run_wait(waiting) == code
