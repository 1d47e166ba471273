"""A purge through the command line only deletes the ledger that its preset file has deployed."""

import re
from pathlib import Path

import pytest

from tests.sequences.command_checker import REFUSED
from tests.sequences.operator import PRESET, SPARE
from tests.sequences.scenario_steps import assert_succeeds, deploy_first_preset, scenario_starting_from

pytestmark = [pytest.mark.sandbox, pytest.mark.timeout(600)]


@pytest.mark.repeated
@scenario_starting_from(deploy_first_preset, "besu", 1, has_spare=True)
async def test_a_purge_with_the_wrong_context_is_refused_until_it_names_the_ledger(operator):
    Path("staging.yaml").write_text(Path(PRESET).read_text())
    staging = f"staging.yaml --context {SPARE} --domain east={SPARE}.example.test"
    await assert_succeeds(operator, f"bevel-tui deploy {staging} --yes")
    volumes = operator.volumes()

    refused = await operator.run("bevel-tui destroy staging.yaml --purge-data --yes")

    assert refused.code == REFUSED and operator.volumes() == volumes, refused
    (ledger_id,) = re.findall(r"--allow-destructive\s+ledger/(\w+)", refused.output)
    await assert_succeeds(operator, f"bevel-tui destroy {staging} --purge-data --yes")
    asked = await operator.confirm(
        f"bevel-tui destroy staging.yaml --purge-data --allow-destructive ledger/{ledger_id}"
    )
    assert asked.code == 0 and f"This is ledger {ledger_id}, which is " in asked.output, asked
    assert not list(operator.objects("east", "PersistentVolumeClaim"))
