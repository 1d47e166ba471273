"""Networks that restrict their access or share a gateway meet every command."""

import pytest

from tests.sequences.assertions import assert_part_holds

pytestmark = [pytest.mark.sandbox, pytest.mark.timeout(3600)]


@pytest.mark.parametrize("platform", ["besu", "fabric"])
def test_each_command_keeps_the_rules_in_each_state(platform):
    assert_part_holds(platform, "access")
