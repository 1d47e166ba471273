"""Give every command that does not deploy a preset the domains that its clusters have recorded.

One preset can serve several environments through ``--context`` and ``--domain``. If a later command omits the domain,
it would otherwise test, print or delete one environment's DNS records with the address of another one's gateway.
"""

from __future__ import annotations

import contextlib

from bevel_tui.network.model import Network
from bevel_tui.network.recorded_domains import use_deployed_domains
from bevel_tui.plan.observed import stored_records
from bevel_tui.plan.observed.observed_state import ObservedState
from bevel_tui.records.errors import BevelError


def apply_deployed_domains(preset: Network, running: ObservedState) -> Network:
    """Return the preset with the domains of its last deployment, or the same object if they are equal or unknown."""
    with contextlib.suppress(BevelError):  # a command that needs the records reports why they cannot be read
        histories = running.records.values()
        if stored_records.select_inventory(histories):
            return use_deployed_domains(preset, stored_records.load_last_preset(preset.name, histories))
    return preset
