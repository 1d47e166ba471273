"""Commands that can restart nodes, twice, after an upgrade has broken one node of a ledger that could spare another."""

import pytest

from tests.sequences.sequence_runner import check_sequence, mark_sequence

pytestmark = pytest.mark.sandbox

_FAILED = ("found-with-quorum", "backup", "fail-upgrade")
_COMMANDS = {
    "besu": ("deploy-file", "deploy-as-first", "retry-release", "restart-pod", "revert-preset", "copy-volumes"),
    "fabric": ("deploy-file", "renew-all"),
}


def make_case(platform, command):
    # a second revert would bring the change back
    commands = (command,) if command == "revert-preset" else (command, command)
    steps = (*_FAILED, *commands, "count-broken-nodes")
    marks = [mark_sequence(platform, 1, steps)]
    if (platform, command) != ("besu", "deploy-file"):
        marks.append(pytest.mark.repeated)
    return pytest.param(platform, steps, id=f"{platform}:{command}", marks=marks)


@pytest.mark.parametrize(
    ("platform", "steps"),
    [make_case(platform, command) for platform, commands in _COMMANDS.items() for command in commands],
)
def test_a_repeated_failure_breaks_no_further_node(states, platform, steps):
    check_sequence(states, platform, 1, steps)
