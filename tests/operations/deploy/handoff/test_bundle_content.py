"""What goes into a bundle for whom, and when an operator without an exchange has something new to export."""

import functools
from dataclasses import replace
from datetime import timedelta

import pytest

from bevel_tui.network.consortium.agreement import TermsRevision
from bevel_tui.network.ownership import seen_by
from bevel_tui.operations.deploy.handoff.bundle_content import BundleSigner, NeededMaterial, ReadyMaterial, build_bundle
from bevel_tui.operations.deploy.handoff.export_rounds import list_new_material, list_rounds
from bevel_tui.plan.decide.decision import Decision
from bevel_tui.records.release_revision import Record
from tests.clusters.exchange.memory_consortium import (
    ADDRESS,
    CERTIFICATES,
    DNS,
    ID,
    KEYS,
    NOTARY,
    REPORTED,
    SERVICES,
    START,
    list_handoffs,
    make_bundle_of,
    plan_for,
    see,
)
from tests.laws.sample_networks import make_network
from tests.operations.deploy.handoff.memory_operator import OperatorModel, propose_founding


def find_needed(ledger, senders, receivers, *, own=None, plan=None):
    own = own or senders
    return NeededMaterial.find(see(ledger, *own), plan or plan_for(ledger, *own), senders, receivers)


def list_ids(steps):
    return sorted(step.id for step in steps)


def test_a_receiver_needs_the_handoffs_that_are_for_it_and_the_steps_that_it_waits_for():
    needed = find_needed("corda", ["alpha"], ["beta"])
    assert (list_ids(needed.exports), list_ids(needed.reported)) == (CERTIFICATES["beta"], sorted(REPORTED))
    assert (needed.facts, needed.past) == ((), ())


def test_each_of_an_operators_organizations_sends_only_its_own_material():
    needed = find_needed("indy", ["beta"], ["alpha"], own=["beta", "gamma"])
    assert {step.organization for step in needed.exports} == {"beta"}
    assert (list_ids(needed.reported), [fact.cluster for fact in needed.facts]) == (["west/address"], ["west"])


def test_what_only_a_third_organization_waits_for_is_not_needed():
    assert find_needed("indy", ["beta"], ["gamma"]) == NeededMaterial(("beta",), ("gamma",), (), (), (), ())


def test_handoffs_and_addresses_between_the_operators_own_organizations_are_not_exported():
    needed = find_needed("indy", ["beta"], ["alpha"], own=["alpha", "beta"])
    assert (needed.exports, needed.facts) == ((), ())


def test_the_creation_of_a_channel_is_reported_although_the_ledger_shows_it():
    needed = find_needed("fabric", ["alpha"], ["beta"])
    assert (needed.reported, [step.chart for step in needed.past]) == ((), ["fabric-osnadmin-channel-create"])


def test_a_permanent_update_is_reported_once_whether_or_not_anybody_waits_for_it():
    plan = plan_for("corda", "alpha")
    permanent = (NOTARY, "east/alpha-ns/init")
    steps = tuple(replace(step, once=True, origin="own") if step.id in permanent else step for step in plan.steps)
    needed = find_needed("corda", ["alpha"], ["beta"], plan=replace(plan, steps=steps))
    assert (list_ids(needed.reported), list_ids(needed.past)) == (sorted(REPORTED), ["east/alpha-ns/init"])


def test_a_step_that_the_ledger_shows_is_not_reported_unless_the_genesis_lists_the_members():
    assert find_needed("besu", ["alpha"], ["beta"]).past == ()


def test_a_bundle_names_what_is_missing_and_leaves_out_what_is_not_needed():
    doorman, nms = CERTIFICATES["beta"]
    ready = ReadyMaterial.of(make_bundle_of())
    del ready.items[nms]
    ready.done = {SERVICES, "east/check"}
    ready.addresses = {"east": ADDRESS}

    bundle = build_bundle(see("corda", "alpha"), find_needed("corda", ["alpha"], ["beta"]), ready, {})
    assert (list_handoffs(bundle), bundle.done, bundle.addresses) == ([doorman], (SERVICES,), {})
    assert sorted(bundle.pending) == sorted((nms, DNS, NOTARY))


@pytest.mark.parametrize(("addresses", "pending"), [({}, ("address of cluster west",)), ({"west": ADDRESS}, ())])
def test_an_address_is_pending_until_it_is_known(addresses, pending):
    needed = replace(find_needed("indy", ["beta"], ["alpha"]), exports=(), reported=())
    bundle = build_bundle(see("indy", "beta"), needed, ReadyMaterial(addresses=addresses), {})
    assert (bundle.addresses, bundle.pending) == (addresses, pending)


def test_a_bundle_for_one_receiver_keeps_the_first_format_and_a_shared_one_has_each_content_once():
    single, shared = make_bundle_of(receivers=("beta",)), make_bundle_of()
    assert (single.apiVersion, [item.receivers for item in single.items]) == ("bevel-tui/v1", [{}, {}])
    assert shared.apiVersion == "bevel-tui/v2"
    assert [item.receivers for item in shared.items] == [
        {"beta": (for_beta,), "gamma": (for_gamma,)} for for_beta, for_gamma in zip(*CERTIFICATES.values(), strict=True)
    ]


