"""A user answers one question for one deployment, unless the run would do more than the question has shown."""

import pytest

from tests.marks import repeated
from tests.sequences.operator import PRESET, Operator
from tests.sequences.sequence_runner import run_scenario

pytestmark = [pytest.mark.sandbox, pytest.mark.timeout(600)]


@pytest.mark.parametrize("platform", ["besu", repeated("fabric")])
def test_names_from_the_gateways_address_need_one_yes(platform):
    async def scenario(operator: Operator) -> None:
        clusters = [{**cluster, "domain": "auto"} for cluster in operator.preset["clusters"]]
        operator.write_preset({**operator.preset, "clusters": clusters}, "the gateways' addresses give the names")
        result = await operator.confirm(f"bevel-tui deploy --preset {PRESET}")
        assert (result.code, result.output.count("[y/N]")) == (0, 1), result

    run_scenario(platform, 2, scenario)
