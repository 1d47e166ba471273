"""Runs sequences of operations, and checks the invariants after each step.

    python -m tests.sequences.sequence_runner --minutes 30                       # new seeds of Fabric and Besu
    python -m tests.sequences.sequence_runner --platform indy --first 0 --seeds 20 --steps 4
    python -m tests.sequences.sequence_runner --platform besu --play delete-namespace/3,deploy/1,recover

Sequences that begin alike play their beginning once, and go on in copies of the process (`saved_states`). A seed always gives the
same sequence. A failure prints its steps as commands, and with `--shorten` the shortest part that fails in the same way.
"""

from __future__ import annotations

import argparse
import contextlib
import itertools
import os
import random
import re
import sys
import time
import traceback
from collections.abc import Awaitable, Callable, Iterable, Iterator
from dataclasses import dataclass
from typing import cast

import pytest

from tests.sequences import (  # noqa: F401 - it registers its operations
    absent_clusters,
    fabric_partners,
    ground_truth,
    loss_operations,
    table,
)
from tests.sequences.command_checker import CommandChecker, Finding
from tests.sequences.invariants import InvariantChecker, ViolationError
from tests.sequences.operations import OPERATIONS, start_shop
from tests.sequences.operator import Operator
from tests.sequences.operator_environment import OperatorEnvironment, Setup, make_scratch_folder, open_environment
from tests.sequences.recovery import recover
from tests.sequences.saved_states import SavedStates, Transition
from tests.sequences.situations import WITH_SPARE
from tests.sequences.table import Steps

#: seconds that pass after an accident before somebody looks: what repairs itself has done so
_LATER = 120.0
#: the step that follows all advice until the network works again
RECOVER = "recover"
#: how often `--minutes` chooses a platform with a number of clusters
_MIXED = {("besu", 1): 6, ("fabric", 1): 3, ("besu", 2): 1, ("fabric", 2): 1}


@dataclass(frozen=True)
class StepResult:
    """The result of the last of the `steps`."""

    platform: str
    clusters: int
    steps: Steps
    findings: tuple[Finding, ...]
    #: whether the last step found something to act on
    is_applied: bool
    #: whether the sequence cannot continue. It can after a finding of the witness, but not after a loss
    has_ended: bool
    #: whether the last step deleted a volume or a node's key
    has_deleted_data: bool
    history: tuple[str, ...]
    #: what each command of the last step printed
    outputs: tuple[str, ...]
    exit_codes: tuple[int, ...]
    #: processor seconds of the last step
    seconds: float

    def __str__(self) -> str:
        options = f"--platform {self.platform} --clusters {self.clusters} --play {','.join(self.steps)}"
        broken = [f"BROKEN: {rule}: {fact}" for rule, fact in self.findings]
        return "\n".join([options, *self.history, "", *self.outputs[-1:], "", *broken])


def generate_steps(platform: str, seed: int, count: int) -> Steps:
    """The operations of a seed, as NAME/NUMBER. The number decides what the operation chooses.

    For Fabric and Besu, most sequences begin in a state of the table.
    """
    chance = random.Random(seed)
    weights = {name: one.weight for name, one in OPERATIONS.items() if platform in (one.platforms or (platform,))}
    names = chance.choices(list(weights), list(weights.values()), k=count)
    states = table.list_states(platform).values() if platform in table.CHANGES else ()
    beginning = chance.choice([(), ("found-consortium",), *states])
    return (*beginning, *(f"{name}/{chance.randrange(100)}" for name in names), RECOVER)


def run_scenario(platform: str, clusters: int, scenario: Callable[[Operator], Awaitable[None]]) -> None:
    """Give a coroutine an operator with empty clusters, in a folder of its own and in virtual time."""
    with make_scratch_folder() as folder, open_environment(Setup(platform, clusters), folder) as environment:
        environment.runner.run(scenario(environment.operator))  # type: ignore[arg-type]


def mark_sequence(platform: str, clusters: int, steps: Steps) -> pytest.MarkDecorator:
    """The mark that schedules a test right after those that begin with the same steps, whose states it can reuse."""
    first_step, *later_steps = add_initial_steps(steps)
    return pytest.mark.starts_from(f"{_choose_setup(platform, clusters, steps)} {first_step}", *later_steps)


