"""The faults that a deployment must survive, and the tests that inject them."""

from __future__ import annotations

import importlib
from collections.abc import Callable, Iterator
from dataclasses import dataclass
from typing import TypeVar

#: every fault that must be tried; a test may name no other
FAULTS = (
    "API server restart",
    "429 with Retry-After",
    "hanging connections",
    "watches closed every second",
    "410 Gone",
    "clock skew",
    "one cluster down from the start",
    "slow API",
    "full etcd",
    "webhook down",
    "ResourceQuota",
    "LimitRange",
    "namespace stuck Terminating",
    "DNS server dead",
    "chart repository gone half-way",
    "missing rights",
    "two operators at once",
)
#: where tests with `@fault` are
MODULES = (
    "tests.faults.test_faults",
    "tests.faults.test_connections",
    "tests.faults.test_slow_faults",
    "tests.operations.deploy.run.test_stored_state",
    "tests.operations.deploy.test_run",
)

Test = TypeVar("Test", bound=Callable[..., object])


@dataclass(frozen=True, slots=True)
class Row:
    """One test of one fault: what then happens, in a sentence. `test` is its pytest id, without parameters."""

    fault: str
    outcome: str
    test: str


def fault(name: str, outcome: str) -> Callable[[Test], Test]:
    """Marks a test. Raises ValueError for a fault that is not on the list."""
    if name not in FAULTS:
        raise ValueError(f"{name!r} is none of the faults of {__name__}")

    def mark(test: Test) -> Test:
        test.faults = (*getattr(test, "faults", ()), (name, outcome))  # type: ignore[attr-defined]
        return test

    return mark


def rows() -> Iterator[Row]:
    """All tests of all faults, in the list's order, then in the modules'."""
    found = [
        Row(name, outcome, f"{module.replace('.', '/')}.py::{test}")
        for module in MODULES
        for test, function in vars(importlib.import_module(module)).items()
        for name, outcome in getattr(function, "faults", ())
    ]
    return iter(sorted(found, key=lambda row: FAULTS.index(row.fault)))
