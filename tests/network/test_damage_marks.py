"""What a claim's annotations say about the damage to its data."""

import pytest

from bevel_tui.network.ledger.damage_marks import StateMark, has_replaced_payloads, judge_state, read_losses
from bevel_tui.records.labels import FINGERPRINT, LOST_DATA, RESTORED_FROM
from bevel_tui.records.objects import KubeObject
from bevel_tui.records.snapshot import LedgerMetrics

KEPT = [LedgerMetrics("east", "bank", "peer0")]
REBUILT = [LedgerMetrics("east", "bank", "peer0", has_new_state=True)]


@pytest.mark.parametrize(
    ("stored", "crash_line", "figures", "kind"),
    [
        (None, "", KEPT, None),
        (None, "panic", KEPT, "lost"),
        (None, "panic", [*KEPT, *REBUILT], "lost"),
        (None, "panic", REBUILT, None),
        (None, "panic", [], "crashed"),
        ("crashed", "", KEPT, "crashed"),
        ("crashed", "", REBUILT, None),
        ("lost", "", REBUILT, "lost"),
        ("wrong", "panic", [], "wrong"),
    ],
)
def test_only_an_unproven_mark_is_lifted_by_a_rebuild(stored, crash_line, figures, kind):
    mark = judge_state(stored and StateMark(stored), crash_line, figures)
    assert (mark and mark.kind) == kind


def make_claim(name, day, annotations):
    created = f"2027-01-0{day}T00:00:00Z"
    return KubeObject({"metadata": {"name": name, "creationTimestamp": created, "annotations": annotations}})


@pytest.mark.parametrize(
    ("name", "day", "own", "neighbours", "is_replaced"),
    [
        ("data-mysql", 2, {}, {FINGERPRINT: ""}, True),
        ("data", 2, {}, {FINGERPRINT: ""}, False),
        ("data-mysql", 1, {}, {FINGERPRINT: ""}, False),
        ("data-mysql", 2, {}, {}, False),
        ("data-mysql", 2, {RESTORED_FROM: ""}, {FINGERPRINT: ""}, False),
        ("data-mysql", 2, {LOST_DATA: "[]"}, {FINGERPRINT: ""}, False),
    ],
    ids=["replaced", "no-payloads", "as-old-as-the-node", "new-node", "restored", "acknowledged"],
)
def test_new_database_beside_an_older_chain_has_lost_the_payloads(name, day, own, neighbours, is_replaced):
    claim = make_claim(f"{name}-tessera-member-1-0", day, own)
    assert has_replaced_payloads(claim, [claim, make_claim("data-member-1-0", 1, neighbours)]) == is_replaced


@pytest.mark.parametrize(("text", "losses"), [('["A.", "A."]', ["A."]), ("[]", []), ("{", ["{"]), ("7", ["7"])])
def test_unreadable_annotation_still_counts_as_a_loss(text, losses):
    assert read_losses([make_claim("data", 1, {LOST_DATA: text})]) == losses