def _choose_setup(platform: str, clusters: int, steps: Steps) -> Setup:
    return Setup(platform, clusters, has_spare=any(step.startswith(WITH_SPARE) for step in steps))


def run_sequence(states: SavedStates, platform: str, clusters: int, steps: Steps) -> list[StepResult]:
    """Play a sequence from empty clusters, and return the result of each step that was reached."""
    results: list[StepResult] = []
    for played in states.run(_choose_setup(platform, clusters, steps), list_transitions(platform, steps)):
        results += played
        if results[-1].has_ended:
            break
    return results


def check_sequence(states: SavedStates, platform: str, clusters: int, steps: Steps) -> list[StepResult]:
    """Like `run_sequence`, but raises AssertionError if a step breaks a rule."""
    results = run_sequence(states, platform, clusters, steps)
    broken = [str(played) for played in results if played.findings]
    assert not broken, "\n\n".join(broken)
    return results


def run_sequences(platform: str, clusters: int, sequences: Iterable[Steps]) -> Iterator[StepResult]:
    """Yield the end of each sequence, and each step that breaks a rule."""
    with contextlib.closing(SavedStates()) as states:
        for steps in sorted(set(map(add_initial_steps, sequences))):
            *earlier, last = run_sequence(states, platform, clusters, steps)
            yield from (played for played in earlier if played.findings)
            yield last


def list_transitions(platform: str, steps: Steps) -> list[Transition]:
    """The stages that play a sequence. Each returns a list of `StepResult`."""
    steps = add_initial_steps(steps)
    if platform == "indy":  # its ZeroMQ has threads, which a copy of the process would not have
        return [_RunSteps((), steps)]
    return [_RunSteps(steps[:position], (step,)) for position, step in enumerate(steps)]


def add_initial_steps(steps: Steps) -> Steps:
    """Prepend the steps that a sequence needs but may omit."""
    if not steps[0].startswith(("found", "back-up-staging")):
        steps = ("found", *steps)
    if "back-up-staging" not in steps and any(step.startswith("restore-staging") for step in steps):
        steps = ("back-up-staging", *steps)
    return steps


@dataclass(frozen=True)
class _RunSteps:
    """The stage that plays `steps` after those that are `done`."""

    done: Steps
    steps: Steps

    def __call__(self, environment: OperatorEnvironment) -> list[StepResult]:
        operator = environment.operator
        if environment.judge is None:
            environment.runner.run(start_shop(operator))
            operator.checker = CommandChecker(operator.world, operator.servers, operator.shell.read_shown)
            environment.judge = InvariantChecker(operator)
        results = []
        for count in range(1, len(self.steps) + 1):
            results.append(environment.runner.run(_play_last_step(environment.judge, self.done + self.steps[:count])))
            if results[-1].has_ended:
                break
        return results


async def _play_last_step(judge: InvariantChecker, steps: Steps) -> StepResult:
    operator = judge.operator
    checker = cast("CommandChecker", operator.checker)
    began = sum(os.times()[:4])
    first_result = len(operator.shell.log)
    data = ground_truth.list_data(operator.world)
    is_applied = has_ended = True
    try:
        is_applied = await _perform_step(judge, steps[-1])
        has_ended = False
    except ViolationError as violation:
        checker.findings.append((violation.rule, violation.fact))
    except Exception:  # a fault of the program, or of this player
        checker.findings.append(("no traceback", traceback.format_exc()))
    findings = tuple(checker.findings)
    checker.findings.clear()
    results = operator.shell.log[first_result:]
    return StepResult(
        operator.platform,
        operator.clusters,
        steps,
        findings,
        is_applied=is_applied,
        has_ended=has_ended,
        has_deleted_data=not data <= ground_truth.list_data(operator.world),
        history=tuple(operator.history),
        outputs=tuple(map(str, results)),
        exit_codes=tuple(result.code for result in results),
        seconds=sum(os.times()[:4]) - began,
    )


