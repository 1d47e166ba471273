"""The sentences about what a ledger survives after an edit or a stop. Only a fragile ledger gets a warning."""

from __future__ import annotations

from dataclasses import replace

import pytest

from bevel_tui.network.ledger.services import list_ledger_nodes
from bevel_tui.plan.decide.removals.lost_redundancy import describe_stopped_voters, warn_about_critical_clusters
from tests.plan.decide.moves.editable_model import EditableModel, deploy, make_network
from tests.plan.decide.removals.shrinking_networks import (
    IMPOSSIBLE,
    JOINED,
    MEMBER,
    NEW_LEDGER,
    PAIR,
    TRIO,
    UNRELATED,
    VOTERS,
    list_sentences,
    spread,
    validators,
)

ANY_FAILURE = "the ledger stops if any validator or its cluster fails"
ANY_CLUSTER = "the ledger survives the loss of any one cluster"


def spread_validators(*counts):
    return spread("besu", *(validators(count) if count else MEMBER for count in counts))


def say(kind, count, quorum, outlook):
    return [(kind, "voters-afterwards", f"afterwards, {count} and the quorum is {quorum}, so {outlook}")]


def describe_stop(network, *leaving, unread=()):
    return list_sentences(describe_stopped_voters(network, list_ledger_nodes(network), leaving, unread))


@pytest.mark.parametrize(
    ("counts", "expected"),
    [
        pytest.param((1, 0, 0), [], id="no-voter-stops"),
        pytest.param((2, 0, 2), say("warning", "2 of 4 validators run", 3, "the ledger stops"), id="no-quorum"),
        pytest.param((2, 2, 2), say("warning", "4 of 6 validators run", 4, ANY_FAILURE), id="no-spare"),
        pytest.param(
            (4, 1, 1),
            say(
                "warning",
                "5 of 6 validators run",
                4,
                "the ledger survives the loss of one validator, but not of cluster east",
            ),
            id="one-spare",
        ),
        pytest.param(
            (4, 4, 1),
            say(
                "warning",
                "8 of 9 validators run",
                6,
                "the ledger survives the loss of 2 validators, but not of cluster east or west",
            ),
            id="two-spare",
        ),
    ],
)
def test_a_stop_says_what_the_remaining_validators_survive(counts, expected):
    assert describe_stop(spread_validators(*counts), "gamma") == expected


def test_a_single_validator_is_counted_in_the_singular():
    assert describe_stop(PAIR, "alpha") == say("warning", "0 of 1 validator runs", 1, "the ledger stops")


@pytest.mark.parametrize(
    ("own", "expected"),
    [
        (3, say("warning", "3 of 4 validators run", 3, ANY_FAILURE)),
        (
            5,
            say(
                "note",
                "5 of 6 validators run",
                4,
                "the ledger survives the loss of one validator, but not of cluster east",
            ),
        ),
    ],
    ids=["no-spare", "one-spare"],
)
def test_a_network_in_one_cluster_is_only_fragile_without_a_spare_validator(own, expected):
    network = make_network("besu", {"alpha": ("east", validators(own)), "beta": ("east", validators(1))})
    assert describe_stop(network, "beta") == expected


def test_only_unread_organizations_with_voters_are_an_assumption():
    network = spread_validators(3, 0, 1)
    sentence = f"{ANY_FAILURE}. This assumes that the nodes of alpha are running, which cannot be checked from here"
    assert describe_stop(network, "gamma", unread=["alpha", "beta"]) == say(
        "warning", "3 of 4 validators run", 3, sentence
    )


def describe_edit(before, after, *earlier):
    """Judge the edit from one preset to another. The rule only reads the presets, so one plan serves all cases."""
    proposal = deploy(TRIO).plan(PAIR, "read")
    record = replace(proposal.last.record, applied=before, founding=before)
    proposal = replace(proposal, network=after, last=replace(proposal.last, record=record), effects=earlier)
    return list_sentences(warn_about_critical_clusters(proposal))


def become_critical(clusters, count=""):
    sentence = f"the network no longer survives the loss of cluster {clusters}, which would stop the ledger{count}"
    return [("warning", "cluster-becomes-critical", sentence)]


@pytest.mark.parametrize(
    ("before", "after", "expected"),
    [
        pytest.param((1, 0, 0), (1, 0), [], id="a-member-leaves"),
        pytest.param((4, 0), (5, 0), [], id="more-voters-with-the-same-risks"),
        pytest.param((3, 3, 3), (2, 2, 2), say("note", "6 validators run", 4, ANY_CLUSTER), id="fewer-voters"),
        pytest.param((2, 2, 1), (2, 2, 2), say("note", "6 validators run", 4, ANY_CLUSTER), id="a-risk-ends"),
        pytest.param(
            (4, 0),
            (4, 1),
            say(
                "warning",
                "5 validators run",
                4,
                "the ledger survives the loss of one validator, but not of cluster east",
            ),
            id="voters-in-another-cluster",
        ),
        pytest.param(
            (2, 2, 2),
            (2, 2),
            become_critical("east or west", "; afterwards, 4 validators run and the quorum is 3"),
            id="a-risk-begins",
        ),
    ],
)
def test_an_edit_says_what_the_ledger_survives_if_that_may_have_changed(before, after, expected):
    assert describe_edit(spread_validators(*before), spread_validators(*after)) == expected


@pytest.mark.parametrize(("earlier", "count"), [(UNRELATED, 1), (NEW_LEDGER, 0), (IMPOSSIBLE, 0)])
def test_an_edit_is_not_judged_if_the_ledger_does_not_go_on(earlier, count):
    assert len(describe_edit(VOTERS, spread_validators(2, 2), UNRELATED, earlier)) == count


def test_nothing_is_said_without_an_edit_or_without_own_voters():
    assert warn_about_critical_clusters(EditableModel(VOTERS).plan()) == []
    assert describe_edit(VOTERS, JOINED) == []
    unchanged = deploy(VOTERS).plan()
    assert warn_about_critical_clusters(replace(unchanged, network=spread_validators(2, 2))) == []


def test_former_voters_that_the_ledger_cannot_remove_still_count_for_the_quorum():
    def make_pool(*counts):
        nodes = [{"stewards": count, "trustee": not index} for index, count in enumerate(counts)]
        clusters = [{"name": name, "context": name} for name in ("east", "west")[: len(counts)]]
        return spread("indy", *nodes, gateway={"type": "ambassador"}, clusters=clusters, access="public")

    proposal = deploy(make_pool(6, 1)).plan(make_pool(6), "read")
    ((_, _, sentence),) = list_sentences(warn_about_critical_clusters(proposal))
    assert sentence == (
        "afterwards, 6 of 7 stewards run and the quorum is 5, so the ledger survives the loss of one steward, but not "
        "of cluster east"
    )
