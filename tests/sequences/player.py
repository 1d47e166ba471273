"""Play sequences of operations and judge each step.

    python -m tests.sequences.player --table besu fabric                # every state against every command
    python -m tests.sequences.player --minutes 30                       # new seeds of Fabric and Besu
    python -m tests.sequences.player --platform indy --first 0 --seeds 20 --steps 4
    python -m tests.sequences.player --platform besu --play delete-namespace/3,deploy/1,recover

Sequences that begin alike play their beginning once, and go on in copies of the process (`copies`). A seed always gives the
same sequence. A failure prints its steps as commands, and with `--shorten` the shortest part that fails in the same way.
"""

from __future__ import annotations

import argparse
import asyncio
import contextlib
import functools
import importlib
import itertools
import os
import pickle
import pkgutil
import random
import re
import sys
import tempfile
import time
import traceback
from collections.abc import Awaitable, Callable, Iterable, Iterator, Sequence
from dataclasses import dataclass
from pathlib import Path
from typing import BinaryIO, cast
from unittest import mock

import bevel_tui
from tests.sequences import known, loss_operations, table  # noqa: F401 - it registers its operations
from tests.sequences.copies import run_in_copy
from tests.sequences.judge import Judge, ViolationError
from tests.sequences.operations import OPERATIONS, start_shop
from tests.sequences.operator import Operator, at_work
from tests.sequences.recovery import recover
from tests.sequences.situations import WITH_SPARE
from tests.sequences.table import Steps
from tests.sequences.witness import Finding, Witness
from tests.tools.binaries import helm
from tests.virtual import VirtualLoop, virtual_time

#: seconds that pass after an accident before somebody looks: what repairs itself has done so
_LATER = 120.0
#: a folder in memory; each start of Helm creates and deletes dozens of files
_MEMORY = "/dev/shm"
#: the step that follows all advice until the network works again
RECOVER = "recover"
#: how often `--minutes` chooses a platform with a number of clusters
_MIXED = {("besu", 1): 6, ("fabric", 1): 3, ("besu", 2): 1, ("fabric", 2): 1}


@dataclass(frozen=True)
class Played:
    """The end of a sequence, or a step that has broken rules."""

    platform: str
    clusters: int
    steps: Steps
    findings: tuple[Finding, ...]
    #: whether the last step found something to act on
    is_applied: bool
    history: tuple[str, ...]
    #: what each command of the last step printed
    outputs: tuple[str, ...]
    #: processor seconds of the last step
    seconds: float

    @property
    def new_findings(self) -> list[Finding]:
        """The findings that `known` does not list."""
        return [one for one in self.findings if not known.is_open(self.platform, self.steps, *one)]

    def __str__(self) -> str:
        options = f"--platform {self.platform} --clusters {self.clusters} --play {','.join(self.steps)}"
        broken = [f"BROKEN: {rule}: {fact}" for rule, fact in self.findings]
        return "\n".join([options, *self.history, "", *self.outputs[-1:], "", *broken])


def steps_of(platform: str, seed: int, count: int) -> Steps:
    """The operations of a seed, as NAME/NUMBER. The number decides what the operation chooses.

    For Fabric and Besu, most sequences begin in a state of the table.
    """
    chance = random.Random(seed)
    weights = {name: one.weight for name, one in OPERATIONS.items() if platform in (one.platforms or (platform,))}
    names = chance.choices(list(weights), list(weights.values()), k=count)
    states = table.list_states(platform).values() if platform in table.CHANGES else ()
    beginning = chance.choice([(), ("found-consortium",), *states])
    return (*beginning, *(f"{name}/{chance.randrange(100)}" for name in names), RECOVER)


def play_story(platform: str, clusters: int, story: Callable[[Operator], Awaitable[None]]) -> None:
    """Give a coroutine an operator with empty clusters, in a folder of its own and in virtual time."""
    with _at_work(platform, clusters) as (runner, operator):
        runner.run(story(operator))  # type: ignore[arg-type]


def play_sequences(
    platform: str, clusters: int, sequences: Iterable[Steps], report: Callable[[Played], None] = lambda _: None
) -> list[Played]:
    """Play each sequence from empty clusters. `report` gets each result at once, perhaps in a copy of this process."""
    founded = list(dict.fromkeys(map(_add_founding, sequences)))
    if len(founded) > 1:
        _import_product()
    has_spare = any(step in WITH_SPARE for steps in founded for step in steps)
    with (
        tempfile.TemporaryFile("a+b", buffering=0) as results,
        _at_work(platform, clusters, has_spare=has_spare) as (runner, operator),
    ):
        runner.run(start_shop(operator))
        operator.witness = Witness(operator.world, operator.servers, operator.shell.read_shown)
        _Explorer(runner, Judge(operator), results, report).explore((), founded)
        size = results.tell()
        results.seek(0)
        return list(iter(lambda: pickle.load(results) if results.tell() < size else None, None))


