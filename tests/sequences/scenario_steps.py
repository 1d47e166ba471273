"""Decorators that turn an operator's scenario into a test, and the steps and assertions that scenarios share."""

from __future__ import annotations

import copy
from collections.abc import Awaitable, Callable
from dataclasses import dataclass
from typing import Any

import pytest

from tests.sandbox.older_volumes import write_blocks
from tests.sequences.invariants import is_record, is_rendered_by_chart
from tests.sequences.operator import PRESET, Operator
from tests.sequences.operator_environment import OperatorEnvironment, Setup
from tests.sequences.saved_states import SavedStates
from tests.sequences.sequence_runner import run_scenario

DIFF = f"bevel-tui plan --preset {PRESET} --diff"

Story = Callable[[Operator], Awaitable[None]]
_STORIES: list[Story] = []


def operator_scenario(platform: str, clusters: int) -> Callable[[Story], Callable[[], None]]:
    """Turn a coroutine into a test that receives an operator with empty clusters."""

    def decorate(scenario: Story) -> Callable[[], None]:
        def test() -> None:  # pytest cannot put a mark on a lambda
            run_scenario(platform, clusters, scenario)

        return test

    return decorate


def scenario_starting_from(
    beginning: Story, platform: str, clusters: int, *, has_spare: bool = False
) -> Callable[[Story], Callable[[SavedStates], None]]:
    """Like `operator_scenario`, but the scenario continues from a copy of `beginning`, which is only run once."""

    def decorate(scenario: Story) -> Callable[[SavedStates], None]:
        setup = Setup(platform, clusters, has_spare)
        _STORIES.extend((beginning, scenario))
        stages = [_RunScenario(_STORIES.index(part)) for part in (beginning, scenario)]

        def test(states: SavedStates) -> None:
            list(states.run(setup, stages))

        return pytest.mark.starts_from(f"{setup} {beginning.__module__}.{beginning.__name__}")(test)

    return decorate


@dataclass(frozen=True)
class _RunScenario:
    """A stage that refers to a scenario by its index, because a decorated function cannot be pickled."""

    index: int

    def __call__(self, environment: OperatorEnvironment) -> None:
        environment.runner.run(_STORIES[self.index](environment.operator))


async def deploy_first_preset(operator: Operator) -> None:
    await assert_succeeds(operator)


async def deploy_three_orderers(operator: Operator) -> None:
    """A Fabric network with two peers and some blocks, in which most orderers can outvote one."""
    document = copy.deepcopy(operator.preset)
    document["organizations"][0]["fabric"] = {"orderers": 3, "peers": 1}
    document["organizations"][1]["fabric"] = {"orderers": 0, "peers": 1}
    operator.write_preset(document, "three orderers")
    await assert_succeeds(operator)
    write_blocks(operator.world, 30)


def read_data(operator: Operator, context: str, namespace: str) -> dict[str, Any]:
    """The keys and volumes in a namespace, by uid."""
    objects = [
        obj for kind in ("Secret", "PersistentVolumeClaim") for obj in operator.objects(context, kind, namespace)
    ]
    data = {
        obj["metadata"]["uid"]: obj.get("data")
        for obj in objects
        if not is_record(obj) and not is_rendered_by_chart(obj)
    }
    assert data
    return data


async def assert_succeeds(operator: Operator, command: str = f"bevel-tui deploy --preset {PRESET} --yes") -> str:
    result = await operator.run(command)
    assert result.code == 0, result
    return result.output


async def assert_refused(operator: Operator, words: str) -> None:
    """`plan --diff` and `deploy` both refuse, with these words."""
    for result in (await operator.run(DIFF), await operator.deploy()):
        assert result.code == 2 and words in " ".join(result.output.split()), result
