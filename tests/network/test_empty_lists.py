"""An empty list that would stand for more than "none" is refused in the user's file, but not in a stored preset."""

import pytest

from bevel_tui.network.load import parse, parse_observed, parse_stored, validate_data
from bevel_tui.network.save import dump, dump_record, dump_tree
from bevel_tui.plan.build import build
from bevel_tui.platforms.fabric.names import chaincodes, channels
from bevel_tui.records.errors import BevelError, Code
from bevel_tui.text.yaml_paths import format_path
from tests.laws.cases import BASES
from tests.network.documents import build_network, with_values

FABRIC = with_values(BASES["fabric"], ("platform.channels", [{"name": "trade"}]))
each_field = pytest.mark.parametrize(
    ("field", "shown"),
    [
        ("platform.channels", "platform.channels"),
        ("platform.channels.0.participants", "platform.channels[0].participants"),
        ("platform.chaincodes.0.channels", "platform.chaincodes[0].channels"),
        ("platform.chaincodes.0.organizations", "platform.chaincodes[0].organizations"),
    ],
)


@each_field
def test_the_users_document_is_refused(field, shown):
    document = with_values(FABRIC, (field, []))
    with pytest.raises(BevelError) as raised:
        parse(dump_tree(document))
    (detail,) = raised.value.details
    assert raised.value.code is Code.PRESET_INVALID
    assert detail.startswith(f"{shown} (line ")
    assert f"remove `{field.rpartition('.')[2]}`" in detail
    errors = [(one.code, format_path(one.path)) for one in validate_data(document)[1] if one.severity == "error"]
    assert errors == [("empty-list", shown)]


@each_field
@pytest.mark.parametrize("read", [parse_stored, parse_observed])
def test_a_stored_preset_keeps_its_meaning(field, shown, read):
    stored = read(dump_tree(with_values(FABRIC, (field, []))), source="the inventory")
    everyone = tuple(one.name for one in stored.organizations if one.fabric.peers)
    assert len(everyone) > 1
    assert channels(stored)[0].participants == chaincodes(stored)[0].organizations == everyone
    assert build(stored).steps
    assert parse(dump(stored)).model_dump() == parse(dump_record(stored)).model_dump()


def test_other_empty_lists_are_accepted():
    network = build_network(FABRIC, ("platform.chaincodes", []), ("exposure", {"source_ranges": []}))
    assert "source_ranges: []" in dump(network)
    assert parse(dump(network)).exposure.source_ranges == ()
