"""Commands for one organization of several, and commands whose context leads to another cluster."""

from __future__ import annotations

import re
from pathlib import Path

import pytest

from bevel_tui.records.errors import BevelError, Code
from tests.sequences.operator import PRESET, Operator
from tests.sequences.story_steps import list_names, succeed, told

pytestmark = [pytest.mark.sandbox, pytest.mark.timeout(600)]


@told("besu", 1)
async def test_the_option_as_holds_for_one_command(operator: Operator) -> None:
    name = operator.preset["name"]
    await succeed(operator)
    stopped = await succeed(operator, f"bevel-tui destroy {name} --as beta --yes")
    await succeed(operator, re.search(r"bevel-tui deploy .*", stopped)[0] + " --yes")
    assert list_names(operator, "east", "StatefulSet", "beta-bes")
    assert "managed: false" not in await succeed(operator, "bevel-tui presets show")

    key = f"--to {operator.public_key}"
    await succeed(operator, f"bevel-tui backup {name} {key} --folder both")
    assert len(list(Path("both").iterdir())) == 2
    assert "does not include alpha" in await succeed(operator, f"bevel-tui backup {name} {key} --folder one --as beta")


@told("besu", 2)
async def test_no_command_works_in_swapped_clusters(operator: Operator) -> None:
    await succeed(operator)
    Path("One.json").write_text('{"abi": [], "bytecode": "0x600160005360016000f3"}')
    swapped = f"--preset {PRESET} --context east=west --context west=east"
    for command in (f"backup --to {operator.public_key} --folder saved", "renew --yes", "contract deploy One.json"):
        result = await operator.run(f"bevel-tui {command} {swapped}")
        assert (result.code, "points to cluster" in result.output) == (
            BevelError(Code.DESTRUCTIVE, "").exit_code,
            True,
        ), result
    assert not list(Path().glob("saved/*"))
