"""What commands print in a pipe, from an unchanged deployment to a purge."""

from __future__ import annotations

import pytest

from tests.sequences.operator import PRESET, Operator
from tests.sequences.scenario_steps import assert_succeeds, deploy_first_preset, scenario_starting_from

pytestmark = [pytest.mark.sandbox, pytest.mark.timeout(600)]


@scenario_starting_from(deploy_first_preset, "besu", 1)
async def test_summaries_say_what_happened_and_agree_with_status(operator: Operator) -> None:
    destroy = f"bevel-tui destroy --preset {PRESET} --yes"
    status = f"bevel-tui status --preset {PRESET}"
    unchanged = (await operator.deploy()).output.splitlines()
    assert "  Nothing was changed." in unchanged
    assert len(unchanged) <= 14, unchanged
    assert "unchanged validator-1" in (await operator.deploy("-o plain")).output

    assert "Network trade (besu) is stopped" in await assert_succeeds(operator, destroy)
    assert "  Stopped · simulated · Besu" in (await operator.run(status)).output
    assert "Network trade (besu) was already stopped." in await assert_succeeds(operator, destroy)

    purge = await assert_succeeds(operator, f"{destroy} --purge-data")
    summary = purge.partition("Network trade (besu) was removed")[2]
    assert "permanently deleted Namespace alpha-bes" in summary
    assert "Network trade (besu) is not deployed, so nothing was changed." in await assert_succeeds(operator, destroy)
    assert "  Not deployed · simulated · Besu" in (await operator.run(status)).output
