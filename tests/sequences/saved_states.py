"""Reach a state of the simulated clusters once, and give each test its own copy.

A state is reached in stages, and each stage runs in a copy of the process that ran the previous one (see `forked_processes`). The
processes form a stack, of which only the top one runs and reads requests. A test reuses the stages that it has in common
with the previous test. The order of the tests therefore affects their cost, but never their results.
"""

from __future__ import annotations

import contextlib
import functools
import importlib
import os
import pkgutil
import re
import signal
import traceback
from collections.abc import Callable, Iterator, Sequence
from multiprocessing.connection import Connection, Pipe
from typing import Any, NamedTuple

import bevel_tui
from tests.kubeconfig_guard import guard_kubeconfigs
from tests.sequences.forked_processes import run_in_copy, start_copy
from tests.sequences.operator_environment import OperatorEnvironment, Setup, make_scratch_folder, open_environment

#: A stage and its result must be picklable. Equal stages must do the same.
Transition = Callable[[OperatorEnvironment], Any]


class _Outcome(NamedTuple):
    result: Any = None
    failure: str = ""


class SavedStates:
    """The stack of processes. Call `close` to end them."""

    def __init__(self) -> None:
        self._setup: Setup | None = None
        self._stack: list[tuple[Transition, _Outcome]] = []
        self._resources = contextlib.ExitStack()

    def run(self, setup: Setup, stages: Sequence[Transition]) -> Iterator[Any]:
        """Yield the result of each stage, starting from empty clusters. Raises AssertionError if a stage raises."""
        if setup != self._setup:
            self.close()
            self._start(setup)
        for depth, stage in enumerate(stages):
            if depth == len(self._stack) or self._stack[depth][0] != stage:
                self._return_to(depth)
                self._stack.append((stage, self._request(stage)))
            _, outcome = self._stack[depth]
            if outcome.failure:
                raise AssertionError(outcome.failure)
            yield outcome.result

    def close(self) -> None:
        """End the processes from the top down, so that their CPU time is added to this one's."""
        self._return_to(0)
        self._discard()

    def _discard(self) -> None:
        self._setup = None
        self._stack.clear()
        self._resources.close()

    def _start(self, setup: Setup) -> None:
        import_product()
        folder = self._resources.enter_context(make_scratch_folder())
        self._connection, other_end = Pipe()
        self._resources.enter_context(self._connection)

        def serve_empty_clusters() -> None:
            self._connection.close()
            with open_environment(setup, folder) as environment:
                _serve(other_end, environment)

        with other_end:
            process = start_copy(serve_empty_clusters)
        self._resources.callback(os.waitpid, process, 0)
        self._resources.callback(os.kill, process, signal.SIGKILL)
        self._setup = setup

    def _return_to(self, depth: int) -> None:
        while len(self._stack) > depth:
            self._stack.pop()
            self._request(None)

    def _request(self, stage: Transition | None) -> _Outcome:
        """Run a stage in a new process. None ends the top process."""
        try:
            self._connection.send(stage)
            return self._connection.recv()
        except BaseException:  # after a timeout, the next test would receive this response
            self._discard()
            raise


def _serve(connection: Connection, environment: OperatorEnvironment) -> None:
    for stage in iter(connection.recv, None):
        run_in_copy(environment.loop, functools.partial(_run_and_serve, connection, environment, stage))
        connection.send(_Outcome())


def _run_and_serve(connection: Connection, environment: OperatorEnvironment, stage: Transition) -> None:
    try:
        with guard_kubeconfigs():
            outcome = _Outcome(stage(environment))
    except Exception:
        outcome = _Outcome(failure=traceback.format_exc())
    connection.send(outcome)
    _serve(connection, environment)


@functools.cache
def import_product() -> None:
    """Import what commands import lazily, or each copy of the process would do it again."""
    for module in pkgutil.walk_packages(bevel_tui.__path__, "bevel_tui."):
        if not re.search(r"\.(ui|_\w+|assistant)\b", module.name):
            importlib.import_module(module.name)
