"""`bevel-tui help CODE` explains every code and consent name in the source."""

from __future__ import annotations

import re
import subprocess
import sys
from functools import cache
from pathlib import Path

import pytest
from click.testing import CliRunner

import bevel_tui
from bevel_tui.cli import cli
from bevel_tui.cli.codes.catalogue import find_entries, list_corrections, list_entries
from bevel_tui.cli.codes.tables import read_groups
from bevel_tui.network.changes import node_effects
from bevel_tui.platforms.besu.partners import command_effects
from bevel_tui.records import effects
from bevel_tui.records.errors import Code
from tests.cli.source_codes import Source

PACKAGE = Path(bevel_tui.__file__).parent
#: The codes that are composed at run time. A new form fails the test until it is listed here.
COMPOSED = {
    "nodes-*": [f"nodes-{action.removeprefix('may-')}" for action in node_effects._VERBS],
    "external-nodes-*": [f"external-nodes-{occasion}" for occasion in command_effects._ON_OWN_CHAIN],
    "cluster-*": [f"cluster-{code}" for code in Code],
    "*-*": ["tcp-closed", "ledger-other-ca", "exposure-timeout"],
    "*-max-peers-*": ["besu-max-peers-100", "quorum-max-peers-100"],
}
#: A name can be of several kinds, so an entry of another kind does not count.
KINDS = {"make_effect": "effect", "Effect": "effect", "error": "preset problem", "warning": "preset problem"}


def run_help(*words):
    return CliRunner().invoke(cli, ["help", *words])


def list_headings(*words):
    return re.findall(r"^# (.*)", run_help(*words).output, re.MULTILINE)


find_entries_once = cache(find_entries)


def list_kinds(name):
    return {entry.kind for entry in find_entries_once(name) if entry.name == name or entry.pattern or "/" in name}


def is_explained(name, use):
    kinds = list_kinds(name)
    expected = "consent" if use.is_consent else KINDS.get(use.receiver)
    return expected in kinds if expected else bool(kinds - {"consent"})


@pytest.mark.timeout(180)
def test_the_catalogue_and_the_source_have_the_same_codes():
    names = {*Code, effects.IDENTITY, effects.CERTIFICATE}
    missing = {name: "records" for name in names if not find_entries_once(name)}
    for use in Source(PACKAGE).list_uses():
        if use.receiver == "Participation":  # its codes are never printed
            continue
        for name in COMPOSED.get(use.text, [use.text]):
            names.add(name)
            if not is_explained(name, use):
                missing[name] = use.place
    assert missing == {}, "explain these in bevel_tui/cli/codes/"
    own_entries = [entry for group in read_groups() for entry in group.codes if not entry.name.isupper()]
    used = {entry.name for name in names for entry in find_entries_once(name)}
    assert [entry.name for entry in own_entries if entry.name not in used] == []


@pytest.mark.parametrize(
    "statement",
    [
        'report("text", "new-code")',
        'Notice(code="new-code" if flag else None)',
        "report(text, IMPORTED)",
        "report(text, TABLE[key])",
        "code, text = choose(); report(text, code)",
        'result.model_copy(update={"code": "new-code"})',
        '"new-code" in command.allowed',
    ],
)
def test_a_new_code_is_found(tmp_path, statement):
    package = tmp_path / "package"
    package.mkdir()
    (package / "other.py").write_text(
        'IMPORTED = "new-code"\nTABLE = {"key": IMPORTED}\n'
        'def report(text, code): ...\ndef choose(): return "new-code", "text"\n'
    )
    (package / "main.py").write_text(
        f"from package.other import IMPORTED, TABLE, choose, report\ndef run(): {statement}"
    )
    assert [use.text for use in Source(package).list_uses()] == ["new-code"]


def test_help_prints_the_meaning_and_advice_of_every_entry():
    for entry in (*list_entries(), *list_corrections()):
        output = run_help(entry.name).output
        assert all((entry.meaning, entry.advice)), entry.name
        assert entry.meaning in output, entry.name
        assert entry.advice in output, entry.name


@pytest.mark.parametrize(
    ("typed", "headings"),
    [
        ("older-volume", ["--allow-destructive older-volume", "Effect older-volume"]),
        ("LEASE_HELD", ["Error lease-held"]),
        ("[Lease-Held]", ["Error lease-held"]),
        ("user/carrier/alice", ["--allow-destructive user/ORG/NAME"]),
        ("cluster/east", ["--allow-destructive cluster/NAME"]),
        ("east/ingress/haproxy", ["--allow-destructive CLUSTER/NAMESPACE/RELEASE"]),
        ("BESU_DATA_PATH", ["--allow-destructive VARIABLE"]),
        ("organizations.carrier.subject", ["--allow-destructive FIELD"]),
        ("--allow-destructive genesis", ["--allow-destructive genesis"]),
        ("deploy", []),
    ],
)
def test_a_name_is_found_as_people_type_it(typed, headings):
    assert list_headings(*typed.split()) == headings


def test_the_exact_spelling_comes_first():
    assert [entry.kind for entry in find_entries("changes-pending")] == ["effect", "finding"]
    assert [entry.kind for entry in find_entries("CHANGES-PENDING")] == ["finding", "effect"]


def test_a_command_does_not_hide_a_consent_name():
    assert run_help("version").output.startswith("Usage: ")
    assert list_headings("version") == ["--allow-destructive version"]


@pytest.mark.parametrize(
    ("typo", "name"), [("genisis", "genesis"), ("chanel/trade", "channel/NAME"), ("deplyo", "deploy")]
)
def test_a_typo_gets_a_suggestion(typo, name):
    error = run_help(typo).exception
    assert error.code is Code.USAGE
    assert error.remedy.startswith(f"Did you mean {name}")


def test_startup_does_not_load_the_catalogue():
    program = "import sys, bevel_tui.cli.help; sys.exit('bevel_tui.cli.codes' in sys.modules)"
    assert subprocess.run([sys.executable, "-c", program], check=False).returncode == 0