def test_a_handoff_is_only_addressed_to_those_of_its_receivers_who_get_the_bundle():
    needed = find_needed("corda", ["alpha"], ["beta", "gamma"])
    step = replace(needed.exports[0], receivers=("beta", "neighbour"))
    bundle = build_bundle(see("corda"), replace(needed, exports=(step,)), ReadyMaterial.of(make_bundle_of()), {})
    assert [item.receivers for item in bundle.items] == [{"beta": (step.id,)}]


@pytest.mark.parametrize(("after", "seconds"), [(None, 0), (-60, 0), (0, 1), (60, 61)])
def test_a_signed_bundle_is_dated_after_its_predecessor_even_if_the_clock_is_behind(after, seconds):
    signer = BundleSigner(ID, TermsRevision(terms={}), KEYS)
    signed = signer.sign(make_bundle_of(), after=None if after is None else START + timedelta(seconds=after))
    assert (signed.created - START, signed.digest) == (timedelta(seconds=seconds), signed.actual_digest())


def describe_news(*receivers):
    return {name: {*CERTIFICATES[name], *REPORTED} for name in receivers}


def test_everything_is_new_at_first_except_for_receivers_that_a_killed_run_has_noted():
    proposal = replace(propose_founding("corda", ("alpha",)), decisions={})
    assert list_new_material(proposal, ()) == describe_news("beta", "gamma")
    assert list_new_material(proposal, ["beta"]) == describe_news("gamma")


@functools.cache
def propose_again(ledger, members=("alpha", "beta", "gamma")):
    """Return alpha's proposal for all three organizations, after it has deployed the network of these members."""
    model = OperatorModel()
    model.deploy(seen_by(make_network(ledger, members=members), ["alpha"])).enforce()
    return replace(model.propose(see(ledger, "alpha")), decisions={})


def test_a_running_network_only_has_news_for_a_newcomer():
    assert list_new_material(propose_again("corda"), ()) == {}
    assert list_new_material(propose_again("corda", ("alpha", "beta")), ["gamma"]) == describe_news("gamma")


def test_a_record_that_only_came_in_a_bundle_does_not_mean_that_anything_was_sent():
    proposal = replace(propose_again("corda"), running=propose_founding("corda", ("alpha",)).running)
    assert list_new_material(proposal, ()) == describe_news("beta", "gamma")


INSTALLED = (Record(1, "deployed", "secret"),)
ANNOUNCER = "east/alpha-bes/announce-nodes"


@pytest.mark.parametrize(
    ("ledger", "producer", "action", "records", "had_keys", "material"),
    [
        pytest.param("corda", SERVICES, "install", (), False, {"doorman", "nms"}, id="new keys"),
        pytest.param("corda", SERVICES, "install", (), True, set(), id="a resumption with the old keys"),
        pytest.param("corda", SERVICES, "upgrade", INSTALLED, False, set(), id="an upgrade of Bevel's chart"),
        pytest.param(
            "besu", ANNOUNCER, "upgrade", INSTALLED, True, {"1-validators-0-members"}, id="our Job runs again"
        ),
        pytest.param("besu", ANNOUNCER, "install", (), True, set(), id="our Job is resumed"),
        pytest.param("besu", ANNOUNCER, "none", INSTALLED, True, set(), id="our Job stays as it is"),
    ],
)
def test_material_is_new_if_the_run_makes_it_again(ledger, producer, action, records, had_keys, material):
    proposal = propose_again(ledger)
    record = replace(proposal.new_record, created=frozenset({"alpha"} if had_keys else ()))
    proposal = replace(proposal, new_record=record, decisions={producer: Decision(action, "", records=records)})
    expected = {name: {f"handoff/{what}/alpha->{name}" for what in material} for name in ("beta", "gamma") if material}
    assert list_new_material(proposal, ()) == expected


def test_a_frozen_handoff_is_not_sent_again_when_its_job_repeats():
    proposal = propose_again("besu")
    steps = tuple(replace(step, policy="frozen") if hasattr(step, "policy") else step for step in proposal.plan.steps)
    decisions = {ANNOUNCER: Decision("upgrade", "", records=INSTALLED)}
    assert list_new_material(replace(proposal, plan=replace(proposal.plan, steps=steps), decisions=decisions), ()) == {}


def test_a_round_has_a_receivers_material_that_depends_on_the_same_waits():
    plan = plan_for("indy", "beta")
    first = {step.id for step in plan.steps if getattr(step, "crossing", None) == "export"} | {"west/address"}
    # these need the genesis from alpha, which in turn needs the first round
    second = {"west/beta-ns/beta-steward-1", "west/beta-ns/beta-steward-2"}
    rounds = list_rounds(
        plan.steps, {"alpha": [*first, *second, "a step of an earlier plan"], "gamma": ["west/address"]}
    )
    assert len(rounds) == 3
    assert set(rounds) == {
        ("alpha", frozenset(first)),
        ("alpha", frozenset(second)),
        ("gamma", frozenset({"west/address"})),
    }


def test_a_step_that_waits_for_another_operators_step_is_in_a_later_round():
    steps = plan_for("indy", "alpha").steps
    imports = {step.id for step in steps if getattr(step, "crossing", None) == "import"}
    without_imports = [
        replace(step, needs=tuple(need for need in step.needs if need not in imports))
        for step in steps
        if step.id not in imports
    ]
    rounds = list_rounds(without_imports, {"beta": ["east/alpha-ns/alpha-keys", "east/alpha-ns/genesis"]})
    assert sorted(sorted(step_ids) for _, step_ids in rounds) == [
        ["east/alpha-ns/alpha-keys"],
        ["east/alpha-ns/genesis"],
    ]
