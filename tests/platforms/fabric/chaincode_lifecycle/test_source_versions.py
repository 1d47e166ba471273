"""A chaincode's version follows its code and not its checkout, and only a consent repeats its `init` call."""

from __future__ import annotations

import pytest

from bevel_tui.network import load
from bevel_tui.network.changes.change_rules import list_effects
from bevel_tui.network.changes.history import of_data, to_data
from bevel_tui.network.save import dump
from bevel_tui.plan.decide.gate import loss_gate
from bevel_tui.platforms.fabric.definitions import sources
from bevel_tui.platforms.fabric.history import keep_versions
from tests.operations.deploy.chaincode_sources import GO, PRESET, write_preset
from tests.platforms.fabric.records import record_deployment

WITH_INIT = PRESET.replace("source:", "init: [Seed], source:")
CRLF = {name: text.replace("\n", "\r\n") for name, text in GO.items()}
MIXED = {**GO, "go.mod": CRLF["go.mod"]}
REPORT = {**GO, "coverage/lcov.info": "TN:\n", "coverage/lcov-report/sorter.js": "sort()\n"}
#: the versions that 0.12.0 gave to these checkouts
RELEASED = {
    "lf": (GO, "hcbe46d603"),
    "crlf": (CRLF, "h0a604827d"),
    "mixed": (MIXED, "h0a2ede6c0"),
    "report": (REPORT, "h3c7274b66"),
}


@pytest.fixture
def read(tmp_path_factory):
    return lambda files, preset=WITH_INIT: sources.read_versions(
        load.load(write_preset(tmp_path_factory.mktemp("checkout"), files, preset))
    )


def get_version(network):
    return network.platform.chaincodes[0].version


def record(network, previous=None):
    """Return the record as a later run reads it from the clusters."""
    applied = load.parse_stored(dump(network), source="record")
    return of_data(to_data(record_deployment(network, previous)), applied)


def record_released(read, checkout):
    files, version = RELEASED[checkout]
    network = read(files)
    return record(load.parse_stored(dump(network).replace(get_version(network), version), source="record"))


@pytest.mark.parametrize("files", [GO, CRLF, MIXED, REPORT, {**GO, "coverage.out": "mode: set\n"}])
def test_every_checkout_gets_the_same_version(read, files):
    assert get_version(read(files)) == RELEASED["lf"][1]


@pytest.mark.parametrize(
    ("before", "after"),
    [
        ({"key.bin": "\0\n"}, {"key.bin": "\0\r\n"}),
        ({}, {"coverage/plans.csv": "gold\n"}),
        ({}, {"coverage/index.html": "", "coverage/policy.go": "package coverage\n"}),
    ],
)
def test_binary_files_and_code_about_coverage_count(read, before, after):
    assert get_version(read({**GO, **before})) != get_version(read({**GO, **after}))


@pytest.mark.parametrize(
    ("deployed", "checkout"), [*((name, name) for name in RELEASED), ("lf", "crlf"), ("crlf", "lf"), ("crlf", "report")]
)
def test_a_running_chaincode_keeps_its_version(read, deployed, checkout):
    recorded_state = record_released(read, deployed)
    wanted = keep_versions(recorded_state, read(RELEASED[checkout][0]))
    assert (get_version(wanted), list_effects(recorded_state, wanted)) == (RELEASED[deployed][1], ())


@pytest.mark.parametrize("deployed", ["mixed", "report"])
def test_a_recorded_summary_recognizes_any_checkout(read, deployed, tmp_path):
    released = record_released(read, deployed)
    recorded_state = record(keep_versions(released, read(RELEASED[deployed][0])), released)
    wanted = keep_versions(recorded_state, read(CRLF))
    assert get_version(wanted) == RELEASED[deployed][1]
    sources.list_builds(wanted)[0].write_context(tmp_path, "amd64")
    assert (tmp_path / "main.go").read_bytes() == b"package main\n"


def test_changed_files_are_named_and_init_needs_consent(read):
    vendored = {f"vendor/{number}.go": "package a\n" for number in range(300)}
    recorded_state = record(read({**GO, **vendored, "old.go": ""}))
    files = {**CRLF, **vendored, "vendor/1.go": "", "main.go": "package main // new\n"}
    effects = list_effects(recorded_state, keep_versions(recorded_state, read(files)))
    assert [effect.reason for effect in effects if effect.code == "source-changed"] == [
        "the code of assets has changes in main.go, old.go and vendor/"
    ]
    assert [refusal.effect.code for refusal in loss_gate.evaluate(effects)] == ["first-call-repeated"]
    assert not loss_gate.evaluate(effects, ["init/assets"])
    assert not loss_gate.evaluate(list_effects(recorded_state, read(files, PRESET)))
