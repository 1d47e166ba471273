"""The list of platform folders. To add a platform, create a folder next to this module and add its name to `FOLDERS`.

This module exposes only the part of each platform's definition that is needed to compute names. See `registry` for the
full definitions.
"""

from __future__ import annotations

from importlib import import_module
from typing import TYPE_CHECKING

if TYPE_CHECKING:
    from bevel_tui.platforms.common.naming import PlatformNaming
    from bevel_tui.records.network import Network

#: folders with a `PLATFORM`, in display order
FOLDERS = ("besu", "fabric", "quorum", "indy", "corda", "corda_enterprise", "substrate")

#: the records by `platform.type`
RECORDS: dict[str, PlatformNaming] = {
    record.name: record for record in (import_module(f"bevel_tui.platforms.{folder}").PLATFORM for folder in FOLDERS)
}


def naming_of(network: Network) -> PlatformNaming:
    """Return the platform properties that determine a network's names."""
    return RECORDS[network.platform.type]
