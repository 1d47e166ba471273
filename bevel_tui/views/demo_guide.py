"""Decide what the demo's banner says and what Ctrl+N does.

The user can leave the suggested path at any time, so both depend on the network's current state instead of on the keys
pressed so far. Ctrl+N always leads towards a healthy network, and the demo only ends once the network is healthy.
"""

from __future__ import annotations

from dataclasses import dataclass
from typing import TYPE_CHECKING, Literal, NamedTuple

if TYPE_CHECKING:
    from bevel_tui.views.network_state import StateName

DemoMove = Literal["cut", "reconnect", "stop-node", "redeploy", "show-run", "show-dashboard"]


@dataclass(slots=True)
class DemoProgress:
    """The faults that the demo has injected so far."""

    firewall: Literal["pending", "hidden", "found", "removed"] = "pending"
    #: Set once the dashboard reports the stopped node, because the network still looks healthy until then
    has_stopped_node: bool = False


class DemoGuide(NamedTuple):
    """A step of the demo. `move` is what Ctrl+N does, or None if the current screen handles the key."""

    step: int
    text: str
    move: DemoMove | None = None

    @property
    def banner(self) -> str:
        return f"Demo {self.step}/5: {self.text}"


REVIEWING = DemoGuide(1, "Press Ctrl+N to deploy this network to simulated clusters.")
ANSWERING = DemoGuide(1, "Change anything you like, then deploy from the Review step.")
NOT_SIMULATED = DemoGuide(1, "To continue the demo, choose simulated clusters in the first step.")
DEPLOYING = DemoGuide(2, "Deploying the network to simulated clusters.")
DEPLOYING_UNSEEN = DemoGuide(2, "The deployment is still running. Press Ctrl+N to return to it.", "show-run")
UNFINISHED = DemoGuide(2, "The deployment did not finish. Press Ctrl+N to resume it.", "redeploy")
_WAITING_TEXTS = {
    2: "Watch the network recover.",
    3: "Firewall removed. Watch the network recover.",
    4: "The dashboard now checks that the network has recovered.",
}


def choose_guide(
    progress: DemoProgress,
    state: StateName | None,
    *,
    has_active_run: bool = False,
    is_node_stopped: bool = False,
    is_checking_repair: bool = False,
    is_overdue: bool = False,
    has_links: bool = True,
) -> DemoGuide:
    """Return the guide for a network that has been deployed.

    `state` is None if no dashboard is open. `is_overdue` means that the network should have recovered by now, and
    `has_links` means that the network spans several clusters.
    """
    if progress.firewall == "found":
        return DemoGuide(3, "You found it: a firewall has cut the link. Ctrl+N restores it.", "reconnect")
    if progress.firewall == "hidden" and state in ("asking", "running"):
        return DemoGuide(3, "Something is about to go wrong. Watch the nodes.", "reconnect")
    if progress.firewall == "hidden" and state is not None:
        return DemoGuide(3, "Something broke. Why? Press 1 for findings, Enter to open one.", "reconnect")
    step = _count_steps(progress)
    if has_active_run:
        return DemoGuide(step, "The demo continues when this run has finished.", "show-run")
    if step == 2 and state in (None, "running"):
        return DemoGuide(2, "The network is up. Press Ctrl+N to break something.", "cut" if has_links else "stop-node")
    if state is None:
        return DemoGuide(step, "Press Ctrl+N to return to the dashboard.", "show-dashboard")
    if state in ("asking", "deploying"):
        return DemoGuide(step, "Checking the network.", "show-dashboard")
    if state in ("stopped", "removed", "absent", "unfinished", "waiting"):
        return DemoGuide(step, "Press Ctrl+N to deploy the network again.", "redeploy")
    if is_node_stopped:
        return DemoGuide(step, "Someone stopped a node. Press a on its finding to repair it.", "redeploy")
    if state != "running" and is_overdue:
        return DemoGuide(step, "The network has not recovered. Press Ctrl+N to deploy it again.", "redeploy")
    if state != "running" or is_checking_repair:
        return DemoGuide(step, _WAITING_TEXTS[step], "show-dashboard")
    if not progress.has_stopped_node:
        return DemoGuide(3, "It has recovered. Press Ctrl+N for a fault that you repair yourself.", "stop-node")
    return DemoGuide(5, "The network is healthy again. Look around, or press q to quit.")


def _count_steps(progress: DemoProgress) -> int:
    if progress.has_stopped_node:
        return 4
    return 2 if progress.firewall == "pending" else 3
