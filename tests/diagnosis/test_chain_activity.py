"""What a Besu chain's newest blocks and pools show: who misses its turn, and whose transactions keep waiting."""

from __future__ import annotations

from dataclasses import replace

import pytest

from bevel_tui.diagnosis.configuration.chain_configuration import describe_chain
from bevel_tui.diagnosis.diagnose import diagnose
from bevel_tui.diagnosis.health.chain_facts import read_chain_facts
from bevel_tui.diagnosis.health.evaluate import evaluate_health
from bevel_tui.diagnosis.health.peer_counts import list_suspect_pools
from bevel_tui.diagnosis.health.stop_states import find_stop_objection
from bevel_tui.diagnosis.relations.ledger_nodes import list_node_states, read_shape
from bevel_tui.network.load import parse
from bevel_tui.network.ownership import seen_by
from bevel_tui.network.save import dump
from bevel_tui.plan.network_facts import build_network_facts
from bevel_tui.platforms.ethereum.node_figures import describe_metrics
from bevel_tui.reachability.ledger_facts import UNNAMED
from bevel_tui.records.chain_activity import (
    BlockSummary,
    ChainActivity,
    SenderShare,
    ValidatorChange,
    ValidatorVote,
    WaitingSender,
)
from tests.diagnosis.ledger_snapshots import JUST_NOW, NOW, besu_pages, describe_network, per_cluster, take_snapshot

NETWORK = ("besu", ("bank", "east", 2, 1), ("shop", "west", 2, 1), ("mill", "north", 2, 1))
OURS = tuple(f"0x{digit * 40}" for digit in "123456")
STRANGER, HOG, CLIENT, OTHER = (f"0x{digit * 40}" for digit in "7abc")
LIMIT = 30_000_000
FULL = {"gas_used": LIMIT, "transactions": 1, "senders": (SenderShare(HOG, 1, LIMIT),)}
WAITING = WaitingSender(CLIENT, 1, nonce=4, gas=21_000, price=0, next_nonce=4, since=NOW - 60, is_local=True)


def make_blocks(validators=OURS, absent=(), count=22, **fields):
    """Return blocks, two seconds apart, whose proposers take turns without the `absent` ones."""
    proposers = [address for address in validators if address not in absent]
    blocks = []
    for number in range(100 - count + 1, 101):
        proposer = proposers[number % len(proposers)]
        previous = proposers[(number - 1) % len(proposers)]
        skipped = (validators.index(proposer) - validators.index(previous) - 1) % len(validators)
        block = BlockSummary(number, NOW - 2 * (100 - number), 0, LIMIT, 0, proposer, skipped, validators)
        blocks.append(replace(block, **fields))
    return tuple(blocks)


def observe(blocks, report=lambda node: {}, **options):
    """Return a snapshot in which each node has `blocks`. `report` returns other fields of a node's activity."""
    network = describe_network(*NETWORK)
    snapshot = take_snapshot(network, besu_pages(per_cluster(8, 8, 8), per_cluster(1, 1, 1)), **options)
    nodes = {(node.organization, node.release): node for node in read_shape(network.document).nodes}
    addresses = dict(zip((node for node in nodes.values() if node.role == "validator"), OURS, strict=True))
    answers = []
    for answer in snapshot.answers:
        node = nodes[answer.organization, answer.node]
        fields = {"address": addresses.get(node, ""), "gas_price": 0, "pool": (), "blocks": blocks, **report(node)}
        activity = ChainActivity(NOW, validators=blocks[-1].validators, **fields)
        answers.append(replace(answer, activity=activity if answer.state == "answers" else None))
    return replace(snapshot, answers=tuple(answers))


def read_facts(snapshot):
    network = snapshot.networks[0]
    return read_chain_facts(snapshot, read_shape(network.document), list_node_states(snapshot, network))


def hold(*senders, price=0):
    """Return a report in which every node holds the senders' transactions, and bank's member got them from clients."""

    def report(node):
        is_entry = str(node) == "bank/member-bank-1"
        pool = tuple(replace(sender, is_local=is_entry) for sender in senders)
        return {"pool": pool, "overdue": len(pool), "gas_price": price if node.role == "validator" else 0}

    return report


