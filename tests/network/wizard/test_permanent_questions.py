"""No way to the review skips a question whose answer the change rules would not let the user change."""

from __future__ import annotations

import pytest

from bevel_tui.network.wizard import questions
from bevel_tui.network.wizard.answers import Draft
from bevel_tui.network.wizard.permanent_questions import find_skipped_question
from bevel_tui.network.wizard.settings import find_lock
from tests.network.documents import BASES, build_network


@pytest.mark.parametrize("ledger", BASES)
def test_the_way_to_the_review_stops_at_every_locked_question(ledger):
    running = Draft.of(build_network(BASES[ledger]))
    draft = Draft()
    draft.pick(("c-east", "c-west"))
    draft.set(("platform", "type"), ledger)
    shown = {field.path for field in questions.SECTIONS[0].list_fields(draft)}
    while (skipped := find_skipped_question(draft, shown, "review")) is not None:
        shown |= {field.path for field in skipped.section.list_fields(draft) if not field.advanced}
    asked = [field for section in questions.SECTIONS for field in section.list_fields(draft) if not field.advanced]
    assert ("organizations", 0, "name") in shown
    assert [field.path for field in asked if field.path not in shown and find_lock(running, field)] == []


def test_a_preset_has_already_answered_the_permanent_questions():
    assert find_skipped_question(Draft.of(build_network(BASES["fabric"])), (), "review") is None
