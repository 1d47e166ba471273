"""The order in which a renewal restarts Fabric's nodes, what it checks after each, and what it undoes after a failure."""

import asyncio

import pytest

from bevel_tui.clusters.nodes.node_stops import StopReport
from bevel_tui.clusters.operation import StopSignal
from bevel_tui.plan.observed.organization_certificates import read_expiry
from bevel_tui.platforms.common.certificates.enrolment_records import compute_fingerprint, parse_certificate
from bevel_tui.records.errors import Code
from bevel_tui.records.labels import RENEWING
from tests.renewal.memory_ledger import POD_ADDRESS, FabricLedger

pytestmark = pytest.mark.looptime

UNHEALTHY = "Some of {}'s nodes are unhealthy, so bevel-tui will not change any more nodes."


@pytest.fixture
def ledger(monkeypatch):
    return FabricLedger().attach(monkeypatch)


def list_restarts(ledger):
    """Return the restarted nodes, without the prefixes of their StatefulSets."""
    paths = (event.split()[1] for event in ledger.list_events("restart"))
    return [f"{path.partition('/')[0]}/{path.rpartition('-')[2]}" for path in paths]


def read_node(ledger, path):
    return ledger.read(f"{path}-msp"), ledger.read(f"{path}-tls")


async def test_a_peer_restarts_in_its_turn_and_keeps_its_old_certificates_until_it_is_checked(ledger):
    ledger.issue("beta", peer1=10)
    old, sibling = read_node(ledger, "beta/peer1"), read_node(ledger, "beta/peer0")

    assert await ledger.execute() == (["enrolled beta/peer1", "renewed beta/peer1"], None)
    assert ledger.journal == [
        "enrol beta/peer1",
        "turn beta/peer1",
        "mark beta/peer1",
        "restart beta/fabric-peernode-peer1",
        "check beta/peer1",
        "unmark beta/peer1",
        "end beta/peer1",
        "return beta/peer1",
    ]
    for before, after, key in zip(old, read_node(ledger, "beta/peer1"), ("signcerts", "servercrt"), strict=True):
        assert after == before | {key: after[key]}
        assert read_expiry(after[key]) > read_expiry(before[key])
        assert parse_certificate(after[key]).public_key() == parse_certificate(before[key]).public_key()
    assert read_node(ledger, "beta/peer0") == sibling


async def test_a_peer_is_checked_by_name_and_must_present_its_new_certificate(ledger):
    ledger.issue("beta", peer1=10)
    await ledger.execute()
    fingerprint = compute_fingerprint(ledger.read("beta/peer1-tls")["servercrt"])
    assert ledger.arguments["renewal"][1:] == [[f"node peer1 peer1.beta-net 7051 {fingerprint} -"]]


async def test_a_node_without_a_tls_secret_may_present_any_certificate(ledger):
    ledger.issue("beta", peer1=10)
    ledger.remove("Secret", "beta/peer1-tls")
    await ledger.execute()
    assert ledger.arguments["renewal"][1:] == [["node peer1 peer1.beta-net 7051 - -"]]


async def test_all_orderers_are_checked_at_their_pods_before_and_after_the_restart_of_one(ledger):
    ledger.issue("alpha", orderer2=10)
    await ledger.execute()

    def expect(name, fingerprint="-"):
        return f"node {name} {name}.alpha-net 7050 {fingerprint} channels {POD_ADDRESS}"

    renewed = expect("orderer2", compute_fingerprint(ledger.read("alpha/orderer2-tls")["servercrt"]))
    assert ledger.arguments["renewal"][1:] == [
        [expect("orderer1"), expect("orderer2"), expect("orderer3")],
        [renewed, expect("orderer1"), expect("orderer3")],
    ]


async def test_a_peer_is_checked_alone_although_its_organization_has_orderers(ledger):
    ledger.issue("beta", peer1=10)
    for secret in ("msp", "tls"):
        ledger.write(f"beta/orderer1-{secret}", ledger.read(f"alpha/orderer1-{secret}"))
    await ledger.execute()
    assert ledger.list_events("check") == ["check beta/peer1"]


async def test_no_node_is_touched_for_a_user(ledger):
    ledger.issue("beta", clerk=10)
    await ledger.execute()
    assert ledger.journal == ["enrol beta/clerk"]


