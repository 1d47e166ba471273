"""Besu with changed rules meets every command: running, without records, stopped and restored."""

import pytest

from tests.sequences.assertions import assert_part_holds

pytestmark = [pytest.mark.sandbox, pytest.mark.timeout(3600)]


def test_each_command_keeps_the_rules_in_each_state():
    assert_part_holds("besu", "rules")
