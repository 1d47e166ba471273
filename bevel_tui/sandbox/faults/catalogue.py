"""The catalogue of faults and their expected diagnoses, combining `faults.toml` with the ledger-specific faults."""

from __future__ import annotations

import tomllib
from collections.abc import Iterator
from pathlib import Path

from bevel_tui.sandbox.simulated_platforms import load_faults
from bevel_tui.sandbox.workloads.active_faults import FaultEffect
from bevel_tui.sandbox.workloads.fault import Fault


def _read_faults() -> Iterator[Fault]:
    text = Path(__file__).with_name("faults.toml").read_text(encoding="utf-8")
    for name, entry in tomllib.loads(text).items():
        code = entry.pop("code")
        description = entry.pop("what")
        script = entry.pop("script", "")
        lines = tuple(entry.pop("lines", ()))
        yield Fault(name, code, description, FaultEffect(**entry, lines=lines) if entry else None, script)


FAULTS: tuple[Fault, ...] = (*_read_faults(), *load_faults())
BY_NAME: dict[str, Fault] = {fault.name: fault for fault in FAULTS}