async def _perform_step(judge: InvariantChecker, step: str) -> bool:
    operator = judge.operator
    name, _, number = step.partition("/")
    if name == RECOVER:
        if await recover(operator, judge):
            await judge.check_agreement(healthy=True)
        return True
    if not await OPERATIONS[name].perform(operator, random.Random(int(number or 0))):
        return False
    if name.startswith(("found", "back-up-staging")):
        judge.begin()
        return True
    await operator.wait(_LATER)
    judge.check_ledger()
    judge.check_foreign()
    if number and random.Random(step).random() < 0.5:
        await judge.check_agreement(healthy=False)
    return True


def shorten(played: StepResult) -> StepResult:
    """Leave out steps as long as the same rule is broken in the same way."""
    while True:
        steps = played.steps
        shorter = [steps[:position] + steps[position + 1 :] for position in range(1, len(steps) - 1)]
        again = run_sequences(played.platform, played.clusters, shorter)
        alike = [one for one in again if _shapes(played) & _shapes(one) and len(one.steps) < len(steps)]
        if not alike:
            return played
        played = min(alike, key=lambda one: len(one.steps))


def _shapes(played: StepResult) -> set[Finding]:
    """The findings without names and numbers that differ from run to run."""
    return {(rule, re.sub(r"0x[0-9a-f]+|\d+", "", fact)[:60]) for rule, fact in played.findings}


def _parse_options() -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--minutes", type=float, help="play new seeds of Fabric and Besu until this time has passed")
    parser.add_argument("--play", nargs="+", metavar="STEPS", help="play these sequences, as failures print them")
    parser.add_argument("--platform", default="besu")
    parser.add_argument("--clusters", type=int, choices=(1, 2, 3), default=1, help="gateways connect several")
    parser.add_argument(
        "--seeds", type=int, default=10, help="how many; with --minutes, how many share their beginnings"
    )
    parser.add_argument("--first", type=int, help="the first seed; default: a new one")
    parser.add_argument("--steps", type=int, default=3)
    parser.add_argument("--shorten", action="store_true")
    parser.add_argument("--outputs", action="store_true", help="print each sequence, and not only those that fail")
    return parser.parse_args()


def _list_rounds(options: argparse.Namespace) -> Iterator[tuple[str, int, list[Steps]]]:
    """Platform, clusters and sequences of each call of `run_sequences`."""
    if options.play:
        yield options.platform, options.clusters, [tuple(steps.split(",")) for steps in options.play]
        return
    end = time.monotonic() + 60 * (options.minutes or 0)
    for first in itertools.count(random.randrange(10**9) if options.first is None else options.first, options.seeds):
        mixed = random.Random(first).choices(list(_MIXED), list(_MIXED.values()))[0]
        platform, clusters = mixed if options.minutes else (options.platform, options.clusters)
        print(f"=== --platform {platform} --clusters {clusters} --first {first} --seeds {options.seeds}")
        sequences = [generate_steps(platform, seed, options.steps) for seed in range(first, first + options.seeds)]
        yield platform, clusters, sequences
        if time.monotonic() >= end:
            return


def main() -> int:
    """Play and print. The exit code is 1 if a rule was broken."""
    options = _parse_options()

    def report(played: StepResult) -> None:
        codes = " ".join(map(str, played.exit_codes)) or "-"
        result = "; ".join(dict.fromkeys(rule for rule, _ in played.findings)) or "ok"
        print(f"--- {played.platform} {','.join(played.steps)}: {result} (exit {codes}; {played.seconds:.1f} s)")
        if played.findings or options.outputs:
            print(played, flush=True)
        elif codes.endswith(("1", "4", "5")):  # no rule forbids a failure, but a reader should judge it
            print(*re.findall(r"(?m)^ *(?:✗|cause:|error ).*", played.outputs[-1])[:3], sep="\n", flush=True)

    broken = []
    for arguments in _list_rounds(options):
        for played in run_sequences(*arguments):
            report(played)
            if played.findings:
                broken.append(played)
    for played in broken if options.shorten else ():
        print(f"--- shortened\n{shorten(played)}")
    print(f"{len(broken)} steps broke a rule; {sum(os.times()[:4]):.0f} processor seconds")
    return int(bool(broken))


if __name__ == "__main__":
    sys.exit(main())
