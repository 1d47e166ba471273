"""After a move, a scheduled backup must not pass off the retired cluster's data as current."""

import copy
from pathlib import Path

import pytest

from tests.sequences.backup_steps import assert_succeeds, back_up, restore, run_backup_scenario
from tests.sequences.operator import PRESET, SPARE

pytestmark = [pytest.mark.sandbox, pytest.mark.timeout(600)]


async def back_up_after_move(operator):
    await assert_succeeds(operator.deploy())
    Path("outdated.yaml").write_text(Path(PRESET).read_text())
    await assert_succeeds(operator.run("kubectl --context east -n alpha-bes scale statefulsets --all --replicas=0"))
    await operator.wait(40)
    await back_up(operator, "move", "--as alpha")
    await restore(operator, "move", "alpha")
    document = copy.deepcopy(operator.preset)
    document["clusters"][0]["context"] = SPARE
    operator.write_preset(document, "east has moved")
    await assert_succeeds(operator.deploy())

    codes = {"outdated.yaml": 2, "trade --context east --context west": 2, "trade --context east --as alpha": 0}
    for number, (target, code) in enumerate(codes.items()):
        folder = Path(f"nightly-{number}")
        result = await operator.run(f"bevel-tui backup {target} --to {operator.public_key} --folder {folder}")
        assert result.code == code, result.output
        assert any(folder.glob("trade.alpha.*")) == (code == 0)


@pytest.mark.repeated
def test_a_retired_cluster_is_only_saved_if_its_context_is_named_alone():
    run_backup_scenario("besu", 2, back_up_after_move)
