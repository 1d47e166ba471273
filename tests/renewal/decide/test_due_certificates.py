"""Which certificates of an organization with a CA are due, and which must be left alone although they expire."""

from dataclasses import replace
from datetime import UTC, datetime, timedelta

import pytest
from cryptography import x509
from cryptography.hazmat.primitives import hashes, serialization

from bevel_tui.plan.observed.organization_certificates import UNFINISHED
from bevel_tui.platforms.common.certificates.enrolment_records import REVOKED, REVOKING, USER_STATE
from bevel_tui.platforms.fabric.certificates.identities import CA_SECRET
from bevel_tui.records.errors import BevelError, Code
from bevel_tui.records.labels import CA_PERIOD, PREPARED
from bevel_tui.sandbox.ledger_certificates import create_authority, key_pem, make_subject, new_key
from tests.renewal.memory_ledger import DAY, IDENTITIES, MONTH, FabricLedger

WITH_AUTHORITIES = replace(MONTH, authorities=True)
GAMMAS_CA = f"gamma/{CA_SECRET}"
IDENTITIES_OF_GAMMA = ["due gamma/admin", "due gamma/clerk", "due gamma/peer0"]
ALL_OF_GAMMA = ["due gamma/gamma-ca", *IDENTITIES_OF_GAMMA]
RESUMING = "resuming an interrupted renewal"
SUPPLIED = (
    "left gamma/gamma-ca: you have supplied this root; to replace its certificate with a longer one for the same key, "
    "add: --allow-destructive root/gamma"
)
LIMITED = "no certificate can outlive its CA, which this run does not renew"
LOCKED_OUT = "the ledger identifies this administrator by an expired certificate, so a new one cannot be registered"


@pytest.fixture
def ledger():
    return FabricLedger()


@pytest.fixture
def gamma(ledger):
    ledger.select("gamma")
    return ledger


@pytest.mark.parametrize(
    ("days", "expected"),
    [
        pytest.param({}, [], id="nothing expires"),
        pytest.param({"peer0": 29, "clerk": 31}, ["due gamma/peer0"], id="only what expires within the period"),
        pytest.param({"ca": 540}, [], id="a short-lived CA waits for an identity"),
        pytest.param({"ca": 540, "peer0": 10}, ALL_OF_GAMMA, id="a short-lived CA is renewed with an identity"),
        pytest.param({"ca": 556, "peer0": 10}, ["due gamma/peer0"], id="a CA outlasts the new certificate"),
        pytest.param({"ca": 29}, ALL_OF_GAMMA, id="an expiring CA takes all identities along"),
    ],
)
async def test_what_expires_is_due(gamma, days, expected):
    gamma.issue("gamma", **days)
    assert await gamma.list_due() == expected


async def test_only_the_managed_organizations_are_examined(ledger):
    for name in IDENTITIES:
        ledger.issue(name, admin=10)
    ledger.select("alpha", "gamma")
    assert await ledger.list_due() == ["due alpha/admin", "due gamma/admin"]


@pytest.mark.parametrize(
    ("days", "secret", "period", "before", "after"),
    [
        pytest.param({"peer0": 100}, "gamma/peer0-msp", 30, [], ["due gamma/peer0"], id="an identity"),
        pytest.param({"ca": 100}, GAMMAS_CA, 30, [], ALL_OF_GAMMA, id="a CA"),
        pytest.param({"ca": 600, "peer0": 5}, GAMMAS_CA, 548, ["due gamma/peer0"], ALL_OF_GAMMA, id="a CA's margin"),
    ],
)
async def test_a_certificate_that_lasts_exactly_long_enough_is_not_due(gamma, days, secret, period, before, after):
    gamma.issue("gamma", **days)
    limit = gamma.read_end(secret) - period * DAY
    assert await gamma.list_due(now=limit) == before
    assert await gamma.list_due(now=limit + 2) == after


async def test_an_interrupted_identity_is_due_although_its_certificates_are_new(gamma):
    gamma.interrupt("gamma/peer0")
    assert await gamma.list_due() == [f"due gamma/peer0: {RESUMING}"]


async def test_identities_with_the_previous_certificate_of_their_ca_are_due(gamma):
    gamma.extend_ca("gamma")
    assert await gamma.list_due() == [f"{line}: its CA has a new certificate" for line in IDENTITIES_OF_GAMMA]


