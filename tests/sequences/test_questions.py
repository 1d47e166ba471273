"""A user answers one question for one deployment, unless the run would do more than the question has shown."""

import pytest

from tests.sequences.operator import PRESET, Operator
from tests.sequences.sequence_runner import run_scenario

pytestmark = [pytest.mark.sandbox, pytest.mark.timeout(600)]


def test_names_from_the_gateways_address_need_one_yes():
    async def scenario(operator: Operator) -> None:
        clusters = [{**cluster, "domain": "auto"} for cluster in operator.preset["clusters"]]
        operator.write_preset({**operator.preset, "clusters": clusters}, "the gateways' addresses give the names")
        result = await operator.confirm(f"bevel-tui deploy --preset {PRESET}")
        assert (result.code, result.output.count("[y/N]")) == (0, 1), result

    run_scenario("besu", 2, scenario)
