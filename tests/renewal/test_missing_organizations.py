"""What a renewal does about organizations whose clusters don't respond, or whose nodes are cut off."""

import time

import pytest

from bevel_tui.network.ledger.services import list_services
from bevel_tui.network.ownership import managed_organizations, seen_by
from bevel_tui.records.errors import BevelError, Code
from bevel_tui.records.renewal import Renewal
from bevel_tui.renewal.decide.decide_renewal import RenewalProposal
from bevel_tui.renewal.missing_organizations import (
    approve_restarts,
    list_leaderless_names,
    list_unread,
    require_all_clusters,
    require_present_users,
    select_present,
)
from tests.laws.sample_networks import make_network
from tests.renewal.memory_ledger import MemoryLedger, build_network, describe_fabric, load_network

SILENCE = BevelError(Code.CLUSTER_UNREACHABLE, "It does not respond.", remedy="Check the VPN.")


def see_fabric(*names):
    return seen_by(load_network("fabric"), names)


@pytest.mark.parametrize(
    ("selected", "silent", "present", "unread"),
    [
        ((), (), ("alpha", "beta", "gamma"), ()),
        ((), ("west",), ("alpha",), ("beta", "gamma")),
        (("alpha", "beta"), ("east",), ("beta",), ("alpha",)),
        (("alpha", "beta"), ("west",), ("alpha",), ("beta",)),
    ],
)
def test_the_managed_organizations_are_either_present_or_reported_as_unread(selected, silent, present, unread):
    network = see_fabric(*selected)
    assert managed_organizations(select_present(network, silent)) == present
    assert list(list_unread(network, silent)) == [
        Renewal(
            state="left", cluster=silent[0], organization=name, name=name, role="node", ends=0,
            text=f"cluster {silent[0]} does not respond",
        )
        for name in unread
    ]  # fmt: skip


def test_a_silent_cluster_fails_the_command_with_its_own_error_and_remedy():
    require_all_clusters(see_fabric(), {})
    with pytest.raises(BevelError) as failure:
        require_all_clusters(see_fabric(), {"west": SILENCE})
    error = failure.value
    assert (
        error.message
        == "The certificates of beta and gamma were not checked or renewed. The others need no further renewal."
    )
    assert (error.code, error.details, error.remedy) == (SILENCE.code, (SILENCE.message,), SILENCE.remedy)


@pytest.mark.parametrize(
    ("selected", "silent", "name", "owner"),
    [
        pytest.param((), "west", "clerk", "beta", id="a bare name"),
        pytest.param((), "west", "gamma/clerk", "gamma", id="a full name"),
        pytest.param((), "west", "auditor", None, id="another name"),
        pytest.param((), "east", "clerk", None, id="another cluster"),
        pytest.param(("alpha",), "west", "clerk", None, id="another operator's user"),
    ],
)
def test_keys_are_not_replaced_if_the_name_may_mean_a_user_in_a_silent_cluster(selected, silent, name, owner):
    message = None
    try:
        require_present_users(see_fabric(*selected), {silent: SILENCE}, [name])
    except BevelError as error:
        message = error.message
    assert message == (owner and f"Only the CA of {owner} can replace the keys of {owner}/clerk. Nothing was changed.")


def test_a_ledger_without_users_has_none_in_a_silent_cluster():
    assert require_present_users(load_network("besu"), {"west": SILENCE}, ["clerk"]) is None


#: In the sample network, alpha has an orderer and the only peer, beta has three orderers, and gamma has one.
BETAS_ORDERERS = ("beta/orderer-beta-1", "beta/orderer-beta-2", "beta/orderer-beta-3")
GAMMAS_ORDERER = "gamma/orderer-gamma-1"


@pytest.mark.parametrize(
    ("states", "restarting", "expected"),
    [
        pytest.param({}, (), set(), id="all work"),
        pytest.param({GAMMAS_ORDERER: "stalled"}, (GAMMAS_ORDERER,), {"gamma"}, id="the only voter is stalled"),
        pytest.param({BETAS_ORDERERS[0]: "stalled"}, (), set(), id="another own voter works"),
        pytest.param({"alpha/peer0": "stalled"}, (), set(), id="a peer is no voter"),
        pytest.param({GAMMAS_ORDERER: "down"}, (), set(), id="no voter runs"),
        pytest.param(
            dict(zip(BETAS_ORDERERS, ("stalled", "down", "down"), strict=True)), (), {"beta"}, id="the others are down"
        ),
        pytest.param(
            {GAMMAS_ORDERER: "stalled", BETAS_ORDERERS[0]: "down"}, BETAS_ORDERERS[:1], set(),
            id="the renewal may bring a voter back",
        ),
    ],
)  # fmt: skip
def test_an_organization_is_leaderless_if_all_its_running_voters_are_stalled(states, restarting, expected):
    services = list_services(make_network("fabric"))
    nodes = {str(node): node for service in services for node in service.quorum.list_nodes()}
    by_service = {
        service: {node: states.get(str(node), "working") for node in service.quorum.list_nodes()}
        for service in services
    }
    assert states.keys() <= nodes.keys()
    assert list_leaderless_names(by_service, {nodes[name].id for name in restarting}) == expected


