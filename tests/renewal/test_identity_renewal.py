"""Renewing Fabric's CAs, administrators and users: the order of the steps, and what each leaves in Secrets and channels."""

from dataclasses import replace
from datetime import UTC, datetime

import pytest

from bevel_tui.clusters.operation import StopSignal
from bevel_tui.network.model import Network
from bevel_tui.plan.observed.installed_values import FLUX_NAME
from bevel_tui.plan.observed.organization_certificates import UNFINISHED, read_expiry
from bevel_tui.platforms.common.certificates.enrolment_records import BEFORE, EARLIER_SERIALS, parse_certificate
from bevel_tui.platforms.common.certificates.extend_certificate import lifetime
from bevel_tui.platforms.common.monitoring.monitoring_chart import NAME, OPERATOR
from bevel_tui.platforms.fabric.certificates.identities import CA_SECRET
from bevel_tui.records.errors import Code
from bevel_tui.records.labels import CA_PERIOD
from tests.renewal.memory_ledger import DAY, IDENTITIES, MONTH, PRESETS, FabricLedger

pytestmark = pytest.mark.looptime

GAMMAS_CA = f"gamma/{CA_SECRET}"
NEW_KEY = replace(MONTH, new_keys=("gamma/clerk",))
CA_REPORTS = ["enrolled gamma/gamma-ca", "published gamma/gamma-ca: orders", "renewed gamma/gamma-ca"]
IDENTITY_REPORTS = ["renewed gamma/admin", "renewed gamma/clerk", "enrolled gamma/peer0", "renewed gamma/peer0"]
STEPS = ("sign", "update", "enrol", "restart", "revocation")


@pytest.fixture
def ledger(monkeypatch):
    return FabricLedger().attach(monkeypatch)


def read_certificate(ledger, path):
    return ledger.read(f"{path}-msp")["signcerts"]


def count_days_left(pem):
    return round((read_expiry(pem) - datetime.now(UTC).timestamp()) / DAY)


def list_writes(ledger):
    return [name for cluster in ledger.clusters.values() for _, kind, name in cluster.writes if kind == "Secret"]


async def test_nothing_is_written_if_nothing_is_due(ledger):
    assert await ledger.execute() == ([], None)
    assert (ledger.journal, list_writes(ledger)) == ([], [])


async def test_a_users_earlier_serial_numbers_are_kept_for_a_later_revocation(ledger):
    ledger.issue("gamma", clerk=10)
    ledger.write("gamma/clerk-msp", {}, annotations={EARLIER_SERIALS: "a"})
    old = read_certificate(ledger, "gamma/clerk"), ledger.read("gamma/clerk-tls")["clientcrt"]

    assert await ledger.execute() == (["renewed gamma/clerk"], None)
    serials = ledger.find("Secret", "gamma/clerk-msp").annotations[EARLIER_SERIALS].split()
    assert {int(text, 16) for text in serials} == {10, *(parse_certificate(pem).serial_number for pem in old)}
    assert count_days_left(read_certificate(ledger, "gamma/clerk")) == 365
    assert (set(list_writes(ledger)), ledger.list_kept_certificates()) == ({"clerk-msp", "clerk-tls"}, [])
    assert ledger.read("gamma/clerk-msp")["admincerts"] == old[0]


async def test_a_new_administrator_certificate_reaches_the_nodes_but_not_the_users(ledger):
    ledger.issue("beta", admin=10)
    users_own = ledger.read("beta/clerk-msp")["admincerts"]

    assert await ledger.execute() == (["renewed beta/admin"], None)
    new = read_certificate(ledger, "beta/admin")
    copies = {name: ledger.read(f"beta/{name}-msp")["admincerts"] for name in IDENTITIES["beta"]}
    assert copies == {"admin": new, "clerk": users_own, "peer0": new, "peer1": new}
    assert (count_days_left(new), ledger.channel_updates) == (365, [])
    assert EARLIER_SERIALS not in ledger.find("Secret", "beta/admin-msp").annotations


async def test_a_resumed_run_writes_only_the_copies_that_are_still_old(ledger):
    ledger.interrupt("beta/admin")
    new = read_certificate(ledger, "beta/admin")
    ledger.write("beta/peer0-msp", {"admincerts": new})
    await ledger.execute()
    assert set(list_writes(ledger)) == {"admin-msp", "admin-tls", "peer1-msp"}
    assert read_certificate(ledger, "beta/admin") == ledger.read("beta/peer1-msp")["admincerts"] == new


async def test_an_administrator_with_one_key_for_both_purposes_is_copied_with_its_signing_certificate(ledger):
    ledger.issue("beta", admin=10)
    values = ledger.read("beta/admin-msp")
    ledger.write("beta/admin-tls", {"clientcrt": values["signcerts"], "clientkey": values["keystore"]})
    await ledger.execute()
    assert ledger.read("beta/peer0-msp")["admincerts"] == read_certificate(ledger, "beta/admin")


