"""Which installed Jobs of a batch update run again."""

from dataclasses import replace

import pytest

from bevel_tui.plan.build import build
from bevel_tui.platforms.common.permanent_facts import LedgerLists
from bevel_tui.platforms.fabric.configuration.channel_settings import BATCH_TIMEOUT
from bevel_tui.platforms.fabric.history import explain_rerun
from tests.platforms.fabric.ordering_records import deploy, make_network, plan_releases

FAST = make_network(timeout="500ms", maker=1, carrier=1, bank=1)
SLOW = make_network(timeout="1s", maker=1, carrier=1, bank=1)
SIGNERS = ["maker", "carrier"]


def report(timeout):
    return LedgerLists({"orders/settings": {BATCH_TIMEOUT: timeout, "sequence": "7"}})


def list_reruns(state, wanted):
    return [step.organization for step in plan_releases(state, wanted).values() if explain_rerun(state, wanted, step)]


def share(network):
    maker, *others = network.organizations
    foreign = [one.model_copy(update={"managed": False}) for one in others]
    return network.model_copy(update={"organizations": (maker, *foreign)})


@pytest.mark.parametrize(
    ("facts", "expected"),
    [
        pytest.param({}, [], id="unreadable"),
        pytest.param({"listed": report("500ms")}, [], id="unchanged"),
        pytest.param({"listed": report("1s")}, SIGNERS, id="changed by hand"),
        pytest.param({"applied": SLOW, "listed": report("500ms")}, SIGNERS, id="the peer is behind"),
        pytest.param({"attempted": SLOW}, SIGNERS, id="interrupted change"),
        pytest.param({"attempted": SLOW, "absent": frozenset({"maker"})}, ["carrier", "bank"], id="without a signer"),
        pytest.param({"completed": SLOW, "is_complete": False}, SIGNERS, id="interrupted rollback"),
    ],
)
def test_all_signers_sign_again_or_none(facts, expected):
    assert list_reruns(replace(deploy(FAST), **facts), FAST) == expected


@pytest.mark.parametrize("facts", [{}, {"completed": share(SLOW), "is_complete": False}])
def test_other_operators_keep_their_changes_and_our_signature(facts):
    assert list_reruns(replace(deploy(share(FAST)), listed=report("1s"), **facts), share(FAST)) == []


def test_an_update_is_only_handed_over_after_its_job():
    (handoff,) = (step for step in build(FAST).steps if step.id.startswith("handoff/update/"))
    assert not [wait for wait in handoff.waits if wait.step in handoff.needs]
