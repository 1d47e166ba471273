"""Faults of CENM's releases for the sandbox, each with the expected diagnosis."""

from __future__ import annotations

from bevel_tui.sandbox.workloads.fault import Fault, says

FAULTS: tuple[Fault, ...] = (
    says("cenm-asleep", "CENM-SLEEP", "a CENM process has failed", "Going to sleep for the requested 120 seconds to let you log in and investigate."),
    says("cenm-login", "CENM-LOGIN", "a CENM service cannot log in", "Trying to login to gateway.cenm:8080 ..."),
)  # fmt: skip
