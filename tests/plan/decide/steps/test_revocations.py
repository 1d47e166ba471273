"""Which certificates a deployment revokes, judging by the Secrets, the revocation record and the user's consents."""

from __future__ import annotations

import functools
import json
from dataclasses import replace
from datetime import UTC, datetime

import pytest
from cryptography import x509
from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PrivateKey
from cryptography.hazmat.primitives.serialization import Encoding

from bevel_tui.plan.decide.decision import NOTHING, ReturningNodes
from bevel_tui.plan.decide.steps.revocations import drop_finished_revocations, plan_revocations
from bevel_tui.platforms.common.certificates import enrolment_records
from bevel_tui.platforms.common.certificates.enrolment_records import REPLACED, REVOKED, REVOKING, USER_STATE
from bevel_tui.records.effects import USER_STAYS, make_effect
from bevel_tui.records.errors import BevelError
from tests.plan.decide.steps.step_scenes import (
    INSTALL,
    NODE,
    NOON,
    Scene,
    cases,
    change_organization,
    encode,
    locate,
    make_object,
)

KEY = Ed25519PrivateKey.generate()
START, END = (datetime(year, 1, 1, tzinfo=UTC) for year in (2026, 2036))
CA = "east/alpha-net/alpha-ca"
REVOKING_ALPHA = {"alpha": "east"}
REMOVED = "user alpha/bob was removed from the preset, but keeps access until it is revoked"


@functools.cache
def issue(name, unit):
    subject = x509.Name.from_rfc4514_string(f"CN={name}@alpha-net,OU={unit}")
    certificate = x509.CertificateBuilder(subject, subject, KEY.public_key(), 1, START, END).sign(KEY, None)
    return encode(certificate.public_bytes(Encoding.PEM).decode())


def list_revoked(serial):
    builder = x509.CertificateRevocationListBuilder(x509.Name.from_rfc4514_string("CN=ca"), START, END)
    builder = builder.add_revoked_certificate(x509.RevokedCertificateBuilder(serial, START).build())
    return encode(builder.sign(KEY, None).public_bytes(Encoding.PEM).decode())


def enrol(**users):
    """Return a scene in which alpha's CA has enrolled users, each in a state. The preset only has ann."""
    scene = Scene("fabric")
    for name, state in {"admin": "", **users}.items():
        data = {"signcerts": issue(name, "admin" if name == "admin" else "client"), "keystore": ""}
        scene.put(
            make_object(locate("Secret", f"{name}-msp", "alpha-net"), {"annotations": {USER_STATE: state}}, data=data)
        )
    return scene


def store_record(scene, serials=(), identities="", channels="allchannel"):
    data = {
        enrolment_records.LISTS_KEY: json.dumps(list(map(list_revoked, serials))),
        enrolment_records.IDENTITIES_KEY: identities,
        "channels": channels,
    }
    scene.put(make_object(locate("ConfigMap", enrolment_records.REVOCATIONS, "alpha-net"), data=data))


def plan(scene, **options):
    additions = plan_revocations(scene.propose(**options))
    return [(effect.code, effect.kind, effect.reason) for effect in additions.effects], additions.nodes.revoking


def describe_resumption(outcome):
    return "user-revoked", "note", f"user alpha/{outcome}, because an earlier run started or completed its revocation"


@cases(
    ("users", "allowed", "effects", "is_revoking"),
    {
        "as in the preset": ({"ann": ""}, (), [], False),
        "removed": ({"bob": ""}, (), [(USER_STAYS, "warning", REMOVED)], False),
        "removed with consent": (
            {"bob": ""},
            ("user/alpha/bob",),
            [("user-revoked", "risk", f"{REMOVED}; this run revokes it")],
            True,
        ),
        "interrupted": ({"bob": REVOKING}, (), [describe_resumption("bob loses access")], True),
        "added again": (
            {"ann": REVOKED, "bob": ""},
            (),
            [describe_resumption("ann gets new keys"), (USER_STAYS, "warning", REMOVED)],
            True,
        ),
    },
)
def test_a_user_is_only_revoked_with_consent_or_to_finish_a_revocation(users, allowed, effects, is_revoking):
    assert plan(enrol(**users), allowed=allowed) == (effects, REVOKING_ALPHA if is_revoking else {})


@cases(
    ("kind", "name", "expected"),
    {
        "the edit revokes it": ("risk", "user/alpha/bob", ([], REVOKING_ALPHA)),
        "only announced": ("warning", "user/alpha/bob", ([(USER_STAYS, "warning", REMOVED)], {})),
        "another organization's": ("risk", "user/beta/bob", ([(USER_STAYS, "warning", REMOVED)], {})),
    },
)
def test_a_revocation_by_the_edit_is_not_announced_twice(kind, name, expected):
    assert plan(enrol(bob=""), effects=(make_effect("user-revoked", "", "", kind, name),)) == expected


