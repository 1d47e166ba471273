"""An organization can write if its applications' own route works, whatever other routes would."""

from dataclasses import replace

import pytest

from bevel_tui.diagnosis.causes.affected_stages import list_link_stages
from bevel_tui.diagnosis.diagnose import diagnose
from bevel_tui.diagnosis.health.evaluate import evaluate_health
from bevel_tui.diagnosis.health.rejection_causes import select_mismatches
from bevel_tui.records.checks import CheckResult
from bevel_tui.records.client_trials import NO_RESPONSE, NOT_WRITER, TIMED_OUT, UNEXPLAINED
from bevel_tui.records.snapshot import ChangedObject, ProcessQueryResult
from tests.diagnosis.ledger_snapshots import (
    BESU,
    HEALTHY,
    NOW,
    TWO_CLUSTER_FABRIC,
    besu_pages,
    describe_network,
    fabric_pages,
    per_cluster,
    read_line,
    take_snapshot,
)
from tests.diagnosis.request_counters import add_request_counts, list_roots, write_calls
from tests.diagnosis.write_trials import CALL, WALLET, add_write_trials

THREE_COMPANIES = ("fabric", ("maker", "east", 3, 1), ("carrier", "west", 0, 1), ("bank", "north", 0, 1))
CONNECTED = fabric_pages(per_cluster(2, 2, 2), per_cluster(3))
DENIAL = (
    "2027-01-15 07:59:{second} UTC 0a31 WARN [endorser] Validate -> access denied: identity is not valid channel=allchannel "
    f'error="The certificate has been revoked" errorVerbose="{"runtime.goexit " * 120}" '
    'identity="(mspid=carrierMSP subject=CN=app@carrier-net,OU=client '
    'issuer=CN=carrier-net serialnumber=4711)"'
)


def observe_companies(**faults):
    return take_snapshot(describe_network(*THREE_COMPANIES), CONNECTED, **faults)


def evaluate(snapshot):
    return evaluate_health(snapshot, snapshot.networks[0])


def reject_endorsements_of_bank():
    pages = (write_calls("Endorse", OK=9), write_calls("Endorse", OK=9, Aborted=3))
    snapshot = add_request_counts(observe_companies(), "bank/peer0", *pages)
    return add_request_counts(snapshot, "maker/peer0", "", write_calls("Endorse", OK=3))


def edit_cluster(snapshot, name, **fields):
    clusters = (replace(one, **fields) if one.cluster == name else one for one in snapshot.clusters)
    return replace(snapshot, clusters=tuple(clusters))


def test_other_endorsers_do_not_make_up_for_the_own_chaincode_server():
    assert read_line(observe_companies(hung=("carrier/cc-assets",))) == ("failed", "yes", "carrier")


@pytest.mark.parametrize(("peer", "blocked"), [("peer0", ("maker",)), ("peer1", ())])
def test_only_the_peer_from_connect_counts(peer, blocked):
    snapshot = take_snapshot(describe_network(*TWO_CLUSTER_FABRIC), HEALTHY, hung=(f"maker/{peer}",))
    assert evaluate(snapshot).blocked == blocked


@pytest.mark.parametrize(
    ("reason", "code"),
    [(NO_RESPONSE, "LEDGER-REQUESTS"), (TIMED_OUT, "LEDGER-REQUESTS"), (NOT_WRITER, "LEDGER-DENIED")],
)
def test_a_refused_call_blocks_its_organization_without_any_traffic(reason, code):
    refusal = replace(CALL, outcome="refused", reason=reason, detail="failed", refusals=2)
    snapshot = add_write_trials(observe_companies(), CALL, carrier=refusal)
    assert read_line(snapshot) == ("failed", "yes", "carrier")
    assert list_roots(snapshot) == [(code, "error")]


def test_a_wallet_call_that_only_fails_at_the_address_blocks_its_organization():
    snapshot = take_snapshot(describe_network(*BESU), besu_pages(per_cluster(5, 5), per_cluster(1, 1)))
    refusal = replace(WALLET, outcome="refused", reason="disabled", request="eth_estimateGas", refusals=2)
    assert read_line(add_write_trials(snapshot, WALLET, fund=refusal)) == ("failed", "yes", "fund")


