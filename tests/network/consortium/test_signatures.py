"""A signature counts only for its bundle, and only if an unbroken chain of keys leads to it from the agreed one."""

import base64
import json
from dataclasses import replace

import pytest
from cryptography.hazmat.primitives import serialization
from cryptography.hazmat.primitives.asymmetric import ec

from bevel_tui.network.consortium.signatures import ChainedKey, Signature, SigningKey, verify_bundle

FIRST = SigningKey.generate()
SECOND = FIRST.rotate("id", "alpha")
THIRD = SECOND.rotate("id", "alpha")
STRANGER = SigningKey.generate()
SUBJECT = ("id", "alpha", "digest")
EC_KEY = ec.generate_private_key(ec.SECP256R1())
EC_PUBLIC_KEY = (
    EC_KEY.public_key().public_bytes(serialization.Encoding.OpenSSH, serialization.PublicFormat.OpenSSH).decode()
)


@pytest.mark.parametrize("agreed", range(3))
def test_a_successor_counts_with_the_keys_from_the_agreed_one_on(agreed):
    signature = THIRD.sign_bundle(*SUBJECT)
    verified = verify_bundle(signature, THIRD.public_keys[agreed], *SUBJECT)
    assert verified == Signature(value=signature.value, chain=THIRD.chain[agreed:])


@pytest.mark.parametrize(
    "signature",
    [
        pytest.param(STRANGER.sign_bundle(*SUBJECT), id="another key"),
        pytest.param(FIRST.sign_bundle("other", "alpha", "digest"), id="another consortium"),
        pytest.param(FIRST.sign_bundle("id", "beta", "digest"), id="another organization"),
        pytest.param(FIRST.sign_bundle("id", "alpha", "other"), id="another bundle"),
        pytest.param(Signature(value="not base64", chain=FIRST.chain), id="no signature"),
        pytest.param(FIRST.rotate("other", "alpha").sign_bundle(*SUBJECT), id="a successor for another consortium"),
        pytest.param(
            replace(STRANGER, chain=(*SECOND.chain, *STRANGER.chain)).sign_bundle(*SUBJECT), id="one unsigned link"
        ),
    ],
)
def test_any_other_signature_does_not_count(signature):
    assert verify_bundle(signature, FIRST.public_keys[0], *SUBJECT) is None


def test_a_key_of_another_algorithm_signs_nothing():
    link = ChainedKey.model_construct(key=EC_PUBLIC_KEY, signature="")
    assert verify_bundle(Signature.model_construct(value="AAAA", chain=(link,)), EC_PUBLIC_KEY, *SUBJECT) is None


def test_a_stored_key_signs_like_the_original():
    assert SigningKey.parse(THIRD.to_data()).sign_bundle(*SUBJECT) == THIRD.sign_bundle(*SUBJECT)


def encode(content):
    return base64.b64encode(content).decode()


@pytest.mark.parametrize(
    "data",
    [
        pytest.param({}, id="no Secret"),
        pytest.param(FIRST.to_data() | {"private-key": encode(b"text")}, id="no key"),
        pytest.param(FIRST.to_data() | {"chain.json": encode(json.dumps([]).encode())}, id="no chain"),
        pytest.param(replace(FIRST, chain=SECOND.chain).to_data(), id="a key that has a successor"),
        pytest.param(replace(FIRST, private_key=EC_KEY).to_data(), id="another algorithm"),
    ],
)
def test_a_secret_without_a_usable_key_has_none(data):
    assert SigningKey.parse(data) is None
