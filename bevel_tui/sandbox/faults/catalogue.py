"""The catalogue of faults and their expected diagnoses, from `faults.toml`, the scripts and the ledgers."""

from __future__ import annotations

import tomllib
from collections.abc import Iterator
from pathlib import Path

from bevel_tui.sandbox.faults import cluster_faults, machine_faults, namespace_faults  # noqa: F401 (they declare faults)
from bevel_tui.sandbox.simulated_platforms import load_faults
from bevel_tui.sandbox.workloads.active_faults import FaultEffect
from bevel_tui.sandbox.workloads.fault import SCRIPTED_FAULTS, Fault


def _read_faults() -> Iterator[Fault]:
    text = Path(__file__).with_name("faults.toml").read_text(encoding="utf-8")
    for name, entry in tomllib.loads(text).items():
        code = entry.pop("code")
        description = entry.pop("what")
        scope = entry.pop("scope", "pod")
        lines = tuple(entry.pop("lines", ()))
        yield Fault(name, code, description, FaultEffect(**entry, lines=lines) if entry else None, scope)


FAULTS: tuple[Fault, ...] = (*_read_faults(), *sorted(SCRIPTED_FAULTS), *load_faults())
BY_NAME: dict[str, Fault] = {fault.name: fault for fault in FAULTS}
