"""The record that describes a platform. It is the only interface to a platform for modules outside `platforms/`."""

from __future__ import annotations

from dataclasses import dataclass

from bevel_tui.platforms.common.definition.changes import ForChanges
from bevel_tui.platforms.common.definition.diagnosis import ForDiagnosis
from bevel_tui.platforms.common.definition.parts import ForExplorer, ForInterop, ForRenewal
from bevel_tui.platforms.common.definition.planner import ForPlanner
from bevel_tui.platforms.common.definition.preset import ForPreset
from bevel_tui.platforms.common.definition.recovery import ForRecovery
from bevel_tui.platforms.common.definition.wizard import ForWizard


@dataclass(frozen=True, kw_only=True)
class Platform(
    ForWizard, ForPreset, ForPlanner, ForChanges, ForRecovery, ForDiagnosis, ForRenewal, ForExplorer, ForInterop
):
    """A distributed ledger platform.

    Each base class declares the members that one part of bevel-tui reads, and `PlatformNaming` those that determine
    names. The record holds lightweight facts, and only names the modules that are slow to import.
    """
