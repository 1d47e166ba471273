"""Faults that the sandbox can inject into Corda releases, each with its expected diagnosis."""

from __future__ import annotations

from bevel_tui.sandbox.workloads.fault import Fault, make_log_fault

FAULTS: tuple[Fault, ...] = (
    make_log_fault("database-down", "CORDA-DB", "a Corda node's database is not up", "no DB up and running. Giving up!"),
    make_log_fault("not-registered", "CORDA-REG", "a Corda node is not registered", "Error in initial-registration"),
)  # fmt: skip
