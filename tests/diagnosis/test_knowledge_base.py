"""The knowledge base is sound: no entry is hidden by an earlier one, and no remedy is harmful."""

from __future__ import annotations

import re

import pytest

from bevel_tui.diagnosis.catalogue import BY_CODE
from bevel_tui.diagnosis.knowledge.advice import NO_REMEDY, UNKNOWN, compose_advice
from bevel_tui.diagnosis.knowledge.entries import Entry, load_table, match_entries
from bevel_tui.diagnosis.knowledge.files import FOLDER, read_file
from bevel_tui.diagnosis.messages.general_remedies import find_error_kinds, without_envelopes
from bevel_tui.diagnosis.messages.kubernetes_messages import find_meaning
from bevel_tui.diagnosis.rules.log_patterns import list_log_entries
from bevel_tui.records.remedy import list_placeholders, make_remedy

TABLES = sorted(
    {str(path.relative_to(FOLDER).with_suffix("")) for path in FOLDER.rglob("*.toml")} - {"codes", "shared"}
)
ENTRIES = [entry for table in TABLES for entry in load_table(table)]


def find_first_entry(table: str, entry: Entry) -> Entry | None:
    """The entry that the diagnosis chooses for an entry's example."""
    example = entry.example
    if table == "errors":
        matches = list(find_error_kinds(without_envelopes(example)))
    elif table.startswith("events/"):
        matches = list(filter(None, [find_meaning(table.removeprefix("events/"), example)]))
    else:
        entries = list_log_entries() if table.startswith("failing_logs") else load_table(table)
        # an example is one line of a log, so it may lack the other line that its entry requires
        matches = list(
            match_entries((each for each in entries if each is entry or each.has_context([example])), example)
        )
    return matches[0][0] if matches else None


@pytest.mark.parametrize("table", TABLES)
def test_each_example_is_first_matched_by_its_entry(table: str) -> None:
    chosen = {entry.id: find_first_entry(table, entry) for entry in load_table(table)}
    assert {key: first and first.id for key, first in chosen.items()} == {key: key for key in chosen}


def test_an_immutable_statefulset_field_is_recognized_in_the_words_of_kubernetes_1_37() -> None:
    message = (
        'cannot patch "peer0" with kind StatefulSet: StatefulSet.apps "peer0" is invalid: '
        "spec.volumeClaimTemplates: Invalid value: []: field is immutable"
    )
    entry, _ = find_meaning("release", message)
    assert entry.id == "cannot-patch-spec-updates-statefulset"


@pytest.mark.parametrize("table", TABLES)
def test_entries_have_own_ids_sources_and_known_codes(table: str) -> None:
    entries = load_table(table)
    assert len({entry.id for entry in entries}) == len(entries)
    assert all(entry.source and entry.example for entry in entries)
    assert {entry.code for entry in entries} <= {"", *BY_CODE}


def test_remedies_only_use_groups_of_their_pattern() -> None:
    for entry in load_table("errors"):
        assert set(list_placeholders(entry.remedy.text)) <= set(entry.patterns[0].groupindex), entry.id


def test_no_remedy_replaces_keys_or_identities() -> None:
    again = r"\b(?:create|generate|make|register)\b[^.:;]*\b(?:keys?|identit\w+|certificates?)\b(?! (?:that|which|it) )"
    assert [
        entry.id for entry in (*ENTRIES, *list_log_entries()) if re.search(again, entry.remedy.text, re.IGNORECASE)
    ] == []


def test_release_remedies_leave_the_retry_to_the_installer() -> None:
    assert [
        entry.id for entry in load_table("events/release") if re.search(r"deploy\b", entry.remedy.text, re.IGNORECASE)
    ] == []


def test_entries_refer_to_shared_remedies_instead_of_copying_them() -> None:
    texts = read_file("shared")["remedies"].values()
    for table in TABLES:
        for fields in read_file(table)["entry"]:
            assert not any(text in fields.get("remedy", "") for text in texts), fields["id"]


def test_advice_keeps_its_names_when_it_is_extended() -> None:
    assert make_remedy("First: " + UNKNOWN + " Then deploy again.").includes(NO_REMEDY)
    assert make_remedy(compose_advice("<<no-remedy>> Ask {who}.").fill(who="the owner")).includes(NO_REMEDY)
    assert not make_remedy(f"The message is: {NO_REMEDY}").includes(NO_REMEDY)
