"""The record of a fault that the sandbox can cause."""

from __future__ import annotations

from typing import NamedTuple

from bevel_tui.sandbox.workloads.active_faults import FaultEffect


class Fault(NamedTuple):
    """A fault. `code` is the root cause that diagnosis should report. `trouble` affects single objects. Without it,
    `script` names a function that changes a cluster (`cluster_faults`, `namespace_faults`). `target` is the default
    target."""

    name: str
    code: str
    what: str
    trouble: FaultEffect | None = None
    script: str = ""
    target: str = "*"


def make_log_fault(name: str, code: str, what: str, *lines: str, part: str = "init") -> Fault:
    """A fault in which a container logs these lines and ends with an error."""
    return Fault(name, code, what, FaultEffect("run", "Error", "", lines, 1, "init" if part == "init" else "main"))
