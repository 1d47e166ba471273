"""The lines that show a renewal's progress, and what the user is told to do afterwards."""

import functools
from datetime import UTC, datetime

import pytest

from bevel_tui.network.ownership import seen_by
from bevel_tui.records.renewal import Renewal
from bevel_tui.renewal.progress_text import describe_renewal, list_next_steps, list_renewal_pauses
from tests.clusters.exchange.memory_consortium import SHARED_FOLDER, add_consortium
from tests.platforms.fabric.partners import make_entry
from tests.renewal.memory_ledger import build_network, describe_fabric, load_network

ENDS = datetime(2031, 3, 1, tzinfo=UTC).timestamp()
UPDATE = "Next, update the releases that contain the old CA certificate: bevel-tui deploy trade"
PUBLISH = "Next, publish the new certificates to the other operators: bevel-tui deploy trade"
SEND_CA = "Next, send the new CA certificate to the other operators: bevel-tui handoff export --help"
SEND = "Next, send the new certificates to the other operators: bevel-tui handoff export --help"


def report(path, role, state="renewed", **fields):
    organization, name = path.split("/")
    place = {"cluster": "east", "organization": organization, "name": name}
    return Renewal(**place, role=role, state=state, **{"ends": ENDS} | fields)


@pytest.mark.parametrize(
    ("renewal", "label", "style", "text"),
    [
        (report("beta/peer0", "peer"), "renewed", "green", "peer peer0  its certificates expire on 2031-03-01"),
        (report("beta/ca", "ca", "due", text="why"), "due", "", "CA ca  its certificates expire on 2031-03-01: why"),
        (
            report("beta/peer0", "peer", "enrolled"), "enrolled", "",
            "peer peer0  its Secrets contain new certificates; the node is restarting",
        ),
        (report("beta/ca", "ca", "enrolled"), "issued", "", "CA ca  its Secret has a new certificate, valid until 2031-03-01"),
        (report("beta/tls", "tls", "enrolled"), "issued", "", "Secret tls  it contains a new certificate, valid until 2031-03-01"),
        (report("beta/beta", "node", "left", ends=0, text="no response"), "not checked", "yellow", "no response"),
    ],
    ids=["renewed", "with a reason", "a node is enrolled", "a CA is issued", "a Secret is issued", "not checked"],
)  # fmt: skip
def test_a_line_has_the_state_the_place_and_an_explanation(renewal, label, style, text):
    assert describe_renewal(renewal) == ((label.ljust(12), style), (f"east, beta: {text}", ""))


def test_only_the_restart_of_a_node_without_a_spare_pauses_a_service():
    network = load_network("fabric")
    assert list_renewal_pauses(network, [report("beta/peer0", "peer"), report("gamma/clerk", "user")]) == ()
    assert list_renewal_pauses(network, [report("gamma/peer0", "peer")]) == (
        "endorsement on channel orders pauses while gamma/peer0 restarts",
        "gamma's access to the ledger pauses while gamma/peer0 restarts",
    )


CA = report("alpha/alpha-ca", "ca")
ORDERER = report("alpha/orderer1", "orderer")
#: Corda's other organizations trust the network map by its certificate, but not the founder's notary.
SHARED = report("alpha/nms-tls-certs", "tls")
PRIVATE = report("alpha/notary-alpha-1-tls-certs", "tls")


@pytest.mark.parametrize(
    ("platform", "operators", "renewed", "expected"),
    [
        pytest.param("fabric", "one", [ORDERER, CA], [UPDATE], id="a CA of the only operator"),
        pytest.param("fabric", "several", [CA], [UPDATE, SEND_CA], id="a CA that others trust"),
        pytest.param("fabric", "exchange", [CA], [UPDATE], id="the update also publishes the CA"),
        pytest.param("fabric", "several", [ORDERER], [], id="a node"),
        pytest.param("corda", "one", [SHARED], [], id="a Secret whose copies were replaced"),
        pytest.param("corda", "several", [PRIVATE, SHARED], [SEND], id="a Secret that others trust"),
        pytest.param("corda", "several", [PRIVATE], [], id="a Secret that nobody else has"),
        pytest.param("corda", "several", [report("alpha/nms-tls-certs", "node")], [], id="a pod with its name"),
        pytest.param("corda", "exchange", [SHARED], [PUBLISH], id="a Secret for the exchange"),
        pytest.param("corda", "exchange", [PRIVATE], [], id="nothing for the exchange"),
        pytest.param("corda", "exchange", [SHARED, CA], [UPDATE], id="one deployment does both"),
    ],
)
def test_the_next_steps_bring_a_new_certificate_to_those_who_trust_it(platform, operators, renewed, expected):
    network = seen_by(load_network(platform), () if operators == "one" else ["alpha"])
    if operators == "exchange":
        network = add_consortium(network, SHARED_FOLDER)
    assert list_next_steps(network, renewed) == expected


def test_a_receiver_has_nothing_to_send_for_a_secret_that_is_named_like_a_shared_one():
    network = seen_by(load_network("corda"), ["beta"])
    assert list_next_steps(network, [report("beta/nms-tls-certs", "tls")]) == []


@functools.cache
def load_network_with_partner():
    document = describe_fabric()
    document["platform"]["external_organizations"] = [make_entry()]
    document["platform"]["channels"][0]["participants"].append("bank")
    return build_network(document)


def test_partners_only_need_the_new_ca_of_an_organization_with_orderers():
    network = load_network_with_partner()
    assert list_next_steps(network, [ORDERER, report("beta/beta-ca", "ca")]) == [UPDATE]
    assert list_next_steps(network, [CA]) == [
        UPDATE,
        "Next, send alpha's new CA certificate to bank; `bevel-tui connect trade --force` writes it to "
        "trade-connection/partners.",
    ]
