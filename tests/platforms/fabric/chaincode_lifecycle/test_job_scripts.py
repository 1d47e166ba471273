"""The scripts of the chaincode Jobs, run by a real shell and jq for organization `a`. See ``peer.sh`` for the ledger."""

from __future__ import annotations

import json
import os
import shutil
import subprocess
from pathlib import Path

import pytest

from bevel_tui.platforms.fabric.chart_names import APPROVE, COMMIT, EXTERNAL_INSTALL, INVOKE
from bevel_tui.platforms.fabric.charts.chart_facts import format_invoke_arguments
from bevel_tui.platforms.fabric.charts.lifecycle_scripts import CHARTS, list_script_lines
from bevel_tui.platforms.fabric.definitions.policies import dump_rule, parse_policy
from tests.marks import repeated

pytestmark = pytest.mark.skipif(shutil.which("jq") is None, reason="jq is not installed")

MAJORITY = {"type": 3, "value": {"rule": "MAJORITY", "sub_policy": "Endorsement"}}
ANY = {"type": 3, "value": {"rule": "ANY", "sub_policy": "Endorsement"}}
ONLY_C = {
    "type": 1,
    "value": {
        "identities": [{"principal": {"msp_identifier": "c", "role": "PEER"}, "principal_classification": "ROLE"}],
        "rule": {"n_out_of": {"n": 1, "rules": [{"signed_by": 0}]}},
    },
}
VARIABLES = {
    "CHANNEL_NAME": "all",
    "CHAINCODE_NAME": "assets",
    "CHAINCODE_VERSION": "2",
    "CORE_PEER_LOCALMSPID": "a",
    "CORE_PEER_ADDRESS": "a:7051",
    "UP_TO_DATE": "a:7051",
    "PACKAGE_ID": "new",
    "PROPOSES": "true",
    "RUNNERS": "a b c",
    "ENDORSING_ORG_NAMES": "a b c",
    "ENDORSERS_CORE_PEER_ADDR": "a:7051 b:7051 c:7051",
    "AWAITS_OTHERS": "true",
}
#: ends a script at its third pause, so that it counts as waiting
SLEEP = 'echo >> "$LEDGER/slept"; [ "$(wc -l < "$LEDGER/slept")" -lt 3 ] || kill "$PPID"'
WAITS = -15


def run(folder, chart, files, lifecycle=MAJORITY, endorsement=MAJORITY, **variables):
    """Return a script's exit code, the transactions that it has sent, and its last line."""
    msp = {"tls_root_certs": ["cm9vdA=="], "tls_intermediate_certs": []}
    application = {
        "groups": {name: {"values": {"MSP": {"value": {"config": {"name": name, **msp}}}}} for name in "abc"},
        "policies": {"LifecycleEndorsement": {"policy": lifecycle}, "Endorsement": {"policy": endorsement}},
    }
    block = {
        "data": {
            "data": [{"payload": {"data": {"config": {"channel_group": {"groups": {"Application": application}}}}}}]
        }
    }
    for name, text in {"committed": "1 1 -", "sent": "", "block": json.dumps(block), **files}.items():
        (folder / name).write_text(text and f"{text}\n")
    programs = {
        "peer": Path(__file__).with_name("peer.sh").read_text(),
        "sleep": SLEEP,
        "configtxlator": 'cp "$LEDGER/block" "$7"',
    }
    for name, text in programs.items():
        (folder / name).write_text(f"#!/bin/sh\n{text}\n")
        (folder / name).chmod(0o755)
    places = {"PATH": f"{folder}:{os.environ['PATH']}", "TMPDIR": str(folder), "LEDGER": str(folder)}
    command = ["sh", "-c", "\n".join(list_script_lines(chart))]
    ended = subprocess.run(
        command, env={**places, **VARIABLES, **variables}, capture_output=True, text=True, check=False
    )
    assert "jq: error" not in ended.stderr
    return ended.returncode, (folder / "sent").read_text().splitlines(), (ended.stdout.splitlines() or [""])[-1]


def approved_by(names, sequence=2, text="2 - new"):
    return {f"approval.{name}.{sequence}": text for name in names}


@pytest.mark.parametrize("chart", CHARTS)
def test_neither_helm_nor_kubernetes_changes_a_script(chart):
    assert not [line for line in list_script_lines(chart) if "{{" in line or "$$" in line]


@pytest.mark.parametrize(("package", "sent"), [("assets_2:y", []), ("assets_2:z", ["install"])])
def test_a_package_is_installed_unless_the_peer_has_its_id(tmp_path, package, sent):
    assert run(tmp_path, EXTERNAL_INSTALL, {}, PACKAGE_ID=package)[:2] == (0, sent)


SECOND = {"committed": "3 2 -"}