@pytest.mark.parametrize(("days", "expected"), [(0, []), (29.9, []), (30, ALL_OF_GAMMA)])
async def test_repeating_an_unfinished_run_does_not_extend_the_ca_again_for_a_month(gamma, days, expected):
    now = datetime.now(UTC).replace(microsecond=0)
    gamma.write(GAMMAS_CA, {}, annotations={UNFINISHED: (now - timedelta(days)).isoformat()})
    assert await gamma.list_due(WITH_AUTHORITIES, now.timestamp()) == expected


async def test_an_interrupted_renewal_of_a_supplied_ca_is_resumed_without_another_consent(gamma):
    gamma.write(GAMMAS_CA, {}, annotations={PREPARED: "true", UNFINISHED: datetime.now(UTC).isoformat()})
    gamma.extend_ca("gamma", is_interrupted=True)
    identities = [f"{line}: its CA has a new certificate" for line in IDENTITIES_OF_GAMMA]
    assert await gamma.list_due() == [f"due gamma/gamma-ca: {RESUMING}", *identities]


async def test_an_organization_without_a_ca_certificate_has_no_ca_to_renew(gamma):
    gamma.issue("gamma", peer0=10)
    gamma.remove("Secret", GAMMAS_CA)
    assert await gamma.list_due(WITH_AUTHORITIES) == ["due gamma/peer0"]


async def test_the_first_lifetime_of_a_renewed_ca_is_read_from_its_secret(ledger):
    ledger.write(GAMMAS_CA, {}, annotations={CA_PERIOD: str(1024 * DAY)})
    periods = [organization.ca_period for organization in (await ledger.propose()).organizations]
    assert periods == [None, None, timedelta(1024)]


@pytest.mark.parametrize(
    ("allowed", "expected"), [((), [SUPPLIED]), (("root/beta",), [SUPPLIED]), (("root/gamma",), ALL_OF_GAMMA)]
)
async def test_a_supplied_root_needs_the_consent_that_names_its_organization(gamma, allowed, expected):
    gamma.issue("gamma", lifetime=3650)
    assert await gamma.list_due(replace(WITH_AUTHORITIES, allowed=allowed)) == expected


async def test_an_intermediate_ca_is_left_even_with_consent(gamma):
    _, root_key = create_authority(make_subject("", "Head office"), [])
    key, now = new_key(), datetime.now(UTC)
    names = make_subject("", "Head office"), make_subject("", "Branch")
    builder = x509.CertificateBuilder(*names, key.public_key(), 1, now, now + timedelta(900))
    certificate = builder.sign(serialization.load_pem_private_key(root_key, None), hashes.SHA256())
    gamma.write(GAMMAS_CA, {"tls.crt": certificate.public_bytes(serialization.Encoding.PEM), "tls.key": key_pem(key)})

    (line,) = await gamma.list_due(replace(WITH_AUTHORITIES, allowed=("root/gamma",)))
    assert line.startswith(
        "left gamma/gamma-ca: renewing an intermediate CA is not supported (its issuer is CN=Head office)."
    )


async def test_under_a_ca_that_is_left_only_the_certificates_that_can_get_longer_are_due(gamma):
    gamma.issue("gamma", 20, lifetime=3650, admin=10, clerk=25, peer0=25)
    gamma.interrupt("gamma/clerk")
    assert await gamma.list_due() == [
        SUPPLIED,
        "due gamma/admin",
        f"due gamma/clerk: {RESUMING}",
        f"left gamma/peer0: {LIMITED}",
    ]


async def test_a_ca_that_is_left_issues_nothing_from_the_moment_of_its_expiry(gamma):
    gamma.issue("gamma", 20, lifetime=3650, peer0=10)
    end = gamma.read_end(GAMMAS_CA)
    scope = replace(MONTH, within=0.0, authorities=True)
    assert await gamma.list_due(scope, end - 1) == [SUPPLIED, "due gamma/peer0"]
    assert await gamma.list_due(scope, end) == [SUPPLIED, f"left gamma/peer0: {LIMITED}"]


async def test_only_an_administrator_whom_the_ledger_knows_by_certificate_is_locked_out_by_its_expiry(ledger):
    ledger.issue("alpha", admin=-1, orderer1=-1)
    ledger.issue("beta", admin=-1)
    assert await ledger.list_due() == ["due alpha/orderer1", f"left alpha/admin: {LOCKED_OUT}", "due beta/admin"]


