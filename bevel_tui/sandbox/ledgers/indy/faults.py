"""Faults that the sandbox can inject into Indy releases, each with its expected diagnosis."""

from __future__ import annotations

from bevel_tui.sandbox.workloads.fault import Fault, make_log_fault

FAULTS: tuple[Fault, ...] = (
    make_log_fault("pool-unreachable", "INDY-POOL", "the Indy pool cannot be reached", "indy.error.PoolLedgerTimeout"),
    make_log_fault("genesis-left", "INDY-LEFT", "an Indy genesis already exists", 'Error from server (AlreadyExists): configmaps "dtg" already exists'),
)  # fmt: skip
