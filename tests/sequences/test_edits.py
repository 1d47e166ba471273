"""A deployment carries out an edit of any field as it has shown it, or refuses it."""

import pytest

from tests.sequences import table
from tests.sequences.assertions import assert_unbroken
from tests.sequences.changes import CHANGES
from tests.sequences.player import play_sequences

pytestmark = [pytest.mark.repeated, pytest.mark.sandbox, pytest.mark.timeout(3600)]


@pytest.mark.parametrize("platform", CHANGES)
def test_an_edit_of_each_field_keeps_the_rules(platform):
    assert_unbroken(play_sequences(platform, 1, table.list_edits(platform)))