def _add_founding(steps: Steps) -> Steps:
    if not steps[0].startswith(("found", "back-up-staging")):
        steps = ("found", *steps)
    if "back-up-staging" not in steps and any(step.startswith("restore-staging") for step in steps):
        steps = ("back-up-staging", *steps)
    return steps


@dataclass
class _Explorer:
    """Walks the tree of sequences. All copies of the process append their `results` to one file."""

    runner: asyncio.Runner
    judge: Judge
    results: BinaryIO
    report: Callable[[Played], None]

    def explore(self, done: Steps, sequences: Sequence[Steps]) -> None:
        """Play the rest of the sequences that begin with `done`. The last branch needs no copy."""
        branches: dict[Steps, list[Steps]] = {}
        for steps in sequences:
            if steps != done:
                branches.setdefault(steps[: len(done) + 1], []).append(steps)
        for number, (steps, branch) in enumerate(branches.items(), start=1):
            work = functools.partial(self._follow, steps, branch)
            work() if number == len(branches) else run_in_copy(cast("VirtualLoop", self.runner.get_loop()), work)

    def _follow(self, steps: Steps, sequences: Sequence[Steps]) -> None:
        """Play the last of the steps. A sequence goes on after a finding of the witness, but not after a loss."""
        operator, witness = self.judge.operator, cast("Witness", self.judge.operator.witness)
        began, first_output, is_applied, has_ended = sum(os.times()[:4]), len(operator.shell.log), True, True
        try:
            is_applied, has_ended = self.runner.run(self._play_step(steps[-1])), False
        except ViolationError as violation:
            witness.findings.append((violation.rule, violation.fact))
        except Exception:  # a fault of the program, or of this player
            witness.findings.append(("no traceback", traceback.format_exc()))
        findings, witness.findings = tuple(witness.findings), []
        if findings or steps in sequences:
            outputs = tuple(map(str, operator.shell.log[first_output:]))
            ending = findings, is_applied, tuple(operator.history), outputs, sum(os.times()[:4]) - began
            played = Played(operator.platform, operator.clusters, steps, *ending)
            self.results.write(pickle.dumps(played))
            self.report(played)
        if not has_ended:
            self.explore(steps, sequences)

    async def _play_step(self, step: str) -> bool:
        judge, operator = self.judge, self.judge.operator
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


@functools.cache
def _import_product() -> None:
    """Import what commands import lazily, or each copy of the process would do it again."""
    for module in pkgutil.walk_packages(bevel_tui.__path__, "bevel_tui."):
        if not re.search(r"\.(ui|_\w+|assistant)\b", module.name):
            importlib.import_module(module.name)


@contextlib.contextmanager
def _at_work(platform: str, clusters: int, *, has_spare: bool = False) -> Iterator[tuple[asyncio.Runner, Operator]]:
    # without a function between fork and exec, a start of Helm does not copy this large process; `Shell.kill` ends Helm
    quick_starts = mock.patch("bevel_tui.clusters.helm.child_process.die_with_parent", None)
    with _own_folder(), quick_starts, virtual_time() as runner:
        work = at_work(platform, clusters, cast("VirtualLoop", runner.get_loop()), has_spare=has_spare)
        operator = runner.run(work.__aenter__())
        try:
            yield runner, operator
        finally:
            runner.run(work.__aexit__(None, None, None))


@contextlib.contextmanager
def _own_folder() -> Iterator[None]:
    """A new current folder, which is also the home of all programs."""
    variables = dict(os.environ)
    with (
        tempfile.TemporaryDirectory(dir=_MEMORY if os.access(_MEMORY, os.W_OK) else None) as parent,
        mock.patch("tempfile.tempdir", parent),
        contextlib.chdir(folder := tempfile.mkdtemp()),
    ):
        cache = os.environ.get("XDG_CACHE_HOME", str(Path.home() / ".cache"))
        os.environ.setdefault("BEVEL_TUI_TEST_CACHE", cache)
        names = {"HOME": "home", "XDG_STATE_HOME": "state-home", "XDG_CACHE_HOME": "cache", "XDG_CONFIG_HOME": "config"}
        os.environ.update({name: str(Path(folder, path)) for name, path in names.items()}, COLUMNS="200")
        os.environ.update(BEVEL_TUI_HELM=str(helm()), TERM="dumb", EXPLORER_SECRET="s" * 40)
        os.environ.update(GOGC="off", GOMAXPROCS="1")  # Helm and kubectl end before a collection would pay
        try:
            yield
        finally:
            os.environ.clear()
            os.environ.update(variables)