def list_reasons(snapshot):
    return [(group.reason, group.is_outage) for group in read_facts(snapshot).waiting]


def list_codes(snapshot):
    return [root.code for root in diagnose(snapshot).roots]


def test_an_idle_chain_has_no_findings():
    snapshot = observe(make_blocks())
    facts = read_facts(snapshot)
    assert (facts.voters[0].needed, len(facts.voters[0].nodes), facts.testimony, facts.waiting) == (4, 6, {}, ())
    assert list_codes(snapshot) == []


def test_an_address_without_a_node_is_a_missing_vote():
    snapshot = observe(make_blocks((*OURS, STRANGER), absent=[STRANGER]))
    facts = read_facts(snapshot)
    assert (facts.voters[0].needed, facts.voters[0].strangers) == (5, (STRANGER,))
    assert [(node.release, one.answer) for node, one in facts.testimony.items()] == [(STRANGER, "no")]
    (root,) = diagnose(snapshot).roots
    assert root.code == "LEDGER-TURNS"
    assert root.cause == (
        f"Validator {STRANGER}, which is not in the preset, keeps missing its turn. A block needs 5 of 7 validators, "
        "and 6 are voting, so the ledger would stop with the loss of cluster east, north or west."
    )
    assert root.command.count(f'"method":"qbft_proposeValidatorVote","params":["{STRANGER}",false]') == 4


def test_another_operators_validator_is_identified_by_the_list_of_peers():
    network = seen_by(read_shape(describe_network(*NETWORK).document).network, ["bank"])
    host = "validator-mill-2.north.example.test"
    blocks = make_blocks(absent=OURS[5:])
    snapshot = observe(blocks, lambda node: {"peer_addresses": {host: OURS[5]}}, hidden=["west", "north"])
    (root,) = diagnose(replace(snapshot, networks=(build_network_facts(network, dump(network)),))).roots
    assert (root.code, root.cluster, root.name) == ("LEDGER-TURNS", "north", "validator-mill-2")
    assert root.remedy == "Ask the operator of mill to check that mill/validator-mill-2 is running and reachable."


def test_another_operators_validator_is_missed_right_after_our_deployment():
    network = seen_by(read_shape(describe_network(*NETWORK).document).network, ["bank"])
    facts = build_network_facts(network, dump(network))
    addresses = {"validator-mill-2.north.example.test": OURS[5]}
    snapshot = observe(
        make_blocks(absent=OURS[5:]), lambda node: {"peer_addresses": addresses}, hidden=["west", "north"]
    )
    rendered = (key.split("/") for step in facts.steps if step.cluster == "east" for key in step.renders)
    namespace, name = next(key[1:] for key in rendered if key[0] == "Job")
    status = {"completionTime": JUST_NOW, "conditions": [{"type": "Complete", "status": "True"}]}
    job = {"kind": "Job", "metadata": {"name": name, "namespace": namespace}, "status": status}
    (east,) = snapshot.clusters
    snapshot = replace(snapshot, clusters=(replace(east, objects={**east.objects, "Job": (job,)}),), networks=(facts,))
    assert [seat.name for seat in read_facts(snapshot).validators.missing] == ["mill/validator-mill-2"]


def test_a_partner_that_proposes_blocks_counts_as_a_vote():
    facts = read_facts(observe(make_blocks((*OURS, STRANGER))))
    assert [(node.release, one.answer) for node, one in facts.testimony.items()] == [(STRANGER, "yes")]


def test_a_new_validator_that_missed_one_turn_is_not_missing():
    blocks = make_blocks()[:-6] + make_blocks((*OURS, STRANGER), absent=[STRANGER])[-6:]
    seats = read_facts(observe(blocks)).validators.seats
    assert [(seat.address, seat.missed, seat.is_missing) for seat in seats if seat.missed] == [(STRANGER, 1, False)]


def test_our_own_validator_that_responds_but_misses_its_turns_is_named():
    (root,) = diagnose(observe(make_blocks(absent=[OURS[2]]))).roots
    assert (root.code, root.name, root.effect) == ("LEDGER-TURNS", "validator-shop-1", "restarts")


