"""Only another private key or genesis makes an object in the cluster conflict with its copy in a backup."""

import pytest

from bevel_tui.backup.decide.restore_conflicts import OrganizationIdentity, contradicts, identity_of
from bevel_tui.platforms.common.certificates.enrolment_records import BEFORE, USER_STATE
from bevel_tui.records.labels import HOME
from bevel_tui.records.objects import KubeObject
from tests.backup.backup_model import deploy, encode, make_object

IDENTITY = OrganizationIdentity(
    genesis=("genesis",), private={"keys": ("key",), "genesis": ("key",)}, passwords={"token"}
)
OLD = {"key": encode("old"), "other": encode("old")}


def test_an_identity_has_the_key_of_the_ca_and_only_the_issuer_of_what_can_be_reissued():
    assert identity_of(deploy("fabric").network, "bank") == OrganizationIdentity(
        genesis=("fabric-genesis", "main-genesis"),
        private={
            "fabric-ca-server-certs": ("tls.key",),
            **{f"{name}-tls": ("cacrt",) for name in ("peer0", "peer1", "admin")},
            **{f"{name}-msp": ("cacerts",) for name in ("peer0", "peer1", "admin")},
        },
        passwords={"fabric-passwords"},
    )


def test_objects_without_private_values_are_not_listed_as_private():
    assert list(identity_of(deploy("alone").network, "bank").private) == ["besu-node-validator-1-keys"]


@pytest.mark.parametrize(
    ("kind", "name", "changed", "expected"),
    [
        ("Secret", "keys", "key", True),
        ("Secret", "keys", "other", False),
        ("Secret", "token", "key", False),
        ("Secret", "unknown", "other", True),
        ("Secret", "unknown", "added", True),
        ("Secret", "unknown", f"key{BEFORE}", False),
        ("ConfigMap", "genesis", "other", True),
        ("ConfigMap", "peers", "key", False),
    ],
)
def test_the_identity_decides_which_values_are_compared(kind, name, changed, expected):
    saved = KubeObject(make_object(kind, name, "bank", data=OLD))
    present = KubeObject(make_object(kind, name, "bank", data=OLD | {changed: encode("new")}))

    assert contradicts(saved, present, IDENTITY) is expected
    assert contradicts(saved, saved, IDENTITY) is False


@pytest.mark.parametrize(
    ("namespace", "metadata", "expected"),
    [
        pytest.param("bank", {}, True, id="ordinary"),
        pytest.param(HOME, {}, False, id="record"),
        pytest.param("bank", {"labels": {"istio.io/config": "true"}}, False, id="managed-by-a-controller"),
        pytest.param("bank", {"annotations": {USER_STATE: "{}"}}, False, id="keys-of-a-user"),
    ],
)
def test_without_an_identity_any_difference_counts_except_in_objects_that_change(namespace, metadata, expected):
    saved = KubeObject(make_object("Secret", "token", namespace, data=OLD))
    present = KubeObject(make_object("Secret", "token", namespace, data={"key": encode("new")}, **metadata))

    assert contradicts(saved, present, None) is expected


@pytest.mark.parametrize(
    ("kind", "saved", "present", "expected"),
    [
        pytest.param("Secret", {"data": {"key": "a2V5"}}, {"data": {"key": "a2V5\n"}}, False, id="same-bytes"),
        pytest.param("ConfigMap", {"data": {"key": "{abcd}"}}, {"data": {"key": "[abcd]"}}, True, id="text"),
        pytest.param("ConfigMap", {"data": {"key": "key"}}, {"binaryData": {"key": "a2V5"}}, False, id="binary"),
        pytest.param("Secret", {"data": {"key": "a"}}, {"data": {"key": "b"}}, True, id="invalid-base64"),
    ],
)
def test_values_are_compared_as_the_bytes_that_a_pod_gets(kind, saved, present, expected):
    objects = (KubeObject(make_object(kind, "genesis", "bank", **content)) for content in (saved, present))
    assert contradicts(*objects, None) is expected
