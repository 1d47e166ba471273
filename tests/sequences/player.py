"""Play random sequences of operations and judge each step.

    python -m tests.sequences.player --platform besu --seeds 20 --first 0 --steps 4
    python -m tests.sequences.player --platform besu --play delete-namespace/3,deploy/1   # sequences, by their steps

A seed always gives the same sequence. A failure prints the steps as commands, and the shortest part of the sequence that
fails in the same way if `--shorten` is given.
"""

from __future__ import annotations

import argparse
import asyncio
import contextlib
import os
import random
import re
import sys
import tempfile
import time
import traceback
from collections.abc import Awaitable, Callable, Iterator, Sequence
from dataclasses import dataclass
from pathlib import Path

from tests.sequences.judge import Judge, ViolationError
from tests.sequences.loss_operations import back_up_staging
from tests.sequences.operations import OPERATIONS, start_shop
from tests.sequences.operator import Operator, at_work
from tests.sequences.recovery import recover
from tests.tools.binaries import helm
from tests.virtual import VirtualLoop, play

#: seconds that pass after an accident before somebody looks: what repairs itself has done so
_LATER = 120.0
_MIXED = {
    ("besu", 1): 12,
    ("besu", 2): 3,
    ("fabric", 1): 1,
    ("corda", 1): 1,
    ("substrate", 1): 1,
    ("quorum", 1): 1,
    ("indy", 1): 1,
}


@dataclass(frozen=True)
class Played:
    """The end of a sequence. `rule` and `fact` say what was broken; both are empty if nothing was."""

    steps: tuple[str, ...]
    rule: str
    fact: str
    history: tuple[str, ...]
    #: what each command printed
    outputs: tuple[str, ...]

    def __str__(self) -> str:
        broken = ["", *self.outputs[-1:], "", f"BROKEN: {self.rule}: {self.fact}"] if self.rule else []
        return "\n".join([f"steps: {','.join(self.steps)}", *self.history, *broken])


def steps_of(seed: int, count: int) -> tuple[str, ...]:
    """The operations of a seed, as NAME/NUMBER. The number decides what the operation chooses."""
    chance = random.Random(seed)
    names, weights = list(OPERATIONS), [weight for _, weight in OPERATIONS.values()]
    return tuple(f"{name}/{chance.randrange(100)}" for name in chance.choices(names, weights, k=count))


def choose_network(seed: int) -> tuple[str, int]:
    """The platform and the number of clusters of a seed. Cheap networks are the most frequent."""
    return random.Random(f"network {seed}").choices(list(_MIXED), list(_MIXED.values()))[0]


def play_steps(platform: str, steps: Sequence[str], clusters: int = 1) -> Played:
    """Play a sequence in a folder of its own, in virtual time."""
    with _own_folder():
        return play(_play(platform, tuple(steps), clusters))


def play_story(platform: str, clusters: int, story: Callable[[Operator], Awaitable[None]]) -> None:
    """Give a coroutine an operator with empty clusters, in a folder of its own and in virtual time."""

    async def tell() -> None:
        loop = asyncio.get_running_loop()
        assert isinstance(loop, VirtualLoop)
        async with at_work(platform, clusters, loop) as operator:
            await story(operator)

    with _own_folder():
        play(tell())


async def _play(platform: str, steps: tuple[str, ...], clusters: int) -> Played:
    loop = asyncio.get_running_loop()
    assert isinstance(loop, VirtualLoop)
    async with at_work(platform, clusters, loop) as operator:
        rule = fact = ""
        try:
            await _judge_steps(operator, steps)
        except ViolationError as violation:
            rule, fact = violation.rule, violation.fact
        except Exception:  # a fault of the program, or of this player
            rule, fact = "no traceback", traceback.format_exc()
        return Played(steps, rule, fact, tuple(operator.history), tuple(map(str, operator.shell.log)))


