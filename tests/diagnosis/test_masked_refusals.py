"""Masking leaves the refusals of Kubernetes readable."""

from bevel_tui.masking.redaction import MASK, mask_text


def test_the_kind_of_a_refused_object_is_no_token():
    refusal = 'failed to fetch token: serviceaccounts "vault-auth" is forbidden'
    assert mask_text(refusal) == refusal
    assert mask_text('token: mypass "quoted" follows') == f'token: {MASK} "quoted" follows'
