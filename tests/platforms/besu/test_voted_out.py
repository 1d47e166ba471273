"""When an unchanged voting Job runs again."""

from dataclasses import replace

import pytest

from bevel_tui.network.changes.history import RecordedState
from bevel_tui.platforms.besu.history import HOOKS
from bevel_tui.platforms.besu.voted_out import describe_voted_out
from bevel_tui.platforms.common.membership import list_nodes
from bevel_tui.platforms.common.permanent_facts import LedgerLists
from bevel_tui.platforms.ethereum.members import VALIDATORS
from tests.platforms.besu.chain_records import begin, chain, complete, plan_steps


@pytest.mark.parametrize("is_voted_out", [True, False])
def test_rolling_back_an_interrupted_removal_votes_again(is_voted_out):
    wanted, smaller = (chain((3, count)).model_copy(update={"defaults": 2026}) for count in (2, 1))
    state = begin(complete(RecordedState.of(wanted), wanted), smaller)
    keys = {node: node[1] for node in list_nodes(wanted, "validator")}
    listed = {keys[node]: "" for node in list_nodes(smaller if is_voted_out else wanted, "validator")}
    state = replace(state, listed=LedgerLists({VALIDATORS: listed}, keys))
    job = next(step for name, step in plan_steps(state.after(wanted)).items() if name.endswith("/admit-validators"))
    assert HOOKS.has_outside_changes(state, wanted) == is_voted_out
    assert bool(HOOKS.explain_rerun(state, wanted, job)) == is_voted_out
    assert not list(describe_voted_out(state, wanted))