async def _judge_steps(operator: Operator, steps: Sequence[str]) -> None:
    await start_shop(operator)
    if any(step.startswith("restore-staging") for step in steps):
        await back_up_staging(operator)
    judge = Judge(operator)
    first = await operator.deploy()
    if first.code:
        raise ViolationError("an empty cluster can be deployed to", f"exit code {first.code}")
    await operator.wait(30)
    judge.begin()
    for step in steps:
        name, _, number = step.partition("/")
        if not await OPERATIONS[name][0](operator, random.Random(int(number or 0))):
            continue
        await operator.wait(_LATER)
        judge.check_ledger()
        judge.check_foreign()
        if random.Random(step).random() < 0.5:
            await judge.check_agreement(healthy=False)
    if await recover(operator, judge):
        await judge.check_agreement(healthy=True)


@contextlib.contextmanager
def _own_folder() -> Iterator[None]:
    """A new current folder, which is also the home of all programs."""
    variables = dict(os.environ)
    with tempfile.TemporaryDirectory() as folder, contextlib.chdir(folder):
        cache = os.environ.get("XDG_CACHE_HOME", str(Path.home() / ".cache"))
        os.environ.setdefault("BEVEL_TUI_TEST_CACHE", cache)
        names = {"HOME": "home", "XDG_STATE_HOME": "state-home", "XDG_CACHE_HOME": "cache", "XDG_CONFIG_HOME": "config"}
        os.environ.update({name: str(Path(folder, path)) for name, path in names.items()}, COLUMNS="200")
        os.environ["BEVEL_TUI_HELM"] = str(helm())
        try:
            yield
        finally:
            os.environ.clear()
            os.environ.update(variables)


def shorten(played: Played, platform: str, clusters: int) -> Played:
    """Leave out steps as long as the same rule is broken in the same way."""
    shortest, position = played, 0
    while position < len(shortest.steps):
        again = play_steps(platform, shortest.steps[:position] + shortest.steps[position + 1 :], clusters)
        if (again.rule, _shape(again.fact)) == (played.rule, _shape(played.fact)):
            shortest = again
        else:
            position += 1
    return shortest


def _shape(fact: str) -> str:
    """The fact without names and numbers that differ from run to run."""
    return re.sub(r"0x[0-9a-f]+|\d+", "", fact)[:60]


def main() -> int:
    """Play and print. The exit code is 1 if a rule was broken."""
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--platform", default="besu", help="mixed: the seed chooses platform and clusters")
    parser.add_argument("--clusters", type=int, choices=(1, 2), default=1, help="a gateway connects two")
    parser.add_argument("--seeds", type=int, default=10)
    parser.add_argument("--first", type=int, default=0)
    parser.add_argument("--steps", type=int, default=3)
    parser.add_argument("--play", nargs="+", metavar="STEPS", help="sequences to play instead, as failures print them")
    parser.add_argument("--shorten", action="store_true")
    parser.add_argument("--outputs", action="store_true", help="print what each command printed")
    options = parser.parse_args()
    sequences = {seed: steps_of(seed, options.steps) for seed in range(options.first, options.first + options.seeds)}
    if options.play:
        sequences = {number: tuple(steps.split(",")) for number, steps in enumerate(options.play)}
    broken = 0
    for seed, steps in sequences.items():
        began, used = time.monotonic(), sum(os.times()[:4])
        platform, clusters = (
            choose_network(seed) if options.platform == "mixed" else (options.platform, options.clusters)
        )
        played = play_steps(platform, steps, clusters)
        if played.rule and options.shorten:
            played = shorten(played, platform, clusters)
        broken += bool(played.rule)
        figures = f"{time.monotonic() - began:.0f} s, {sum(os.times()[:4]) - used:.0f} s of a core"
        print(f"--- {platform} in {clusters}, seed {seed}: {played.rule or 'ok'} ({figures})\n{played}", flush=True)
        if options.outputs:
            print("", *played.outputs, sep="\n\n", flush=True)
    return 1 if broken else 0


if __name__ == "__main__":
    sys.exit(main())
