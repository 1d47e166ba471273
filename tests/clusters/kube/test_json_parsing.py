"""The fast JSON parser accepts everything that an API server can send."""

import json

import pytest

from bevel_tui.clusters.kube.transport import parse_json


@pytest.mark.parametrize(
    "text",
    ['{"a":' * 300 + "1" + "}" * 300, r'{"text": "\ud83d"}', '{"wei": 1000000000000000000000000001}'],
    ids=["deep", "surrogate", "large"],
)
def test_unusual_documents_are_parsed_as_by_the_standard_library(text):
    assert parse_json(text) == json.loads(text)