def test_a_validator_that_misses_its_turns_counts_if_the_blocks_need_its_vote():
    snapshot = observe(make_blocks(absent=OURS[:3]), hung=["bank/validator-1", "bank/validator-2"])
    network = snapshot.networks[0]
    health = evaluate_health(snapshot, network)
    running = [state.node for state in health.nodes if state.node.role == "validator" and state.has_answered]
    assert health.answer == "yes"
    assert [bool(find_stop_objection(snapshot, network, node)) for node in running] == [True] * 4
    snapshot = observe(make_blocks(absent=OURS[:3]))
    assert evaluate_health(snapshot, snapshot.networks[0]).reason == "3 validators keep missing their turn"
    assert list_codes(snapshot) == ["LEDGER-TURNS"] * 3


def test_turns_before_a_restart_do_not_count():
    assert read_facts(observe(make_blocks(absent=[OURS[2]]), since=JUST_NOW)).validators.missing == ()


def test_a_node_that_does_not_respond_is_not_taken_for_a_stranger():
    snapshot = observe(make_blocks(absent=[OURS[2]]), hung=["shop/validator-shop-1"])
    assert read_facts(snapshot).voters[0].strangers == ()
    assert list_codes(snapshot) == ["POD-HUNG"]


def test_the_next_block_gets_a_timeout_for_each_proposer_that_is_down():
    next_two = ["mill/validator-mill-2", "bank/validator-1"]
    assert read_facts(observe(make_blocks())).longest_pause == 10 + 20
    assert read_facts(observe(make_blocks(), hung=next_two)).longest_pause == 10 + 20 + 40


def test_a_sender_that_fills_every_block_is_an_outage():
    snapshot = observe(make_blocks(**FULL), hold(WAITING))
    assert list_reasons(snapshot) == [("crowded", True)]
    assert evaluate_health(snapshot, snapshot.networks[0]).answer == "no"
    (root,) = diagnose(snapshot).roots
    assert (root.code, root.severity) == ("LEDGER-CROWDED", "error")
    assert root.cause == f"Transactions from {CLIENT} (bank) keep waiting, because {HOG} fills the blocks."
    assert "`exposure.rpc: token`" in root.remedy


def test_a_sender_that_fills_every_block_is_reported_before_others_wait():
    assert list_reasons(observe(make_blocks(**FULL))) == [("crowded", False)]


def test_a_busy_chain_is_no_fault():
    senders = (SenderShare(HOG, 4, 84_000), SenderShare(OTHER, 4, 84_000))
    snapshot = observe(make_blocks(gas_used=LIMIT, transactions=1400, senders=senders), hold(WAITING))
    assert list_reasons(snapshot) == [("busy", False)]
    assert list_codes(snapshot) == []


@pytest.mark.parametrize(
    ("fields", "expected"),
    [
        ({"nonce": 6}, [("nonce-gap", False)]),
        ({"is_funded": False}, [("unfunded", False)]),
        ({"gas": LIMIT + 1}, [("too-large", False)]),
        ({}, [("passed-over", False)]),
        ({"is_advancing": True}, []),
        ({"since": NOW - 12}, []),
    ],
)
def test_one_waiting_sender_on_an_idle_chain_is_no_outage(fields, expected):
    assert list_reasons(observe(make_blocks(), hold(replace(WAITING, **fields)))) == expected


def test_a_nonce_gap_is_only_a_note():
    snapshot = observe(make_blocks(), hold(replace(WAITING, nonce=6)))
    assert (
        read_facts(snapshot).note == f"transactions from {CLIENT} (bank) are queued behind a gap in the sender's nonces"
    )
    assert list_codes(snapshot) == []


@pytest.mark.parametrize("senders", [(WAITING,), ()], ids=["with clients", "without clients"])
def test_validators_that_ask_for_a_higher_price_are_an_outage(senders):
    snapshot = observe(make_blocks(), hold(*senders, price=1000))
    assert list_reasons(snapshot) == [("price", True)]
    assert list_codes(snapshot) == ["LEDGER-WAITING"]