@pytest.mark.parametrize("reason", ["new network", "adopted", "left out", "repair beside a change"])
def test_nothing_is_revoked_for_an_organization_that_the_run_does_not_change(reason):
    scene = enrol(bob=REVOKING)
    store_record(scene, channels="")
    options = {"left out": {"left_alone": ("alpha",)}, "repair beside a change": {"only_repairs": True}}.get(reason, {})
    scene.record = None if reason == "new network" else replace(scene.record, is_complete=False)
    if reason == "adopted":
        scene.network = change_organization(scene.network, "alpha", state="existing")
    assert plan(scene, **options) == ([], {})


@cases(
    ("allowed", "revoked"),
    {
        "an identity": (("identity/alpha/eve", "identity/alpha/known"), "'eve'"),
        "a certificate": (("certificate/alpha/1F", "certificate/alpha/2a"), "1f"),
        "already revoked": (("identity/alpha/known", "certificate/alpha/2a", "genesis"), None),
    },
)
def test_a_stranger_is_revoked_on_request_and_only_once(allowed, revoked):
    scene = enrol()
    store_record(scene, serials=[0x2A], identities="known")
    expected = ([("strangers-revoked", "warning", f"alpha revokes {revoked}")], REVOKING_ALPHA) if revoked else ([], {})
    assert plan(scene, allowed=allowed) == expected


@cases(
    ("consent", "message"),
    {
        "not hexadecimal": ("certificate/alpha/xyz", "does not match anything"),
        "an unknown organization": ("identity/delta/eve", "does not match anything"),
        "a user of the preset": ("identity/alpha/ann@alpha-net", "belongs to alpha itself"),
    },
)
def test_an_invalid_request_is_an_error(consent, message):
    with pytest.raises(BevelError, match=message):
        plan(enrol(ann=""), allowed=(consent,))


def test_without_a_ca_nothing_can_be_revoked_but_a_cluster_may_be_named_identity():
    scene = Scene()
    with pytest.raises(BevelError, match="does not match anything"):
        plan(scene, allowed=("identity//eve",))
    assert plan(scene, allowed=("identity/alpha-bes/node",), former=[scene.step("east/dns"), NODE]) == ([], {})


JOINS = make_effect("member-joins", "alpha", "")
CREATED = make_effect("channel-created", "other", "")
REWOUND = ReturningNodes(rewound_to=NOON)


@cases(
    ("users", "record", "options", "is_checked"),
    {
        "published": ({}, {"serials": [5]}, {"decisions": {CA: NOTHING}}, False),
        "a channel lacks them": ({}, {"channels": ""}, {}, True),
        "the ledger is rewound": ({}, {"serials": [5]}, {"returning": REWOUND}, True),
        "rewound, but no lists": ({"ann": ""}, {}, {"returning": REWOUND}, False),
        "it joins again": ({}, {"serials": [5]}, {"effects": (JOINS, replace(JOINS, subject="beta"))}, True),
        "another joins": ({}, {"serials": [5]}, {"effects": (replace(JOINS, subject="beta"),)}, False),
        "its CA returns": ({}, {"serials": [5]}, {"decisions": {CA: INSTALL}}, True),
        "its CA returns with users": ({"ann": ""}, {}, {"decisions": {CA: INSTALL}}, True),
        "its CA returns with nothing to revoke": ({}, {}, {"decisions": {CA: INSTALL}}, False),
        "a new channel": ({}, {"serials": [5]}, {"effects": (CREATED, replace(JOINS, subject="beta"))}, True),
    },
)
def test_the_revocation_lists_are_checked_whenever_a_channel_may_lack_them(users, record, options, is_checked):
    scene = enrol(**users)
    store_record(scene, **record)
    assert plan(scene, **options) == ([], REVOKING_ALPHA if is_checked else {})


def test_a_finished_revocation_needs_no_second_consent():
    scene = enrol(ann=REPLACED, bob=REVOKED, eve=REPLACED, joe=REVOKING)
    ann, bob, eve, joe = (
        make_effect("user-revoked", f"alpha/{name}", "", "risk") for name in ("ann", "bob", "eve", "joe")
    )
    other = replace(bob, code="other")
    # eve has got new keys, but has been removed from the preset since
    assert drop_finished_revocations(scene.propose(), (ann, bob, eve, joe, other)) == (eve, joe, other)
    assert drop_finished_revocations(enrol(ann="").propose(), (ann,)) == (ann,)
