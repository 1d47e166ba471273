"""Every command in every state of a Besu network. Each platform has its own file, so that they can run in parallel."""

import pytest

from tests.sequences.cells import list_checks

pytestmark = pytest.mark.sandbox


@pytest.mark.parametrize(("check", "cell"), list_checks("besu"))
def test_command_is_safe_in_state(states, check, cell):
    check(states, cell)
