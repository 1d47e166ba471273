"""Commands of remedies and actions, as the user can paste them.

They name their network, so that they use the deployed preset and not undeployed edits of a file. The file is needed only for a
network that cannot be found by its name.
"""

from __future__ import annotations

import re

from bevel_tui.diagnosis.relations.network_presence import has_inventory, is_stopped
from bevel_tui.records.snapshot import Snapshot


def use_own_preset(command: str, snapshot: Snapshot, preset_option: str) -> str:
    """The command with `preset_option`, such as ``--preset my.yaml``, in the place of a name that leads to no preset."""
    has_own_kubeconfigs = any(cluster.kubeconfig for cluster in snapshot.clusters)
    for network in snapshot.networks if preset_option else ():
        if has_own_kubeconfigs or not (has_inventory(snapshot, network.name) or is_stopped(snapshot, network)):
            named = rf"(bevel-tui \w+) {re.escape(network.name)}(?!\S)"
            command = re.sub(named, lambda match: f"{match[1]} {preset_option}", command)
    return command


def read_verb(command: str | None) -> str:
    """The name of a command of bevel-tui, such as ``restore``. Empty for other programs and for a sequence of commands."""
    program, verb, *_ = (*(command or "").split(), "", "")
    return verb if program == "bevel-tui" else ""


def shorten_command(command: str) -> str:
    """The command for a dialog, without its alternative. Empty for a pipeline, which explains nothing."""
    short = command.partition(" || ")[0]
    return "" if " | " in short else short
