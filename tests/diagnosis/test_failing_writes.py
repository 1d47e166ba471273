"""Why one organization's requests fail on real nodes: the network, a revoked user, or only the client."""

import time
from dataclasses import replace
from pathlib import Path

import pytest

from bevel_tui.diagnosis.causes.outdated_log_lines import find_outdated_lines
from bevel_tui.diagnosis.diagnose import diagnose
from bevel_tui.diagnosis.health.evaluate import evaluate_health
from bevel_tui.diagnosis.messages.failed_connections import classify_connection_error
from bevel_tui.diagnosis.snapshot_file import load
from bevel_tui.records.errors import describe_exception
from bevel_tui.views.exit_codes import choose_diagnose_exit_code

REVOKED_SERIAL = "29dceb9fedfa8e7817659df7a4c4d6e89c7ff518"
GATEWAY_LOG = "ingress-controller/haproxy-ingress-mfdrh/haproxy-ingress"


def load_real(name):
    return load(Path(__file__).parent / "real" / f"{name}.json.gz")


def change_west(snapshot, **changes):
    clusters = (replace(one, **changes) if one.cluster == "west" else one for one in snapshot.clusters)
    return replace(snapshot, clusters=tuple(clusters))


def set_serial(snapshot, serial):
    certificates = (replace(one, serial=serial) for one in snapshot.cluster("west").certificates)
    return change_west(snapshot, certificates=tuple(certificates))


def write_line(snapshot, age, message):
    moment = time.strftime("%Y-%m-%d %H:%M:%S", time.gmtime(snapshot.cluster("west").now - age))
    return f"{moment}.000 UTC 0dc2 WARN [gateway] func1 -> {message}"


@pytest.mark.parametrize("is_idle", [False, True])
def test_a_revoked_user_is_named_with_or_without_traffic(is_idle):
    snapshot = load_real("fabric-revoked-user")
    if is_idle:
        snapshot = change_west(set_serial(snapshot, REVOKED_SERIAL), logs={})
        snapshot = replace(snapshot, answers=tuple(replace(one, requests=()) for one in snapshot.answers))
    (root,) = diagnose(snapshot).roots
    assert (root.code, root.severity) == ("LEDGER-SETTING", "error")
    assert root.command == "bevel-tui renew trade --new-key carrier/app"


@pytest.mark.parametrize(("is_changed", "code"), [(True, 7), (False, 0)])
def test_a_changed_node_that_has_accepted_nothing_blocks_its_organization(is_changed, code):
    snapshot = load_real("besu-account-allowlist")
    snapshot = snapshot if is_changed else change_west(snapshot, changed=())
    assert choose_diagnose_exit_code(snapshot, diagnose(snapshot)) == code


def test_a_copied_key_only_costs_the_vote_of_the_node_without_peers():
    snapshot = load_real("besu-copied-key")
    health = evaluate_health(snapshot, snapshot.networks[0])
    assert health.answer == "yes"
    assert [link.reason for link in health.broken_links] == [
        "bank/validator-2 is using the same key as bank/validator-1"
    ]


def test_a_client_that_keeps_using_a_replaced_key_is_no_error():
    snapshot = set_serial(load_real("fabric-revoked-user"), "1234")
    assert choose_diagnose_exit_code(snapshot, diagnose(snapshot)) == 0


@pytest.mark.parametrize(
    ("message", "age", "code"),
    [
        ("ProposalResponsePayloads do not match. (48 times)", 2, 7),
        ("ProposalResponsePayloads do not match. (48 times)", 200, 0),
        ("ProposalResponsePayloads do not match.", 2, 0),
        ('Endorse call to endorser failed error="chaincode response 500, the asset exists" (48 times)', 2, 0),
    ],
)
def test_rejections_are_an_error_only_if_the_network_causes_them(message, age, code):
    snapshot = load_real("fabric-revoked-user")
    logs = {"carrier-net/fabric-peernode-peer0-0/peer0": (write_line(snapshot, age, message),)}
    answers = tuple(replace(one, configurations=()) for one in snapshot.answers)
    snapshot = replace(change_west(snapshot, logs=logs), answers=answers)
    assert choose_diagnose_exit_code(snapshot, diagnose(snapshot)) == code


@pytest.mark.parametrize(
    "error",
    [
        'failed to do connect handshake, response: "HTTP/1.1 504 Gateway Timeout"',
        "dial tcp: socket: operation not permitted",
        "error reading server preface: http2: frame too large",
    ],
)
def test_an_unclassified_error_is_quoted(error):
    assert classify_connection_error(error) == "answer"
    snapshot = load_real("fabric-proxy-403")
    answers = tuple(replace(one, detail=error) if one.state == "silent" else one for one in snapshot.answers)
    (root,) = diagnose(replace(snapshot, answers=answers)).roots
    assert root.cause.startswith(f"Requests from the peers of bank to those of carrier are failing: {error}.")


def test_an_exception_without_a_message_is_not_called_a_timeout():
    assert describe_exception(ConnectionResetError()) == "ConnectionResetError"
    assert describe_exception(TimeoutError()) == "timeout"


@pytest.mark.parametrize(
    ("subject", "age", "is_outdated"),
    [
        ("besu-node-validator-shop-1.shop-bes", 600, True),
        ("validator-shop-1ws.west.example.test", 600, True),
        ("besu-node-validator-shop-1.shop-bes", 5, False),
        ("besu-node-validator-shop-12.shop-bes", 600, False),
    ],
)
def test_a_line_from_before_its_subject_was_ready_is_outdated(subject, age, is_outdated):
    snapshot = load_real("besu-leaked-subscriptions")
    snapshot = change_west(snapshot, logs={GATEWAY_LOG: (write_line(snapshot, age, f"cannot reach {subject}"),)})
    assert bool(find_outdated_lines(snapshot, snapshot.cluster("west"))) == is_outdated


def test_an_outdated_line_is_not_offered_as_an_explanation():
    snapshot = load_real("besu-leaked-subscriptions")
    logs = {key: log for key, log in snapshot.cluster("west").logs.items() if key != GATEWAY_LOG}
    assert diagnose(snapshot).roots[0].cause == diagnose(change_west(snapshot, logs=logs)).roots[0].cause
