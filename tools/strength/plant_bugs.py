"""A pytest plugin that plants one bug at a time, and runs the measured tests of its line until one fails.

The tests are imported once. Each bug gets a fork, in which the changed functions are replaced, so the checkout is never
written. A test that starts bevel-tui as a program therefore does not see the bug. The cheapest tests run first.
"""

from __future__ import annotations

import gc
import importlib
import os
import random
import signal
import tempfile
import time
from collections.abc import Iterator, Sequence
from pathlib import Path
from types import CodeType, FunctionType

import pytest
from _pytest.runner import runtestprotocol

from tools.strength.bugs import Bug, list_bugs
from tools.strength.report import SOURCE, walk_code
from tools.strength.store import load_store

#: the code that decides about data, keys and other companies
_GUARDED_FOLDERS = (
    "plan/decide",
    "network/consortium",
    "clusters/exchange",
    "operations/deploy/handoff",
    "backup",
    "renewal",
)
_SURVIVED = "survived"
#: A bug can cause an endless loop. Its tests are stopped after this multiple of their CPU time, plus some seconds.
_HANG_FACTOR, _HANG_SECONDS = 3, 10


def pytest_addoption(parser: pytest.Parser) -> None:
    parser.addoption("--bugs", type=int, help="how many bugs to draw; by default, all are planted")
    parser.addoption("--seed", type=int, default=0)
    parser.addoption("--into", action="append", help="a file or folder in bevel_tui/; by default, the guarded folders")
    parser.addoption(
        "--only", type=Path, help="plant only the bugs that are named in this file, such as an earlier output"
    )
    parser.addoption("--seconds", type=float, default=60, help="the measured CPU time of the tests for one bug")


def _draw_bugs(options) -> list[Bug]:
    roots = [SOURCE / name for name in options.into or _GUARDED_FOLDERS]
    paths = sorted(path for root in roots for path in ([root] if root.is_file() else root.rglob("*.py")))
    bugs = [bug for path in paths for bug in list_bugs(path)]
    if options.only:
        named = options.only.read_text()
        bugs = [bug for bug in bugs if f"{bug}\n" in named]
    return random.Random(options.seed).sample(bugs, options.bugs) if options.bugs else bugs


def _select_tests(tests: Sequence[tuple[pytest.Item, float, int]], lines: int, seconds: float) -> Iterator[pytest.Item]:
    """Given each test with its cost and its hits, yield the first that run one of the lines and fit into the time."""
    for item, cost, hits in tests:
        if hits & lines and cost <= seconds:
            seconds -= cost
            yield item


def _list_functions(bug: Bug) -> list[FunctionType]:
    module = importlib.import_module(".".join(bug.path.with_suffix("").parts).removesuffix(".__init__"))
    return [each for each in gc.get_referrers(vars(module)) if isinstance(each, FunctionType)]


def _plant(bug: Bug, functions: Sequence[FunctionType]) -> None:
    def identify(code: CodeType) -> tuple[object, ...]:
        return code.co_qualname, code.co_firstlineno

    module = compile(bug.plant(bug.path.read_bytes()), bug.path.resolve(), "exec", dont_inherit=True)
    codes = {identify(code): code for code in walk_code(module)}
    for function in functions:
        code = codes.get(identify(function.__code__))
        if code and code.co_name != "<lambda>" and code.co_freevars == function.__code__.co_freevars:
            function.__code__ = code


def _find_failure(items: Sequence[pytest.Item]) -> str:
    for item, following in zip(items, [*items[1:], None], strict=True):
        if any(report.failed for report in runtestprotocol(item, log=False, nextitem=following)):
            return f"caught by {item.nodeid}"
    return _SURVIVED


def _try_bug(config: pytest.Config, bug: Bug, functions: Sequence[FunctionType], items: Sequence[pytest.Item]) -> str:
    """Return what became of a bug."""
    with tempfile.TemporaryDirectory(ignore_cleanup_errors=True) as folder:
        result = Path(folder, "result")
        result.write_text("caught by a hang or a crash")
        if not (process := os.fork()):
            try:
                os.setsid()
                config._tmp_path_factory._basetemp = Path(folder)
                signal.setitimer(signal.ITIMER_PROF, _HANG_SECONDS + _HANG_FACTOR * config.option.seconds)
                _plant(bug, functions)
                result.write_text(_find_failure(items))
            finally:
                os.killpg(0, signal.SIGKILL)  # with whatever the tests have left running
        os.waitpid(process, 0)
        return result.read_text()


@pytest.hookimpl(tryfirst=True)
def pytest_runtestloop(session: pytest.Session) -> bool:
    from tests.sequences.saved_states import import_product  # the tests are not on the path when plugins load

    if session.testsfailed:
        raise session.Interrupted("Some tests could not be collected, so their bugs would seem to survive.")
    config, store = session.config, load_store()
    measured = [(item, store.tests[item.nodeid]) for item in session.items if item.nodeid in store.tests]
    tests = [(item, test.seconds, test.hits) for item, test in sorted(measured, key=lambda pair: pair[1].seconds)]
    bugs = _draw_bugs(config.option)
    import_product()
    gc.unfreeze()  # frozen functions could not be found
    functions = {path: _list_functions(bug) for path, bug in {bug.path: bug for bug in bugs}.items()}
    gc.freeze()
    write_line = config.get_terminal_writer().line
    caught = 0
    for bug in bugs:
        file = bug.path.relative_to(SOURCE)
        lines = store.mask({f"L {file} {line}".encode() for line in range(bug.start[0], bug.end[0] + 1)})
        items = list(_select_tests(tests, lines, config.option.seconds))
        began = time.monotonic()
        result = _try_bug(config, bug, functions[bug.path], items) if items else _SURVIVED
        caught += result != _SURVIVED
        write_line(f"{result} ({len(items)} tests, {time.monotonic() - began:.0f} s): {bug}", flush=True)
    write_line(f"{caught} of {len(bugs)} bugs were caught")
    return True
