"""Inexpensive runs on simulated clusters, for tests whose subject is neither the checks nor Helm's concurrency."""

from __future__ import annotations

from typing import Any

from bevel_tui.clusters.options import RunOptions
from bevel_tui.sandbox.process import RunningSandbox
from tests.deployed import HELM_PROCESSES


def make_options(sandbox: RunningSandbox, **options: Any) -> RunOptions:
    """Return the options for a run without checks, unless `options` ask for them."""
    defaults = {"journal": False, "check": False, "helm_processes": HELM_PROCESSES}
    return RunOptions(kubeconfig=str(sandbox.kubeconfig), **defaults | options)