async def test_an_interrupted_node_comes_first_and_the_leader_last(ledger):
    ledger.issue("alpha", orderer1=10, orderer2=10)
    ledger.interrupt("alpha/orderer3")
    ledger.leaders = {"alpha/orderer1"}

    _, error = await ledger.execute()
    assert (error, list_restarts(ledger)) == (None, ["alpha/orderer3", "alpha/orderer2", "alpha/orderer1"])
    # the interrupted orderer may not work yet, so it is not among those that must work at the start
    assert ledger.list_events("check")[0] == "check alpha/orderer1,orderer2"
    assert ledger.list_kept_certificates() == []


async def test_nodes_that_are_down_come_first_and_count_again_once_they_work(ledger):
    ledger.issue("alpha", orderer1=10, orderer2=10)
    ledger.states = {"alpha/orderer2": "down", "alpha/orderer3": "down"}

    await ledger.execute()
    assert ledger.list_events("restart", "check", "mark") == [
        "restart alpha/fabric-orderernode-orderer2",
        "check alpha/orderer2,orderer1",
        "check alpha/orderer1,orderer2",
        "mark alpha/orderer1",
        "restart alpha/fabric-orderernode-orderer1",
        "check alpha/orderer1,orderer2",
    ]


async def test_no_job_checks_the_orderers_first_if_none_is_expected_to_work(ledger):
    ledger.interrupt("alpha/orderer1")
    ledger.states = {"alpha/orderer2": "down", "alpha/orderer3": "down"}
    await ledger.execute()
    assert ledger.list_events("check", "enrol") == ["check alpha/orderer1"]
    assert len(ledger.arguments["renewal"]) == 1


async def test_an_unhealthy_orderer_keeps_the_others_from_restarting(ledger):
    ledger.issue("alpha", orderer1=10)
    ledger.faults = {"alpha/orderer3": "no-consenter"}

    reports, error = await ledger.execute()
    assert (reports, list_restarts(ledger)) == ([], [])
    assert (error.code, error.message) == (Code.STEP_FAILED, UNHEALTHY.format("alpha"))
    assert error.details == (
        "orderer3: it is not an active consenter in all its channels (orders: follower, onboarding)",
    )


async def test_waits_are_reported_at_once_and_remarks_with_the_restart(ledger):
    ledger.issue("gamma", peer0=10)
    ledger.stop_reports["gamma/peer0"] = [
        StopReport("waits", "It waits."),
        StopReport("assumes", "It assumes."),
        StopReport("pauses", "It pauses."),
    ]
    reports, _ = await ledger.execute()
    assert reports == [
        "due gamma/peer0: It waits.",
        "enrolled gamma/peer0: It assumes. It pauses.",
        "renewed gamma/peer0",
    ]


async def test_only_a_node_whose_pause_the_user_has_accepted_skips_the_stop_rule(ledger):
    ledger.issue("beta", peer0=10, peer1=10)
    ledger.select("beta")
    _, error = await ledger.execute(unguarded_ids={"west/beta-net/peer0"})
    assert (error, list_restarts(ledger)) == (None, ["beta/peer0", "beta/peer1"])
    assert ledger.list_events("turn", "end", "return") == ["turn beta/peer1", "end beta/peer1", "return beta/peer1"]


async def test_a_node_that_the_preset_no_longer_lists_has_no_turn_to_wait_for(ledger):
    ledger.issue("beta", peer1=10)
    ledger.select("beta")
    beta = ledger.network.organizations[1]
    shrunk = beta.model_copy(update={"fabric": beta.fabric.model_copy(update={"peers": 1})})
    organizations = tuple(shrunk if one is beta else one for one in ledger.network.organizations)
    ledger.network = ledger.network.model_copy(update={"organizations": organizations})

    await ledger.execute()
    assert ledger.journal == ["enrol beta/peer1", "restart beta/fabric-peernode-peer1", "check beta/peer1"]


async def test_a_node_that_fails_with_its_new_certificates_gets_the_old_ones_back_and_ends_the_run(ledger):
    ledger.issue("beta", peer0=10, peer1=10)
    old = read_node(ledger, "beta/peer0")
    ledger.new_faults = {"beta/peer0": "silent"}

    reports, error = await ledger.execute()
    assert reports == ["enrolled beta/peer0", f"restored beta/peer0: {UNHEALTHY.format('beta')}"]
    assert error.details == ("peer0: it is not responding",)
    assert (read_node(ledger, "beta/peer0"), list_restarts(ledger)) == (old, ["beta/peer0", "beta/peer0"])
    assert (ledger.list_events("end", "return"), ledger.list_marks()) == (["end beta/peer0"], {})


