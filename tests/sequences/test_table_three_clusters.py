"""Commands on the wizard's three clusters, while some of them are away, forbidden or cut off.

`expected/three-clusters.yaml` holds each cell's exit codes. Record it like the other tables (see `cells`), but without `-m`.
"""

import os
from pathlib import Path

import pytest
import yaml

from tests.sequences.absent_clusters import CHECKED, STATES, list_commands
from tests.sequences.decisions import NOT_APPLICABLE
from tests.sequences.sequence_runner import check_sequence, mark_sequence

pytestmark = [pytest.mark.repeated, pytest.mark.sandbox]

EXPECTED = Path(__file__).with_name("expected") / "three-clusters.yaml"


def list_steps(state, command):
    return (*STATES[state], CHECKED + command)


CELLS = [
    pytest.param(
        platform,
        state,
        command,
        marks=mark_sequence(platform, 3, list_steps(state, command)),
        id=f"{platform}:{state}:{command}",
    )
    for platform in ("besu", "fabric")
    for state in STATES
    for command in list_commands(platform, state)
]


@pytest.mark.parametrize(("platform", "state", "command"), CELLS)
def test_run_completes_or_changes_nothing(states, platform, state, command):
    *_, played = check_sequence(states, platform, 3, list_steps(state, command))
    outcome = f"exit {' '.join(map(str, played.exit_codes))}" if played.exit_codes else NOT_APPLICABLE
    expected = yaml.safe_load(EXPECTED.read_text())
    row = expected.setdefault(f"{platform}:{state}", {})
    if os.environ.get("BEVEL_TUI_RECORD"):
        row[command] = outcome
        EXPECTED.write_text(yaml.safe_dump(expected, sort_keys=False))
    assert outcome == row.get(command), str(played)
