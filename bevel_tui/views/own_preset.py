"""Prepare the commands in remedies and actions for the user to paste.

Commands refer to a network by name, so that they use the deployed preset rather than a file with undeployed edits. The
file is only needed if the network cannot be found by name.
"""

from __future__ import annotations

import re

from bevel_tui.diagnosis.relations.network_presence import has_inventory, is_stopped
from bevel_tui.records.snapshot import Snapshot


def use_own_preset(command: str, snapshot: Snapshot, preset_option: str) -> str:
    """Replace the network name in a command with `preset_option`, such as ``--preset my.yaml``, if the name alone would
    not work.
    """
    has_own_kubeconfigs = any(cluster.kubeconfig for cluster in snapshot.clusters)
    for network in snapshot.networks if preset_option else ():
        if has_own_kubeconfigs or not (has_inventory(snapshot, network.name) or is_stopped(snapshot, network)):
            named = rf"(bevel-tui \w+) {re.escape(network.name)}(?!\S)"
            command = re.sub(named, lambda match: f"{match[1]} {preset_option}", command)
    return command


def read_verb(command: str | None) -> str:
    """Return the subcommand of a bevel-tui command line, such as ``restore``, or "" if it does not start with
    bevel-tui.
    """
    program, verb, *_ = (*(command or "").split(), "", "")
    return verb if program == "bevel-tui" else ""


def shorten_command(command: str) -> str:
    """Shorten a command for a dialog by dropping its ``||`` fallback.

    Return "" for a pipeline, which would not help the reader.
    """
    short = command.partition(" || ")[0]
    return "" if " | " in short else short
