"""Tell which steps of other operators our own nodes can answer for. `ethereum.admission_question` asks them."""

from __future__ import annotations

from collections.abc import Sequence

from bevel_tui.platforms.besu.peer_lists import is_admission
from bevel_tui.platforms.common.organizations import founder
from bevel_tui.records.network import Network
from bevel_tui.records.steps import ReleaseStep, Step


def is_visible(network: Network, step: Step) -> bool:
    """See `VisibleSteps`."""
    return isinstance(step, ReleaseStep) and is_admission(step)


def list_awaited_ids(network: Network, steps: Sequence[Step]) -> list[str]:
    """Return the founder's admission of our nodes, which get no blocks until they are on its allowlist."""
    first = founder(network)
    if first.managed or network.platform.joins_chain:
        return []
    return [step.id for step in steps if step.organization == first.name and is_visible(network, step)]
