"""`renew` leaves a certificate to its issuer if signing it with its own key would break the chain."""

from __future__ import annotations

import base64
import time
from datetime import UTC, datetime, timedelta

import pytest
from cryptography import x509
from cryptography.hazmat.primitives import hashes, serialization

from bevel_tui import api
from bevel_tui.plan.build import build
from bevel_tui.plan.decide.command import Command
from bevel_tui.plan.decide.proposal import propose_plan
from bevel_tui.plan.observed.observed_state import NotObserved, ObjectList, ObservedCluster, ObservedState
from bevel_tui.platforms.common.certificates.extend_certificate import ExtendedCertificate
from bevel_tui.platforms.fabric.certificates.identities import CA_SECRET
from bevel_tui.records.labels import CA_PERIOD, PREPARED
from bevel_tui.renewal.decide.decide_renewal import list_due_renewals
from bevel_tui.renewal.decide.due_certificates import RenewalScope
from bevel_tui.sandbox.ledger_certificates import (
    create_authority,
    create_signing_certificate,
    issue_certificate,
    key_pem,
    make_subject,
    new_key,
    self_signed,
)

DAY = 86400.0
ROOT, ROOT_KEY = create_authority(make_subject("", "Head office"), [], days=9000)
ASK_ISSUER = "it is not self-signed, so its issuer has to renew it (CN=Head office)"
NOT_SUPPORTED = (
    "renewing an intermediate CA is not supported (its issuer is CN=Head office). Don't put a reissued certificate into "
    "the channels, because that can lock the administrator out; see docs/certificates.md#your-companys-ca"
)
SUPPLIED = "bevel-tui did not generate it, so you have to replace it yourself"


def create_intermediate(days):
    key = new_key()
    now = datetime.now(UTC)
    builder = x509.CertificateBuilder(
        make_subject("", "Head office"), make_subject("", "Branch"), key.public_key(), 1, now, now + timedelta(days)
    ).add_extension(x509.BasicConstraints(ca=True, path_length=0), critical=True)
    certificate = builder.sign(serialization.load_pem_private_key(ROOT_KEY, None), hashes.SHA256())
    return certificate.public_bytes(serialization.Encoding.PEM), key_pem(key)


def list_reports(preset, secrets, *, authorities=False, annotations=None, allowed=()):
    """(state, role, text) of each report about the first organization, if all namespaces have these Secrets."""
    network = api.load(preset)
    objects = [
        {
            "metadata": {"name": name, "namespace": "any", "annotations": annotations or {}},
            "data": {key: base64.b64encode(value).decode() for key, value in data.items()},
        }
        for name, data in secrets.items()
    ]
    clusters = {cluster.name: ObservedCluster(cluster.context) for cluster in network.clusters}
    answers = {}
    running = ObservedState(network.name, clusters, answers, time.time())
    proposal = propose_plan(Command("operate"), running, network, build(network)).conclude()
    while True:
        try:
            reports = list_due_renewals(proposal, RenewalScope(30 * DAY, authorities, allowed=allowed)).list_reports()
        except NotObserved as missing:
            answers.update({each: objects if isinstance(each, ObjectList) else None for each in missing.questions})
        else:
            first = network.organizations[0].name
            return [(each.state, each.role, each.text) for each in reports if each.organization == first]


def make_fabric_secrets(ca, ca_key, peer_days):
    peer, key = issue_certificate(make_subject("", "peer0", "peer"), [], ca, ca_key, days=peer_days)
    return {CA_SECRET: {"tls.crt": ca, "tls.key": ca_key}, "peer0-msp": {"signcerts": peer, "keystore": key}}


@pytest.mark.parametrize(
    ("ca_days", "peer_days", "authorities", "others"),
    [
        (3000, 300, True, []),
        (100, 10, False, [("due", "peer", "")]),
        (10, 10, False, [("left", "peer", "no certificate can outlive its CA, which this run does not renew")]),
    ],
)
def test_renewing_an_intermediate_fabric_ca_is_refused(ca_days, peer_days, authorities, others):
    secrets = make_fabric_secrets(*create_intermediate(ca_days), peer_days)
    reports = list_reports("fabric-one-cluster", secrets, authorities=authorities)
    assert reports == [("left", "ca", NOT_SUPPORTED), *others]


def make_root_secrets(days):
    return make_fabric_secrets(*create_authority(make_subject("", "root"), [], days), 300)


@pytest.mark.parametrize(("days", "annotations"), [(1024, {}), (2000, {CA_PERIOD: str(1024 * DAY)})])
def test_a_generated_root_is_renewed(days, annotations):
    reports = list_reports("fabric-one-cluster", make_root_secrets(days), authorities=True, annotations=annotations)
    assert reports == [("due", "ca", ""), ("due", "peer", "")]


@pytest.mark.parametrize(
    ("days", "annotations"), [(1024, {PREPARED: "true"}), (3650, {}), (5000, {CA_PERIOD: str(3650 * DAY)})]
)
def test_a_supplied_root_is_only_renewed_with_consent(days, annotations):
    secrets = make_root_secrets(days)
    options = {"authorities": True, "annotations": annotations}
    assert [report[:2] for report in list_reports("fabric-one-cluster", secrets, **options)] == [("left", "ca")]
    assert list_reports("fabric-one-cluster", secrets, **options, allowed=("root/supplychain",))[0] == ("due", "ca", "")


def issue_by(common_name, days):
    return issue_certificate(
        make_subject("", "gateway"), [], *create_authority(make_subject("", common_name), []), days
    )


@pytest.mark.parametrize(
    ("preset", "pair", "report"),
    [
        ("besu-one-cluster", issue_by("DLT Root CA", 10), ("due", "")),
        ("besu-one-cluster", self_signed("gateway.202601311200", days=10), ("due", "")),
        ("corda-one-cluster", create_signing_certificate(["gateway"], 10), ("due", "")),
        ("besu-one-cluster", issue_by("Head office", 10), ("left", ASK_ISSUER)),
        ("besu-one-cluster", create_intermediate(10), ("left", ASK_ISSUER)),
        ("quorum-one-cluster", self_signed("gateway", days=10), ("left", SUPPLIED)),
        ("corda-one-cluster", self_signed("gateway", days=10), ("left", SUPPLIED)),
        ("corda-enterprise-one-cluster", issue_by("Head office", 10), ("left", ASK_ISSUER)),
    ],
    ids=["chart", "renewed", "corda's chart", "issued", "intermediate", "own", "own on corda", "issued on corda"],
)
def test_tls_secret_is_renewed_only_if_it_was_generated(preset, pair, report):
    certificate, key = pair
    ((state, _, text),) = list_reports(preset, {"tls-tls-certs": {"tls.crt": certificate, "tls.key": key}})
    assert (state, text) == report


def test_signing_step_refuses_to_turn_an_intermediate_ca_into_a_root():
    with pytest.raises(ValueError, match="only its issuer can renew an intermediate CA"):
        ExtendedCertificate(create_intermediate(10)[0], datetime.now(UTC) + timedelta(days=1000))