def test_committed_transactions_do_not_excuse_a_pool_that_misses_the_validators():
    def report(node):
        return {"pool": (WAITING,), "overdue": 1} if str(node) == "shop/member-shop-1" else {}

    snapshot = observe(make_blocks(gas_used=21_000, transactions=1), report)
    assert list_reasons(snapshot) == [("unshared", False)]
    (root,) = diagnose(snapshot).roots
    assert (root.code, root.severity, root.cluster) == ("LEDGER-WAITING", "warning", "west")


def test_a_clock_that_is_behind_does_not_make_transactions_wait():
    snapshot = observe(make_blocks(), lambda node: {"pool": (WAITING,)} if node.cluster == "west" else {})
    skews = {"east": 0.0, "west": -60.0, "north": 0.0}
    clusters = tuple(replace(one, access=replace(one.access, skew=skews[one.cluster])) for one in snapshot.clusters)
    assert list_reasons(replace(snapshot, clusters=clusters)) == []


def test_a_change_and_an_open_vote_name_their_voters():
    votes = tuple(ValidatorVote(voter, STRANGER, True) for voter in OURS[:2])
    change = ValidatorChange(80, NOW - 40, OURS, (*OURS, STRANGER), votes)
    fields = {"changes": (change,), "open_votes": (ValidatorVote(OURS[2], STRANGER, False),)}
    snapshot = observe(make_blocks(change.after, absent=[STRANGER]), lambda node: fields)
    open_vote, admission = describe_chain(snapshot, snapshot.networks[0].name).changes
    assert (open_vote.settings[0].new, open_vote.signers) == ("1 of 4 votes", ("shop/validator-shop-1",))
    assert (admission.settings[0].old, admission.settings[0].new) == ("6", f"7, with {STRANGER}")
    assert (admission.time, admission.signers) == (NOW - 40, ("bank/validator-1", "bank/validator-2"))


def test_a_validator_that_was_voted_out_differs_from_the_preset():
    snapshot = observe(make_blocks(OURS[:5]))
    (difference,) = describe_chain(snapshot, snapshot.networks[0].name).differences
    assert difference.change.new == "do not include mill/validator-mill-2"


def test_a_validator_that_other_operators_are_voting_in_is_no_manual_change():
    snapshot = observe(make_blocks(OURS[:5]), lambda node: {"open_votes": (ValidatorVote(OURS[0], OURS[5], True),)})
    assert len(describe_chain(snapshot, snapshot.networks[0].name).differences) == 1
    shared = seen_by(parse(snapshot.networks[0].document), ["mill"])
    snapshot = replace(snapshot, networks=(replace(snapshot.networks[0], document=dump(shared)),))
    assert describe_chain(snapshot, snapshot.networks[0].name).differences == ()


def list_suspects(peers, **fields):
    snapshot = take_snapshot(describe_network(*NETWORK), besu_pages(per_cluster(8, 8, 8), per_cluster(1, 1, 1)))
    ledgers = [replace(one, waiting=5, waited=6.0, **fields) for one in snapshot.ledgers]
    ledgers = [replace(one, peers=peers) if one.node.startswith("member") else one for one in ledgers]
    return list_suspect_pools(list_node_states(replace(snapshot, ledgers=tuple(ledgers)), snapshot.networks[0]))


def test_a_link_is_only_suspected_if_a_configured_connection_is_missing():
    assert (len(list_suspects(peers=6)), len(list_suspects(peers=5))) == (0, 9)


def test_a_late_block_is_not_blamed_on_a_link():
    assert list_suspects(peers=5, block_age=16.0) == []


def test_the_sequenced_pools_gauge_raises_no_alarm_because_it_counts_nonce_gaps():
    metrics = describe_metrics(read_shape(describe_network(*NETWORK).document).network)
    page = "ethereum_blockchain_height 9.0\nbesu_blockchain_chain_head_timestamp 1.7E9\n"
    page += "besu_blockchain_chain_head_transaction_count 0.0\nbesu_transaction_pool_transactions 40.0\n"
    (figures,) = metrics.read_page(page, UNNAMED)
    assert figures.waiting == 40
    assert list_suspects(peers=5, includes_gapped=figures.includes_gapped) == []
    assert [counts.waiting for counts in metrics.read_requests(page)] == [0, 0]