async def test_an_administrator_is_not_locked_out_in_the_last_second_of_its_certificate(ledger):
    ledger.issue("alpha", admin=10)
    assert await ledger.list_due(now=ledger.read_end("alpha/admin-msp")) == ["due alpha/admin"]


async def test_the_interrupted_renewal_of_an_expired_administrator_is_resumed(ledger):
    ledger.select("alpha")
    ledger.interrupt("alpha/admin")
    scope = replace(MONTH, within=-100 * DAY)  # so that the others are not due
    ledger.write(f"alpha/{CA_SECRET}", {}, annotations={UNFINISHED: (datetime.now(UTC) + timedelta(360)).isoformat()})
    assert await ledger.list_due(scope, ledger.read_end("alpha/admin-msp") + 1) == [f"due alpha/admin: {RESUMING}"]


@pytest.mark.parametrize(
    ("user", "state", "reason"),
    [
        pytest.param("former", "", "the user is not in the preset; to revoke it, run: ", id="removed from the preset"),
        pytest.param("former", REVOKED, None, id="revoked"),
        pytest.param("clerk", REVOKING, "finish revoking this user: ", id="partly revoked"),
    ],
)
async def test_a_user_who_should_lose_access_gets_no_new_certificate(gamma, user, state, reason):
    gamma.issue("gamma", **{user: 10})
    for secret in ("msp", "tls"):
        gamma.write(f"gamma/{user}-{secret}", {}, annotations={USER_STATE: state})
    consent = " --allow-destructive user/gamma/former" if user == "former" else ""
    command = f"bevel-tui deploy trade{consent}"
    assert await gamma.list_due() == ([f"left gamma/{user}: {reason}{command}"] if reason else [])


async def test_an_organization_without_certificates_is_not_deployed(ledger):
    for name in IDENTITIES["gamma"]:
        for secret in ("msp", "tls"):
            ledger.remove("Secret", f"gamma/{name}-{secret}")
    with pytest.raises(BevelError) as refusal:
        await ledger.list_due()
    assert (refusal.value.code, refusal.value.message) == (
        Code.USAGE,
        "Namespace gamma-net in cluster west contains no certificates: gamma is not deployed there.",
    )


@pytest.mark.parametrize(
    ("selected", "names", "expected"),
    [
        pytest.param((), ("gamma/clerk",), ["due gamma/clerk"], id="with its organization"),
        pytest.param((), ("gamma/clerk", "beta/clerk"), ["due beta/clerk", "due gamma/clerk"], id="two users"),
        pytest.param(("beta",), ("clerk",), ["due beta/clerk"], id="a name that is unique"),
        pytest.param(("beta",), ("clerk", "beta/clerk"), ["due beta/clerk"], id="one user named twice"),
    ],
)
async def test_new_keys_are_due_for_the_named_users_and_nothing_else_is(ledger, selected, names, expected):
    ledger.issue("beta", peer0=10)
    ledger.select(*selected)
    assert await ledger.list_due(replace(MONTH, new_keys=names)) == expected


@pytest.mark.parametrize(
    ("selected", "name", "message", "remedy"),
    [
        pytest.param(
            (), "clerk", "More than one of your organizations has a user named 'clerk'.",
            "Use one of: beta/clerk, gamma/clerk.", id="ambiguous",
        ),
        pytest.param(
            (), "former", "bevel-tui has not enrolled a user named 'former' in your organizations.",
            "Use one of: beta/clerk, gamma/clerk.", id="removed from the preset",
        ),
        pytest.param(
            ("alpha",), "clerk", "bevel-tui has not enrolled a user named 'clerk' in your organizations.",
            "Only users listed in the preset can get new keys.", id="no users",
        ),
    ],
)  # fmt: skip
async def test_new_keys_are_refused_unless_the_name_means_exactly_one_user(ledger, selected, name, message, remedy):
    ledger.issue("gamma", former=100)
    ledger.select(*selected)
    with pytest.raises(BevelError) as refusal:
        await ledger.list_due(replace(MONTH, new_keys=(name,)))
    assert (refusal.value.code, refusal.value.message, refusal.value.remedy) == (Code.USAGE, message, remedy)