@pytest.mark.parametrize(
    ("files", "variables", "sent"),
    [
        pytest.param({"committed": "0"}, {"PROPOSES": "false"}, ["approve 1 2 new"], id="first definition"),
        pytest.param({}, {}, ["approve 2 2 new"], id="new version"),
        pytest.param({}, {"PACKAGE_LABEL": "assets_2"}, ["approve 2 2 assets_2:y"], id="built by the peer"),
        pytest.param(SECOND, {"ENDORSEMENT_POLICIES": "OR('a.peer')"}, ["approve 4 2 new"], id="new policy"),
        pytest.param(approved_by("a"), {}, [], id="repeated"),
        pytest.param({}, {"PROPOSES": "false"}, [], id="outdated preset"),
        pytest.param(SECOND, {"PROPOSES": "false"}, ["approve 3 2 new"], id="late"),
        pytest.param(SECOND | approved_by("a", 3), {}, [], id="unchanged"),
        pytest.param(SECOND | approved_by("a", 3, "2 - old"), {}, ["approve 3 2 new"], id="other server"),
        pytest.param(SECOND | approved_by("a", 3, "2 - old") | {"lost": ""}, {}, [], id="lost private data"),
        pytest.param(
            SECOND | approved_by("a", 3) | approved_by("a", 4, "3 - x"), {}, ["approve 4 2 new"], id="abandoned"
        ),
        pytest.param(
            SECOND | approved_by("a", 3) | approved_by("a", 4, "3 - x"), {"PROPOSES": "false"}, [], id="by hand"
        ),
    ],
)
def test_the_ledger_says_what_to_approve(tmp_path, files, variables, sent):
    assert run(tmp_path, APPROVE, files, **variables)[:2] == (0, sent)


def test_an_approval_waits_until_the_peer_has_all_blocks(tmp_path):
    assert run(tmp_path, APPROVE, {}, UP_TO_DATE="")[:2] == (0, ["approve 2 2 new"])
    assert (tmp_path / "asked").read_text().split() == ["a:7051"] * 2


def with_policy(text):
    return {"ENDORSEMENT_RULE": json.dumps(dump_rule(parse_policy(text)))}


@pytest.mark.parametrize(
    ("files", "settings", "code", "sent"),
    [
        pytest.param(approved_by("ab"), {}, 0, ["commit 2 2 a b"], id="majority"),
        pytest.param(approved_by("a"), {}, WAITS, [], id="minority"),
        pytest.param(approved_by("abc") | {"down.b": ""}, {}, 0, ["commit 2 2 a c"], id="peer down"),
        repeated(approved_by("ab") | {"down.b": ""}, {}, WAITS, [], id="needed peer down"),
        pytest.param(approved_by("a"), {"lifecycle": ANY}, WAITS, [], id="could commit but not endorse"),
        repeated(approved_by("a"), {"lifecycle": ANY, "endorsement": ANY}, 0, ["commit 2 2 a"], id="any"),
        pytest.param(approved_by("ab"), {"lifecycle": ONLY_C}, WAITS, [], id="signature policy unmet"),
        repeated(approved_by("ac"), {"lifecycle": ONLY_C}, 0, ["commit 2 2 a c"], id="signature policy met"),
        pytest.param(approved_by("ab"), with_policy("AND('a.peer','c.peer')"), WAITS, [], id="own policy unmet"),
        repeated(
            approved_by("ab"),
            with_policy("AND('a.peer',OR('b.peer','c.peer'))"),
            0,
            ["commit 2 2 a b"],
            id="own policy met",
        ),
        pytest.param(
            approved_by("ab"),
            with_policy("AND('a.peer','p.peer')") | {"PARTNERS": "p"},
            0,
            ["commit 2 2 a b"],
            id="partner",
        ),
        pytest.param(approved_by("ab"), {"COLLECTION_RULE": '"c"'}, WAITS, [], id="collection policy unmet"),
        repeated(approved_by("ac"), {"COLLECTION_RULE": '"c"'}, 0, ["commit 2 2 a c"], id="collection policy met"),
        pytest.param(approved_by("ab"), {"RUNNERS": "a"}, 0, ["commit 2 2 a b"], id="too few runners anyway"),
        pytest.param(approved_by("ab") | {"race": ""}, {}, 0, [], id="another operator is faster"),
        pytest.param(SECOND, {}, 0, [], id="committed"),
        pytest.param({"committed": "2 3 -"}, {}, 1, [], id="another definition wins"),
        repeated({"committed": "2 3 -"}, {"PROPOSES": "false"}, 0, [], id="outdated preset"),
    ],
)
def test_a_commit_needs_approvers_who_can_also_endorse(tmp_path, files, settings, code, sent):
    assert run(tmp_path, COMMIT, files, **settings)[:2] == (code, sent)


def test_a_waiting_commit_logs_each_attempt(tmp_path):
    assert run(tmp_path, COMMIT, approved_by("a")) == (
        WAITS,
        [],
        "Attempt 3: Version 2 of assets needs more approvals on channel all. Not approved by: b, c.",
    )


def test_a_commit_ends_when_all_own_peers_have_its_block(tmp_path):
    assert run(tmp_path, COMMIT, SECOND, OWN_PEERS="a=a:7051 b=late:7051")[0] == 0
    assert (tmp_path / "asked").read_text().split().count("late:7051") == 3


@pytest.mark.parametrize(
    ("files", "code", "sent"),
    [
        pytest.param(SECOND | approved_by("ac", 3), 0, ["""init {"Args":["Init","it\\u0027s"]} a c"""], id="called"),
        pytest.param(SECOND | {"initialized": ""}, 0, [], id="repeated"),
        pytest.param(approved_by("abc", 1, "1 - old"), 0, [], id="another version"),
        pytest.param(SECOND, 1, [], id="no endorser"),
    ],
)
def test_only_the_presets_version_is_initialized_and_only_once(tmp_path, files, code, sent):
    arguments = format_invoke_arguments(["Init", "it's"])
    assert run(tmp_path, INVOKE, files, INVOKE_ARGUMENTS=arguments)[:2] == (code, sent)
