"""The names and labels of the ConfigMaps in which bevel-tui records a network, in each of its clusters.

Snapshots contain these objects without their data.
"""

from __future__ import annotations

import os

#: Namespace of the records. Teams that share a cluster each name their own. It is no field of the preset, because the
#: commands that have no preset read it from there.
HOME = os.environ.get("BEVEL_TUI_NAMESPACE") or "bevel-tui"
#: prefix of the labels that name the organizations with keys, on the record that `destroy` keeps
CREATED = "created.bevel-tui.dev/"
FOUNDING_SUFFIX = ".founding"


def inventory_name(network: str) -> str:
    """The ConfigMap with the applied Network. It exists from the first change until `destroy`."""
    return f"bevel-tui-{network}"


def founding_name(network: str) -> str:
    """The ConfigMap with the permanent facts of the ledger. `destroy` keeps it without --purge-data, and adds the last inventory."""
    return inventory_name(network) + FOUNDING_SUFFIX
