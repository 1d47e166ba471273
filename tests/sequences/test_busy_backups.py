"""A restore of backups whose copies differ in age."""

import pytest

from tests.sequences.backup_steps import (
    assert_succeeds,
    back_up,
    cut_streams,
    lose_east,
    read_heights,
    restore,
)
from tests.sequences.commands import OLD_NODES
from tests.sequences.operator import PRESET, SPARE
from tests.sequences.scenario_steps import deploy_first_preset, scenario_starting_from

pytestmark = [pytest.mark.sandbox, pytest.mark.timeout(600)]


@scenario_starting_from(deploy_first_preset, "besu", 1, has_spare=True)
async def test_only_validator_continues_from_the_newer_copy_of_a_member(operator):
    output = await back_up(operator, "nightly")
    assert output.index("member-beta-1: running again") < output.index("validator-1: stopping")
    await operator.wait(120)
    await back_up(operator, "later", "--as beta")
    await lose_east(operator)
    await restore(operator, "nightly", "alpha", options="--without-volumes")
    await restore(operator, "later", "beta")
    (newest,) = read_heights(operator, "member")
    assert max(read_heights(operator, "validator"), default=0) < newest

    server = operator.servers[SPARE]
    with cut_streams(server, {"unpack": ["stall"]}):
        assert (await operator.deploy(OLD_NODES, "--timeout 300")).code == 4
    assert max(read_heights(operator, "validator"), default=0) < newest

    output = await assert_succeeds(operator.deploy(OLD_NODES))

    assert "Copying the newer blocks of beta/member-beta-1 to alpha/validator-1." in output, output
    await assert_succeeds(operator.run(f"bevel-tui status {PRESET}"))
