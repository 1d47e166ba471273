"""No change of a preset leaves a ledger's own list of members without its quorum, unless a consent says so."""

from __future__ import annotations

from dataclasses import replace

import pytest

from bevel_tui.network.changes.change_rules import list_effects
from bevel_tui.network.changes.history import RecordedState, of_data, to_data
from bevel_tui.plan.network_facts import list_voters
from bevel_tui.platforms.common.membership import list_nodes
from bevel_tui.platforms.common.permanent_facts import Installed, LedgerLists
from bevel_tui.platforms.indy.member_reader import list_validators
from tests.network.documents import BESU, CORDA, ENTERPRISE, FABRIC, INDY, QUORUM, SUBSTRATE, build_network, with_values

CODES = {"quorum-lost", "too-few-consenters", "too-few-voters", "member-stays-listed", "listed-keys-deleted"}
LOST, STAYS = [("quorum-lost", "risk", "quorum")], [("member-stays-listed", "warning", "")]


def add(document, **nodes):
    """The document with more organizations, each with its nodes."""
    field = document["platform"]["type"].removesuffix("-enterprise")
    more = [{"name": name, "cluster": "east", field: counts} for name, counts in nodes.items()]
    return {**document, "organizations": [*document["organizations"], *more]}


def evaluate(first, *later):
    """The effects of the last preset, after each earlier one was deployed and stored."""
    recorded_state = RecordedState.of(build_network(first))
    for document in later[:-1]:
        recorded_state = of_data(to_data(recorded_state.after(build_network(document))), build_network(document))
    return [
        (one.code, one.kind, one.name)
        for one in list_effects(recorded_state, build_network(later[-1]))
        if one.code in CODES
    ]


ONE, THREE = {"stewards": 1}, {"stewards": 3}
TWO_NOTARIES = ("organizations.0.corda.notaries", 2)
SMALLER_CHAIN = with_values(SUBSTRATE, ("organizations.1.substrate.validators", 1))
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
    "two of four validators leave": ([SUBSTRATE, with_values(SUBSTRATE, ("organizations.1", ...))], LOST),
    "one of four validators leaves": ([SUBSTRATE, SMALLER_CHAIN], STAYS),
    "a validator returns with a new key": (
        [SUBSTRATE, SMALLER_CHAIN, SUBSTRATE],
        [("listed-keys-deleted", "risk", "keys/tierone")],
    ),
    "a member node leaves": ([with_values(SUBSTRATE, ("organizations.1.substrate.members", 2)), SUBSTRATE], []),
    "a notary leaves": ([with_values(CORDA, TWO_NOTARIES), CORDA], LOST),
    "a notary of Enterprise leaves": ([with_values(ENTERPRISE, TWO_NOTARIES), ENTERPRISE], LOST),
    "a Corda node leaves": ([add(CORDA, beta={"nodes": 1}), CORDA], []),
    "most orderers leave": (
        [add(FABRIC, beta={"orderers": 4, "peers": 0}), FABRIC],
        [("too-few-consenters", "risk", "channel/allchannel")],
    ),
    "one orderer leaves": ([FABRIC, with_values(FABRIC, ("organizations.0.fabric.orderers", 2))], []),
}


@pytest.mark.parametrize("name", CASES)
def test_the_ledger_counts_its_own_list(name):
    presets, expected = CASES[name]
    assert evaluate(*presets) == expected


@pytest.mark.parametrize(("progress", "codes"), [("absent", []), ("begun", ["quorum-lost"])])
def test_stewards_that_were_never_installed_do_not_count(progress, codes):
    founded = RecordedState.of(build_network(INDY))
    begun = founded.after(build_network(add(INDY, beta=THREE))).as_begun(founded)
    failed = begun.settle({f"east/beta-ns/beta-steward-{number}": Installed(progress) for number in (1, 2, 3)})
    assert [effect.code for effect in list_effects(failed, build_network(INDY)) if effect.code in CODES] == codes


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
    recorded_state = RecordedState.of(build_network(add(INDY, beta={"stewards": leaving})))
    effects = list_effects(replace(recorded_state, listed=LedgerLists({"stewards": listed})), build_network(INDY))
    assert [effect.code for effect in effects if effect.code in CODES] == codes