@pytest.mark.parametrize("is_resumed", [False, True])
async def test_the_ledger_gets_the_new_administrator_before_it_loses_the_old_one(ledger, is_resumed):
    ledger.issue("alpha", admin=10)
    old = read_certificate(ledger, "alpha/admin")
    if is_resumed:
        ledger.interrupt("alpha/admin")

    assert await ledger.execute() == (["renewed alpha/admin"], None)
    new = read_certificate(ledger, "alpha/admin")
    assert new != old
    assert ledger.channel_updates == [("add", b"", new), ("remove", old, b"")]


async def test_the_ledger_is_not_updated_for_a_user_of_an_organization_without_peers(ledger):
    ledger.issue("alpha", auditor=10)
    document = PRESETS["fabric"]
    alpha, *others = document["organizations"]
    alpha = alpha | {"fabric": alpha["fabric"] | {"users": [{"name": "auditor"}]}}
    organizations = Network.model_validate(document | {"organizations": [alpha, *others]}).organizations
    ledger.network = ledger.network.model_copy(update={"organizations": organizations})

    assert await ledger.execute() == (["renewed alpha/auditor"], None)
    assert ledger.channel_updates == []


async def test_an_administrator_whom_the_ledger_does_not_add_keeps_the_old_certificates(ledger):
    ledger.issue("alpha", admin=10)
    old = ledger.read("alpha/admin-msp"), ledger.read("alpha/admin-tls")
    ledger.refused = {"add"}

    reports, error = await ledger.execute()
    assert (reports, error.message) == ([], "The ledger did not accept a new certificate for alpha.")
    assert (ledger.read("alpha/admin-msp"), ledger.read("alpha/admin-tls")) == old
    assert ledger.list_events("update") == ["update alpha/add"]


async def test_a_failed_removal_leaves_both_certificates_for_the_next_run(ledger):
    ledger.issue("alpha", admin=10)
    old = read_certificate(ledger, "alpha/admin")
    ledger.refused = {"remove"}
    await ledger.execute()
    values = ledger.read("alpha/admin-msp")
    assert (count_days_left(values["signcerts"]), values["signcerts" + BEFORE]) == (365, old)


async def test_a_ca_is_extended_and_published_before_its_identities_are_renewed(ledger):
    ledger.issue("gamma", 500, peer0=10)
    old = ledger.read(GAMMAS_CA)["tls.crt"]

    assert await ledger.execute() == ([*CA_REPORTS, *IDENTITY_REPORTS], None)
    assert ledger.list_events(*STEPS) == [
        f"sign {GAMMAS_CA}",
        "update gamma/replace",
        "restart gamma/fabric-ca-server-gamma-ca",
        "enrol gamma/admin,clerk,peer0",
        "restart gamma/fabric-peernode-peer0",
    ]
    new = ledger.read(GAMMAS_CA)["tls.crt"]
    assert (count_days_left(new), ledger.channel_updates) == (1024, [("replace", old, new)])
    assert ledger.find("Secret", GAMMAS_CA).annotations == {CA_PERIOD: f"{lifetime(old).total_seconds():.0f}"}
    for name in IDENTITIES["gamma"]:
        assert (ledger.read(f"gamma/{name}-msp")["cacerts"], ledger.read(f"gamma/{name}-tls")["cacrt"]) == (new, new)
    assert ledger.list_kept_certificates() == []


async def test_a_ca_that_was_renewed_before_is_extended_by_its_first_lifetime(ledger):
    ledger.issue("gamma", 20, lifetime=2000)
    ledger.write(GAMMAS_CA, {}, annotations={CA_PERIOD: str(1024 * DAY)})
    await ledger.execute()
    assert count_days_left(ledger.read(GAMMAS_CA)["tls.crt"]) == 1024


async def test_copies_of_a_ca_are_replaced_in_all_organizations_and_those_from_git_are_named(ledger):
    ledger.issue("gamma", 20)
    data = {"cacert": ledger.read(GAMMAS_CA)["tls.crt"].decode()}
    ledger.clusters["east"].add("ConfigMap", "alpha-net", "trust", data=data)
    ledger.clusters["west"].add("ConfigMap", "beta-net", "trust", data=data, metadata={"labels": {FLUX_NAME: "peer0"}})

    reports, _ = await ledger.execute()
    assert reports[2] == "renewed gamma/gamma-ca: also replace its certificate in Git: ConfigMap beta-net/trust"
    new = ledger.read(GAMMAS_CA)["tls.crt"].decode()
    assert [ledger.find("ConfigMap", f"{name}/trust").data["cacert"] for name in ("alpha", "beta")] == [new, new]