async def test_a_resumed_node_gets_the_certificates_from_before_the_first_run_back(ledger):
    old = read_node(ledger, "beta/peer0")
    ledger.interrupt("beta/peer0")
    ledger.new_faults = {"beta/peer0": "silent"}
    await ledger.execute()
    assert read_node(ledger, "beta/peer0") == old


@pytest.mark.parametrize("is_resumed", [False, True])
async def test_certificates_are_not_restored_if_one_of_them_has_expired(ledger, is_resumed):
    valid = ledger.read("beta/peer0-msp")
    ledger.issue("beta", peer0=-1)
    ledger.write("beta/peer0-msp", valid)
    expired = ledger.read("beta/peer0-tls")
    if is_resumed:
        ledger.interrupt("beta/peer0")
    ledger.new_faults = {"beta/peer0": "silent"}

    reports, error = await ledger.execute()
    assert (reports, error.code, list_restarts(ledger)) == (["enrolled beta/peer0"], Code.STEP_FAILED, ["beta/peer0"])
    assert ledger.read("beta/peer0-tls")["servercrt"] != expired["servercrt"]
    assert ledger.list_kept_certificates() == ["beta/peer0-msp", "beta/peer0-tls"]


@pytest.mark.parametrize(
    ("states", "seconds"),
    [({}, 600), ({"beta/peer0": "down"}, 90), ({"gamma/peer0": "down"}, 600)],
    ids=["working", "down", "its namesake is down"],
)
async def test_a_node_that_was_down_gets_less_time_to_start(ledger, states, seconds):
    ledger.issue("beta", peer0=10)
    ledger.states = states
    ledger.failed_starts["beta/fabric-peernode-peer0"] = 1
    _, error = await ledger.execute()
    assert error.message == f"fabric-peernode-peer0 in cluster west was not ready within {seconds} s."


async def test_a_node_that_stays_down_does_not_keep_the_working_ones_from_being_renewed(ledger):
    ledger.issue("beta", peer0=10, peer1=10)
    ledger.states = {"beta/peer1": "down"}
    ledger.new_faults = {"beta/peer1": "silent"}

    reports, error = await ledger.execute()
    states = [line.partition(":")[0] for line in reports]
    assert states == ["enrolled beta/peer1", "restored beta/peer1", "enrolled beta/peer0", "renewed beta/peer0"]
    assert error.details == ("peer1: it is not responding",)


def break_by_renewal(ledger, organization):
    ledger.edit("Secret", f"{organization}/sh.helm.release.v1.peer0.v1", {"metadata": {"labels": {RENEWING: "1"}}})
    ledger.set_ready(f"{organization}/fabric-peernode-peer0", False)
    ledger.states = {f"{organization}/peer0": "down"}


async def test_a_node_that_an_earlier_renewal_has_broken_is_reported_before_any_wait_for_a_turn(ledger):
    ledger.issue("beta", peer1=10)
    break_by_renewal(ledger, "gamma")
    _, error = await ledger.execute()
    assert error.message == "gamma/peer0 has not worked since a renewal restarted it, so no other node is restarted."
    assert ledger.journal == ["enrol beta/peer1"]


async def test_such_a_node_does_not_fail_a_run_that_only_restarts_nodes_that_are_down(ledger):
    ledger.issue("beta", peer1=10)
    break_by_renewal(ledger, "gamma")
    ledger.states["beta/peer1"] = "down"
    assert await ledger.execute() == (["enrolled beta/peer1", "renewed beta/peer1"], None)


async def test_a_lost_lease_ends_the_run_after_the_current_node(ledger):
    ledger.issue("beta", peer0=10, peer1=10)
    ledger.failed_starts["beta/fabric-peernode-peer0"] = 1
    stop_signal = StopSignal()
    loop = asyncio.get_running_loop()
    loop.call_later(10, stop_signal.record_lost_lease, "The Lease is lost.")
    loop.call_later(20, ledger.set_ready, "beta/fabric-peernode-peer0", True)

    reports, error = await ledger.execute(stop_signal=stop_signal)
    assert (reports, error.code) == (["enrolled beta/peer0", "renewed beta/peer0"], Code.LEASE_HELD)


async def test_a_pod_that_may_not_be_deleted_fails_its_node_with_the_reason(ledger):
    ledger.issue("beta", peer0=10)
    ledger.clusters["west"].forbidden.add(("delete", "Pod"))
    _, error = await ledger.execute()
    assert error.message == "Pod beta-net/fabric-peernode-peer0-0 cannot be replaced: you may not delete this Pod"
    assert ledger.list_kept_certificates() == []
