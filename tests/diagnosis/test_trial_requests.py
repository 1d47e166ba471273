"""A peer's answer to our own request decides the verdict without any traffic, and its cause is found separately."""

from dataclasses import replace
from types import SimpleNamespace

import pytest

from bevel_tui.clusters.nodes.node_samples import needs_election_time
from bevel_tui.clusters.nodes.node_sessions import ask_questions
from bevel_tui.diagnosis.diagnose import diagnose
from bevel_tui.diagnosis.health.client_trials import describe_untested
from bevel_tui.diagnosis.health.evaluate import evaluate_health
from bevel_tui.diagnosis.relations.ledger_nodes import read_shape
from bevel_tui.reachability.channel_health import evaluate_channels
from bevel_tui.records.client_trials import NO_CHANNEL, NO_PLAN, NOT_MEMBER, NOT_WRITER, ClientTrial, KnownPeer
from bevel_tui.records.snapshot import LedgerMetrics
from tests.diagnosis.ledger_snapshots import (
    HEALTHY,
    JUST_NOW,
    NOW,
    TWO_CLUSTER_FABRIC,
    describe_network,
    read_line,
    take_snapshot,
)
from tests.diagnosis.request_counters import add_request_counts, list_roots, write_calls

SERVED = ClientTrial("channel", "accepted", "allchannel", signer="user1", asked=NOW)
PLANNED = replace(SERVED, stage="plan", contract="assets", layouts=(("carrier", "maker"),))
MAKER = (KnownPeer("maker", "peer0.maker:443", True), KnownPeer("maker", "peer1.maker:443", True))
CARRIER = KnownPeer("carrier", "peer0.carrier:443", True)
UNPLANNED = replace(
    PLANNED,
    outcome="refused",
    reason=NO_PLAN,
    refusals=2,
    layouts=(),
    peers=(*MAKER, CARRIER),
    participants=("maker", "carrier"),
)


def ask(*trials, only="", snapshot=None):
    """Give the `trials` to the peers of organization `only`, or to all. The other peers accept everything."""
    snapshot = snapshot or take_snapshot(describe_network(*TWO_CLUSTER_FABRIC), HEALTHY)
    answers = []
    for answer in snapshot.answers:
        own_trials = trials if only in {"", answer.organization} else (SERVED, PLANNED)
        answers.append(replace(answer, trials=own_trials) if answer.program == "peer" else answer)
    return replace(snapshot, answers=tuple(answers))


def test_accepted_plans_raise_no_alarm():
    assert read_line(ask(SERVED, PLANNED)) == ("ok", "yes", "")


@pytest.mark.parametrize(
    ("peers", "explanation"),
    [
        (
            (*MAKER, CARRIER),
            "The peers of carrier and maker have the chaincode, but they do not satisfy its endorsement policy.",
        ),
        (
            (*MAKER, replace(CARRIER, has_contract=False)),
            "No peer of carrier can run the committed definition, and the others do not satisfy its endorsement policy.",
        ),
        (MAKER, "It has not discovered carrier/peer0."),
    ],
    ids=["policy", "package", "gossip"],
)
def test_a_refused_plan_is_an_outage_with_a_cause(peers, explanation):
    snapshot = ask(SERVED, replace(UNPLANNED, peers=peers))
    assert read_line(snapshot)[:2] == ("failed", "no")
    (root,) = diagnose(snapshot).roots
    assert (root.code, root.severity) == ("LEDGER-PLAN", "error")
    assert explanation in root.cause


@pytest.mark.parametrize("known", [(), (KnownPeer("bank", "peer0.bank:443", False),)], ids=["down", "no package"])
def test_a_missing_partner_is_no_reason_to_change_the_policy(known):
    refusal = replace(UNPLANNED, peers=(*UNPLANNED.peers, *known), participants=("maker", "carrier", "bank"))
    (root,) = diagnose(ask(SERVED, refusal)).roots
    assert "It knows no peer of bank that can run the chaincode" in root.cause


