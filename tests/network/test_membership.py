"""No change of a preset leaves a ledger's own list of members without its quorum, unless a consent says so."""

from __future__ import annotations

import pytest

from bevel_tui.network.change_rules import list_effects
from bevel_tui.network.history import Past, of_data, to_data
from bevel_tui.platforms.common.permanent_facts import Installed
from bevel_tui.platforms.indy.ledger_transactions import list_validators
from tests.network.documents import CORDA, ENTERPRISE, FABRIC, INDY, SUBSTRATE, change, network

CODES = {"quorum-lost", "too-few-consenters", "too-few-voters", "member-stays-listed", "listed-keys-deleted"}
LOST, STAYS = [("quorum-lost", "risk", "quorum")], [("member-stays-listed", "warning", "")]


def add(document, **nodes):
    """The document with more organizations, each with its nodes."""
    field = document["platform"]["type"].removesuffix("-enterprise")
    more = [{"name": name, "cluster": "east", field: counts} for name, counts in nodes.items()]
    return {**document, "organizations": [*document["organizations"], *more]}


def judge(first, *later):
    """The effects of the last preset, after each earlier one was deployed and stored."""
    past = Past.of(network(first))
    for document in later[:-1]:
        past = of_data(to_data(past.after(network(document))), network(document))
    return [(one.code, one.kind, one.name) for one in list_effects(past, network(later[-1])) if one.code in CODES]


ONE, THREE = {"stewards": 1}, {"stewards": 3}
TWO_NOTARIES = ("organizations.0.corda.notaries", 2)
SMALLER_CHAIN = change(SUBSTRATE, ("organizations.1.substrate.validators", 1))
CASES = {
    "three of seven stewards leave": ([add(INDY, beta=THREE), INDY], LOST),
    "they had joined later": ([INDY, add(INDY, beta=THREE), INDY], LOST),
    "one of five stewards leaves": ([add(INDY, beta=ONE), INDY], STAYS),
    "earlier departures count": (
        [add(INDY, a=ONE, b=ONE, c=ONE), add(INDY, b=ONE, c=ONE), add(INDY, c=ONE), INDY],
        LOST,
    ),
    "a replacement is too small": ([add(INDY, beta=THREE), add(INDY, gamma=ONE)], LOST),
    "a replacement is large enough": ([add(INDY, beta=THREE), add(INDY, gamma=THREE)], STAYS),
    "a steward returns with new keys": (
        [INDY, add(INDY, beta=ONE), INDY, add(INDY, beta=ONE)],
        [("listed-keys-deleted", "risk", "keys/beta")],
    ),
    "a steward returns with its keys": (
        [add(INDY, beta={"stewards": 2}), add(INDY, beta=ONE), add(INDY, beta={"stewards": 2})],
        [],
    ),
    "a consent is needed only once": ([add(INDY, beta=THREE), INDY, INDY], []),
    "two of four validators leave": ([SUBSTRATE, change(SUBSTRATE, ("organizations.1", ...))], LOST),
    "one of four validators leaves": ([SUBSTRATE, SMALLER_CHAIN], STAYS),
    "a validator returns with a new key": (
        [SUBSTRATE, SMALLER_CHAIN, SUBSTRATE],
        [("listed-keys-deleted", "risk", "keys/tierone")],
    ),
    "a member node leaves": ([change(SUBSTRATE, ("organizations.1.substrate.members", 2)), SUBSTRATE], []),
    "a notary leaves": ([change(CORDA, TWO_NOTARIES), CORDA], LOST),
    "a notary of Enterprise leaves": ([change(ENTERPRISE, TWO_NOTARIES), ENTERPRISE], LOST),
    "a Corda node leaves": ([add(CORDA, beta={"nodes": 1}), CORDA], []),
    "most orderers leave": (
        [add(FABRIC, beta={"orderers": 4, "peers": 0}), FABRIC],
        [("too-few-consenters", "risk", "channel/allchannel")],
    ),
    "one orderer leaves": ([FABRIC, change(FABRIC, ("organizations.0.fabric.orderers", 2))], []),
}


@pytest.mark.parametrize("name", CASES)
def test_the_ledger_counts_its_own_list(name):
    presets, expected = CASES[name]
    assert judge(*presets) == expected


@pytest.mark.parametrize(("progress", "codes"), [("absent", []), ("begun", ["quorum-lost"])])
def test_stewards_that_were_never_installed_do_not_count(progress, codes):
    founded = Past.of(network(INDY))
    begun = founded.after(network(add(INDY, beta=THREE))).as_begun(founded)
    failed = begun.settle({f"east/beta-ns/beta-steward-{number}": Installed(progress) for number in (1, 2, 3)})
    assert [effect.code for effect in list_effects(failed, network(INDY)) if effect.code in CODES] == codes


def write_node(alias, *services):
    return {
        "data": {
            "txn": {"type": "0", "data": {"dest": f"key of {alias}", "data": {"alias": alias, "services": services}}}
        }
    }


@pytest.mark.parametrize(
    ("leaving", "later_transactions", "codes"),
    [
        (3, [], ["quorum-lost"]),
        (3, [write_node(f"beta-steward-{number}") for number in (1, 2, 3)], []),
        (3, [write_node(f"beta-steward-{number}") for number in (1, 2)], ["member-stays-listed"]),
        (1, [write_node("stranger", "VALIDATOR")], ["quorum-lost"]),
    ],
)
def test_the_pools_answer_outweighs_the_records(leaving, later_transactions, codes):
    aliases = [
        f"{name}-steward-{n + 1}" for name, count in (("university", 4), ("beta", leaving)) for n in range(count)
    ]
    listed = list_validators([*(write_node(alias, "VALIDATOR") for alias in aliases), *later_transactions])
    effects = list_effects(Past.of(network(add(INDY, beta={"stewards": leaving}))), network(INDY), listed)
    assert [effect.code for effect in effects if effect.code in CODES] == codes
