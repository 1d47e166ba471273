"""Every command in every state of a Fabric network. Each platform has its own file, so that they can run in parallel."""

import pytest

from tests.sequences.cells import list_checks

pytestmark = pytest.mark.sandbox


@pytest.mark.parametrize(("check", "cell"), list_checks("fabric"))
def test_command_is_safe_in_state(states, check, cell):
    check(states, cell)
