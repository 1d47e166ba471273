"""Faults that the sandbox can inject into CENM releases, each with its expected diagnosis."""

from __future__ import annotations

from bevel_tui.sandbox.workloads.fault import Fault, make_log_fault

FAULTS: tuple[Fault, ...] = (
    make_log_fault("cenm-asleep", "CENM-SLEEP", "a CENM process has failed", "Going to sleep for the requested 120 seconds to let you log in and investigate."),
    make_log_fault("cenm-login", "CENM-LOGIN", "a CENM service cannot log in", "Trying to login to gateway.cenm:8080 ..."),
)  # fmt: skip