NOW = time.time()
ORDERERS = ("alpha/orderer1", "alpha/orderer2", "alpha/orderer3")
CUT_OFF_BETA = {"beta/peer0": "cut-off", "beta/peer1": "cut-off"}
LEADERLESS = dict.fromkeys(ORDERERS, "stalled")
STALLED = "This change needs an organization whose nodes are not working. Nothing was changed."


def report(path, ends=NOW + 1, state="due"):
    organization, name = path.split("/")
    role = name.rstrip("0123456789").replace("clerk", "user")
    return Renewal(state=state, cluster="any", organization=organization, name=name, role=role, ends=ends)


async def approve(ledger, reports, restarting_ids, allowed=()):
    """Return the unguarded nodes, or the refusal's message and reasons."""
    proposal = RenewalProposal(ledger.network, ledger.steps, unrenewable=tuple(reports))
    try:
        return await approve_restarts(proposal, ledger.connections, restarting_ids, allowed, NOW)
    except BevelError as error:
        return error.message, *error.details


def stall(name, reason):
    return STALLED, f"the run would have to wait for {name}, but {reason}"


@pytest.mark.parametrize(
    ("states", "reports", "expected"),
    [
        pytest.param({}, [report("beta/peer0")], frozenset(), id="all work"),
        pytest.param(CUT_OFF_BETA, [report("beta/peer0")], stall("beta", "its nodes are cut off from the others"), id="cut off"),
        pytest.param(CUT_OFF_BETA, [report("beta/clerk")], frozenset(), id="cut off, but no node is due"),
        pytest.param(CUT_OFF_BETA, [report("beta/peer0", state="left")], frozenset(), id="cut off, and not renewed"),
        pytest.param(CUT_OFF_BETA, [report("alpha/orderer1")], frozenset(), id="another organization is cut off"),
        pytest.param(CUT_OFF_BETA, [report("beta/peer0", NOW), report("beta/peer1")], frozenset(), id="cut off by an expiry"),
        pytest.param(LEADERLESS, [report("alpha/orderer1")], stall("alpha", "its orderers have no leader"), id="leaderless"),
        pytest.param(LEADERLESS, [report("alpha/orderer1", NOW)], frozenset(), id="leaderless after an expiry"),
    ],
)  # fmt: skip
async def test_a_renewal_that_would_wait_in_vain_is_refused(monkeypatch, states, reports, expected):
    ledger = MemoryLedger("fabric").attach(monkeypatch)
    ledger.states = states
    assert await approve(ledger, reports, {"east/alpha-net/orderer1"}) == expected


async def test_nodes_are_not_judged_if_none_restarts_or_all_share_a_cluster(monkeypatch):
    ledger = MemoryLedger("fabric").attach(monkeypatch)
    ledger.states = CUT_OFF_BETA
    assert await approve(ledger, [report("beta/peer0")], ()) == frozenset()

    ledger.network = ledger.network.model_copy(update={"clusters": ledger.network.clusters[1:]})
    assert await approve(ledger, [report("beta/peer0")], {"west/beta-net/peer0"}) == frozenset()


@pytest.mark.parametrize(
    ("selected", "state", "allowed", "expected"),
    [
        pytest.param(("alpha", "beta"), "down", (), "refused", id="an absent organization"),
        pytest.param((), "cut-off", (), "refused", id="a cut-off organization"),
        pytest.param((), "cut-off", ("ledger-pause",), "unguarded", id="with consent"),
        pytest.param((), "down", (), "guarded", id="a present organization may come back"),
    ],
)
async def test_a_restart_without_a_spare_node_needs_consent(monkeypatch, selected, state, allowed, expected):
    ledger = MemoryLedger("fabric").attach(monkeypatch)
    ledger.network = seen_by(build_network(describe_three_voters()), selected)
    ledger.states = {GAMMAS_ORDERER: state}
    restarting_ids = frozenset({"east/alpha-net/orderer1"})

    results = {
        "refused": (
            "The ledger cannot spare the nodes that would restart. Nothing was changed.",
            "without gamma, channel orders pauses while alpha/orderer1 restarts",
        ),
        "unguarded": restarting_ids,
        "guarded": frozenset(),
    }
    assert await approve(ledger, [report("alpha/orderer1")], restarting_ids, allowed) == results[expected]


def describe_three_voters():
    document = describe_fabric()
    for organization in document["organizations"]:
        organization["fabric"]["orderers"] = 1
    return document
