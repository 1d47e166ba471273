"""A removal keeps the last copy of a ledger and the keys that a channel needs, and asks for nothing else."""

from __future__ import annotations

import copy
from itertools import product

import pytest

from bevel_tui.network.defaults import resolve_defaults
from bevel_tui.network.model import Network
from bevel_tui.plan.observed.observed_state import Forbidden, NoAnswer
from bevel_tui.records.errors import Code
from tests.laws import sample_networks
from tests.laws.cluster_model import ClusterModel
from tests.marks import repeat_except
from tests.platforms.besu.partners import make_settings
from tests.sequences import networks

CLAIM = "PersistentVolumeClaim"
UNREADABLE = (Forbidden(Code.ACCESS_DENIED, "Denied."), NoAnswer(Code.CLUSTER_UNREACHABLE, "Timed out."))


def list_refused(proposal):
    return sorted({(one.effect.code, one.effect.name) for one in proposal.refusals if one.row.outcome == "refuse"})


def list_last_copies(proposal):
    return [one.effect.subject for one in proposal.refusals if one.effect.code == "last-copy"]


def set_heights(model, network, **heights):
    """Only the nodes of the named organizations respond."""
    model.height = None
    steps = model.propose(network, "read").plan.steps
    model.heights = {step.id: heights.get(step.organization) for step in steps}


@pytest.mark.parametrize("ledger", repeat_except(sample_networks.NODES, "besu", "fabric", "indy", "substrate"))
def test_a_silent_cluster_holds_no_copy(ledger):
    model, network = sample_networks.deploy_in_turn((ledger,)), sample_networks.make_network(ledger)
    model.height = None
    assert len(list_last_copies(model.propose_stop(network, "gamma", purge=True))) == 1
    assert model.propose_stop(network, "gamma", purge=True, allowed=("last-copy", "quorum")).error is None
    assert list_last_copies(model.propose_stop(network, "gamma")) == []
    assert model.propose(network, "destroy", purge=True).error is None


@pytest.mark.parametrize(
    ("heights", "is_refused"),
    [
        ({"gamma": 9, "alpha": 9}, False),
        ({"gamma": 9, "beta": 9}, False),
        ({"alpha": 9}, False),
        ({"gamma": 0, "alpha": 0}, False),
        ({"gamma": 0}, True),
        ({"gamma": 9}, True),
        ({"gamma": 9, "beta": 8}, True),
        ({"gamma": 9, "alpha": 2}, True),
        ({"alpha": 0}, True),
    ],
)
def test_a_node_that_responds_counts_if_it_is_not_behind(heights, is_refused):
    model, network = sample_networks.deploy_in_turn(("besu",)), sample_networks.make_network("besu")
    set_heights(model, network, **heights)
    expected = ["the ledger"] if is_refused else []
    assert list_last_copies(model.propose_stop(network, "gamma", purge=True)) == expected


def make_network(ledger, organizations, **settings):
    document = networks.make_preset(ledger, 1)
    document["organizations"] = [
        {"name": name, "cluster": "east", ledger: nodes} for name, nodes in organizations.items()
    ]
    document["platform"] |= copy.deepcopy(settings)
    return resolve_defaults(Network.model_validate(document))


def deploy(*presets):
    model = ClusterModel()
    model.height = None
    for preset in presets:
        model.deploy(preset).enforce()
    return model


MEMBERS = {"alpha": {"validators": 1, "members": 0}, "beta": {"members": 1}, "gamma": {"members": 1}}


@pytest.mark.parametrize("lost", list(product(("alpha", None), ("beta", None))))
def test_only_the_last_volume_that_is_seen_needs_consent(lost):
    network = make_network("besu", MEMBERS)
    model = deploy(network)
    model.delete_objects("east", lambda ref: ref.kind == CLAIM and ref.namespace.removesuffix("-bes") in lost)
    expected = ["the ledger"] if all(lost) else []
    assert list_last_copies(model.propose_stop(network, "gamma", purge=True)) == expected
    smaller = make_network("besu", {name: MEMBERS[name] for name in ("alpha", "beta")})
    assert list_last_copies(model.propose(smaller, allowed=("gamma",))) == expected


@pytest.mark.parametrize("error", UNREADABLE, ids=["forbidden", "silent"])
def test_volumes_that_cannot_be_listed_are_no_copy(error):
    network = make_network("besu", MEMBERS)
    model = deploy(network)
    model.find_failure = lambda _, read: (
        error if getattr(read, "kind", "") == CLAIM and read.namespace != "gamma-bes" else None
    )
    assert list_last_copies(model.propose_stop(network, "gamma", purge=True)) == ["the ledger"]


