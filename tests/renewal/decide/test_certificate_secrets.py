"""Which self-signed certificates are due on ledgers without a CA, and which ones the user has to replace."""

import pytest

from bevel_tui.plan.observed.organization_certificates import read_expiry
from bevel_tui.platforms.common.certificates.enrolment_records import BEFORE
from bevel_tui.platforms.corda.certificates import NOT_RENEWED as CORDA_REASONS
from bevel_tui.platforms.ethereum.certificates import NOT_RENEWED as BESU_REASONS
from bevel_tui.records.renewal import Renewal
from bevel_tui.renewal.decide.certificate_secrets import find_due_secrets
from bevel_tui.sandbox.ledger_certificates import self_signed
from tests.laws.cluster_model import ClusterModel
from tests.laws.sample_networks import make_network
from tests.renewal.memory_ledger import (
    DAY,
    MONTH,
    MemoryLedger,
    load_network,
    make_corda_pair,
    make_database_values,
    make_tessera_pair,
)

MANAGERS = ["member-alpha-1.east.example.test", "member-alpha-2.east.example.test"]
SUPPLIED = "bevel-tui did not generate it, so you have to replace it yourself"


def make_own_pair(days):
    certificate, key = self_signed("gateway", days=days)
    return {"tls.crt": certificate, "tls.key": key}


def interrupt(values):
    return values | {"tls.crt" + BEFORE: make_corda_pair()["tls.crt"]}


@pytest.mark.parametrize(
    ("name", "values", "expected"),
    [
        pytest.param("nms-tls-certs", make_corda_pair(29), "due", id="generated and expiring"),
        pytest.param("nms-tls-certs", make_corda_pair(31), None, id="generated and valid"),
        pytest.param("unrelated", make_corda_pair(), None, id="not one of the charts' Secrets"),
        pytest.param("nms-tls-certs", {"tls.crt": make_corda_pair()["tls.crt"]}, None, id="a copy without the key"),
        pytest.param("nms-tls-certs", make_corda_pair() | {"tls.crt": b"text"}, None, id="a key without a certificate"),
        pytest.param("nms-tls-certs", make_own_pair(10), f"left: {SUPPLIED}", id="supplied and expiring"),
        pytest.param("nms-tls-certs", make_own_pair(100), None, id="supplied and valid"),
        pytest.param(
            "nms-tls-certs", interrupt(make_own_pair(100)), "due: resuming an interrupted renewal", id="interrupted"
        ),
        pytest.param("alpha-certs", make_database_values(), "due", id="the chart's database"),
        pytest.param(
            "alpha-certs", {"mongodb.pem": make_database_values()["mongodb.pem"]}, "due", id="a database without its CA"
        ),
        pytest.param(
            "alpha-certs",
            make_database_values(ca_name="Head office"),
            "left: it is not self-signed, so its issuer has to renew it (CN=Head office)",
            id="a database with the company's certificate",
        ),
    ],
)
async def test_a_secret_is_due_if_it_was_generated_and_needs_a_renewal(name, values, expected):
    ledger = MemoryLedger("corda")
    ledger.write(f"alpha/{name}", values)
    lines = [line.replace(f" alpha/{name}", "") for line in await ledger.list_due()]
    assert lines == ([expected] if expected else [])


async def test_the_certificate_that_expires_first_decides_for_its_secret():
    ledger = MemoryLedger("corda")
    trusted = make_corda_pair(100)["tls.crt"]
    ledger.write("alpha/alpha-certs", make_database_values(200) | {"mongoCA.crt": trusted})
    limit = read_expiry(trusted) - 30 * DAY

    assert await ledger.list_due(now=limit) == []
    assert list((await ledger.propose(now=limit + 1)).list_reports()) == [
        Renewal(
            state="due", cluster="east", organization="alpha", name="alpha-certs", role="tls", ends=limit + 30 * DAY
        )
    ]


async def test_only_the_secrets_of_managed_organizations_are_due():
    ledger = MemoryLedger("corda")
    for name in ("alpha", "beta", "gamma"):
        ledger.write(f"{name}/node-tls-certs", make_corda_pair())
    ledger.select("alpha", "gamma")
    assert await ledger.list_due() == ["due alpha/node-tls-certs", "due gamma/node-tls-certs"]


@pytest.mark.parametrize(
    ("values", "expected"),
    [
        pytest.param(make_tessera_pair(MANAGERS, 100), [], id="all names"),
        pytest.param(
            make_tessera_pair(MANAGERS[:1], 100),
            [f"due alpha/tls-tls-certs: it is not valid for {MANAGERS[1]}, so clients reject the server"],
            id="one name is missing",
        ),
        pytest.param(make_own_pair(100), [], id="the names of a supplied certificate are up to the user"),
    ],
)
async def test_a_certificate_that_lacks_the_name_of_a_transaction_manager_is_due(values, expected):
    ledger = MemoryLedger("besu")
    ledger.write("alpha/tls-tls-certs", values)
    assert await ledger.list_due() == expected


async def test_the_first_expiry_among_the_keystores_that_cannot_be_renewed_is_reported():
    ledger = MemoryLedger("corda")
    days = {"nodekeystore.jks": 20, "nmskeystore": 10, "unrelated.jks": 5}
    values = {key: make_corda_pair(left)["tls.crt"] for key, left in days.items()}
    ledger.write("beta/node-beta-1-certs", values)
    end = read_expiry(values["nmskeystore"])

    (report,) = (await ledger.propose()).list_reports()
    assert report == Renewal(
        state="left", cluster="west", organization="beta", name="node-beta-1-certs", role="tls", ends=end,
        text=CORDA_REASONS["nmskeystore"],
    )  # fmt: skip
    assert await ledger.list_due(now=end - 30 * DAY) == []


async def test_the_certificate_that_clients_trust_only_gets_a_reminder():
    ledger = MemoryLedger("besu")
    ledger.write("beta/bevel-rpc-tls", make_own_pair(10))
    (report,) = (await ledger.propose()).list_reports()
    assert (report.state, report.name, report.is_reminder) == ("left", "bevel-rpc-tls", True)
    assert report.text == BESU_REASONS["bevel-rpc-tls"]


@pytest.mark.parametrize("platform", ["fabric", "indy"])
def test_a_ledger_without_self_signed_certificates_has_no_due_secrets(platform):
    network = load_network(platform) if platform == "fabric" else make_network(platform)
    model = ClusterModel()
    model.failures = {(cluster.context, "Secret"): AssertionError("no need to read") for cluster in network.clusters}
    assert model.evaluate(lambda running: find_due_secrets(network, running, MONTH), network) == ([], [])
