"""When an unchanged voting Job runs again, and which validators it is told to vote out."""

from dataclasses import replace

import pytest

from bevel_tui.network.changes.history import RecordedState
from bevel_tui.platforms.besu.history import HOOKS
from bevel_tui.platforms.besu.voted_out import describe_voted_out, list_leavers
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


def with_ledger_list(state, keys, listed_nodes):
    """Return the state as a run sees it if the ledger lists these nodes."""
    return replace(state, listed=LedgerLists({VALIDATORS: {keys[node]: "" for node in listed_nodes}}, keys))


@pytest.mark.parametrize("is_voted_out", [True, False])
def test_a_validator_that_was_voted_out_manually_is_voted_in_again(is_voted_out):
    wanted = chain((3, 2)).model_copy(update={"defaults": 2026})
    keys = {node: node[1] for node in list_nodes(wanted, "validator")}
    *others, last = keys
    state = with_ledger_list(complete(RecordedState.of(wanted), wanted), keys, others if is_voted_out else keys)
    job = next(step for name, step in plan_steps(state.after(wanted)).items() if name.endswith("/admit-validators"))
    assert bool(HOOKS.explain_rerun(state, wanted, job)) == is_voted_out
    reverts = [(effect.code, effect.subject) for effect in describe_voted_out(state, wanted)]
    assert reverts == [("setting-reverted", "/".join(last))] * is_voted_out


@pytest.mark.parametrize("has_missed_run", [True, False])
def test_the_jobs_are_told_of_leaving_validators_that_an_absent_voter_never_saw(has_missed_run):
    larger = chain((3, 2)).model_copy(update={"defaults": 2026})
    staying, leaving = larger.organizations
    smaller = larger.model_copy(update={"organizations": (staying,)})
    keys = {node: node[1] for node in list_nodes(larger, "validator")}
    state = with_ledger_list(complete(RecordedState.of(larger), larger), keys, keys)
    if has_missed_run:
        state = replace(state, pending={staying.name: ("admit-validators",)})
    leavers = {key for (owner, _), key in keys.items() if owner == leaving.name}
    assert set(list_leavers(state, smaller, {})) == (leavers if has_missed_run else set())
