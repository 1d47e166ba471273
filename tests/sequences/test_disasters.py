"""No recovery forks the ledger without consent, and the blocks that only a peer has can be listed."""

import json
import shutil
import subprocess
from pathlib import Path

import pytest

from bevel_tui.explorer import explorer_rows
from bevel_tui.sandbox.ledgers.fabric.ledgers import Ledgers
from tests.sandbox.older_volumes import write_blocks
from tests.sequences.command_checker import REFUSED
from tests.sequences.disasters import lose_first_cluster, restore_first_cluster
from tests.sequences.operator import PRESET
from tests.sequences.operator_environment import Setup, make_scratch_folder, open_environment
from tests.sequences.scenario_steps import assert_succeeds
from tests.sequences.sequence_runner import check_sequence, mark_sequence

pytestmark = [pytest.mark.sandbox, pytest.mark.timeout(600)]
REPEATED = pytest.mark.repeated
MVCC_READ_CONFLICT = 11
PAGE = Path(__file__).parents[2] / "docs/recovery.md"


def make_case(platform, clusters, founding, exit_code, *marks):
    steps = (founding, "back-up-under-load", "keep-writing", "disaster")
    marks += (mark_sequence(platform, clusters, steps),)
    return pytest.param(platform, clusters, steps, exit_code, id=f"{platform}-{clusters}:{founding}", marks=marks)


@pytest.mark.parametrize(
    ("platform", "clusters", "steps", "exit_code"),
    [
        make_case("besu", 1, "found", 0, REPEATED),
        make_case("besu", 2, "found", REFUSED),
        make_case("besu", 2, "found-with-quorum", 0, REPEATED),
        make_case("fabric", 1, "found-with-quorum", 0, REPEATED),
        make_case("fabric", 2, "found", REFUSED, REPEATED),
    ],
)
def test_restoring_the_voters_does_not_fork_the_ledger(states, platform, clusters, steps, exit_code):
    *_, recovery = check_sequence(states, platform, clusters, steps)
    assert recovery.exit_codes[-1] == exit_code, str(recovery)


def run_documented_filters(last_kept: int) -> list[dict]:
    lines = [line.strip() for line in PAGE.read_text().splitlines()]
    script = "\n".join(line for line in lines if line.startswith("jq "))
    output = subprocess.check_output(["/bin/sh", "-ec", script.replace("570", str(last_kept))], text=True)
    return [json.loads(line) for line in output.splitlines()]


async def list_blocks_of_the_survivor(operator):
    await assert_succeeds(operator)
    assert (await operator.back_up("--volumes copy --yes")).code == 0
    last_kept = operator.world.ledger(Ledgers).channels["goods"].height - 1
    ids = write_blocks(operator.world, 3) + write_blocks(operator.world, 1, private=["assets/prices"])
    write_blocks(operator.world, 1, code=MVCC_READ_CONFLICT)
    operator.preset["probe"]["pods"] = True
    operator.preset["platform"]["channels"][0]["batch"] = {"timeout": "3s"}
    operator.write_preset(operator.preset, "another batch timeout, and pods may read the ledger")
    await assert_succeeds(operator)
    for step in (lose_first_cluster, restore_first_cluster):
        await step(operator)
        output = await assert_succeeds(
            operator, f"bevel-tui ledger --preset {PRESET} --as beta --channel goods --since 2h -o json"
        )
        Path("blocks.json").write_text(output)
        span, *calls, private, update = run_documented_filters(last_kept)
        assert (span["first"], span["last"]) == (last_kept + 1, last_kept + span["count"])
        assert [call["id"] for call in calls if call["kind"] == "assets Transfer"] == ids
        assert private == {"id": ids[-1], "collections": ["assets/prices"]}
        assert "Orderer/BatchTimeout" in update["changed"]


@REPEATED
@pytest.mark.skipif(shutil.which("jq") is None, reason="needs jq")
def test_surviving_peer_lists_its_blocks_before_and_after_the_restore(monkeypatch):
    monkeypatch.setattr(explorer_rows, "KEPT", 2)
    with make_scratch_folder() as folder, open_environment(Setup("fabric", 2, has_spare=True), folder) as workplace:
        workplace.runner.run(list_blocks_of_the_survivor(workplace.operator))