def infer_states_from_peers(document, list_name, role, *, added=(), removed=(), unseen=()):
    """The past with the answer of a ledger whose list was changed by hand. `removed` are positions in the preset."""
    recorded_state = RecordedState.of(build_network(document))
    keys = {node: f"key of {node[1]}" for node in list_nodes(recorded_state.applied)}
    names = [
        release for index, (_, release) in enumerate(list_nodes(recorded_state.applied, role)) if index not in removed
    ]
    members = {list_name: {f"key of {name}": "" for name in (*names, *added)}}
    return replace(
        recorded_state, listed=LedgerLists(members, {node: key for node, key in keys.items() if node[0] not in unseen})
    )


def count_validators(document, count):
    return with_values(document, (f"organizations.0.{document['platform']['type']}.validators", count))


@pytest.mark.parametrize("document", [BESU, QUORUM], ids=["besu", "quorum"])
@pytest.mark.parametrize(
    ("before", "after", "votes", "codes"),
    [
        (4, 1, {}, []),
        (4, 1, {"unseen": ["supplychain"]}, []),
        (4, 2, {"added": ["stranger"]}, []),
        (4, 1, {"added": ["stranger"]}, ["quorum-lost"]),
        (4, 1, {"added": ["stranger"], "unseen": ["supplychain"]}, ["quorum-lost"]),
        (4, 2, {"added": ["stranger"], "removed": [1]}, ["quorum-lost"]),
        (4, 3, {"added": ["a", "b", "c"], "removed": [3]}, []),
    ],
)
def test_validators_voted_in_or_out_by_hand_count(document, before, after, votes, codes):
    recorded_state = infer_states_from_peers(count_validators(document, before), "validators", "validator", **votes)
    effects = list_effects(recorded_state, build_network(count_validators(document, after)))
    assert [effect.code for effect in effects if effect.code in CODES] == codes


@pytest.mark.parametrize(("validators", "code"), [(1, "quorum-lost"), (4, "member-stays-listed")])
def test_a_member_node_that_was_voted_in_counts(validators, code):
    document = count_validators(BESU, validators)
    recorded_state = infer_states_from_peers(document, "validators", "validator", added=["member-carrier-1"])
    assert code in [
        effect.code
        for effect in list_effects(recorded_state, build_network(with_values(document, ("organizations.1", ...))))
    ]


@pytest.mark.parametrize(
    ("votes", "needed", "own", "strangers"),
    [({}, 3, 4, 0), ({"added": ["a", "b", "c"]}, 5, 4, 3), ({"removed": [2, 3]}, 2, 2, 0)],
)
def test_health_gets_the_voters_that_the_ledger_lists(votes, needed, own, strangers):
    recorded_state = infer_states_from_peers(count_validators(BESU, 4), "validators", "validator", **votes)
    (voters,) = list_voters(recorded_state.applied, recorded_state)
    assert (voters.needed, len(voters.nodes), len(voters.strangers)) == (needed, own, strangers)


def test_an_authority_with_another_key_is_a_stranger():
    recorded_state = infer_states_from_peers(SUBSTRATE, "authorities", "validator", added=["stranger"], removed=[0])
    assert [
        effect.code for effect in list_effects(recorded_state, build_network(SMALLER_CHAIN)) if effect.code in CODES
    ] == ["quorum-lost"]


@pytest.mark.parametrize(("orderers", "codes"), [(2, []), (1, ["too-few-consenters"])])
def test_consenters_added_by_hand_count(orderers, codes):
    recorded_state = infer_states_from_peers(FABRIC, "allchannel/consenters", "orderer", added=["stranger"])
    effects = list_effects(
        recorded_state, build_network(with_values(FABRIC, ("organizations.0.fabric.orderers", orderers)))
    )
    assert [effect.code for effect in effects if effect.code in CODES] == codes


@pytest.mark.parametrize(
    ("listed", "signers", "is_refused"),
    [
        (["supplychain", "carrier", "beta"], 2, False),
        (["supplychain", "carrier", "beta", "x"], 3, False),
        (["supplychain", "carrier", "beta", "x", "y", "z"], 3, True),
        (["supplychain"], 1, False),
    ],
)
def test_a_channels_own_organizations_decide_who_signs(listed, signers, is_refused):
    peer = {"peers": 1, "ca_admin": {"env": "B"}}
    lists = LedgerLists({"allchannel/Application": {f"{name}MSP": name for name in listed}})
    recorded_state = replace(RecordedState.of(build_network(add(FABRIC, beta=peer))), listed=lists)
    wanted = build_network(add(FABRIC, beta=peer, gamma=peer))
    assert [len(update.signers) for update in recorded_state.after(wanted).ledger.updates] == [signers]
    assert any(effect.code == "too-few-signers" for effect in list_effects(recorded_state, wanted)) == is_refused
