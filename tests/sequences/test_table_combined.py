"""What the rules decide with a held edit, an absent cluster and orphaned pods, alone and in pairs.

`expected/combined.yaml` holds each cell's decision. Record it like the other tables (see `cells`), but without `-m`.
"""

import os
from pathlib import Path

import pytest
import yaml

from tests.sequences.combined_states import STATES, decide_commands
from tests.sequences.operator_environment import Setup
from tests.sequences.sequence_runner import check_sequence, list_transitions, mark_sequence

pytestmark = [pytest.mark.repeated, pytest.mark.sandbox, pytest.mark.timeout(900)]

EXPECTED = Path(__file__).with_name("expected") / "combined.yaml"
PLATFORMS = ("besu", "fabric")
UNDONE = (*STATES["held+stopped+away"], "undo-held-edit")


def make_case(platform, name, steps):
    return pytest.param(platform, name, steps, marks=mark_sequence(platform, 3, steps), id=f"{platform}:{name}")


@pytest.mark.parametrize(
    ("platform", "state", "steps"), [make_case(platform, *state) for platform in PLATFORMS for state in STATES.items()]
)
def test_decisions(states, platform, state, steps):
    check_sequence(states, platform, 3, steps)
    *_, decisions = states.run(Setup(platform, 3), [*list_transitions(platform, steps), decide_commands])
    expected = yaml.safe_load(EXPECTED.read_text())
    if os.environ.get("BEVEL_TUI_RECORD"):
        expected[f"{platform}:{state}"] = decisions
        EXPECTED.write_text(yaml.safe_dump(expected, width=1000))
    assert decisions == expected.get(f"{platform}:{state}")


@pytest.mark.parametrize(("platform", "name", "steps"), [make_case(one, "undone", UNDONE) for one in PLATFORMS])
def test_a_stopped_network_resumes_without_the_cluster_of_a_held_edit(states, platform, name, steps):
    *_, played = check_sequence(states, platform, 3, steps)
    assert played.exit_codes == (3, 0), str(played)