def test_an_address_that_this_machine_cannot_reach_is_untested_and_no_fault():
    unsent = replace(CALL, outcome="unasked", reason="unreachable", detail="no route")
    snapshot = add_write_trials(observe_companies(), CALL, carrier=unsent)
    assert evaluate(snapshot).untested_clients == {"carrier": "no route"}
    assert (read_line(snapshot), list_roots(snapshot)) == (("ok", "yes", ""), [])


def test_a_call_that_fails_with_an_unfamiliar_error_proves_nothing():
    failed = replace(CALL, outcome="unasked", reason=UNEXPLAINED, detail="too many requests")
    health = evaluate(add_write_trials(observe_companies(), CALL, carrier=failed))
    assert (health.organizations["carrier"].answer, health.has_outage, health.is_proven) == ("unknown", False, False)


def test_an_operator_who_reaches_none_of_its_addresses_has_tested_nothing():
    network = describe_network("fabric", ("maker", "east", 3, 1))
    snapshot = take_snapshot(network, fabric_pages(per_cluster(0), per_cluster(3)))
    timeout = CheckResult(
        id="tcp-connect", cluster="east", target="192.0.2.1:443", status="failed", summary="timeout", code="tcp-timeout"
    )
    health = evaluate(replace(snapshot, checks=(timeout,)))
    assert (health.answer, list(health.untested_clients)) == ("unknown", ["maker"])


def test_without_a_request_to_its_address_no_organization_is_tested():
    assert set(evaluate(observe_companies()).untested_clients) == {"maker", "carrier", "bank"}


def test_an_unreachable_partner_leaves_no_doubt_if_the_others_suffice():
    snapshot = add_write_trials(observe_companies(), CALL)
    reads = [
        ProcessQueryResult(snapshot.networks[0].name, "carrier", "peer0", "peer", state, "", "None/0", partner)
        for partner, state in (("maker", "answers"), ("bank", "silent"))
    ]
    health = evaluate(replace(snapshot, answers=(*snapshot.answers, *reads)))
    assert (health.organizations["carrier"].answer, health.untested_clients) == ("yes", {})


@pytest.mark.parametrize(
    ("field", "blocked"), [("template.spec.containers[assets].image", ("bank",)), ("template.metadata.labels.team", ())]
)
def test_another_image_confirms_that_the_rejected_endorsements_are_a_fault(field, blocked):
    change = ChangedObject("Deployment", "bank-net", "cc-assets", "cc-assets", 1, (field,))
    snapshot = edit_cluster(reject_endorsements_of_bank(), "north", changed=(change,))
    assert evaluate(snapshot).blocked == blocked
    assert evaluate(snapshot).organizations["maker"].answer == "yes"


@pytest.mark.parametrize(
    ("times", "blocked"),
    [(("59:50", "59:51", "59:52"), ("bank",)), (("59:52",), ()), (("50:50", "50:51", "50:52"), ())],
    ids=["repeated", "once", "long ago"],
)
def test_differing_results_confirm_that_the_rejected_endorsements_are_a_fault(times, blocked):
    lines = [
        f"2027-01-15 07:{time}.000 UTC 18fe WARN [gateway] ProposalResponsePayloads do not match." for time in times
    ]
    snapshot = add_write_trials(
        reject_endorsements_of_bank(), CALL, bank=replace(CALL, log=select_mismatches(lines, NOW))
    )
    health = evaluate(snapshot)
    assert health.blocked == blocked
    (link,) = health.broken_links
    assert bool(list_link_stages(link)) != bool(blocked)


@pytest.mark.parametrize(("count", "expected"), [(1, []), (3, [("FAB-IDENTITY", "warning")])])
def test_a_warning_names_the_identity_that_a_peer_keeps_rejecting(count, expected):
    log = tuple(DENIAL.format(second=f"5{number}.000") for number in range(count))
    snapshot = observe_companies()
    for pod in snapshot.cluster("west").objects["Pod"]:
        pod["status"]["containerStatuses"] = [{"name": "peer0", "ready": True, "restartCount": 0}]
    snapshot = edit_cluster(snapshot, "west", logs={"carrier-net/fabric-peernode-peer0-0/peer0": log})
    assert (read_line(snapshot), list_roots(snapshot)) == (("ok", "yes", ""), expected)
    assert all("app@carrier-net" in root.cause for root in diagnose(snapshot).roots)
