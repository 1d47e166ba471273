"""Errors in a collections_config.json name the file's keys."""

from __future__ import annotations

import json

import pytest

from bevel_tui.platforms.fabric.definitions.collections import parse_collections


@pytest.mark.parametrize(
    ("entry", "message"),
    [
        (
            {"requiredPeerCount": 4, "maxPeerCount": 2},
            "collection bids is not valid: requiredPeerCount must not be greater than maxPeerCount",
        ),
        (
            {"requiredPeerCount": -1},
            "requiredPeerCount of collection bids is not valid: Input should be greater than or equal to 0",
        ),
        ({"blockToLive": [1]}, "blockToLive of collection bids is not valid: Input should be a valid integer"),
        ({"memberOnlyRead": None}, "memberOnlyRead of collection bids is not valid: Input should be a valid boolean"),
        (
            {"endorsementPolicy": {"signaturePolicy": 7}},
            "endorsementPolicy.signaturePolicy of collection bids is not valid: Input should be a valid string",
        ),
    ],
)
def test_an_invalid_value_is_reported_with_its_key(entry, message):
    with pytest.raises(ValueError) as error:
        parse_collections(json.dumps([{"name": "bids", "policy": "OR('sellerMSP.member')", **entry}]))
    assert str(error.value) == message