def test_a_new_peer_has_time_to_discover_the_peers_that_we_cannot_query():
    started = take_snapshot(describe_network(*TWO_CLUSTER_FABRIC), HEALTHY, since=JUST_NOW, hidden=["west"])
    assert read_line(ask(SERVED, replace(UNPLANNED, peers=MAKER), snapshot=started)) == ("skipped", "unknown", "")


def test_a_single_refusal_is_no_outage():
    assert read_line(ask(SERVED, replace(UNPLANNED, refusals=1)))[1] == "unknown"


@pytest.mark.parametrize(("peers", "answer"), [(MAKER, "unknown"), ((*MAKER, CARRIER), "no")])
def test_a_refusal_waits_only_for_gossip_that_is_missing(peers, answer):
    started = take_snapshot(describe_network(*TWO_CLUSTER_FABRIC), HEALTHY, since=JUST_NOW)
    assert read_line(ask(SERVED, replace(UNPLANNED, peers=peers), snapshot=started))[1] == answer


def test_a_peer_that_is_down_explains_the_refusals_of_the_others():
    hung = take_snapshot(describe_network(*TWO_CLUSTER_FABRIC), HEALTHY, hung=("carrier/peer0",))
    assert list_roots(ask(SERVED, replace(UNPLANNED, peers=MAKER), snapshot=hung)) == [("POD-HUNG", "error")]


def test_a_denial_only_blocks_its_organization():
    snapshot = ask(SERVED, replace(UNPLANNED, reason=NOT_WRITER, peers=()), only="carrier")
    assert read_line(snapshot) == ("failed", "yes", "carrier")
    assert list_roots(snapshot) == [("LEDGER-DENIED", "error")]


@pytest.mark.parametrize(("since", "severity"), [(0.0, "warning"), (5.0, "error")], ids=["catching up", "stuck"])
def test_a_peer_may_not_have_reached_the_block_that_admits_its_organization(since, severity):
    snapshot = take_snapshot(describe_network(*TWO_CLUSTER_FABRIC), HEALTHY)
    figures = (replace(one, height=9000) if one.organization == "maker" else one for one in snapshot.ledgers)
    snapshot = replace(snapshot, ledgers=tuple(replace(one, since=since) for one in figures))
    refusal = replace(SERVED, outcome="refused", reason=NOT_MEMBER, refusals=2)
    findings = diagnose(ask(refusal, only="carrier", snapshot=snapshot)).findings
    assert [one.severity for one in findings if one.code == "LEDGER-DENIED"] == [severity]


def test_a_refused_collection_is_reported_but_does_not_stop_the_chaincode():
    snapshot = ask(SERVED, PLANNED, replace(UNPLANNED, collection="prices"))
    assert read_line(snapshot)[:2] == ("warning", "yes")
    assert list_roots(snapshot) == [("LEDGER-PLAN", "error")]


def test_a_peer_without_its_channel_is_down_as_soon_as_it_starts():
    line = "2027-01-15 07:59:49.000 UTC 001e ERRO [peer] Initialize -> Failed to load chain allchannel(bad capability)"
    refusal = replace(SERVED, outcome="refused", reason=NO_CHANNEL, refusals=2, log=(line,))
    snapshot = ask(
        refusal, only="carrier", snapshot=take_snapshot(describe_network(*TWO_CLUSTER_FABRIC), HEALTHY, since=JUST_NOW)
    )
    assert read_line(snapshot)[:2] == ("failed", "no")
    (root,) = diagnose(snapshot).roots
    assert root.cause.startswith(
        "carrier/peer0 could not load its ledger for channel allchannel: Failed to load chain allchannel(bad capability)."
    )


@pytest.mark.parametrize(
    ("log", "code"),
    [(("ERRO [peer] Initialize -> Failed to load ledger allchannel(EOF)",), "LEDGER-LOAD"), ((), "LEDGER-CHANNEL")],
)
def test_the_startup_log_tells_a_broken_ledger_from_a_missing_one(log, code):
    without_ledger = take_snapshot(
        describe_network(*TWO_CLUSTER_FABRIC), lambda node: "up 1" if str(node) == "carrier/peer0" else HEALTHY(node)
    )
    refusal = replace(SERVED, outcome="refused", reason=NO_CHANNEL, refusals=2, log=log)
    assert list_roots(ask(refusal, only="carrier", snapshot=without_ledger)) == [(code, "error")]