def shorten(played: Played) -> Played:
    """Leave out steps as long as the same rule is broken in the same way."""
    while True:
        steps = played.steps
        shorter = [steps[:position] + steps[position + 1 :] for position in range(1, len(steps) - 1)]
        again = play_sequences(played.platform, played.clusters, shorter) if shorter else []
        alike = [one for one in again if _shapes(played) & _shapes(one) and len(one.steps) < len(steps)]
        if not alike:
            return played
        played = min(alike, key=lambda one: len(one.steps))


def _shapes(played: Played) -> set[Finding]:
    """The findings without names and numbers that differ from run to run."""
    return {(rule, re.sub(r"0x[0-9a-f]+|\d+", "", fact)[:60]) for rule, fact in played.findings}


def _parse_options() -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--table", nargs="+", choices=tuple(table.CHANGES), help="play the table of these platforms")
    parser.add_argument("--states", nargs="+", default=(), help="only these states of the table")
    parser.add_argument("--commands", nargs="+", default=table.COMMANDS, help="only these commands of the table")
    parser.add_argument("--edits", nargs="+", choices=tuple(table.CHANGES), help="edit each field of these platforms")
    parser.add_argument("--minutes", type=float, help="play new seeds of Fabric and Besu until this time has passed")
    parser.add_argument("--play", nargs="+", metavar="STEPS", help="play these sequences, as failures print them")
    parser.add_argument("--platform", default="besu")
    parser.add_argument("--clusters", type=int, choices=(1, 2), default=1, help="a gateway connects two")
    parser.add_argument(
        "--seeds", type=int, default=10, help="how many; with --minutes, how many share their beginnings"
    )
    parser.add_argument("--first", type=int, help="the first seed; default: a new one")
    parser.add_argument("--steps", type=int, default=3)
    parser.add_argument("--shorten", action="store_true")
    parser.add_argument("--outputs", action="store_true", help="print each sequence, and not only those that fail")
    return parser.parse_args()


def _list_rounds(options: argparse.Namespace) -> Iterator[tuple[str, int, list[Steps]]]:
    """Platform, clusters and sequences of each call of `play_sequences`."""
    if options.play:
        yield options.platform, options.clusters, [tuple(steps.split(",")) for steps in options.play]
    for platform in options.table or ():
        yield platform, options.clusters, table.list_cases(platform, options.states, options.commands)
    for platform in options.edits or ():
        yield platform, options.clusters, table.list_edits(platform)
    if options.play or options.table or options.edits:
        return
    end = time.monotonic() + 60 * (options.minutes or 0)
    for first in itertools.count(random.randrange(10**9) if options.first is None else options.first, options.seeds):
        mixed = random.Random(first).choices(list(_MIXED), list(_MIXED.values()))[0]
        platform, clusters = mixed if options.minutes else (options.platform, options.clusters)
        print(f"=== --platform {platform} --clusters {clusters} --first {first} --seeds {options.seeds}")
        sequences = [steps_of(platform, seed, options.steps) for seed in range(first, first + options.seeds)]
        # Indy's ZeroMQ has threads, which a copy of the process would lack
        for group in [[steps] for steps in sequences] if platform == "indy" else [sequences]:
            yield platform, clusters, group
        if time.monotonic() >= end:
            return


def main() -> int:
    """Play and print. The exit code is 1 if a rule was broken, unless the fault is known."""
    options = _parse_options()

    def report(played: Played) -> None:
        codes = " ".join(output.rpartition(" ")[2].rstrip(")") for output in played.outputs) or "-"
        result = "; ".join(dict.fromkeys(rule for rule, _ in played.findings)) or "ok"
        print(f"--- {played.platform} {','.join(played.steps)}: {result} (exit {codes}; {played.seconds:.1f} s)")
        if played.new_findings or options.outputs:
            print(played, flush=True)
        elif codes.endswith(("1", "4", "5")):  # no rule forbids a failure, but a reader should judge it
            print(*re.findall(r"(?m)^ *(?:✗|cause:|error ).*", played.outputs[-1])[:3], sep="\n", flush=True)

    broken = [
        one for arguments in _list_rounds(options) for one in play_sequences(*arguments, report) if one.new_findings
    ]
    for played in broken if options.shorten else ():
        print(f"--- shortened\n{shorten(played)}")
    print(f"{len(broken)} steps broke a rule; {sum(os.times()[:4]):.0f} processor seconds")
    return int(bool(broken))


if __name__ == "__main__":
    sys.exit(main())
