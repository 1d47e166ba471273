"""Inexpensive runs on simulated clusters, for tests whose subject is neither the checks nor Helm's concurrency."""

from __future__ import annotations

import functools
from collections.abc import Callable, Coroutine
from typing import Any

from bevel_tui.clusters.options import RunOptions
from bevel_tui.sandbox.process import RunningSandbox
from tests.virtual_clock import run_in_virtual_time

#: Starting all eight takes a quarter of a small deployment's CPU time. With two, releases still overlap.
HELM_PROCESSES = 2


def make_options(sandbox: RunningSandbox, **options: Any) -> RunOptions:
    """Return the options for a run without checks, unless `options` ask for them."""
    defaults = {"journal": False, "check": False, "helm_processes": HELM_PROCESSES}
    return RunOptions(kubeconfig=str(sandbox.kubeconfig), **defaults | options)


def in_virtual_time(test: Callable[..., Coroutine[Any, Any, None]]) -> Callable[..., None]:
    """Decorate an async test, so that its runs share their Helm processes. Its fixtures must be synchronous."""

    @functools.wraps(test)
    def run_test(**fixtures: object) -> None:
        run_in_virtual_time(test(**fixtures))

    return run_test