def test_what_was_not_asked_is_named_and_changes_no_verdict():
    snapshot = ask(replace(SERVED, outcome="unasked", detail="you need permission"), only="carrier")
    assert read_line(snapshot)[:2] == ("ok", "yes")
    nodes = evaluate_health(snapshot, snapshot.networks[0]).nodes
    assert describe_untested(nodes) == "requests as a client of carrier, because you need permission"


async def test_requests_that_ran_out_of_time_are_named_as_untested():
    async def time_out(session):
        raise TimeoutError

    snapshot = ask()
    peer = next(one.node for one in evaluate_health(snapshot, snapshot.networks[0]).nodes if one.node.role == "peer")
    questions = [replace(one, ask=time_out) for one in read_shape(snapshot.networks[0].document).metrics.questions]
    reply = await ask_questions(SimpleNamespace(node=peer, seconds=1.0), questions, is_quiet=False)
    nodes = evaluate_health(ask(*reply.trials, only="carrier"), snapshot.networks[0]).nodes
    assert describe_untested(nodes) == "requests as a client of carrier, because the peer gave no result in time"
    assert read_line(ask(*reply.trials))[:2] == ("skipped", "unknown")


@pytest.mark.parametrize(
    ("trials", "code", "blocked"),
    [((), "FailedPrecondition", "carrier"), ((SERVED, PLANNED), "FailedPrecondition", ""), ((SERVED, PLANNED), "Aborted", "carrier")],
    ids=["not asked", "tested stage", "untested stage"],
)  # fmt: skip
def test_our_success_only_excuses_rejections_at_its_own_stage(trials, code, blocked):
    snapshot = add_request_counts(ask(*trials), "carrier/peer0", "", write_calls("Endorse", **{code: 5}))
    assert read_line(snapshot)[2] == blocked


def test_a_slow_client_that_succeeds_shows_that_not_everyone_is_rejected():
    pages = ("", write_calls("Endorse", OK=1), write_calls("Endorse", OK=1, Aborted=50))
    assert read_line(add_request_counts(ask(SERVED, PLANNED), "carrier/peer0", *pages)) == ("warning", "yes", "")


@pytest.mark.parametrize(("code", "answer"), [("ENDORSEMENT_POLICY_FAILURE", "no"), ("MVCC_READ_CONFLICT", "yes")])
def test_blocks_with_only_invalid_transactions_are_an_outage(code, answer):
    snapshot = ask(SERVED, PLANNED)
    page = f'ledger_transaction_count{{channel="allchannel",validation_code="{code}"}} 9\n'
    for peer in ("maker/peer0", "maker/peer1", "carrier/peer0"):
        snapshot = add_request_counts(snapshot, peer, "", page)
    assert read_line(snapshot)[1] == answer


@pytest.mark.parametrize(
    ("down_count", "known_peers", "is_needed"),
    [(0, 2, True), (2, 2, False), (0, 0, False)],
    ids=["unseen voters", "voters are down", "peers are alone"],
)
def test_an_election_is_only_awaited_if_nothing_else_settles_it(down_count, known_peers, is_needed):
    voter = LedgerMetrics("east", "maker", "orderer1", 9, channel="orders", has_leader=False, voters=3)
    peer = LedgerMetrics("east", "maker", "peer0", 9, known_peers, channel="orders")
    assert needs_election_time(evaluate_channels([voter, peer])["orders"], down_count) == is_needed


def test_a_plan_that_lacks_unseen_peers_is_no_reason_to_restart_our_own():
    snapshot = take_snapshot(describe_network(*TWO_CLUSTER_FABRIC), HEALTHY, hidden=["west"])
    (root,) = diagnose(ask(SERVED, replace(UNPLANNED, peers=MAKER), snapshot=snapshot)).roots
    assert root.remedy.startswith("Ask the operator of carrier to check that carrier/peer0 is running and reachable.")
