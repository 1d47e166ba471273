"""A deployment carries out an edit of any field as it has shown it, or refuses it."""

import pytest

from tests.sequences import table
from tests.sequences.changes import CHANGES
from tests.sequences.sequence_runner import check_sequence, mark_sequence

pytestmark = [pytest.mark.repeated, pytest.mark.sandbox]

EDITS = [
    pytest.param(platform, steps, id=f"{platform}:{steps[-1]}", marks=mark_sequence(platform, 1, steps))
    for platform in CHANGES
    for steps in table.list_edits(platform)
]


@pytest.mark.parametrize(("platform", "steps"), EDITS)
def test_edit_is_applied_as_shown_or_refused(states, platform, steps):
    check_sequence(states, platform, 1, steps)
