"""Defines the type that describes a fault the sandbox can inject."""

from __future__ import annotations

from typing import NamedTuple

from bevel_tui.sandbox.workloads.active_faults import FaultEffect


class Fault(NamedTuple):
    """A fault that the sandbox can inject.

    `code` is the root cause that diagnosis should report, and `target` is the default target. `effect` describes how
    the fault affects individual objects. A fault without an effect modifies the cluster instead, by calling the
    function in `cluster_faults` or `namespace_faults` that `script` names.
    """

    name: str
    code: str
    what: str
    effect: FaultEffect | None = None
    script: str = ""
    target: str = "*"


def make_log_fault(name: str, code: str, what: str, *lines: str, part: str = "init") -> Fault:
    """Create a fault that makes a container log `lines` and exit with an error."""
    return Fault(name, code, what, FaultEffect("run", "Error", "", lines, 1, "init" if part == "init" else "main"))
