"""Every field gets a value of each wrong type. The preset is refused with a true sentence about that field."""

from __future__ import annotations

import itertools
import re
from collections import Counter

import pytest
import yaml

from bevel_tui.network.load import parse_document, validate_data
from bevel_tui.records.errors import BevelError, Code
from bevel_tui.text.strict_yaml_parser import read
from bevel_tui.text.yaml_paths import format_path
from tests.laws.fields import list_fields
from tests.marks import repeated
from tests.network.documents import BESU, FABRIC, with_values

#: YAML text -> the types of a JSON schema that it has, and how a message names it
VALUES = {
    "word": ({"string"}, 'a string|"word"'),
    '"7"': ({"string"}, 'a string|"7"'),
    '"true"': ({"string"}, 'a string|"true"'),
    "7": ({"integer", "number"}, "(the number )?7"),
    "7.50": ({"number"}, "(the number )?7.50"),
    "1" + "0" * 21: ({"integer", "number"}, "(the number )?10{21}"),
    "true": ({"boolean"}, "(the boolean )?true"),
    "[a]": ({"array"}, "a list"),
    "{a: b}": ({"object"}, "a mapping"),
}
#: what a message asks for -> the type that the field must then accept
DEMANDS = {
    "a string": "string",
    "an integer": "integer",
    "a number": "number",
    "true or false": "boolean",
    "a list": "array",
    "a mapping": "object",
}
MARK = "MARK"


def write_preset(path, platform=None, document=BESU):
    """A preset with `MARK` at a path. The parents may lack other fields."""
    tree = node = with_values(document, ("platform", {"type": platform})) if platform else with_values(document)
    for key, below in itertools.pairwise(path):
        empty = [None] if isinstance(below, int) else {}
        node[key] = (node[key] if isinstance(key, int) else node.get(key)) or empty
        node = node[key]
    node[path[-1]] = MARK
    return yaml.dump(tree, Dumper=yaml.CSafeDumper, sort_keys=False)


def read_messages(text, path):
    """The errors and warnings about one field."""
    try:
        lines = parse_document(text).warnings
    except BevelError as error:
        assert error.code == Code.PRESET_INVALID
        lines = error.details
    return [line.partition("): ")[2] for line in lines if line.startswith(f"{format_path(path)} (line ")]


def pair_fields_with_values(is_sampled):
    """Yield each field with the wrong values to try. A sample has all for the first field of a kind, and then two in turn."""
    turns = Counter()
    for field in list_fields():
        types = frozenset(branch.get("type") for branch in field.branches)
        values = [value for value, (value_types, _) in VALUES.items() if not value_types & types]
        if is_sampled and turns[types] and values:
            values = [values[(2 * turns[types] + offset) % len(values)] for offset in (0, 1)]
        turns[types] += 1
        yield field, types, values


@pytest.mark.parametrize("is_sampled", [True, repeated(False)], ids=["sample", "all"])
def test_every_field_refuses_each_wrong_type_truthfully(is_sampled):
    faults = []
    for field, types, values in pair_fields_with_values(is_sampled):
        text = write_preset(field.path, field.platform)
        for value in values:
            _, naming = VALUES[value]
            messages = read_messages(text.replace(MARK, value), field.path)
            if len(messages) != 1 or not is_true(messages[0], types, naming, value):
                faults.append((field.name, value, messages))
            elif advised := follow_advice(messages[0], value):
                _, problems = validate_data(read(text.replace(MARK, advised)).data)
                faults += [
                    (field.name, value, p) for p in problems if p.path == field.path and p.code in ("type", "value")
                ]
    assert not faults, "\n".join(map(str, faults))


def is_true(message, types, naming, value):
    demanded = {kind for words, kind in DEMANDS.items() if re.match(rf"must be {words}(,| \()", message)}
    named = re.search(r", not (.*?)(;|$)", message)
    is_named_rightly = named is None or re.fullmatch(naming, named[1]) or named[1].strip('"') == value.strip('"')
    return demanded <= types and is_named_rightly and "Input should" not in message and "input should" not in message


def follow_advice(message, value):
    if message.endswith("remove the quotes"):
        return value.strip('"')
    advice = re.search(r"; (?:put it in quotes:|write) (.*)$", message)
    return advice and advice[1]


MEMORY = ("pods", "resources", "limits", "memory")
ADDRESS = ("platform", "accounts", 0, "address")
VERSION = ("platform", "version")


@pytest.mark.parametrize(
    ("document", "path", "value", "expected"),
    [
        (BESU, ("defaults",), '"2026"', 'must be one of 2024, 2026, not "2026"; remove the quotes'),
        (BESU, ("defaults",), "2025", "must be one of 2024, 2026, not 2025"),
        (BESU, ("platform", "consensus"), "2", "must be one of qbft, ibft2, clique, not 2"),
        (BESU, ("platform", "gas_limit"), "3e7", "must be an integer, not the number 3e7; write 30000000"),
        (BESU, ("platform", "chain_id"), '"0"', "must be at least 1, not 0"),
        (BESU, (*ADDRESS[:-1], "ether"), "1" + "0" * 21, f"must be at most {10**15}, not {10**21}"),
        (BESU, (*ADDRESS[:-1], "ether"), "1" + "0" * 50, f"must be at most {10**15}, not {10**50}"),
        (BESU, ("pods", "roles", "validators"), "{}", "did you mean validator?"),
        (BESU, MEMORY, "4GB", "did you mean 4Gi?"),
        (BESU, MEMORY, "4GiB", "did you mean 4Gi?"),
        (BESU, MEMORY, "4 Gi", "did you mean 4Gi?"),
        (BESU, MEMORY, "512m", "did you mean 512Mi?"),
        (BESU, MEMORY, "500Ki", "must be at least 1Mi"),
        (BESU, MEMORY, "1e99999999999", "directly followed by Mi, Gi or Ti"),
        (FABRIC, VERSION, "3.1", "3.1.x or 2.2.2"),
    ],
)
def test_a_refusal_names_what_would_help(document, path, value, expected):
    (message,) = read_messages(write_preset(path, document=document).replace(MARK, value), path)
    assert message.endswith(expected)


@pytest.mark.parametrize(
    ("path", "doubtful", "right"),
    [
        (VERSION, "26.1O.2", "26.10.2"),
        (VERSION, '"26.10"', "own-build"),
        (MEMORY, "4Mi", "4G"),
        (MEMORY, "256Mi", "512Mi"),
        (("pods", "resources", "requests", "cpu"), "500", "500m"),
        (("pods", "volume"), "50Mi", "50Gi"),
        (ADDRESS, "0x5aAeb6053F3E94C9b9A09f33669435E7Ef1BeAee", "0x5aAeb6053F3E94C9b9A09f33669435E7Ef1BeAed"),
    ],
)
def test_a_probable_typo_loads_with_a_warning(path, doubtful, right):
    text = write_preset(path)
    (warning,) = parse_document(text.replace(MARK, doubtful)).warnings
    assert warning.startswith(format_path(path))
    assert parse_document(text.replace(MARK, right)).warnings == ()
