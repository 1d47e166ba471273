"""Faults that the sandbox can inject into Substrate releases, each with its expected diagnosis."""

from __future__ import annotations

from bevel_tui.sandbox.workloads.fault import Fault, make_log_fault

FAULTS: tuple[Fault, ...] = (
    make_log_fault("keys-missing", "SUB-KEYS", "a Substrate node has no keys", "Failed to insert key aura into Keystore."),
)  # fmt: skip