#: what a node reports, and whether that shows a copy on a node that cannot be seen
RECEPTION = [
    ({"peers": 1, "block_age": 1.0}, True),
    ({"peers": 0, "block_age": 1.0}, False),
    ({"peers": 1, "block_age": 3600.0}, False),
    ({"block_age": 1.0}, False),
]


@pytest.mark.parametrize(("figures", "has_copy"), RECEPTION)
def test_nodes_behind_a_token_count_while_they_send_blocks(figures, has_copy):
    model, network = sample_networks.deploy_in_turn(("besu",)), sample_networks.make_network("besu")
    set_heights(model, network, gamma=9)
    model.figures = figures
    assert list_last_copies(model.propose_stop(network, "gamma", purge=True)) == ([] if has_copy else ["the ledger"])


@pytest.mark.parametrize(("figures", "has_copy"), RECEPTION)
def test_a_joined_chain_counts_while_it_sends_blocks(figures, has_copy):
    network = make_network("besu", {"alpha": {"members": 1}, "beta": {"members": 1}}, **make_settings())
    model = deploy(network)
    assert list_last_copies(model.propose_stop(network, "beta", purge=True)) == []
    model.delete_objects("east", lambda ref: ref.kind == CLAIM and ref.namespace == "alpha-bes")
    set_heights(model, network, beta=9)
    model.figures = figures
    assert list_last_copies(model.propose_stop(network, "beta", purge=True)) == ([] if has_copy else ["the ledger"])


@pytest.mark.parametrize(
    ("nodes", "peers", "has_copy"),
    [({"members": 2}, 1, False), ({"members": 2}, 2, True), ({"validators": 2, "members": 0}, 2, False)],
    ids=["only-each-other", "a-third-peer", "their-own-blocks"],
)
def test_the_deleted_nodes_do_not_vouch_for_each_other(nodes, peers, has_copy):
    network = make_network("besu", {"alpha": {"validators": 1, "members": 0}, "beta": nodes})
    model = deploy(network)
    model.delete_objects("east", lambda ref: ref.kind == CLAIM and ref.namespace == "alpha-bes")
    set_heights(model, network, beta=9)
    model.figures = {"peers": peers, "block_age": 1.0}
    assert list_last_copies(model.propose_stop(network, "beta", purge=True)) == ([] if has_copy else ["the ledger"])


def test_a_stopped_copy_is_not_current_beside_a_running_node_that_cannot_be_asked():
    network = make_network("besu", {"alpha": {"validators": 1, "members": 0}, "beta": {"members": 1}})
    model = deploy(network)
    assert list_last_copies(model.propose_stop(network, "alpha", purge=True)) == []
    objects = model.objects_in("east")
    (validator,) = (ref for ref in objects if (ref.kind, ref.namespace) == ("StatefulSet", "alpha-bes"))
    objects[validator] = {**objects[validator], "status": {"readyReplicas": 1}}
    assert list_last_copies(model.propose_stop(network, "alpha", purge=True)) == ["the ledger"]


def test_a_purge_does_not_count_on_voters_that_were_not_seen():
    network = resolve_defaults(Network.model_validate(networks.make_preset("besu", 3)))
    model = deploy(network)
    set_heights(model, network, alpha=9, beta=9)
    allowed = ("quorum",)
    assert ("unseen-voters", "quorum") in list_refused(model.propose_stop(network, "alpha", purge=True))
    assert model.propose_stop(network, "alpha", purge=True, allowed=allowed).error is None
    set_heights(model, network, alpha=9, beta=9, gamma=9)
    assert ("unseen-voters", "quorum") not in list_refused(model.propose_stop(network, "alpha", purge=True))


def make_fabric(channels, **organizations):
    listed = [{"name": name, "participants": participants} for name, participants in channels.items()]
    return make_network("fabric", {"alpha": {"orderers": 3, "peers": 1}, **organizations}, channels=listed)


PEER = {"orderers": 0, "peers": 1}
ALONE = make_fabric({"goods": ["alpha"]})
PAIR = make_fabric({"goods": ["alpha", "beta"]}, beta=PEER)
FROZEN = [("channel-freezes", "majority/goods")]


def test_each_channel_has_its_own_last_copy():
    network = make_fabric({"goods": ["alpha", "beta", "gamma"], "side": ["beta"]}, beta=PEER, gamma=PEER)
    model = deploy(network)
    assert model.propose_stop(network, "beta", purge=True).error is None
    model.delete_objects("east", lambda ref: ref.kind == CLAIM and "orderer" in ref.name)
    assert list_last_copies(model.propose_stop(network, "beta", purge=True)) == ["channel side"]


