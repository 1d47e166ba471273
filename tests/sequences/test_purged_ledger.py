"""A purge through the command line only deletes the ledger that its preset file has deployed."""

from pathlib import Path

import pytest

from tests.sequences.command_checker import REFUSED
from tests.sequences.operator import PRESET, SPARE
from tests.sequences.scenario_steps import assert_succeeds, deploy_first_preset, scenario_starting_from

pytestmark = [pytest.mark.sandbox, pytest.mark.timeout(600)]


@scenario_starting_from(deploy_first_preset, "besu", 1, has_spare=True)
async def test_a_purge_with_the_wrong_context_is_refused(operator):
    Path("staging.yaml").write_text(Path(PRESET).read_text())
    staging = f"staging.yaml --context {SPARE} --domain east={SPARE}.example.test"
    await assert_succeeds(operator, f"bevel-tui deploy {staging} --yes")
    volumes = operator.volumes()

    refused = await operator.run("bevel-tui destroy staging.yaml --purge-data --yes")

    assert refused.code == REFUSED and operator.volumes() == volumes, refused
    assert "--allow-destructive ledger/" in " ".join(refused.output.split()), refused
