"""Defines the type that describes a fault the sandbox can inject."""

from __future__ import annotations

from collections.abc import Awaitable, Callable
from typing import Literal, NamedTuple

from bevel_tui.sandbox.workloads.active_faults import FaultEffect

#: what a fault's target selects: pods and their objects, namespaces, clusters, or the clusters whose links to the others
#: or whose path to the nodes is broken, or the channels of a ledger
FaultScope = Literal["pod", "namespace", "cluster", "link", "hop", "ledger"]
#: injects a fault, and returns the function that removes it
FaultScript = Callable[..., Awaitable[Callable[[], Awaitable[object]]]]


class Fault(NamedTuple):
    """A fault that the sandbox can inject.

    `code` is the root cause that diagnosis should report, and `target` is the default target. `effect` describes how
    the fault affects individual objects. `script` modifies the clusters. It receives the world, all API servers and the
    target if the scope is ``pod``, the world and the target if it is ``ledger``, and otherwise one site, its API server
    and the target.
    """

    name: str
    code: str
    what: str
    effect: FaultEffect | None = None
    scope: FaultScope = "pod"
    target: str = "*"
    script: FaultScript | None = None


SCRIPTED_FAULTS: list[Fault] = []


def declare_fault(
    scope: FaultScope, name: str, code: str, what: str, effect: FaultEffect | None = None
) -> Callable[[FaultScript], FaultScript]:
    """Add the decorated script to the catalogue of faults."""

    def register(script: FaultScript) -> FaultScript:
        SCRIPTED_FAULTS.append(Fault(name, code, what, effect, scope, script=script))
        return script

    return register


def make_log_fault(name: str, code: str, what: str, *lines: str, part: str = "init") -> Fault:
    """Create a fault that makes a container log `lines` and exit with an error."""
    return Fault(name, code, what, FaultEffect("run", "Error", "", lines, 1, "init" if part == "init" else "main"))