def test_an_organization_leaves_only_while_it_can_sign():
    model = deploy(PAIR)
    assert model.propose(ALONE, allowed=("beta",)).error is None
    model.stop(PAIR)
    assert list_refused(model.propose(ALONE, allowed=("beta",))) == FROZEN
    assert model.propose(ALONE, allowed=("beta", "majority/goods")).error is None
    model.deploy(PAIR).enforce()
    assert model.propose(ALONE, allowed=("beta",)).error is None


def test_an_interrupted_removal_still_needs_the_signature():
    model = deploy(PAIR)
    model.store_first_record(model.propose(ALONE, allowed=("beta",)))
    model.delete_objects("east", lambda ref: ref.kind == "StatefulSet" and ref.namespace == "beta-net")
    assert list_refused(model.propose(ALONE, allowed=("beta",))) == FROZEN


def test_an_organization_without_keys_has_nothing_more_to_lose():
    model = deploy(PAIR)
    model.delete_objects("east", lambda ref: "beta-net" in (ref.namespace, ref.name))
    assert model.propose(ALONE, allowed=("beta",)).error is None


def test_the_others_remove_a_stopped_organization_if_they_are_a_majority():
    network = make_fabric({"goods": ["alpha", "beta", "gamma"]}, beta=PEER, gamma=PEER)
    model = deploy(network)
    assert model.propose_stop(network, "gamma", purge=True).error is None
    model.stop(network)
    assert model.propose(PAIR, allowed=("gamma",)).error is None


def test_a_purge_does_not_freeze_a_channel():
    assert list_refused(deploy(PAIR).propose_stop(PAIR, "beta", purge=True)) == FROZEN


def test_a_stopped_ordering_organization_does_not_freeze_the_orderers():
    network = make_fabric({"goods": ["alpha"]}, beta={"orderers": 1, "peers": 0})
    model = deploy(network)
    assert list_refused(model.propose_stop(network, "beta", purge=True)) == FROZEN
    assert model.propose(ALONE, allowed=("beta",)).error is None
    model.stop(network)
    assert list_refused(model.propose(ALONE, allowed=("beta",))) == FROZEN


def test_a_retired_channel_keeps_its_block_and_needs_no_consent():
    model = deploy(ALONE, make_fabric({"goods": ["alpha"], "pilot": ["alpha"]}))
    proposal = model.propose(ALONE)
    (genesis,) = (step for step in proposal.removed if step.id.endswith("/genesis-pilot"))
    assert proposal.error is None
    assert proposal.permit.allows("uninstall", genesis.id) and not proposal.permit.allows("delete", genesis.id)


def test_a_retired_channel_still_needs_its_members():
    model = deploy(make_fabric({"goods": ["alpha"], "pilot": ["alpha", "beta"]}, beta=PEER))
    assert list_refused(model.propose(ALONE, allowed=("beta",))) == [("channel-freezes", "majority/pilot")]


def test_a_chaincode_and_a_console_are_described_by_what_they_store():
    plain = {"alpha": {"orderers": 1, "peers": 1}}
    channels = [{"name": "goods"}]
    chaincodes = [{"name": "assets", "external": {"image": "example.test/assets:1"}}]
    full = {"alpha": {"orderers": 1, "peers": 1, "console": True, "cli": True}}
    model = deploy(make_network("fabric", full, channels=channels, chaincodes=chaincodes))
    assert model.propose(make_network("fabric", plain, channels=channels)).error.details == (
        "alpha/alphaconsole would be removed, along with the data in its volumes",
    )


@pytest.mark.parametrize("is_stopped", [False, True])
@pytest.mark.parametrize(("ledger", "name"), [("indy", "beta"), ("substrate", "beta")])
def test_removing_too_many_voters_names_the_stop(ledger, name, is_stopped):
    model = sample_networks.deploy_in_turn((ledger,))
    if is_stopped:
        model.stop(sample_networks.make_network(ledger))
    smaller = sample_networks.make_network(ledger, members=("alpha", "gamma"))
    assert list_refused(model.propose(smaller, allowed=(name,))) == [("quorum-lost", "quorum")]


@pytest.mark.parametrize("is_stopped", [False, True])
def test_removing_a_notary_names_the_states_that_it_strands(is_stopped):
    network = make_network("corda", {"alpha": {"notaries": 2, "nodes": 1}})
    model = deploy(network)
    if is_stopped:
        model.stop(network)
    refusals = model.propose(make_network("corda", {"alpha": {"notaries": 1, "nodes": 1}})).refusals
    (effect,) = (one.effect for one in refusals if one.effect.code == "quorum-lost")
    assert (effect.name, effect.reason) == (
        "quorum",
        f"without alpha/{effect.subject}, its notarization would stop permanently: states assigned to this notary become "
        "unusable; move them to another notary (NotaryChangeFlow) first",
    )
