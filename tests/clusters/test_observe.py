"""The rounds of observation end, even if a rule can never be satisfied."""

from pathlib import Path

import pytest

from bevel_tui.clusters.observe import evaluate
from bevel_tui.plan.observed.observed_state import ObservedState
from bevel_tui.plan.observed.questions import ImportedBundles
from bevel_tui.records.errors import BevelError, Code

QUESTION = ImportedBundles("pay")


async def test_a_rule_that_repeats_an_answered_question_is_reported_as_a_bug(expects_bug):
    first_state = ObservedState("pay")
    asked = []

    async def read(question):
        asked.append(question)
        assert len(asked) == 1, "the question is asked again"

    def read_outdated_state(running):
        return first_state.answer(QUESTION)

    with pytest.raises(BevelError) as caught:
        await evaluate(read_outdated_state, first_state, {}, {ImportedBundles: read})
    assert caught.value.code is Code.INTERNAL
    report = Path(caught.value.remedy.partition("Traceback: ")[2])
    assert "read_outdated_state" in report.read_text(encoding="utf-8")
