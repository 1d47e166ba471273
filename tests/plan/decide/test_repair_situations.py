"""The repair table picks a release's repair from Helm's records and the chart's hooks."""

import pytest

from bevel_tui.plan.decide.repair_table import (
    FOREIGN_PENDING,
    TABLE,
    find_situation,
    hooks_of,
    predict_revision,
    select_records_to_delete,
)
from bevel_tui.records.release_revision import Record
from bevel_tui.records.steps import Expected, ObjectRef

NOW = 10_000.0


def make_records(*statuses, **fields):
    """Return the revisions with the newest one first, because no function may rely on their order."""
    fields = {"network": "trade", "digest": "planned", "modified": NOW} | fields
    return [Record(number, status, f"v{number}", **fields) for number, status in enumerate(statuses, 1)][::-1]


@pytest.mark.parametrize(
    ("hooks", "expected"),
    [
        ([None, "post-upgrade"], "none"),
        ([None, "pre-upgrade, post-install"], "install"),
        (["pre-delete"], "delete"),
        (["pre-install", "post-delete"], "both"),
    ],
)
def test_only_install_and_delete_hooks_count(hooks, expected):
    assert hooks_of(Expected(ObjectRef("batch/v1", "Job", "job"), hook) for hook in hooks) == expected


@pytest.mark.parametrize(
    ("statuses", "fields", "situation"),
    [
        ((), {}, "absent"),
        (("superseded", "deployed"), {}, "same"),
        (("deployed",), {"digest": "earlier"}, "different"),
        (("deployed",), {"digest": None}, "foreign"),
        (("deployed",), {"network": "other"}, "foreign"),
        (("failed", "failed"), {}, "failed-first"),
        (("deployed", "failed"), {}, "failed-later"),
        (("superseded", "failed"), {}, "failed-later"),
        (("deployed", "pending-upgrade"), {}, "pending-upgrade"),
        (("pending-install",), {"network": None}, "unknown"),
        (("pending-install",), {"network": None, "modified": NOW - FOREIGN_PENDING}, "pending-install"),
        (("pending-install",), {"network": None, "modified": None}, "pending-install"),
        (("uninstalling",), {"network": None}, "uninstalling"),
        (("invented",), {}, "unknown"),
    ],
)
def test_the_newest_revision_decides_the_situation(statuses, fields, situation):
    assert find_situation(make_records(*statuses, **fields), digest="planned", network="trade", now=NOW) == situation


@pytest.mark.parametrize(("forget", "revisions"), [("none", []), ("newest", [3]), ("all", [3, 2, 1])])
def test_a_repair_deletes_only_the_records_that_it_names(forget, revisions):
    records = make_records("superseded", "deployed", "pending-upgrade")
    assert [record.revision for record in select_records_to_delete(records, forget)] == revisions
    assert select_records_to_delete([], forget) == ()


@pytest.mark.parametrize(
    ("situation", "revision"), [(None, 1), ("uninstalling", 1), ("different", 4), ("pending-upgrade", 3)]
)
def test_the_next_revision_follows_the_records_that_stay(situation, revision):
    records = make_records("superseded", "deployed", "pending-upgrade")
    assert predict_revision(records, TABLE.get((situation, "none"))) == revision
