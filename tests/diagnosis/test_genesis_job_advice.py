"""The Job that creates a genesis has no data to keep, and no working node to compare with."""

from __future__ import annotations

import pytest

from bevel_tui.diagnosis.messages.general_remedies import find_remedy


@pytest.mark.parametrize(
    "message", ["cp: cannot stat '/besu/genesis.json': No such file or directory", "Invalid genesis file"]
)
def test_a_job_does_not_get_the_advice_for_a_node(message):
    advice = "Fix the first error in the Job's log, because the later ones may follow from it. Then deploy again."
    assert find_remedy(message, is_job=True).text == advice
    assert find_remedy(message).text not in ("", advice)