async def test_a_run_that_the_ledger_has_refused_is_resumed_without_extending_the_ca_again(ledger):
    ledger.issue("gamma", 20)
    old = ledger.read(GAMMAS_CA)["tls.crt"]
    ledger.refused = {"replace"}
    reports, error = await ledger.execute()
    assert (reports, error.code) == (CA_REPORTS[:1], Code.STEP_FAILED)
    assert UNFINISHED in ledger.find("Secret", GAMMAS_CA).annotations

    ledger.refused.clear()
    assert await ledger.execute() == ([*CA_REPORTS, *IDENTITY_REPORTS], None)
    assert ledger.list_events("sign") == [f"sign {GAMMAS_CA}"]
    assert ledger.channel_updates == [("replace", old, ledger.read(GAMMAS_CA)["tls.crt"])] * 2
    assert UNFINISHED not in ledger.find("Secret", GAMMAS_CA).annotations


async def test_a_failed_node_gets_the_old_ca_certificate_back_with_its_own(ledger):
    ledger.issue("gamma", 20)
    old = ledger.read("gamma/peer0-tls")
    ledger.new_faults = {"gamma/peer0": "silent"}
    await ledger.execute()
    assert ledger.read("gamma/peer0-tls") == old


async def test_a_resumed_node_that_fails_gets_the_ca_certificate_from_before_the_first_run_back(ledger):
    old = ledger.read("gamma/peer0-tls")
    ledger.extend_ca("gamma")
    ledger.interrupt("gamma/peer0")
    ledger.write("gamma/peer0-tls", {"cacrt": ledger.read(GAMMAS_CA)["tls.crt"], "cacrt" + BEFORE: old["cacrt"]})
    ledger.new_faults = {"gamma/peer0": "silent"}
    await ledger.execute()
    assert ledger.read("gamma/peer0-tls") == old
    # a second copy would replace the kept certificate with the new one, which a kill at that point would make permanent
    assert list_writes(ledger).count("peer0-tls") == 1


async def test_an_expired_ca_is_not_renewed(ledger):
    ledger.issue("gamma", -1)
    reports, error = await ledger.execute()
    assert (reports, ledger.journal) == ([], [])
    assert error.message == (
        "The CA certificate for gamma has expired, so its nodes can no longer connect. "
        "Renewing the CA requires a working ledger."
    )


@pytest.mark.parametrize("is_resumed", [False, True])
async def test_an_expired_administrator_is_renewed_first_because_it_signs_for_the_ca(ledger, is_resumed):
    ledger.issue("gamma", 500, admin=-1)
    if is_resumed:  # its signing certificate is already new, so it can sign
        expired = ledger.read("gamma/admin-tls")
        ledger.interrupt("gamma/admin")
        ledger.edit("Secret", "gamma/admin-tls", {"data": None})
        ledger.write("gamma/admin-tls", expired)

    first = [] if is_resumed else ["renewed gamma/admin"]
    assert await ledger.execute() == ([*first, *CA_REPORTS, *IDENTITY_REPORTS], None)
    assert ledger.list_events(*STEPS)[0] == (f"sign {GAMMAS_CA}" if is_resumed else "enrol gamma/admin")


async def test_new_keys_replace_only_those_of_the_named_user(ledger):
    ledger.write(GAMMAS_CA, {}, annotations={UNFINISHED: datetime.now(UTC).isoformat()})
    old = ledger.read("gamma/clerk-msp")["keystore"]

    reports, error = await ledger.execute(NEW_KEY)
    text = "new keys were issued and all previous certificates were revoked"
    assert (reports, error) == ([f"renewed gamma/clerk: {text}"], None)
    assert ledger.journal == ["revocation gamma", f"sign {GAMMAS_CA}", "update gamma/revoke", "enrol gamma/clerk"]
    assert ledger.read("gamma/clerk-msp")["keystore"] != old
    # the other identities have not been renewed, so the CA's renewal is still unfinished
    assert UNFINISHED in ledger.find("Secret", GAMMAS_CA).annotations


@pytest.mark.parametrize(
    ("days", "scope"),
    [({"ca": 20}, MONTH), ({"clerk": 10}, MONTH), ({}, NEW_KEY)],
    ids=["a CA", "a user", "new keys"],
)
async def test_nothing_is_written_without_the_lease(ledger, days, scope):
    ledger.issue("gamma", **days)
    stop_signal = StopSignal()
    stop_signal.record_lost_lease("The Lease is lost.")
    reports, error = await ledger.execute(scope, stop_signal=stop_signal)
    assert (reports, error.code, list_writes(ledger)) == ([], Code.LEASE_HELD, [])


async def test_the_expiry_alert_is_written_after_a_renewal(ledger):
    monitoring = Network.model_validate(PRESETS["fabric"] | {"monitoring": {}}).monitoring
    ledger.network = ledger.network.model_copy(update={"monitoring": monitoring})
    ledger.clusters["west"].add("PrometheusRule", "gamma-net", NAME, api_version=OPERATOR)
    ledger.issue("gamma", clerk=10)
    await ledger.execute()
    rule = ledger.find("PrometheusRule", "gamma/ledger-certificates")
    assert [group["name"] for group in rule.spec.parts("groups")] == ["ledger-certificates"]
